/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/follow.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/wall_clock.h"
#include "supervisord/tools/backup/baseline.h"
#include "supervisord/tools/backup/copy.h"
#include "supervisord/tools/backup/pin.h"

static int open_stores(struct backup_archive *archive, const struct backup_follow *follow)
{
    size_t index;
    int r = backup_archive_open(archive, follow->source);

    if (r == 0)
        r = backup_archive_find(archive, NULL, &index);
    return r < 0 ? r : backup_job_open(archive->job, BACKUP_TARGET, follow->target);
}

/* A promotion deletes the marker under the same lock, so no run can undo a later push. */
static int lock_target(struct backup_job *job)
{
    const int r = backup_job_exclude_gc(job, BACKUP_TARGET);

    if (r == 0 && !job->is_dry_run && !job->is_locked[BACKUP_TARGET])
        return err_set(job->err, ENOTSUP, "a second site needs the gc lock: %s", job->err->text);
    return r;
}

/* For release 0.3.0, the origin is the backup's owner. */
static int read_marker(struct backup_mirror *mirror, const struct backup_archive *archive)
{
    int r = backup_mirror_read_marker(mirror);

    if (r < 0 || mirror->is_claimed)
        return r;
    mirror->origin = archive->marker.owner;
    r = backup_mirror_read_marker(mirror);
    mirror->origin = archive->marker.key;
    return r;
}

/* Release 0.3.0 has kept no copy of the list. */
static bool has_baseline(struct backup_job *job, const char *snapshot)
{
    CLEANUP(backup_archive_fini) struct backup_archive copies = {.job = job, .side = BACKUP_TARGET};
    size_t index;

    return backup_baseline_list(&copies) == 0 &&
           backup_archive_find(&copies, snapshot, &index) == 0;
}

/* The origin is the backup's key, because a reinstalled main site would delete all images here. */
static int check_claim(struct backup_mirror *mirror, const struct backup_archive *archive,
                       const struct backup_follow *follow)
{
    struct backup_job *job = mirror->job;
    int r = read_marker(mirror, archive);

    if (r < 0 || (mirror->is_claimed && !follow->took_pushes))
        return r;
    if (!follow->may_claim)
        return err_set(
            job->err, EPERM,
            "%s does not follow the cluster or key that writes %s; run reghactl backup follow or reghactl backup promote",
            follow->target->name, follow->source->name);
    r = job->is_confirmed ? 0 : backup_mirror_check_empty(job);
    if (r == -EPERM)
        return err_set(
            job->err, EPERM,
            "%s; --confirm deletes the images that the snapshot lacks, and with --dry-run lists them",
            job->err->text);
    return r;
}

int backup_follow_check(struct backup_job *job, const struct backup_follow *follow)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = job, .side = BACKUP_SOURCE};
    struct backup_mirror mirror = {.job = job, .origin = archive.marker.key};
    int r = open_stores(&archive, follow);

    if (r == 0)
        r = lock_target(job);
    return r < 0 ? r : check_claim(&mirror, &archive, follow);
}

static int claim_target(struct backup_mirror *mirror, const struct backup_archive *archive,
                        const struct backup_follow *follow)
{
    const int r = check_claim(mirror, archive, follow);

    if (r < 0)
        return r;
    if (strcmp(follow->snapshot.name, mirror->snapshot) < 0 && !mirror->job->is_confirmed)
        return err_set(
            mirror->job->err, EPERM,
            "%s has lost snapshot %s; reghactl backup --confirm goes back to an older one",
            follow->source->name, mirror->snapshot);
    return mirror->is_claimed ? 0 : backup_mirror_write_marker(mirror);
}

static int copy_snapshot(struct backup_archive *archive, struct backup_follow *follow)
{
    struct backup_job *job = archive->job;
    const char *name = follow->snapshot.name;

    backup_pin_snapshot(job, name);
    int r = backup_archive_load(archive, 0, &job->inventory);
    follow->snapshot.written_ns = archive->snapshots[0].written_ns;
    if (r == 0)
        r = backup_baseline_add(archive, 0);
    if (r == 0)
        r = backup_copy_images(job);
    if ((r == -EBADMSG || (r == 0 && backup_copy_has_damage(job))) &&
        backup_archive_check_not_pruned(archive, name) == -ESTALE)
        return -ESTALE;
    if (r < 0)
        return r;
    backup_copy_report_damage(job);
    return backup_mirror_write_names(job);
}

static int correct_future_time(struct backup_archive *archive, struct backup_follow *follow)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory inventory = {.arena = NULL};
    const int r = follow->snapshot.time_ns > wall_clock_ns()
                      ? backup_archive_load(archive, 0, &inventory)
                      : 0;

    follow->snapshot.written_ns = archive->snapshots[0].written_ns;
    return r;
}

int backup_follow_run(struct backup_job *job, struct backup_follow *follow)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = job, .side = BACKUP_SOURCE};
    struct backup_mirror mirror = {.job = job, .origin = archive.marker.key};
    int r = open_stores(&archive, follow);

    if (r == 0)
        r = read_marker(&mirror, &archive);
    if (r != 0)
        return r;
    follow->snapshot = archive.snapshots[0];
    follow->was_current = follow->trusts_marker &&
                          strcmp(mirror.snapshot, follow->snapshot.name) == 0 &&
                          has_baseline(job, mirror.snapshot);
    if (follow->was_current)
        return correct_future_time(&archive, follow);
    r = lock_target(job);
    if (r == 0)
        r = claim_target(&mirror, &archive, follow);
    if (r == 0)
        r = copy_snapshot(&archive, follow);
    if (r < 0 || job->outcome_counts[BACKUP_OUTCOME_DAMAGED] > 0)
        return r;
    memcpy(mirror.snapshot, follow->snapshot.name, sizeof(mirror.snapshot));
    r = backup_baseline_advance(job, mirror.snapshot);
    return r < 0 ? r : backup_mirror_write_marker(&mirror);
}
