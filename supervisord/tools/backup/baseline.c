/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/baseline.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"

int backup_baseline_list(struct backup_archive *copies)
{
    copies->has_copies = true;
    return backup_archive_list(copies);
}

static int delete_others(struct backup_archive *copies, const char *name, bool keeps_oldest)
{
    size_t end = keeps_oldest && copies->count > 0 ? copies->count - 1 : copies->count;
    int r = 0;

    for (; end > 0 && r == 0; end--)
        if (strcmp(copies->snapshots[end - 1].name, name) != 0)
            r = backup_archive_delete(copies, end - 1);
    return r;
}

int backup_baseline_add(const struct backup_archive *source, size_t index)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive copies = {.job = source->job, .side = BACKUP_TARGET};
    int r = backup_baseline_list(&copies);

    if (r == 0)
        r = backup_archive_copy_list(source, index, &copies);
    return r < 0 ? r : delete_others(&copies, source->snapshots[index].name, true);
}

int backup_baseline_advance(struct backup_job *job, const char *name)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive copies = {.job = job, .side = BACKUP_TARGET};
    const int r = backup_baseline_list(&copies);

    return r < 0 ? r : delete_others(&copies, name, false);
}

int backup_baseline_pass_on(struct backup_job *job)
{
    CLEANUP(backup_archive_fini) struct backup_archive copies = {.job = job, .side = BACKUP_SOURCE};
    int r = backup_baseline_list(&copies);

    if (r < 0 || copies.count == 0)
        return r;
    r = backup_baseline_add(&copies, copies.count - 1);
    return r < 0 ? r : backup_baseline_advance(job, copies.snapshots[copies.count - 1].name);
}

static int64_t get_oldest_time_ns(const struct backup_archive *copies)
{
    return copies->count > 0 ? copies->snapshots[copies->count - 1].time_ns : 0;
}

int backup_baseline_load_common(struct backup_job *job)
{
    CLEANUP(backup_archive_fini) struct backup_archive own = {.job = job, .side = BACKUP_TARGET};
    CLEANUP(backup_archive_fini) struct backup_archive other = {.job = job, .side = BACKUP_SOURCE};
    int r = backup_baseline_list(&own);

    if (r == 0)
        r = backup_baseline_list(&other);
    struct backup_archive *later =
        get_oldest_time_ns(&other) > get_oldest_time_ns(&own) ? &other : &own;
    if (r < 0 || later->count == 0)
        return r;
    const struct backup_archive_snapshot *oldest = &later->snapshots[later->count - 1];
    r = backup_archive_load(later, later->count - 1, &job->common);
    if (r == 0 && oldest->trust == BACKUP_SNAPSHOT_ALTERED)
        return err_set(job->err, EPERM, BACKUP_ARCHIVE_COPIES_DIR "%s in %s was altered; delete it",
                       oldest->name, job->locations[later->side]->name);
    return r;
}
