/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/uploads.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/store/multipart.h"

/* One failure may concern a single upload. After this many, the rest waits for the next run. */
#define MULTIPART_FAILURES_MAX 8

#define DATA_KEY_BYTES (STORE_KEY_BYTES + sizeof("data"))

struct multipart_scan {
    struct gc_run *gc_run;
    struct store_multipart_client client;
    struct store_multipart_upload *old_uploads; /* Those that were started long enough ago. */
    unsigned failure_count;
};

bool gc_uploads_is_abandoned(const struct gc_run *gc_run, int64_t written_ns)
{
    const struct gc_job *job = gc_run->job;
    const int64_t max_age_ns =
        job->applies_grace_to_uploads ? 0 : gc_run->config->upload_max_age_ns;

    return gc_run->start_ns - written_ns >= MAX(max_age_ns, job->settings.min_blob_age_ns);
}

static int delete_upload_file(void *owner, const struct store_request *request,
                              const struct store_listing_entry *entry)
{
    const struct gc_run *gc_run = owner;

    (void)request;
    /* store_key_parse() finds no repository in a key with an element such as "..". */
    if (entry->is_directory || !gc_uploads_is_abandoned(gc_run, entry->written_ns) ||
        store_key_parse(entry->key).repo_prefix_length == 0)
        return 0;
    gc_run->report->may_have_deleted_objects = true;
    return store_enqueue(gc_run->store, STORE_DELETE, NULL, "%s", entry->key);
}

static int remove_upload(struct gc_run *gc_run, const struct gc_upload *upload)
{
    struct store *store = gc_run->store;
    const struct store_handlers handlers = {.owner = gc_run, .on_entry = delete_upload_file};
    const int r = store_run_request(store, STORE_LIST_RECURSIVE, upload->prefix, &handlers);

    if (r == 0 && store->driver->prune)
        store->driver->prune(store, upload->prefix, false);
    return r;
}

static int remove_upload_directories(struct gc_run *gc_run)
{
    for (const struct gc_upload *upload = gc_run->mark.graph.uploads; upload;
         upload = upload->next) {
        if (!gc_uploads_is_abandoned(gc_run, upload->written_ns))
            continue;
        const int r = gc_run->job->dry_run ? 0 : remove_upload(gc_run, upload);
        if (r < 0)
            return r;
        upload->repository->upload_count--;
        gc_run->report->abandoned_upload_count++;
        gc_run->report->abandoned_upload_bytes += upload->size_bytes;
    }
    return 0;
}

/* Returns the length of "repositories/NAME/_uploads/ID/" if "data" follows it, and otherwise 0. */
static size_t get_directory_length(const char *key)
{
    const size_t repository_length = store_key_parse(key).repo_prefix_length;
    const char *path = key + repository_length;

    if (repository_length == 0 || !string_has_prefix(path, STORE_KEY_UPLOADS_DIR))
        return 0;
    const char *id_end = strchr(path + strlen(STORE_KEY_UPLOADS_DIR), '/');
    return id_end && strcmp(id_end, "/data") == 0 ? (size_t)(id_end + 1 - key) : 0;
}

static struct gc_upload *find_directory(const struct gc_run *gc_run, const char *key)
{
    return gc_graph_find_upload(&gc_run->mark, key, get_directory_length(key));
}

static int record_multipart_upload(void *owner, struct store_listing_entry *entry)
{
    struct multipart_scan *scan = owner;
    const struct gc_mark_state *mark = &scan->gc_run->mark;
    struct gc_upload *directory = find_directory(scan->gc_run, entry->key);

    if (directory) {
        directory->has_multipart_upload = true;
        directory->written_ns = MAX(directory->written_ns, entry->written_ns);
    }
    if (!gc_uploads_is_abandoned(scan->gc_run, entry->written_ns) ||
        (get_directory_length(entry->key) == 0 &&
         store_key_parse(entry->key).kind != STORE_KEY_BLOB_DATA))
        return 0;
    struct store_multipart_upload *upload = gc_graph_allocate(mark, sizeof(*upload));
    if (!upload || !(upload->key = arena_strdup(mark->arena, entry->key)) ||
        !(upload->id = arena_strdup(mark->arena, entry->upload_id)))
        return gc_graph_fail_no_memory(mark);
    upload->next = scan->old_uploads;
    scan->old_uploads = upload;
    return 0;
}

/* Takes the result of a multipart request, and sends the first failure as a problem. */
static int tolerate_failure(struct multipart_scan *scan, int result)
{
    static const char remedy[] =
        "grant s3:ListBucketMultipartUploads, s3:ListMultipartUploadParts and "
        "s3:AbortMultipartUpload to the registry's access key, or give the bucket a "
        "lifecycle rule with AbortIncompleteMultipartUpload";

    if (result == 0 || scan->client.is_run_aborted)
        return result;
    if (scan->failure_count++ > 0)
        return 0;
    return gc_channel_send_warning(scan->gc_run, remedy,
                                   "abandoned uploads may use more space than reported: %s",
                                   scan->gc_run->err->text);
}

static bool is_abandoned_without_multipart_upload(const struct gc_run *gc_run,
                                                  const struct gc_upload *directory)
{
    return !directory->has_multipart_upload &&
           gc_uploads_is_abandoned(gc_run, directory->written_ns);
}

static int list_multipart_uploads(struct multipart_scan *scan)
{
    const struct gc_run *gc_run = scan->gc_run;
    char key[DATA_KEY_BYTES];
    int r = store_multipart_list(&scan->client, "", record_multipart_upload, scan);

    for (const struct gc_upload *directory = gc_run->mark.graph.uploads;
         directory && r == 0 && gc_run->store->is_minio; directory = directory->next) {
        if (!is_abandoned_without_multipart_upload(gc_run, directory))
            continue;
        snprintf(key, sizeof(key), "%sdata", directory->prefix);
        r = store_multipart_list(&scan->client, key, record_multipart_upload, scan);
    }
    return tolerate_failure(scan, r);
}

static int record_write_time(void *owner, const struct store_request *request,
                             const struct store_listing_entry *entry)
{
    struct store_multipart_upload *upload = owner;

    (void)request;
    upload->written_ns = MAX(upload->written_ns, entry->written_ns);
    return 0;
}

/* A client may have resumed the upload since the scan, with less data than makes a part. */
static int relist_directory(struct store *store, struct store_multipart_upload *upload)
{
    const struct store_handlers handlers = {.owner = upload, .on_entry = record_write_time};
    const int length = (int)get_directory_length(upload->key);

    if (length == 0)
        return 0;
    const int r = store_enqueue(store, STORE_LIST_RECURSIVE, NULL, "%.*s", length, upload->key);
    return r < 0 ? r : store_run_requests(store, &handlers);
}

/* Only in an upload's directory, because the key of an aborted copy can also name a blob. */
static int delete_aborted_row(struct gc_run *gc_run, const char *key)
{
    if (gc_run->job->dry_run || !gc_run->store->kind->keeps_aborted_uploads ||
        get_directory_length(key) == 0)
        return 0;
    gc_run->report->may_have_deleted_objects = true;
    return store_run_request(gc_run->store, STORE_DELETE, key, NULL);
}

static int abort_if_abandoned(struct multipart_scan *scan, struct store_multipart_upload *upload)
{
    struct gc_run *gc_run = scan->gc_run;
    struct gc_upload *directory = find_directory(gc_run, upload->key);
    int r = store_multipart_list_parts(&scan->client, upload);

    /* If its creation was cancelled, Garage lists an upload that no other request finds. */
    if (r < 0 || (upload->is_gone && !gc_run->store->kind->keeps_aborted_uploads))
        return tolerate_failure(scan, r);
    r = relist_directory(gc_run->store, upload);
    /* During one long request the registry writes only parts, and its files grow old. */
    if (directory)
        directory->written_ns = MAX(directory->written_ns, upload->written_ns);
    if (r < 0 ||
        !gc_uploads_is_abandoned(gc_run, directory ? directory->written_ns : upload->written_ns))
        return r;
    if (upload->is_gone)
        return delete_aborted_row(gc_run, upload->key);
    if (!gc_run->job->dry_run) {
        gc_run->report->may_have_deleted_objects = true;
        r = store_multipart_abort(&scan->client, upload);
    }
    if (r < 0)
        return tolerate_failure(scan, r);
    gc_run->report->abandoned_upload_count += !directory;
    gc_run->report->abandoned_upload_bytes += upload->size_bytes;
    return delete_aborted_row(gc_run, upload->key);
}

/* If a client cancels an upload, Distribution 2.8 aborts it, but leaves its directory. */
static int delete_rows_of_cancelled_uploads(struct gc_run *gc_run)
{
    char key[DATA_KEY_BYTES];
    int r = 0;

    for (const struct gc_upload *directory = gc_run->mark.graph.uploads; directory && r == 0;
         directory = directory->next) {
        if (!is_abandoned_without_multipart_upload(gc_run, directory))
            continue;
        snprintf(key, sizeof(key), "%sdata", directory->prefix);
        r = delete_aborted_row(gc_run, key);
    }
    return r;
}

static int remove_multipart_uploads(struct gc_run *gc_run)
{
    struct multipart_scan scan = {
        .gc_run = gc_run, .client.http = {.store = gc_run->store, .config = &gc_run->config->s3}};
    int r = list_multipart_uploads(&scan);

    for (struct store_multipart_upload *upload = scan.old_uploads;
         upload && r == 0 && scan.failure_count < MULTIPART_FAILURES_MAX; upload = upload->next)
        r = abort_if_abandoned(&scan, upload);
    store_http_fini(&scan.client.http);
    return r < 0 || scan.failure_count > 0 ? r : delete_rows_of_cancelled_uploads(gc_run);
}

int gc_uploads_remove_abandoned(struct gc_run *gc_run)
{
    const int r = gc_run->store->bucket ? remove_multipart_uploads(gc_run) : 0;

    return r < 0 ? r : remove_upload_directories(gc_run);
}
