/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * removal_log - keeps the list of removed tags and images in the file regha/gc-removed in the
 * storage, because journald drops lines when a run removes thousands of tags.
 *
 * Each line has the start of the run, the repository, the tag, the digest and the reason, separated
 * by tabs. The tag is empty for an untagged manifest or a damaged object. Functions return 0, or a
 * negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_GC_REMOVAL_LOG_H
#define SUPERVISORD_GC_REMOVAL_LOG_H

#include <stdio.h>

#include "supervisord/cluster/gc_message.h"
#include "supervisord/tools/store/store.h"

struct gc_removal_log {
    struct store *store;
    FILE *stream; /* Appends to `text`; NULL unless the log is open. */
    char *text;
    size_t length;
    size_t inherited_length; /* The part of `text` that earlier runs wrote. */
    size_t saved_length;
};

/* Reads the file. Call with the gc lock, and call gc_removal_log_close() even after an error. */
int gc_removal_log_open(struct gc_removal_log *log, struct store *store);
void gc_removal_log_close(struct gc_removal_log *log);

/* Adds a line in memory. Has no effect if the log is closed, or for a whole repository. */
void gc_removal_log_add(const struct gc_removal_log *log, int64_t run_start_ns,
                        const struct gc_removal *removal);

/* Writes the file if it lacks lines. */
int gc_removal_log_save(struct gc_removal_log *log);

/* Like gc_removal_log_save(), but leaves an error to the next call, and `store->err` unchanged. */
void gc_removal_log_try_save(struct gc_removal_log *log);

#endif
