/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/survey.h"

#include "base/cleanup.h"

static int add_images(struct backup_job *job, struct backup_inventory *images)
{
    backup_inventory_want_images(images, BACKUP_NAME_PENDING);
    for (const struct backup_blob *each = images->blobs; each; each = each->next) {
        if (!each->is_wanted)
            continue;
        struct backup_blob *blob = backup_inventory_add_blob(&job->inventory, each->digest);
        if (!blob)
            return backup_job_fail_no_memory(job);
        blob->size_bytes = each->size_bytes;
        blob->snapshot_count++;
    }
    return 0;
}

int backup_survey_add(struct backup_archive *archive, size_t index)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory snapshot = {.arena = NULL};
    const int r = backup_archive_load(archive, index, &snapshot);

    if (r < 0)
        return archive->snapshots[index].is_unreadable ? 0 : r;
    return add_images(archive->job, &snapshot);
}

uint64_t backup_survey_get_used_bytes(const struct backup_archive *archive)
{
    uint64_t used_bytes = 0;

    for (const struct backup_blob *blob = archive->job->inventory.blobs; blob; blob = blob->next)
        if (blob->snapshot_count > 0)
            used_bytes += blob->size_bytes;
    return used_bytes;
}

int backup_survey_run(struct backup_archive *archive)
{
    uint64_t used_bytes = 0;
    size_t index;
    /* Without any list, the blobs are those of an interrupted first backup, or the only copies. */
    int r = backup_archive_find(archive, NULL, &index);

    backup_inventory_fini(&archive->job->inventory);
    for (size_t i = archive->count; i > 0 && r == 0; i--) {
        r = backup_survey_add(archive, i - 1);
        archive->snapshots[i - 1].added_bytes = backup_survey_get_used_bytes(archive) - used_bytes;
        used_bytes += archive->snapshots[i - 1].added_bytes;
    }
    return r;
}

int backup_survey_run_with_pending(struct backup_archive *archive)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory pending = archive->job->inventory;

    archive->job->inventory = (struct backup_inventory){.arena = NULL};
    const int r = backup_survey_run(archive);
    return r < 0 ? r : add_images(archive->job, &pending);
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
