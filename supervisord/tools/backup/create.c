/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/create.h"

#include <errno.h>

#include "base/cleanup.h"
#include "base/wall_clock.h"
#include "supervisord/tools/backup/check.h"
#include "supervisord/tools/backup/copy.h"
#include "supervisord/tools/backup/guard.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/backup/manifests.h"
#include "supervisord/tools/backup/scan.h"

/* Returns 1 if it has loaded a list, 0 if there is none, or a negative errno. */
static int load_newest(struct backup_archive *archive, bool must_be_authentic)
{
    for (size_t i = 0; i < archive->count; i++) {
        const int r = backup_archive_load(archive, i, &archive->job->inventory);

        if (r < 0 && r != -EBADMSG)
            return r;
        if (r == 0 &&
            (!must_be_authentic || archive->snapshots[i].trust == BACKUP_SNAPSHOT_AUTHENTIC))
            return 1;
    }
    backup_inventory_fini(&archive->job->inventory);
    return 0;
}

/*
 * The previous snapshot spares the reads of all known tags and manifests. An edit of its list would pass
 * into the new one, so a list with a MAC inherits only from an authentic list.
 */
static int load_previous_snapshot(struct backup_archive *archive, struct backup_guard *guard)
{
    struct backup_inventory *inventory = &archive->job->inventory;
    int r = load_newest(archive, true);
    const bool is_authentic = r > 0;

    if (r == 0)
        r = load_newest(archive, false);
    if (r <= 0)
        return r;
    backup_guard_take_snapshot(guard, is_authentic);
    for (struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        blob->snapshot_count = 1;
    backup_inventory_begin_update(inventory);
    return 0;
}

static int handle_restore_marker(void *owner, const char *bytes, size_t length)
{
    const struct backup_job *job = owner;

    (void)bytes;
    (void)length;
    if (!job->is_confirmed)
        return err_set(
            job->err, EPERM,
            "a restore is not finished; repeat reghactl restore, or abandon it with reghactl backup --confirm");
    return job->is_dry_run ? 0
                           : store_enqueue(job->stores[BACKUP_SOURCE], STORE_DELETE, NULL,
                                           BACKUP_LAYOUT_RESTORE_MARKER);
}

/* This precedes the snapshot, because no backup after that snapshot sees the loss. */
static int record_loss(const struct backup_archive *archive, int64_t time_ns)
{
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};
    const int r = backup_check_load_record(archive, &record);

    record.shrunk_s = time_ns / NS_PER_S;
    return r < 0 ? r : backup_check_save_record(archive, &record);
}

static int keep_previous_images(struct backup_job *job)
{
    for (struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        if (name->state != BACKUP_NAME_PENDING)
            continue;
        const struct backup_name *former = backup_inventory_find_name(
            &job->inventory.former_names, name->repository, name->reference);
        if (former) {
            name->manifest = former->manifest;
            name->pushed_ns = former->pushed_ns;
            name->stamp = 0;
        }
    }
    return backup_copy_images(job);
}

static int read_source(struct backup_archive *archive, const struct backup_location *source,
                       struct backup_guard *guard)
{
    struct backup_job *job = archive->job;
    int r = backup_job_open(job, BACKUP_SOURCE, source);

    job->is_source_empty = r == -ENOENT;
    if (job->is_source_empty)
        return err_set(job->err, ENOENT, "%s has no images; is its file system mounted?",
                       source->name);
    if (r == 0)
        r = load_previous_snapshot(archive, guard);
    if (r == 0)
        r = backup_scan_read_names(job);
    if (r == 0)
        r = store_read_file(job->stores[BACKUP_SOURCE], BACKUP_LAYOUT_RESTORE_MARKER,
                            handle_restore_marker, job);
    return r < 0 ? r : backup_guard_check(guard, BACKUP_NAME_PENDING);
}

int backup_create_measure(struct backup_archive *archive, const struct backup_location *source,
                          uint64_t *ret_bytes)
{
    CLEANUP(backup_guard_fini) struct backup_guard guard = {.job = archive->job};
    const int r = read_source(archive, source, &guard);

    return r < 0 ? r : backup_copy_measure(archive->job, ret_bytes);
}

int backup_create_snapshot(struct backup_archive *archive, const struct backup_location *source,
                           const char *configuration)
{
    struct backup_job *job = archive->job;
    const int64_t start_ns = wall_clock_ns();
    CLEANUP(backup_guard_fini) struct backup_guard guard = {.job = job};
    int r = read_source(archive, source, &guard);

    if (r == 0)
        r = backup_copy_live_images(job);
    if (r < 0)
        return r;
    backup_copy_report_damage(job);
    backup_manifests_report_partial(job);
    job->inventory.configuration = configuration;
    job->inventory.damaged_count = job->outcome_counts[BACKUP_OUTCOME_DAMAGED];
    r = job->inventory.damaged_count > 0 ? keep_previous_images(job)
                                         : backup_guard_check(&guard, BACKUP_NAME_COMPLETE);
    if (r < 0 || job->is_dry_run)
        return r;
    if (job->loss_warning.text[0] != '\0')
        r = record_loss(archive, start_ns);
    return r < 0 ? r : backup_archive_save(archive, start_ns);
}
