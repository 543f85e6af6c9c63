/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/bucket.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/settings/minio_server.h"
#include "supervisord/tools/store/copy.h"
#include "supervisord/tools/store/listing_lock.h"
#include "supervisord/tools/store/lock.h"
#include "supervisord/tools/store/transfers.h"

#define UNLOCK_TIMEOUT_NS         (2 * NS_PER_S)
#define DEFAULT_SETTLE_NS         (30 * NS_PER_S) /* The default of gc.settle. */
#define GC_OWN_OBJECTS_KEY_PREFIX "regha/gc-"
#define LISTING_TEST_KEY_PREFIX   GC_OWN_OBJECTS_KEY_PREFIX "markers/"

struct bucket {
    struct store store; /* Must be first: the driver casts struct store to this struct. */
    enum store_kind kind;
    char prefix[STORE_KEY_BYTES];
    bool may_have_versions; /* Bucket versioning is enabled, suspended or unknown. */
    struct store_transfers *transfers;
    /*
     * Clients for blocking requests. The second one deletes objects while a listing from the first
     * one is being parsed.
     */
    struct store_http_client blocking_http, cleanup_http;
    struct store_http_client copy_http; /* on_progress() may use the others during a copy. */
    struct store_lock lock;
    struct store_listing_lock listing_lock; /* Replaces `lock` without conditional writes. */
};

static int run_requests(struct store *store, const struct store_handlers *handlers)
{
    return store_transfers_run(((struct bucket *)store)->transfers, handlers);
}

/*
 * A blocking listing of the objects that regha-gc itself writes, such as its lock and its test
 * objects.
 */

struct own_objects_listing {
    struct bucket *bucket;
    const char *prefix;
    enum store_http_listing_kind kind;
    /* Called for each entry of the listing; may be NULL. */
    int (*on_entry)(struct own_objects_listing *listing, const struct store_listing_entry *entry);
    const char *expected_key;
    unsigned match_count; /* Number of entries that on_entry() has found or deleted. */
    struct store_page_cursor cursor, next; /* The start of the page, and of the following one. */
};

static int handle_own_object_entry(void *owner, struct store_listing_entry *entry)
{
    struct own_objects_listing *listing = owner;

    if (!store_page_strip_prefix(&listing->bucket->store, entry, listing->prefix))
        return -EBADMSG;
    return listing->on_entry ? listing->on_entry(listing, entry) : 0;
}

/*
 * Lists one page of regha-gc's own objects. Returns 1 if more pages follow, 0 if not, or a
 * negative errno: -EBADMSG if the response is not a valid page.
 */
static int list_own_objects(struct own_objects_listing *listing)
{
    struct store_http_client *http = &listing->bucket->blocking_http;
    int r = store_http_perform(http, &(struct store_http_request){.key = listing->prefix,
                                                                  .listing_kind = listing->kind,
                                                                  .cursor = &listing->cursor});

    listing->match_count = 0;
    if (r < 0)
        return r;
    if (http->response.status != 200) {
        (void)store_http_set_error(http, listing->prefix, "listed");
        return -EBADMSG;
    }
    const struct store_listing_page page = {http->response.body, http->response.body_bytes,
                                            listing->kind == STORE_HTTP_LIST_VERSIONS};
    r = store_page_parse(&page, handle_own_object_entry, listing, &listing->next);
    if (r < 0)
        return r == -EBADMSG ? store_page_fail_incomplete(&listing->bucket->store, listing->prefix)
                             : r;
    return listing->next.token[0] != '\0';
}

static int delete_listed_entry(struct own_objects_listing *listing,
                               const struct store_listing_entry *entry)
{
    struct bucket *bucket = listing->bucket;

    if (!store_http_try_delete(&bucket->cleanup_http, entry->key,
                               entry->version_id[0] != '\0' ? entry->version_id : NULL))
        return -EBADMSG;
    listing->match_count++;
    return bucket->store.on_progress(bucket->store.owner);
}

/*
 * Deletes an object version unless it is the current one. This is safe without the gc lock, because
 * the object's current content does not change. Each claim of the listing lock has a new key, so
 * its delete marker is removed too.
 */
static int delete_if_old_version(struct own_objects_listing *listing,
                                 const struct store_listing_entry *entry)
{
    const bool is_deleted_claim =
        entry->is_delete_marker && string_has_prefix(entry->key, STORE_LISTING_LOCK_DIRECTORY);

    return (!entry->is_latest_version || is_deleted_claim) &&
                   store_lock_is_unique_version_id(entry->version_id)
               ? delete_listed_entry(listing, entry)
               : 0;
}

/*
 * Lists one page, whose entries `listing.on_entry` deletes. Deleting moves the remaining objects to
 * the first page, so the listing is repeated while more pages follow and something was deleted. If
 * the credentials may not list or delete object versions, those versions stay in the bucket, which
 * is not an error.
 */
static int delete_listed_objects(struct own_objects_listing listing)
{
    int r;

    do
        r = list_own_objects(&listing);
    while (r > 0 && listing.match_count > 0);
    return r > 0 || r == -EBADMSG ? 0 : r;
}

static int purge_old_versions(struct bucket *bucket, const char *prefix)
{
    return bucket->may_have_versions
               ? delete_listed_objects((struct own_objects_listing){
                     bucket, prefix, STORE_HTTP_LIST_VERSIONS, .on_entry = delete_if_old_version})
               : 0;
}

static int delete_if_not_latest(struct own_objects_listing *listing,
                                const struct store_listing_entry *entry)
{
    return entry->is_latest_version ? 0 : delete_listed_entry(listing, entry);
}

static int delete_if_marker(struct own_objects_listing *listing,
                            const struct store_listing_entry *entry)
{
    return entry->is_delete_marker ? delete_listed_entry(listing, entry) : 0;
}

/* Deleting shifts the pages, so this moves on only from a page in which nothing was deleted. */
static int delete_in_all_pages(struct own_objects_listing listing)
{
    int r;

    while ((r = list_own_objects(&listing)) > 0) {
        if (listing.match_count > 0)
            continue;
        if (strcmp(listing.next.token, listing.cursor.token) == 0)
            return -EBADMSG;
        listing.cursor = listing.next;
    }
    return r;
}

/* Removing a delete marker would bring back an old version, so all of those must be gone first. */
static int purge_versions(struct store *store, const char *prefix)
{
    struct own_objects_listing listing = {(struct bucket *)store, prefix, STORE_HTTP_LIST_VERSIONS,
                                          .on_entry = delete_if_not_latest};

    if (!listing.bucket->may_have_versions)
        return 0;
    int r = delete_in_all_pages(listing);
    listing.on_entry = delete_if_marker;
    if (r == 0)
        r = delete_in_all_pages(listing);
    return r == -EBADMSG ? 0 : r; /* The credentials may not list or delete versions. */
}

static int copy_object(struct store *store, const char *source_key, const char *target_key,
                       uint64_t size_bytes)
{
    return store_copy_object(&((struct bucket *)store)->copy_http, source_key, target_key,
                             size_bytes);
}

static int begin_upload(struct store *store, struct store_upload *upload)
{
    return store_copy_begin_upload(&((struct bucket *)store)->copy_http, upload);
}

static int complete_upload(struct store *store, struct store_upload *upload)
{
    return store_copy_complete_upload(&((struct bucket *)store)->copy_http, upload,
                                      (uint64_t)upload->part_count * upload->part_bytes);
}

static void abort_upload(struct store *store, struct store_upload *upload)
{
    store_copy_abort_upload(&((struct bucket *)store)->copy_http, upload);
}

/* S3 acknowledges only durable writes. */
static int skip_flush(struct store *store)
{
    (void)store;
    return 0;
}

/*
 * Deletes the test objects (see check_listing_consistency()) that a crashed regha-gc may have left.
 */
static int delete_leftover_test_objects(struct bucket *bucket)
{
    struct own_objects_listing listing = {bucket, LISTING_TEST_KEY_PREFIX, STORE_HTTP_LIST_VERSIONS,
                                          .on_entry = delete_listed_entry};
    const int r = bucket->may_have_versions ? delete_listed_objects(listing) : 0;

    listing.kind = STORE_HTTP_LIST_OBJECTS;
    return r < 0 ? r : delete_listed_objects(listing);
}

/* Requests a bucket subresource such as "versioning" or "replication". */

static int request_bucket_setting(struct bucket *bucket, const char *name)
{
    return store_http_perform(&bucket->blocking_http,
                              &(struct store_http_request){.query_parameter = {name, ""}});
}

/*
 * Reads the bucket's versioning state. Credentials with the registry's minimal policy get 403,
 * which leaves the state unknown.
 */
static int read_versioning_state(struct bucket *bucket)
{
    const struct store_http_response *response = &bucket->blocking_http.response;
    const int r = request_bucket_setting(bucket, "versioning");

    if (r < 0)
        return r;
    bucket->store.is_versioned = strstr(response->body, "<Status>Enabled<");
    bucket->may_have_versions = response->status != 200 || strstr(response->body, "<Status>") ||
                                !strstr(response->body, "<VersioningConfiguration");
    return 0;
}

/*
 * Identifies the S3 server software by the Server header. A reverse proxy may replace that header,
 * so MinIO is also recognized by the x-minio-error-code header of a failed HEAD request. Garage
 * and Ceph are recognized by their response to an unsigned request.
 */
static int identify_s3_product(struct bucket *bucket)
{
    struct store_http_client *http = &bucket->blocking_http;
    struct store_http_request request = {"HEAD", .key = GC_OWN_OBJECTS_KEY_PREFIX "absent"};
    int r = 0;

    bucket->kind = store_kind_recognize(http->response.server_header, "");
    if (bucket->kind == STORE_KIND_AUTO && (r = store_http_perform(http, &request)) == 0 &&
        http->response.has_minio_error_header)
        bucket->kind = STORE_KIND_MINIO;
    request.method = "GET";
    request.is_unsigned = true;
    if (r == 0 && bucket->kind == STORE_KIND_AUTO && (r = store_http_perform(http, &request)) == 0)
        bucket->kind = store_kind_recognize("", http->response.body);
    const struct store_kind_info *info = store_kind_get(bucket->kind);
    bucket->store.kind = info;
    bucket->store.may_hide_directories = info->may_hide_directories;
    bucket->store.is_minio =
        bucket->kind != STORE_KIND_AUTO && info->health_api == STORE_HEALTH_API_MINIO;
    return r;
}

static bool is_wrong_key_or_bucket(const struct store_http_response *response)
{
    return s3_response_has_code(response->body, "SignatureDoesNotMatch") ||
           s3_response_has_code(response->body, "InvalidAccessKeyId") ||
           s3_response_has_code(response->body, "NoSuchBucket");
}

/*
 * Switches to listing object versions if S3 delete markers could hide directories from a plain
 * listing. If the server refuses a version listing, that is an error for MinIO, which allows it to
 * every user who may list objects. An unknown S3 server may refuse.
 */
static int enable_version_listings_if_needed(struct bucket *bucket)
{
    if (!bucket->store.may_hide_directories || !bucket->may_have_versions)
        return 0;
    const int r = list_own_objects(&(struct own_objects_listing){bucket, LISTING_TEST_KEY_PREFIX,
                                                                 .kind = STORE_HTTP_LIST_VERSIONS});
    bucket->store.must_list_versions = r >= 0;
    if (r != -EBADMSG)
        return MIN(r, 0);
    if (!bucket->store.is_minio)
        return 0;
    if (is_wrong_key_or_bucket(&bucket->blocking_http.response))
        return store_http_set_error(&bucket->blocking_http, "the bucket", "listed");
    return err_set(bucket->store.err, EACCES,
                   "cannot list object versions (status %ld), so a delete marker could hide "
                   "images on %s; grant s3:ListBucket and s3:ListBucketVersions to the "
                   "registry's access key",
                   bucket->blocking_http.response.status, store_kind_get(bucket->kind)->product);
}

/* No response shows MinIO's list quorum, so only that of this host's server is known. */
static int check_list_quorum(const struct store *store)
{
    struct minio_server server;

    if (!store->is_minio || store->policy.has_no_pushes || minio_server_load(&server) < 0 ||
        !server.lists_from_few_drives)
        return 0;
    return err_set(store->err, ENOTSUP,
                   "MinIO's listings can omit images, because MINIO_API_LIST_QUORUM is not strict "
                   "on this node; remove that variable, and restart each MinIO server");
}

static int detect_bucket_properties(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;
    int r = read_versioning_state(bucket);

    if (r == 0)
        r = identify_s3_product(bucket);
    if (r == 0)
        r = check_list_quorum(store);
    return r < 0 ? r : enable_version_listings_if_needed(bucket);
}

/* Listing callback that counts the entries with the expected key. */

static int count_entry_if_key_matches(struct own_objects_listing *listing,
                                      const struct store_listing_entry *entry)
{
    listing->match_count += strcmp(entry->key, listing->expected_key) == 0;
    return 0;
}

/*
 * Fails unless the listing shows the test object that was just written. There is no retry, because
 * storage that lists this object late may also list a new manifest late.
 */
static int verify_test_object_is_listed(struct own_objects_listing listing)
{
    const int r = list_own_objects(&listing);

    if (r < 0 || listing.match_count > 0)
        return MIN(r, 0);
    return err_set(
        listing.bucket->store.err, ESTALE,
        "the storage's listings lag behind its writes: a new object in " LISTING_TEST_KEY_PREFIX
        " was not listed; bypass any cache or proxy that delays listings; see regha-gc(8)");
}

static void delete_test_object(struct bucket *bucket, const char *key, const char *version_id)
{
    if (!bucket->may_have_versions ||
        !store_http_try_delete(&bucket->cleanup_http, key,
                               version_id[0] != '\0' ? version_id : "null"))
        (void)store_http_try_delete(&bucket->cleanup_http, key, NULL);
}

/*
 * Verifies that listings are up to date: writes a test object, lists it and deletes it. The object
 * listing always has the same URL, so this also detects a caching proxy.
 */
static int check_listing_consistency(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;
    char key[sizeof(LISTING_TEST_KEY_PREFIX) + 16], version_id[STORE_HEADER_VALUE_BYTES];
    int r = 0;

    if (store->may_hide_directories &&
        !bucket->may_have_versions) { /* Versioning may have been enabled since the last check. */
        r = read_versioning_state(bucket);
        r = r < 0 ? r : enable_version_listings_if_needed(bucket);
    }
    snprintf(key, sizeof(key), LISTING_TEST_KEY_PREFIX "%08x%08x", randombytes_random(),
             randombytes_random());
    if (r == 0)
        r = store_http_put(&bucket->blocking_http, key, "", NULL);
    if (r < 0)
        return store_is_out_of_space(r) ? 0 : r;
    memcpy(version_id, bucket->blocking_http.response.version_id, sizeof(version_id));
    r = verify_test_object_is_listed(
        (struct own_objects_listing){bucket, LISTING_TEST_KEY_PREFIX, STORE_HTTP_LIST_OBJECTS,
                                     count_entry_if_key_matches, .expected_key = key});
    if (r == 0 && store->must_list_versions)
        r = verify_test_object_is_listed(
            (struct own_objects_listing){bucket, key, STORE_HTTP_LIST_VERSIONS,
                                         count_entry_if_key_matches, .expected_key = key});
    delete_test_object(bucket, key, version_id);
    return r;
}

/* Writes one of regha-gc's own objects and deletes its old versions. */

static int write_object(struct store *store, const char *key, const char *content)
{
    struct bucket *bucket = (struct bucket *)store;
    const int r = store_http_put(&bucket->blocking_http, key, content, NULL);

    return r < 0 ? r : purge_old_versions(bucket, key);
}

static int read_storage_server_time(struct store *store, int64_t *ret_ns)
{
    struct store_http_client *http = &((struct bucket *)store)->blocking_http;
    const int r = store_http_perform(http, &(struct store_http_request){.key = STORE_LOCK_KEY});

    if (r == 0 && (http->response.date_header_s <= 0 ||
                   ckd_mul(ret_ns, http->response.date_header_s, NS_PER_S)))
        return err_set(store->err, EPROTO, "the storage's responses contain no valid Date header");
    return r;
}

static bool uses_listing_lock(const struct bucket *bucket)
{
    const enum store_conditional_writes support = store_kind_get(bucket->kind)->conditional_writes;

    return bucket->store.policy.avoids_conditional_writes ||
           support == STORE_CONDITIONAL_WRITES_IGNORED ||
           (support == STORE_CONDITIONAL_WRITES_ENFORCED_UNLESS_VERSIONED &&
            bucket->may_have_versions);
}

static int acquire_lock(struct store *store, const char *lock_owner, int64_t lifetime_ns)
{
    struct bucket *bucket = (struct bucket *)store;
    const struct store_http_response *response = &bucket->blocking_http.response;
    int r = request_bucket_setting(bucket, "replication");

    if (r == 0 && !store->policy.allows_replication && response->status == 200 &&
        strstr(response->body, "<Rule>"))
        return err_set(
            store->err, ENOTSUP,
            "the bucket is replicated, and gc cannot see pushes to the other bucket in time");
    /*
     * Delete old versions first, because the lock object cannot be written if it has reached the
     * storage's version limit.
     */
    if (r == 0)
        r = purge_old_versions(bucket, GC_OWN_OBJECTS_KEY_PREFIX);
    if (r == 0)
        r = uses_listing_lock(bucket)
                ? store_listing_lock_acquire(&bucket->listing_lock, lock_owner, lifetime_ns)
                : store_lock_acquire(&bucket->lock, lock_owner, lifetime_ns);
    return r < 0 ? r : delete_leftover_test_objects(bucket);
}

static int renew_lock(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;

    return uses_listing_lock(bucket) ? store_listing_lock_renew(&bucket->listing_lock)
                                     : store_lock_renew(&bucket->lock);
}

static void close_bucket(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;

    store->policy.tolerated_outage_ns = 0;
    store->deadline = monotime_add(monotime_now(), UNLOCK_TIMEOUT_NS);
    if (store->unanswered_delete_count == 0) {
        store_lock_release(&bucket->lock);
        store_listing_lock_release(&bucket->listing_lock);
    }
    store_transfers_free(bucket->transfers);
    store_http_fini(&bucket->blocking_http);
    store_http_fini(&bucket->cleanup_http);
    store_http_fini(&bucket->copy_http);
    store_http_fini(&bucket->lock.http);
    store_http_fini(&bucket->listing_lock.http);
    free(bucket);
}

static bool build_registry_key_prefix(const char *root_directory, char ret_prefix[STORE_KEY_BYTES])
{
    const char *root = root_directory + strspn(root_directory, "/");
    size_t length = strlen(root);

    while (length > 0 && root[length - 1] == '/')
        length--;
    return strbuf_format_exact(ret_prefix, STORE_KEY_BYTES, "%.*s%sdocker/registry/v2/",
                               (int)length, root, length > 0 ? "/" : "") == 0;
}

int store_bucket_open(const struct s3_config *config, struct store **ret_store, struct err *err)
{
    static const struct store_driver driver = {detect_bucket_properties,
                                               run_requests,
                                               write_object,
                                               acquire_lock,
                                               renew_lock,
                                               check_listing_consistency,
                                               read_storage_server_time,
                                               close_bucket,
                                               NULL,
                                               copy_object,
                                               purge_versions,
                                               begin_upload,
                                               complete_upload,
                                               abort_upload,
                                               skip_flush};
    struct bucket *bucket = calloc(1, sizeof(*bucket));

    if (!bucket || !build_registry_key_prefix(config->root_directory, bucket->prefix) ||
        curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(bucket);
        return err_set(err, ENOMEM,
                       "out of memory, or the storage option rootdirectory is too long");
    }
    const struct store_http_client http = {.store = &bucket->store, .config = config};
    bucket->store = (struct store){.driver = &driver,
                                   .err = err,
                                   .deadline = MONOTIME_NEVER,
                                   .settle_ns = DEFAULT_SETTLE_NS,
                                   .bucket = config->bucket,
                                   .prefix = bucket->prefix};
    bucket->blocking_http = bucket->cleanup_http = bucket->copy_http = http;
    bucket->lock.http = bucket->listing_lock.http = http;
    bucket->transfers = store_transfers_new(&bucket->cleanup_http);
    if (!bucket->transfers) {
        free(bucket);
        return err_set(err, ENOMEM, "out of memory");
    }
    *ret_store = &bucket->store;
    return 0;
}
