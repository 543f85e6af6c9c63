/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/upkeep.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/backup/pin.h"
#include "supervisord/tools/backup/transfer.h"
#include "supervisord/tools/store/multipart.h"

/* Adds the blobs of a snapshot to the wanted blobs of the job. */
static int want_blobs(struct backup_job *job, struct backup_inventory *snapshot)
{
    backup_inventory_want_images(snapshot, BACKUP_NAME_PENDING);
    for (const struct backup_blob *each = snapshot->blobs; each; each = each->next) {
        struct backup_blob *blob = backup_inventory_add_blob(&job->inventory, each->digest);

        if (!blob)
            return backup_job_fail_no_memory(job);
        blob->is_wanted |= each->is_wanted;
    }
    return 0;
}

static int select_kept_snapshots(const struct backup_archive *archive, size_t keep_count)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory snapshot = {.arena = NULL};
    size_t complete_count = 0, incomplete_count = 0;
    int r = 0;

    for (size_t i = 0; r == 0 && i < archive->count && complete_count < keep_count; i++) {
        r = backup_archive_load(archive, i, &snapshot);
        if (r < 0)
            return r;
        size_t *count = snapshot.damaged_count == 0 ? &complete_count : &incomplete_count;
        archive->snapshots[i].is_kept = ++*count <= keep_count;
        if (archive->snapshots[i].is_kept)
            r = want_blobs(archive->job, &snapshot);
    }
    return r;
}

static int keep_pinned_snapshots(struct backup_archive *archive)
{
    CLEANUP(backup_inventory_fini) struct backup_inventory inventory = {.arena = NULL};
    bool has_unkept_pin;
    int r = backup_pin_read_all(archive, &has_unkept_pin);

    for (size_t i = 0; r == 0 && has_unkept_pin && i < archive->count; i++) {
        struct backup_archive_snapshot *snapshot = &archive->snapshots[i];

        if (snapshot->is_kept || !snapshot->is_pinned)
            continue;
        snapshot->is_kept = true;
        backup_job_report(archive->job, BACKUP_OUTCOME_SKIPPED, snapshot->name,
                          "it is being restored");
        r = backup_archive_load(archive, i, &inventory);
        if (r == 0)
            r = want_blobs(archive->job, &inventory);
    }
    return r;
}

static int run_deletions(const struct backup_job *job, struct store *store)
{
    if (job->is_dry_run)
        store_discard_queue(store);
    return store_run_requests(store, NULL);
}

static int delete_lists(const struct backup_archive *archive)
{
    struct backup_job *job = archive->job;
    struct store *store = job->stores[BACKUP_TARGET];

    for (size_t i = 0; i < archive->count; i++) {
        if (archive->snapshots[i].is_kept)
            continue;
        const char *name = archive->snapshots[i].name;
        int r = store_enqueue(store, STORE_DELETE, NULL, BACKUP_ARCHIVE_SNAPSHOTS_DIR "%s", name);

        if (r == 0)
            r = run_deletions(job, store);
        if (r < 0)
            return r;
        backup_job_report(job, BACKUP_OUTCOME_PRUNED, name, "");
    }
    return backup_job_flush(job);
}

static bool is_unfinished_upload(const char *key)
{
    const char *suffix = strrchr(key, '.');
    char blob_key[STORE_KEY_BYTES];

    if (!suffix || strcmp(suffix, STORE_UPLOAD_SUFFIX) != 0)
        return false;
    snprintf(blob_key, sizeof(blob_key), "%.*s", (int)(suffix - key), key);
    return store_key_parse(blob_key).kind == STORE_KEY_BLOB_DATA;
}

static int delete_if_unused(void *owner, const struct store_request *request,
                            const struct store_listing_entry *entry)
{
    struct backup_job *job = owner;
    const struct store_parsed_key parsed = store_key_parse(entry->key);
    const bool is_unused = parsed.kind == STORE_KEY_BLOB_DATA
                               ? !backup_inventory_find_blob(&job->inventory, parsed.digest)
                               : is_unfinished_upload(entry->key);

    (void)request;
    if (!is_unused)
        return 0;
    job->freed_bytes += entry->size_bytes;
    return job->is_dry_run
               ? 0
               : store_enqueue(job->stores[BACKUP_TARGET], STORE_DELETE, NULL, "%s", entry->key);
}

static int abort_upload(void *owner, struct store_listing_entry *entry)
{
    const struct store_multipart_upload upload = {.key = entry->key, .id = entry->upload_id};

    return store_key_parse(entry->key).kind == STORE_KEY_BLOB_DATA
               ? store_multipart_abort(owner, &upload)
               : 0;
}

/* A killed backup leaves them. The access key may lack the permission, which only costs space. */
static void abort_multipart_uploads(struct backup_job *job)
{
    struct store_multipart_client lister = {
        .http = {.store = job->stores[BACKUP_TARGET],
                 .config = &job->locations[BACKUP_TARGET]->storage.s3}};
    struct store_multipart_client aborter = lister;

    if (store_multipart_list(&lister, "", abort_upload, &aborter) < 0)
        backup_job_report(job, BACKUP_OUTCOME_SKIPPED, "unfinished uploads", job->err->text);
    store_http_fini(&lister.http);
    store_http_fini(&aborter.http);
}

int backup_upkeep_prune(struct backup_archive *archive, size_t keep_count)
{
    struct backup_job *job = archive->job;
    const struct store_handlers handlers = {.owner = job, .on_entry = delete_if_unused};
    struct store *store = job->stores[BACKUP_TARGET];
    bool has_unkept_pin = false;
    size_t index;
    /* Without any list, the blobs are those of an interrupted first backup, or the only copies. */
    int r = backup_archive_find(archive, NULL, &index);

    backup_inventory_fini(&job->inventory);
    if (r == 0)
        r = select_kept_snapshots(archive, keep_count);
    if (r == 0)
        r = keep_pinned_snapshots(archive);
    if (r < 0)
        return err_set(job->err, -r, "nothing was pruned: %s", job->err->text);
    r = delete_lists(archive);
    if (r == 0)
        r = backup_pin_read_all(archive, &has_unkept_pin);
    if (r == 0 && has_unkept_pin)
        backup_job_report(job, BACKUP_OUTCOME_SKIPPED, "unused blobs",
                          "a pruned snapshot is being restored");
    else if (r == 0)
        r = store_run_request(store, STORE_LIST_RECURSIVE, STORE_KEY_BLOBS_DIR, &handlers);
    if (r == 0 && store->bucket && !job->is_dry_run)
        abort_multipart_uploads(job);
    return r;
}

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

static int report_damaged_images(const struct backup_archive *archive, size_t index)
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

int backup_upkeep_check(struct backup_archive *archive)
{
    struct backup_job *job = archive->job;
    struct store *store = job->stores[BACKUP_SOURCE];
    size_t index;
    int r = backup_archive_find(archive, NULL, &index);

    backup_inventory_fini(&job->inventory);
    for (; index < archive->count && r == 0; index++) {
        CLEANUP(backup_inventory_fini) struct backup_inventory snapshot = {.arena = NULL};

        r = backup_archive_load(archive, index, &snapshot);
        if (r == 0)
            r = want_blobs(job, &snapshot);
        else if (r == -EBADMSG) /* It is reported below. */
            r = 0;
    }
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
    return r < 0 ? r : run_deletions(job, store);
}
