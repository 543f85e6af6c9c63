/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/contents.h"

#include <errno.h>

#include "base/cleanup.h"
#include "base/os/privileges.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/backup/location.h"

#define LISTING_TIMEOUT_NS (30 * NS_PER_S)
/* A listing can miss an object while others are deleted, and a stopping cache still writes. */
#define DELETION_PASSES_MAX 10

static int ignore_progress(void *owner)
{
    (void)owner;
    return 0;
}

typedef int store_action(struct store *store);

static int run_on_store(const struct admin_change *change, const struct admin_cache_place *place,
                        store_action *action, struct err *err)
{
    struct backup_location location;
    struct store *store = NULL;
    int r = backup_location_from_storage(&place->storage, &location, err);

    if (r == 0 && backup_location_is_directory(&location))
        r = privileges_lookup_user(change->settings->registries[0].user, &location.uid,
                                   &location.gid, err);
    if (r < 0)
        return r;
    r = backup_location_open(&location, &store, err);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    store->on_progress = ignore_progress;
    store->policy.allows_replication = true;
    r = store->driver->detect_properties(store);
    if (r == 0)
        r = action(store);
    store_close(store);
    return r;
}

static int refuse_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    (void)request;
    return entry->is_directory ? 0 : err_set(owner, ENOTEMPTY, "the cache's storage is not empty");
}

static int list_images(struct store *store, const struct store_handlers *handlers)
{
    const int r =
        store_run_request(store, STORE_LIST_RECURSIVE, STORE_KEY_REPOSITORIES_DIR, handlers);

    return r < 0 ? r
                 : store_run_request(store, STORE_LIST_RECURSIVE, STORE_KEY_BLOBS_DIR, handlers);
}

static int check_empty(struct store *store)
{
    store->deadline = monotime_add(monotime_now(), LISTING_TIMEOUT_NS);
    const int r =
        list_images(store, &(struct store_handlers){.owner = store->err, .on_entry = refuse_entry});
    store->deadline = MONOTIME_NEVER;
    return r;
}

static int delete_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    (void)request;
    return entry->is_directory ? 0 : store_enqueue(owner, STORE_DELETE, NULL, "%s", entry->key);
}

static int delete_images(struct store *store)
{
    const struct store_handlers handlers = {.owner = store, .on_entry = delete_entry};
    int r = -ENOTEMPTY;

    for (int pass = 0; r == -ENOTEMPTY && pass < DELETION_PASSES_MAX; pass++) {
        r = list_images(store, &handlers);
        if (r == 0)
            r = check_empty(store);
    }
    if (r == 0 && store->driver->prune) {
        store->driver->prune(store, STORE_KEY_REPOSITORIES_DIR, false);
        store->driver->prune(store, STORE_KEY_BLOBS_DIR, false);
    }
    return r;
}

static int create_bucket(const struct admin_change *change, const struct s3_config *s3,
                         struct err *err)
{
    const struct admin_api_bucket bucket = {s3->bucket, s3->access_key, s3->secret_key};
    struct admin_garage_files garage;
    const int r = admin_garage_files_read(&change->files, &garage, err);

    return r < 0 ? r : admin_api_create_bucket(&garage.api, &bucket, err);
}

int admin_cache_contents_exist(const struct admin_change *change,
                               const struct admin_cache_place *place, struct err *err)
{
    struct admin_garage_files garage;

    if (!place->has_own_bucket) {
        const int result = run_on_store(change, place, check_empty, err);

        return result == -ENOTEMPTY ? 1 : result;
    }
    int r = admin_garage_files_read(&change->files, &garage, err);
    if (r < 0)
        return r;
    r = admin_api_find_bucket(&garage.api, place->storage.s3.bucket, err);
    if (r == -ENOENT)
        return 0;
    return r < 0 ? r : 1;
}

int admin_cache_contents_prepare(const struct admin_change *change,
                                 const struct admin_cache_place *place, struct err *err)
{
    const int r = place->has_own_bucket ? create_bucket(change, &place->storage.s3, err) : 0;

    return r < 0 ? r : run_on_store(change, place, check_empty, err);
}

int admin_cache_contents_delete(const struct admin_change *change,
                                const struct admin_cache_place *place, struct err *err)
{
    const char *bucket = place->storage.s3.bucket;
    struct admin_garage_files garage;

    if (!place->has_own_bucket)
        return run_on_store(change, place, delete_images, err);
    int r = admin_garage_files_read(&change->files, &garage, err);
    /* A cache that is still draining loses its key first, and the deletion uses a new one. */
    if (r == 0)
        r = admin_api_delete_keys(&garage.api, bucket, err);
    if (r == 0)
        r = create_bucket(change, &place->storage.s3, err);
    if (r == 0)
        r = run_on_store(change, place, delete_images, err);
    if (r == 0)
        r = admin_api_delete_keys(&garage.api, bucket, err);
    return r < 0 ? r : admin_api_delete_bucket(&garage.api, bucket, err);
}

static int create_saved_bucket(const struct admin_change *change,
                               const struct registry_params *params, struct err *err)
{
    struct admin_cache_place place;
    struct registry_config_info info;
    struct registry_storage storage = {.driver = REGISTRY_STORAGE_OTHER_DRIVER};
    int r = admin_cache_place_find(&change->files, change->settings, params->name, &place, err);

    if (r == 0)
        r = admin_stage_parse_storage(&change->files, params, &info, &storage, err);
    if (r < 0 || !place.has_own_bucket || !admin_cache_place_overlaps(&place.storage, &storage))
        return r;
    return create_bucket(change, &storage.s3, err);
}

int admin_cache_contents_create_saved_buckets(FILE *out, struct err *err)
{
    struct admin_call call = {.is_read_only = true, .out = out};
    struct admin_change *change = NULL;
    int r = admin_change_begin(&call, &change, err);

    for (size_t i = 0; r == 0 && i < change->settings->registry_count; i++)
        if (settings_cache_is_managed(&change->settings->registries[i].cache))
            r = create_saved_bucket(change, &change->settings->registries[i].params, err);
    admin_change_free(change);
    return r;
}
