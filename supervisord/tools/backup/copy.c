/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/copy.h"

#include <errno.h>

#include "supervisord/tools/backup/manifests.h"
#include "supervisord/tools/backup/scan.h"
#include "supervisord/tools/backup/transfer.h"

#define RETRIES_MIN    2
#define RETRY_DELAY_NS (100 * NS_PER_MS)
/* gc can delete a key that a new push needs, and puts it back after gc.settle. */
#define RETRIES_DURING_GC_MAX 50

static int want_missing_blobs(struct backup_job *job)
{
    int r = backup_manifests_read(job);

    if (r < 0)
        return r;
    backup_inventory_want_images(&job->inventory, BACKUP_NAME_PENDING);
    r = job->stores[BACKUP_TARGET] ? backup_transfer_look_up(job, BACKUP_TARGET) : 0;
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted &= !backup_inventory_is_in_target(blob);
    return r < 0 ? r : backup_transfer_look_up(job, BACKUP_SOURCE);
}

int backup_copy_measure(struct backup_job *job, uint64_t *ret_bytes)
{
    const int r = want_missing_blobs(job);

    *ret_bytes = 0;
    for (const struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        if (blob->is_wanted)
            *ret_bytes += blob->in[BACKUP_SOURCE].size_bytes;
    return r;
}

static int check_blob(void *owner, struct backup_blob *blob, bool is_manifest)
{
    const struct backup_blob *data = backup_inventory_resolve(blob);
    const char *fault = backup_inventory_describe_fault(data->in[BACKUP_SOURCE].presence);

    if (backup_inventory_is_in_target(data) && (data->is_parsed || !is_manifest))
        return 0;
    if (is_manifest && data->is_invalid)
        fault = "is invalid";
    return err_set(owner, EBADMSG, "%s %s %s", is_manifest ? "manifest" : "blob", blob->digest,
                   fault);
}

int backup_copy_check_image(struct backup_job *job, const struct backup_name *name,
                            struct err *cause)
{
    if (!name->manifest)
        return err_set(cause, EBADMSG, "the tag's link is invalid or cannot be read");
    return backup_inventory_walk(&job->inventory, name->manifest, check_blob, cause);
}

int backup_copy_images(struct backup_job *job)
{
    struct err ignored_err;
    int r = want_missing_blobs(job);

    if (r == 0)
        r = backup_transfer_run(job);
    for (struct backup_name *name = job->inventory.names.first; name && r == 0; name = name->next)
        if (name->state == BACKUP_NAME_PENDING &&
            backup_copy_check_image(job, name, &ignored_err) == 0)
            name->state = BACKUP_NAME_COMPLETE;
    return r;
}

bool backup_copy_has_damage(const struct backup_job *job)
{
    for (const struct backup_name *name = job->inventory.names.first; name; name = name->next)
        if (name->state == BACKUP_NAME_PENDING)
            return true;
    return false;
}

static int copy_again(struct backup_job *job)
{
    const int r = backup_scan_refresh_names(job);

    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        if (blob->in[BACKUP_SOURCE].presence == BACKUP_PRESENCE_ABSENT)
            blob->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_UNKNOWN;
    return r < 0 ? r : backup_copy_images(job);
}

int backup_copy_live_images(struct backup_job *job)
{
    int r = backup_copy_images(job);

    for (int count = 0; r == 0 && backup_copy_has_damage(job); count++) {
        if (count >= (job->is_gc_deleting ? RETRIES_DURING_GC_MAX : RETRIES_MIN))
            break;
        store_sleep_until(monotime_add(monotime_now(), count * RETRY_DELAY_NS));
        r = copy_again(job);
    }
    return r;
}

void backup_copy_report_damage(struct backup_job *job)
{
    struct err cause;

    for (const struct backup_name *name = job->inventory.names.first; name; name = name->next)
        if (name->state == BACKUP_NAME_PENDING && backup_copy_check_image(job, name, &cause) < 0)
            backup_job_report_name(job, BACKUP_OUTCOME_DAMAGED, name, cause.text);
}
