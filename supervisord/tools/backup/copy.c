/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/copy.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/backup/scan.h"
#include "supervisord/tools/backup/transfer.h"
#include "supervisord/tools/gc/manifest.h"

#define MANIFEST_BYTES_MAX (16 * 1024 * 1024) /* The registry accepts 4 MiB. */
#define RETRIES_MIN        2
#define RETRY_DELAY_NS     (100 * NS_PER_MS)
/* gc can delete a key that a new push needs, and puts it back after gc.settle. */
#define RETRIES_DURING_GC_MAX 50

struct manifest_reader {
    struct backup_inventory *inventory;
    struct backup_blob *manifest;
};

static int add_descriptor(void *owner, const struct gc_descriptor *descriptor)
{
    const struct manifest_reader *reader = owner;
    struct backup_blob *blob = backup_inventory_add_blob(reader->inventory, descriptor->digest);

    if (!blob)
        return -ENOMEM;
    struct backup_blob *data = backup_inventory_resolve(blob);
    const bool is_manifest =
        descriptor->kind == GC_DESCRIPTOR_MANIFEST ||
        (descriptor->kind == GC_DESCRIPTOR_OTHER_INDEX_ENTRY && data->is_manifest);
    if (data->size_bytes == 0)
        data->size_bytes = descriptor->size_bytes;
    return backup_inventory_add_part(reader->inventory, reader->manifest, blob, is_manifest)
               ? 0
               : -ENOMEM;
}

static int ignore_reference(void *owner, const char *digest, enum gc_reference_kind kind)
{
    (void)owner;
    (void)digest;
    (void)kind;
    return 0;
}

static int handle_manifest(void *owner, const struct gc_store_request *request, const char *bytes,
                           size_t length)
{
    struct backup_job *job = owner;
    struct backup_blob *manifest = request->context;
    struct manifest_reader reader = {&job->inventory, manifest};
    char hex[DIGEST_TEXT_BYTES];

    if (!bytes) {
        manifest->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_ABSENT;
        return 0;
    }
    digest_compute(bytes, length, hex);
    if (strcmp(hex, manifest->digest + strlen(GC_KEY_SHA256_PREFIX)) != 0) {
        manifest->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_CORRUPT;
        return 0;
    }
    manifest->size_bytes = length;
    manifest->is_invalid = gc_manifest_parse(bytes, length, ignore_reference, NULL) < 0;
    if (manifest->is_invalid)
        return 0;
    manifest->is_parsed = true;
    return gc_manifest_list_descriptors(bytes, length, add_descriptor, &reader) < 0
               ? backup_job_fail_no_memory(job)
               : 0;
}

static int queue_unread_manifests(struct backup_job *job)
{
    backup_inventory_want_images(&job->inventory, BACKUP_NAME_PENDING);
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted &= blob->is_manifest && !blob->is_parsed;
    int r = backup_transfer_look_up(job, BACKUP_SOURCE);
    for (struct backup_blob *blob = job->inventory.blobs; blob && r == 0; blob = blob->next) {
        if (!blob->is_wanted || blob->in[BACKUP_SOURCE].presence != BACKUP_PRESENCE_LISTED)
            continue;
        blob->is_invalid |= blob->in[BACKUP_SOURCE].size_bytes > MANIFEST_BYTES_MAX;
        if (!blob->is_invalid)
            r = gc_store_enqueue_blob_request(job->stores[BACKUP_SOURCE], GC_STORE_READ, blob,
                                              blob->digest);
    }
    return r;
}

/* Each pass reads one more level of nested indexes. */
static int read_manifests(struct backup_job *job)
{
    const struct gc_store_handlers handlers = {.owner = job,
                                               .on_read = handle_manifest,
                                               .on_read_error = backup_transfer_handle_read_error};
    struct gc_store *source = job->stores[BACKUP_SOURCE];
    int r = queue_unread_manifests(job);

    while (r == 0 && source->queue) {
        r = gc_store_run_requests(source, &handlers);
        if (r == 0)
            r = queue_unread_manifests(job);
    }
    return r;
}

static int copy_missing_blobs(struct backup_job *job)
{
    backup_inventory_want_images(&job->inventory, BACKUP_NAME_PENDING);
    int r = backup_transfer_look_up(job, BACKUP_TARGET);
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted &= !backup_inventory_is_in_target(blob);
    if (r == 0)
        r = backup_transfer_look_up(job, BACKUP_SOURCE);
    return r < 0 ? r : backup_transfer_run(job);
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

static int check_image(struct backup_job *job, const struct backup_name *name, struct err *cause)
{
    if (!name->manifest)
        return err_set(cause, EBADMSG, "the tag's link is invalid or cannot be read");
    return backup_inventory_walk(&job->inventory, name->manifest, check_blob, cause);
}

int backup_copy_images(struct backup_job *job)
{
    struct err ignored_err;
    int r = read_manifests(job);

    if (r == 0)
        r = copy_missing_blobs(job);
    for (struct backup_name *name = job->inventory.names.first; name && r == 0; name = name->next)
        if (name->state == BACKUP_NAME_PENDING && check_image(job, name, &ignored_err) == 0)
            name->state = BACKUP_NAME_COMPLETE;
    return r;
}

static bool has_pending_name(const struct backup_job *job)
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

    for (int count = 0; r == 0 && has_pending_name(job); count++) {
        if (count >= (job->is_gc_deleting ? RETRIES_DURING_GC_MAX : RETRIES_MIN))
            break;
        gc_store_sleep_until(monotime_add(monotime_now(), count * RETRY_DELAY_NS));
        r = copy_again(job);
    }
    return r;
}

void backup_copy_report_damage(struct backup_job *job)
{
    struct err cause;

    for (const struct backup_name *name = job->inventory.names.first; name; name = name->next)
        if (name->state == BACKUP_NAME_PENDING && check_image(job, name, &cause) < 0)
            backup_job_report_name(job, BACKUP_OUTCOME_DAMAGED, name, cause.text);
}
