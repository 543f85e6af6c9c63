/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/survey.h"

#include "base/cleanup.h"

static int add_snapshot(struct backup_archive *archive, size_t index)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory snapshot = {.arena = NULL};
    const int r = backup_archive_load(archive, index, &snapshot);

    if (r < 0)
        return archive->snapshots[index].is_unreadable ? 0 : r;
    backup_inventory_want_images(&snapshot, BACKUP_NAME_PENDING);
    for (const struct backup_blob *each = snapshot.blobs; each; each = each->next) {
        if (!each->is_wanted)
            continue;
        struct backup_blob *blob =
            backup_inventory_add_blob(&archive->job->inventory, each->digest);
        if (!blob)
            return backup_job_fail_no_memory(archive->job);
        blob->size_bytes = each->size_bytes;
        blob->snapshot_count++;
    }
    return 0;
}

int backup_survey_run(struct backup_archive *archive)
{
    size_t index;
    /* Without any list, the blobs are those of an interrupted first backup, or the only copies. */
    int r = backup_archive_find(archive, NULL, &index);

    backup_inventory_fini(&archive->job->inventory);
    for (; index < archive->count && r == 0; index++)
        r = add_snapshot(archive, index);
    return r;
}

int backup_survey_subtract(struct backup_archive *archive, size_t index)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory snapshot = {.arena = NULL};

    if (archive->snapshots[index].is_unreadable)
        return 0;
    const int r = backup_archive_load(archive, index, &snapshot);
    backup_inventory_want_images(&snapshot, BACKUP_NAME_PENDING);
    for (const struct backup_blob *each = snapshot.blobs; each; each = each->next) {
        struct backup_blob *blob =
            backup_inventory_find_blob(&archive->job->inventory, each->digest);

        if (each->is_wanted && blob)
            blob->snapshot_count--;
    }
    return r;
}
