/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/list.h"

#include <errno.h>
#include <json-c/json.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/cache/clients.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/garage/reader.h"
#include "supervisord/world/gc.h"

#define ROW_FORMAT "%-12s  %-32s  %-36s  %-14s  %s\n"

struct listing {
    struct json_object *gc_rows; /* Of `show gc`; NULL if reghad does not answer. */
    struct json_object *caches;  /* The result, with -j. */
};

static struct json_object *find_size(const struct listing *listing, const char *name)
{
    for (size_t i = 0; i < admin_reader_count(listing->gc_rows); i++) {
        struct json_object *row = json_object_array_get_idx(listing->gc_rows, i);

        if (strcmp(admin_reader_get_text(row, "registry"), name) == 0)
            return admin_reader_get(row, "cache_bytes");
    }
    return NULL;
}

static const char *describe_access(const struct admin_target *cache)
{
    if (cache->registry->allowed_networks.is_set)
        return cache->info.is_open ? "networks" : "users,networks";
    return cache->info.is_open ? "open" : "users";
}

static int list_cache(struct admin_target *cache, const void *argument, struct err *err)
{
    const struct listing *listing = argument;
    const char *name = cache->registry->params.name, *upstream = cache->info.upstream.origin;
    const int limit_mib = cache->registry->cache.size_mib;
    struct json_object *bytes = find_size(listing, name);
    const struct world_cache state = {.size_mib = (uint32_t)(json_object_get_int64(bytes) >> 20),
                                      .measured_s = bytes != NULL};
    char url[REGISTRY_UPSTREAM_ORIGIN_BYTES], size[WORLD_GC_CACHE_SIZE_BYTES];

    if (!cache->info.is_pull_through_cache)
        return 0;
    admin_cache_clients_format_url(cache, url);
    if (!listing->caches) {
        fprintf(cache->change->call->out, ROW_FORMAT, name, upstream, url, describe_access(cache),
                world_gc_format_cache_size(&state, limit_mib, size));
        return 0;
    }
    struct json_object *row = json_object_new_object();
    if (!row)
        return err_set(err, ENOMEM, "out of memory");
    json_object_object_add(row, "name", json_object_new_string(name));
    json_object_object_add(row, "upstream", json_object_new_string(upstream));
    json_object_object_add(row, "url", json_object_new_string(url));
    json_object_object_add(row, "access", json_object_new_string(describe_access(cache)));
    json_object_object_add(row, "bytes", json_object_get(bytes));
    json_object_object_add(row, "limit_bytes",
                           limit_mib > 0 ? json_object_new_int64((int64_t)limit_mib << 20) : NULL);
    json_object_array_add(listing->caches, row);
    return 0;
}

static int list_caches(struct admin_change *change, struct err *err)
{
    CLEANUP(cleanup_free_string) char *output = NULL;
    const struct admin_call *call = change->call;
    struct listing listing = {.caches = call->json ? json_object_new_array() : NULL};

    if (admin_daemon_command(change->settings, &output, err, "-j show gc") == 0)
        listing.gc_rows = json_tokener_parse(output);
    if (call->json)
        json_object_object_add(call->json, "caches", listing.caches);
    else
        fprintf(call->out, ROW_FORMAT, "NAME", "UPSTREAM", "URL", "ACCESS", "SIZE");
    const int r = admin_target_for_each(change, list_cache, &listing, err);
    json_object_put(listing.gc_rows);
    return r;
}

static int print_settings(struct admin_change *change, const char *name, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target cache = {.change = NULL};
    const int r = admin_target_open(change, name, &cache, err);

    if (r == 0 && !cache.info.is_pull_through_cache)
        return err_set(err, EINVAL, "registry \"%s\" is not a cache", name);
    return r < 0 ? r : admin_cache_clients_print(&cache, NULL, err);
}

int admin_cache_list_run(struct admin_call *call, struct err *err)
{
    const char *name = call->line->arguments[0];
    struct admin_change *change = NULL;
    int r = admin_change_begin(call, &change, err);

    if (r == 0)
        r = name ? print_settings(change, name, err) : list_caches(change, err);
    admin_change_free(change);
    return r;
}
