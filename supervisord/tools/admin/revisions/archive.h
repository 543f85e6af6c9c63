/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * archive - this node's record of the recent revisions that have passed their trial.
 *
 * The file has the encoding of a generation. Each entry of `files` is a revision: its path is the
 * mark, its data are the values, and its former text is the audit record. `fallback` has the cluster's ID.
 */
#ifndef SUPERVISORD_ADMIN_REVISIONS_ARCHIVE_H
#define SUPERVISORD_ADMIN_REVISIONS_ARCHIVE_H

#include <stdio.h>

#include "supervisord/tools/admin/revisions/values.h"
#include "supervisord/tools/admin/shared/descent.h"

#define ADMIN_ARCHIVE_REVISIONS_MAX 60
#define ADMIN_ARCHIVE_RECENT_COUNT  20 /* These stay even if they changed nothing restorable. */

struct admin_archive_revision {
    struct admin_history_mark mark;
    const char *audit_record; /* "" if unknown. */
    struct admin_values values;
};

struct admin_archive {
    struct arena *arena;
    size_t count;
    struct admin_archive_revision revisions[ADMIN_ARCHIVE_REVISIONS_MAX]; /* Oldest first. */
};

/*
 * Loads the revisions from which `files` descend, and ends with theirs. Warns on `out` about a
 * damaged record. Free the archive even after an error; it is initially all zero.
 */
int admin_archive_load(struct admin_archive *archive, const struct admin_snapshot *files, FILE *out,
                       struct err *err);
void admin_archive_free(struct admin_archive *archive);

/* Adds a revision in memory, and drops the least useful ones to make room. */
void admin_archive_append(struct admin_archive *archive,
                          const struct admin_archive_revision *revision);

/*
 * Records the proven `files`, and the `former` ones if an older release has installed those. A failure
 * is only a warning on `out`. The caller holds the lock of admin_disk_lock().
 */
void admin_archive_record(const struct admin_snapshot *former, const struct admin_snapshot *files,
                          bool is_joining, FILE *out);

#endif
