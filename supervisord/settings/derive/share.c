/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <string.h>

#include "supervisord/settings/model/router_family.h"

static bool is_duplicate(const struct settings *settings, const struct settings_share *share)
{
    for (size_t i = 0; i < settings->share_count; i++)
        if (settings->shares[i].port == share->port &&
            strcmp(settings->shares[i].router, share->router) == 0)
            return true;
    return false;
}

/*
 * Adds the load-balanced port once for each address family of the virtual router. Returns NULL, or
 * the reason why the port was not added.
 */
static const char *add_share(struct settings *settings, const struct settings_router *router,
                             struct settings_share *share)
{
    const size_t initial_count = settings->share_count;

    memcpy(share->router, router->params.name, sizeof(share->router));
    if (is_duplicate(settings, share))
        return "its port is shared out already at this virtual router";
    for (size_t i = 0; i < ROUTER_FAMILY_COUNT && settings->node_count >= 2; i++) {
        share->family = (uint8_t)router_families[i];
        if (router_family_count(&router->params, share->family) == 0)
            continue;
        if (settings->share_count == SETTINGS_SHARES_MAX) {
            settings->share_count = initial_count;
            return "at most 8 ports are shared out, each family counted";
        }
        settings->shares[settings->share_count++] = *share;
    }
    return NULL;
}

/*
 * Returns the reason why the registry cannot be load-balanced, or NULL if any node can serve any
 * request. With filesystem storage, an explicit `share = true` declares that all nodes mount the
 * same directory.
 */
static const char *find_share_blocker(const struct registry_info *facts, bool is_explicit)
{
    if (facts->is_pull_through_cache)
        return "it is a pull-through cache, and each of those expires what it fetched by itself";
    if (strcmp(facts->storage_driver, "inmemory") == 0)
        return "it stores in its own memory";
    if (strcmp(facts->storage_driver, "filesystem") == 0 && !is_explicit)
        return "it stores on a local disk; write share = true if all nodes mount that folder";
    if (facts->host[0] != '\0' && strcmp(facts->host, "0.0.0.0") != 0 &&
        strcmp(facts->host, "::") != 0)
        return "it listens at one address only; leave the host out of its http.addr";
    return NULL;
}

static const char *add_registry_port(struct settings *settings,
                                     const struct settings_registry *registry, uint16_t port)
{
    struct settings_share share = {.port = port};

    memcpy(share.registry, registry->params.name, sizeof(share.registry));
    for (size_t i = 0; i < settings->router_count; i++)
        if (strcmp(settings->routers[i].params.name, registry->follows) == 0)
            return add_share(settings, &settings->routers[i], &share);
    return NULL; /* The unknown router is reported elsewhere. */
}

/*
 * Disables the registry's in-memory blob descriptor cache. The launcher applies this when it starts
 * the registry, so the configuration bundle stays identical to that of older regha versions.
 */
static void disable_cache(struct derive *derive, struct settings_registry *registry)
{
    registry->is_cache_disabled = true;
    derive_warn(derive, registry->params.config_path,
                "%s: the inmemory blobdescriptor cache is disabled, because on a shared port it "
                "would offer blobs deleted through another node: remove storage.cache or use redis",
                registry->params.config_path);
}

void derive_share_registry(struct derive *derive, struct settings_registry *registry,
                           const struct registry_info *facts)
{
    const bool is_explicit = derive_is_set(derive, &registry->share);

    if (registry->mode != RUN_MODE_ACTIVE_ACTIVE && registry->share)
        derive_error(derive, &registry->share, "needs mode = \"active-active\"");
    if (registry->mode != RUN_MODE_ACTIVE_ACTIVE || (is_explicit && !registry->share) ||
        derive->settings->node_count < 2)
        return;
    const char *reason = find_share_blocker(facts, is_explicit);
    reason = reason ? reason : add_registry_port(derive->settings, registry, facts->port);
    if (reason)
        derive_warn(derive, registry->params.config_path,
                    "%s is not shared out, so the Active node answers all clients: %s",
                    registry->params.config_path, reason);
    else if (facts->has_inmemory_cache)
        disable_cache(derive, registry);
    if (is_explicit)
        return;
    registry->share = !reason;
    derive_record_origin(derive, registry, "share", registry->params.config_path);
}

/*
 * Returns the reason why the named probe cannot serve as the health check of a load-balanced port.
 * Returns NULL if the probe is suitable or may still be derived.
 */
static const char *validate_probe(const struct settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->probe_count; i++)
        if (strcmp(settings->probes[i].name, name) == 0)
            return settings->probes[i].scope == PROBE_SCOPE_LOCAL
                       ? NULL
                       : "must have scope = \"local\", for it says whether this node serves";
    return derive_probes_may_appear(settings, name) ? NULL : "is no probe's name";
}

static void add_port(struct derive *derive, const struct settings_router *router,
                     const struct settings_port *port)
{
    struct settings_share share = {.port = (uint16_t)port->port};

    if (port->port == 0 || port->probe[0] == '\0') /* The parser has already reported an error. */
        return;
    const char *reason = validate_probe(derive->settings, port->probe);
    if (reason)
        derive_error(derive, port->probe, "\"%s\" %s", port->probe, reason);
    memcpy(share.probe, port->probe, sizeof(share.probe));
    reason = add_share(derive->settings, router, &share);
    if (reason)
        derive_error(derive, &port->port, "is one too many: %s", reason);
}

void derive_share_ports(struct derive *derive)
{
    const struct settings *settings = derive->settings;

    for (size_t router_index = 0; router_index < settings->router_count; router_index++)
        for (size_t i = 0; i < settings->routers[router_index].port_count; i++)
            add_port(derive, &settings->routers[router_index],
                     &settings->routers[router_index].ports[i]);
}
