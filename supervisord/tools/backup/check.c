/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/check.h"

#include <errno.h>

#include "base/cleanup.h"
#include "supervisord/tools/backup/survey.h"
#include "supervisord/tools/backup/transfer.h"

static int verify_wanted_blobs(struct backup_job *job)
{
    int r = backup_transfer_look_up(job, BACKUP_SOURCE);

    if (r == 0)
        r = backup_transfer_run(job);
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next) {
        blob->is_wanted = blob->in[BACKUP_SOURCE].presence == BACKUP_PRESENCE_CORRUPT;
        if (blob->is_wanted)
            blob->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_LISTED;
    }
    return r < 0 ? r : backup_transfer_run(job);
}

struct image_check {
    const struct backup_inventory *results;
    const char *snapshot;
    struct err cause;
};

static int check_blob(void *owner, struct backup_blob *blob, bool is_manifest)
{
    struct image_check *check = owner;
    const struct backup_blob *result =
        backup_inventory_find_blob(check->results, backup_inventory_resolve(blob)->digest);
    const enum backup_presence presence =
        result ? result->in[BACKUP_SOURCE].presence : BACKUP_PRESENCE_ABSENT;

    if (presence == BACKUP_PRESENCE_LISTED)
        return 0;
    return err_set(&check->cause, EBADMSG, "in snapshot %s, %s %s %s", check->snapshot,
                   is_manifest ? "manifest" : "blob", blob->digest,
                   backup_inventory_describe_fault(presence));
}

static int report_damaged_images(struct backup_archive *archive, size_t index)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory snapshot = {.arena = NULL};
    struct backup_job *job = archive->job;
    struct image_check check = {&job->inventory, archive->snapshots[index].name, {""}};
    const int r = backup_archive_load(archive, index, &snapshot);

    if (r == -EBADMSG) {
        backup_job_report(job, BACKUP_OUTCOME_DAMAGED, check.snapshot, job->err->text);
        return 0;
    }
    for (const struct backup_name *name = snapshot.names.first; name; name = name->next)
        if (backup_inventory_walk(&snapshot, name->manifest, check_blob, &check) < 0)
            backup_job_report_name(job, BACKUP_OUTCOME_DAMAGED, name, check.cause.text);
    return r;
}

int backup_check_all(struct backup_archive *archive)
{
    struct backup_job *job = archive->job;
    struct store *store = job->stores[BACKUP_SOURCE];
    int r = backup_survey_run(archive);

    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted = true;
    if (r == 0)
        r = verify_wanted_blobs(job);
    for (size_t i = 0; i < archive->count && r == 0; i++)
        r = report_damaged_images(archive, i);
    for (const struct backup_blob *blob = job->inventory.blobs; blob && r == 0; blob = blob->next) {
        if (blob->in[BACKUP_SOURCE].presence != BACKUP_PRESENCE_CORRUPT)
            continue;
        job->freed_bytes += blob->in[BACKUP_SOURCE].size_bytes;
        r = store_enqueue_blob_request(store, STORE_DELETE, NULL, blob->digest);
    }
    return r < 0 || job->is_dry_run ? r : store_run_requests(store, NULL);
}
