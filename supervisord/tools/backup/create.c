/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/create.h"

#include <errno.h>
#include <inttypes.h>

#include "base/wall_clock.h"
#include "supervisord/tools/backup/copy.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/backup/scan.h"

/* The previous snapshot spares the reads of all known tags and manifests. */
static int load_previous_snapshot(struct backup_archive *archive)
{
    struct backup_inventory *inventory = &archive->job->inventory;
    int r = -EBADMSG;

    for (size_t i = 0; i < archive->count && r == -EBADMSG; i++)
        r = backup_archive_load(archive, i, inventory);
    backup_inventory_begin_update(inventory);
    return r == -EBADMSG ? 0 : r;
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

/* Snapshots of an emptied or wrong storage would displace the good ones. */
static int check_for_loss(const struct backup_archive *archive, enum backup_name_state state)
{
    const struct backup_job *job = archive->job;
    const struct backup_inventory *inventory = &job->inventory;
    const uint64_t count = backup_inventory_count_tags(&inventory->names, state);
    const uint64_t former_count =
        backup_inventory_count_tags(&inventory->former_names, BACKUP_NAME_PENDING);
    const char *source = job->locations[BACKUP_SOURCE]->name;

    if (job->is_confirmed)
        return 0;
    if (!inventory->names.first && (archive->count == 0 || inventory->former_names.first))
        return err_set(
            job->err, EPERM,
            "%s has no images: check rootdirectory, or run reghactl restore; if it should be empty, run reghactl backup --confirm",
            source);
    if (2 * count < former_count)
        return err_set(job->err, EPERM,
                       "%s has %" PRIu64 " tags, but the last snapshot has %" PRIu64
                       "; run reghactl restore, or if that is intended, reghactl backup --confirm",
                       source, count, former_count);
    return 0;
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

int backup_create_snapshot(struct backup_archive *archive, const struct backup_location *source,
                           const char *configuration)
{
    struct backup_job *job = archive->job;
    const int64_t start_ns = wall_clock_ns();
    int r = backup_job_open(job, BACKUP_SOURCE, source);

    if (r == -ENOENT)
        return err_set(job->err, ENOENT, "%s has no images; is its file system mounted?",
                       source->name);
    if (r == 0)
        r = load_previous_snapshot(archive);
    if (r == 0)
        r = backup_scan_read_names(job);
    if (r == 0)
        r = store_read_file(job->stores[BACKUP_SOURCE], BACKUP_LAYOUT_RESTORE_MARKER,
                            handle_restore_marker, job);
    if (r == 0)
        r = check_for_loss(archive, BACKUP_NAME_PENDING);
    if (r == 0)
        r = backup_copy_live_images(job);
    if (r < 0)
        return r;
    backup_copy_report_damage(job);
    job->inventory.configuration = configuration;
    job->inventory.damaged_count = job->outcome_counts[BACKUP_OUTCOME_DAMAGED];
    r = job->inventory.damaged_count > 0 ? keep_previous_images(job)
                                         : check_for_loss(archive, BACKUP_NAME_COMPLETE);
    return r < 0 || job->is_dry_run ? r : backup_archive_save(archive, start_ns);
}
