/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validates a registry's `store` group and fills in its defaults from the table of store kinds. */
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/policy/free_space.h"
#include "supervisord/settings/derive/defaults.h"
#include "supervisord/settings/managed_store.h"

#define DEFAULT_WARNING_PERCENT 10

static void check_keys_match_kind(struct defaults_context *defaults,
                                  const struct settings_store *store)
{
    const struct store_kind_info *kind = store_kind_get(store->kind);
    const bool needs_confirmation = kind->listing == STORE_LISTING_CONSISTENT_IF_CONFIRMED;

    if (needs_confirmation && !store->is_consistent)
        report_config_error(defaults, &store->kind,
                            "%s loses images unless every node has consistency_mode = "
                            "\"consistent\": check that, then set store.consistent = true",
                            kind->product);
    if (!needs_confirmation && store->is_consistent)
        report_config_error(defaults, &store->is_consistent,
                            "has no effect with kind \"%s\"; see gc.consistent_listing",
                            store_kind_names[store->kind]);
    if (store->has_single_copy && !kind->failed_writes_may_persist)
        report_config_error(defaults, &store->has_single_copy, "has no effect with kind \"%s\"",
                            store_kind_names[store->kind]);
    else if (store->has_single_copy && store->spare_node_count > 0)
        report_config_error(
            defaults, &store->has_single_copy,
            "conflicts with spare_nodes, because storage with a single copy cannot lose "
            "a node");
    if (!kind->health_path && store->health_url[0] != '\0')
        report_config_error(defaults, store->health_url, "has no effect with kind \"%s\"",
                            store_kind_names[store->kind]);
    if (kind->health_api == STORE_HEALTH_API_MINIO && store->spare_node_count > 0)
        report_config_error(defaults, &store->spare_node_count, "has no effect with kind \"%s\"",
                            store_kind_names[store->kind]);
}

/* The created Garage already runs, so its directory stays. */
static void postpone_group(struct settings_store *store)
{
    struct settings_store current = {.kind = STORE_KIND_AUTO};

    memcpy(current.managed_directory, store->managed_directory, sizeof(current.managed_directory));
    *store = current;
}

static void check_kind_matches_driver(struct defaults_context *defaults,
                                      struct settings_registry *registry,
                                      const struct registry_config_info *info)
{
    const bool is_directory = registry->store.kind == STORE_KIND_DIRECTORY;

    if (registry->store.kind == STORE_KIND_AUTO ||
        string_has_prefix(info->storage_driver, is_directory ? "filesystem" : "s3"))
        return;
    /* During a move to other storage, the group applies once the registry runs with that storage. */
    if (defaults->host->is_registry_info_cached)
        postpone_group(&registry->store);
    else
        report_config_error(defaults, &registry->store.kind,
                            "does not match the storage driver \"%s\" of %s", info->storage_driver,
                            registry->params.config_path);
}

static void set_default_health_url(struct defaults_context *defaults, struct settings_store *store,
                                   const char *s3_url)
{
    const struct store_kind_info *kind = store_kind_get(store->kind);
    const struct url_substring host = url_split(s3_url).host;
    struct url url;

    if (store->health_url[0] != '\0') {
        if (url_parse(store->health_url, &url) != URL_OK || url.has_path || url.scheme[0] != 'h') {
            report_config_error(defaults, store->health_url,
                                "must be http://host:port or https://host:port");
            store->health_url[0] = '\0'; /* No probe is derived, which would repeat the error. */
        }
        return;
    }
    if (!kind->health_path || url_parse(s3_url, &url) != URL_OK || url.has_path)
        return;
    if (kind->health_port == 0)
        snprintf(store->health_url, sizeof(store->health_url), "%s", s3_url);
    else if (store->is_on_nodes) /* An admin API often listens only on loopback. */
        snprintf(store->health_url, sizeof(store->health_url), "http://127.0.0.1:%u",
                 kind->health_port);
    else
        snprintf(store->health_url, sizeof(store->health_url), "http://%.*s:%u", (int)host.length,
                 host.start, kind->health_port);
}

static void set_default_peer_ports(const struct defaults_context *defaults,
                                   struct settings_store *store)
{
    const uint16_t *ports = store_kind_get(store->kind)->peer_ports;

    if (defaults_is_field_set(defaults, store->peer_ports))
        return;
    for (size_t i = 0; i < STORE_KIND_PEER_PORTS_MAX && ports[i] != 0; i++)
        store->peer_ports[store->peer_port_count++] = ports[i];
}

static void set_space_defaults(const struct defaults_context *defaults,
                               struct settings_store *store,
                               const struct registry_config_info *info)
{
    const enum store_health_api api = store_kind_get(store->kind)->health_api;
    const bool is_witness = settings_is_local_node_witness(defaults->settings);
    const size_t root_bytes = strlen(info->root_directory) + 1;

    if (store->managed_directory[0] != '\0' &&
        !defaults_is_field_set(defaults, &store->download_mib))
        store->download_mib = MANAGED_STORE_LARGE_BLOCK_DOWNLOAD_MIB;
    if (!defaults_is_field_set(defaults, &store->reserve_mib))
        store->reserve_mib = FREE_SPACE_DEFAULT_RESERVE;
    if (!defaults_is_field_set(defaults, &store->warning_percent))
        store->warning_percent = DEFAULT_WARNING_PERCENT;
    if (defaults_is_field_set(defaults, store->disks))
        return;
    store->needs_disk_discovery = store->is_on_nodes && !is_witness &&
                                  (api == STORE_HEALTH_API_GARAGE || api == STORE_HEALTH_API_MINIO);
    if (store->is_directory && info->is_storage_accessible && root_bytes <= sizeof(store->disks)) {
        memcpy(store->disks, info->root_directory, root_bytes);
        store->disks_bytes = (uint16_t)root_bytes;
    }
}

void settings_store_fill_defaults(struct defaults_context *defaults,
                                  struct settings_registry *registry,
                                  const struct registry_config_info *info)
{
    struct settings_store *store = &registry->store;
    struct url url;

    check_keys_match_kind(defaults, store);
    check_kind_matches_driver(defaults, registry, info);
    store->is_on_nodes = url_parse(info->s3_url, &url) == URL_OK &&
                         settings_breaker_is_storage_on_nodes(defaults, url.host);
    set_default_health_url(defaults, store, info->s3_url);
    set_default_peer_ports(defaults, store);
    store->is_directory = strcmp(info->storage_driver, "filesystem") == 0;
    set_space_defaults(defaults, store, info);
    if (store->is_consistent && !value_origin_is_set_in_file(defaults->settings->origins,
                                                             &registry->gc.has_consistent_listing))
        registry->gc.has_consistent_listing = true;
}

void settings_store_describe_uploads(const struct defaults_context *defaults,
                                     struct settings_registry *registry,
                                     const struct registry_config_info *info)
{
    struct upload_cleanup_registry *uploads = &registry->store.uploads;
    struct url url;

    snprintf(uploads->bucket, sizeof(uploads->bucket), "%s", info->bucket);
    registry->params.has_created_store =
        defaults->settings->registries[0].store.managed_directory[0] != '\0';
    uploads->is_on_created_garage = registry->params.has_created_store &&
                                    url_parse(info->s3_url, &url) == URL_OK &&
                                    url.port == MANAGED_STORE_S3_PORT &&
                                    settings_breaker_is_storage_on_nodes(defaults, url.host);
    uploads->is_purged = info->purges_uploads || registry->gc.interval_ns > 0;
    uploads->max_age_ns = MAX(info->upload_max_age_ns, registry->gc.min_blob_age_ns);
}
