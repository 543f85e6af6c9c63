/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/override_file - reads and writes the file of operator overrides.
 *
 * Writes run in a child process, because a disk may be slow. Only one child runs at a time; changes
 * made meanwhile are written by the next child. A failed write, for example on a full disk, is
 * repeated until it succeeds.
 */
#ifndef SUPERVISORD_CORE_STATE_OVERRIDE_FILE_H
#define SUPERVISORD_CORE_STATE_OVERRIDE_FILE_H

#include <limits.h>

#include "base/os/child_job.h"
#include "supervisord/policy/operator.h"

struct override_file {
    struct loop *loop;
    const char *path; /* Not copied. */
    char dir[PATH_MAX];
    struct child_job child_process;
    /* `overrides` has changed since the writing child process started. */
    bool has_unwritten_changes;
    bool has_failed; /* The last write failed, and on_done() has been called with the error. */
    struct loop_timer retry_timer;
    struct operator_overrides overrides;
    /*
     * Called with 0 when the latest state is on disk. If writing fails, it is called once with a
     * negative errno, and retries continue.
     */
    void (*on_done)(void *owner, int result, struct monotime now);
    void *owner;
};

/*
 * Reads the operator overrides from `path`. A missing file yields no overrides, so the node is in
 * ready mode. An invalid file has the same result but is also reported in `err`.
 */
int override_file_read(const char *path, struct operator_overrides *ret_overrides, struct err *err);

/* Replaces the file atomically and syncs it, so that the overrides survive a power failure. */
int override_file_write(const char *path, const struct operator_overrides *overrides,
                        struct err *err);

void override_file_init(struct override_file *writer, struct loop *loop, const char *path);
void override_file_fini(struct override_file *writer); /* Waits for a running write to finish. */

/*
 * Schedules a write of `overrides`. on_done() is called later, and one call covers all writes
 * scheduled until then.
 */
void override_file_schedule_write(struct override_file *writer,
                                  const struct operator_overrides *overrides, struct monotime now);

/* The same, but the write begins only in the event loop, which a second reghad never reaches. */
void override_file_schedule_rewrite(struct override_file *writer,
                                    const struct operator_overrides *overrides,
                                    struct monotime now);

#endif
