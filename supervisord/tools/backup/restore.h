/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore - adds images to a registry's storage, from a backup or from another registry's storage.
 *
 * It holds the gc lock, because the copied blobs are garbage until their links are written.
 */
#ifndef SUPERVISORD_BACKUP_RESTORE_H
#define SUPERVISORD_BACKUP_RESTORE_H

#include "supervisord/tools/backup/archive.h"

struct backup_restore {
    const struct backup_location *source, *target;
    bool may_import;      /* The source may be a registry's storage. */
    const char *snapshot; /* The start of its name; NULL selects the newest. */
    /* REPOSITORY, REPOSITORY:TAG or REPOSITORY@DIGEST, with wildcards; NULL selects all. */
    const char *image;
    bool is_own_backup; /* Its lists were written with the job's key, unless that was replaced. */
    bool accepts_altered_list;
    bool checks_space_first;
    bool was_promoted; /* The site has no backup yet, so a merge is from the lost main site. */
    bool is_source_read_only; /* The snapshot is not pinned, so a prune can end the restore. */
    /* Results. */
    char used_snapshot[BACKUP_ARCHIVE_NAME_BYTES]; /* "" after an import. */
    char newest_snapshot[BACKUP_ARCHIVE_NAME_BYTES];
    enum backup_snapshot_trust trust;
    bool is_merge_early; /* The other site has not been demoted. */
};

/* Damaged images and moved tags are reported, and are no error. */
int backup_restore_run(struct backup_job *job, struct backup_restore *restore);

#endif
