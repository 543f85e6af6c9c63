/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "supervisord/settings/model/router_family.h"

static bool is_duplicate_lb_port(const struct settings *settings,
                                 const struct settings_lb_port *lb_port)
{
    for (size_t i = 0; i < settings->lb_port_count; i++)
        if (settings->lb_ports[i].port == lb_port->port &&
            strcmp(settings->lb_ports[i].router, lb_port->router) == 0)
            return true;
    return false;
}

/*
 * Adds the load-balanced port once for each address family of the virtual router. Returns NULL, or
 * the reason why the port was not added.
 */
static const char *add_lb_port(struct settings *settings, const struct settings_router *router,
                               struct settings_lb_port *lb_port)
{
    const size_t initial_count = settings->lb_port_count;

    memcpy(lb_port->router, router->params.name, sizeof(lb_port->router));
    if (is_duplicate_lb_port(settings, lb_port))
        return "the port is already load-balanced on this virtual router";
    for (size_t i = 0; i < ROUTER_FAMILY_COUNT && settings->node_count >= 2; i++) {
        lb_port->family = (uint8_t)router_address_families[i];
        if (router_family_count_addresses(&router->params, lb_port->family) == 0)
            continue;
        if (settings->lb_port_count == SETTINGS_LB_PORTS_MAX) {
            settings->lb_port_count = initial_count;
            return "at most 8 ports can be load-balanced, counting IPv4 and IPv6 separately";
        }
        settings->lb_ports[settings->lb_port_count++] = *lb_port;
    }
    return NULL;
}

/*
 * Returns the reason why the registry cannot be load-balanced, or NULL if any node can serve any
 * request. With filesystem storage, an explicit `share = true` declares that all nodes mount the
 * same directory.
 */
static const char *find_load_balancing_problem(const struct settings_registry *registry,
                                               const struct registry_config_info *info,
                                               bool is_lb_explicit)
{
    if (info->is_pull_through_cache && !settings_cache_is_managed(&registry->cache))
        return "it is a pull-through cache, and each instance expires cached blobs independently";
    if (strcmp(info->storage_driver, "inmemory") == 0)
        return "it stores images in memory";
    if (strcmp(info->storage_driver, "filesystem") == 0 && !is_lb_explicit)
        return "it stores images in a local directory; set share = true if all nodes mount "
               "that directory";
    if (info->host[0] != '\0' && strcmp(info->host, "0.0.0.0") != 0 &&
        strcmp(info->host, "::") != 0)
        return "it listens on a single address; remove the host from http.addr";
    return NULL;
}

static const char *add_registry_port(struct settings *settings,
                                     const struct settings_registry *registry, uint16_t port,
                                     const char *probe_name)
{
    const struct settings_router *router = settings_find_router(settings, registry->router_name);
    struct settings_lb_port lb_port = {.port = port};

    memcpy(lb_port.registry, registry->params.name, sizeof(lb_port.registry));
    snprintf(lb_port.probe, sizeof(lb_port.probe), "%s", probe_name);
    /* If the virtual router does not exist, validation reports that later. */
    return router ? add_lb_port(settings, router, &lb_port) : NULL;
}

/* The port belongs to the registry too, so that it follows the registry's health and drain. */
static void add_proxy_port(struct defaults_context *defaults,
                           const struct settings_registry *registry)
{
    const char *reason = add_registry_port(defaults->settings, registry, NODE_PROXY_PORT,
                                           registry->proxy_probe_name);

    if (reason)
        report_config_error(defaults, registry->params.config_path,
                            "the port of auth.token.nodeproxy cannot be load-balanced: %s", reason);
}

/*
 * Disables the registry's in-memory blob descriptor cache, which would offer blobs that were
 * deleted through another node. This only sets a flag that regha-launcher applies at start. The
 * replicated configuration is not changed, because it must match that of nodes with an older regha.
 */
static void disable_blob_descriptor_cache(struct defaults_context *defaults,
                                          struct settings_registry *registry)
{
    registry->is_cache_disabled = true;
    report_config_warning(defaults, registry->params.config_path,
                          "%s: regha disables the inmemory blobdescriptor cache, because with load "
                          "balancing it would report blobs that were deleted through another node: "
                          "remove storage.cache or use redis",
                          registry->params.config_path);
}

/* A cache's own probe reads no storage, but the first registry's does. */
static const char *get_storage_check(const struct settings *settings,
                                     const struct settings_registry *registry)
{
    const struct settings_registry *first = settings->registries;

    return settings_cache_is_managed(&registry->cache) && first->mode == RUN_MODE_ACTIVE_ACTIVE
               ? first->readiness_probe
               : "";
}

void settings_lb_add_registry_port(struct defaults_context *defaults,
                                   struct settings_registry *registry,
                                   const struct registry_config_info *info)
{
    const bool is_lb_explicit = defaults_is_field_set(defaults, &registry->is_load_balanced);

    if (registry->mode != RUN_MODE_ACTIVE_ACTIVE && registry->is_load_balanced)
        report_config_error(defaults, &registry->is_load_balanced,
                            "requires mode = \"active-active\"");
    if (registry->mode != RUN_MODE_ACTIVE_ACTIVE ||
        (is_lb_explicit && !registry->is_load_balanced) || defaults->settings->node_count < 2)
        return;
    const char *reason = find_load_balancing_problem(registry, info, is_lb_explicit);
    reason = reason ? reason
                    : add_registry_port(defaults->settings, registry, info->port,
                                        get_storage_check(defaults->settings, registry));
    if (reason)
        report_config_warning(
            defaults, registry->params.config_path,
            "the registry of %s is not load-balanced, so the Active node serves all "
            "clients: %s",
            registry->params.config_path, reason);
    else if (info->has_inmemory_cache)
        disable_blob_descriptor_cache(defaults, registry);
    if (!reason && registry->has_node_proxy)
        add_proxy_port(defaults, registry);
    if (is_lb_explicit)
        return;
    registry->is_load_balanced = !reason;
    defaults_record_origin(defaults, registry, "share", registry->params.config_path);
}

/*
 * Returns the reason why the named probe cannot be the health check of a load-balanced port.
 * Returns NULL if the probe is suitable or may still be generated.
 */
static const char *validate_lb_health_probe(const struct settings *settings, const char *name)
{
    const struct probe_params *probe = settings_find_probe(settings, name);

    if (probe && probe->failure_scope != PROBE_FAILURE_SCOPE_LOCAL)
        return "must have scope = \"local\", because it decides whether this node gets connections";
    return probe || settings_probes_may_be_added_later(settings, name)
               ? NULL
               : "is not the name of a probe";
}

static void add_configured_lb_port(struct defaults_context *defaults,
                                   const struct settings_router *router,
                                   const struct settings_lb_port_config *port)
{
    struct settings_lb_port lb_port = {.port = (uint16_t)port->port};

    if (port->port == 0 || port->probe[0] == '\0') /* The parser has already reported an error. */
        return;
    const char *reason = validate_lb_health_probe(defaults->settings, port->probe);
    if (reason)
        report_config_error(defaults, port->probe, "\"%s\" %s", port->probe, reason);
    memcpy(lb_port.probe, port->probe, sizeof(lb_port.probe));
    reason = add_lb_port(defaults->settings, router, &lb_port);
    if (reason)
        report_config_error(defaults, &port->port, "cannot be load-balanced: %s", reason);
}

void settings_lb_add_configured_ports(struct defaults_context *defaults)
{
    const struct settings *settings = defaults->settings;

    for (size_t router_index = 0; router_index < settings->router_count; router_index++)
        for (size_t i = 0; i < settings->routers[router_index].lb_port_count; i++)
            add_configured_lb_port(defaults, &settings->routers[router_index],
                                   &settings->routers[router_index].lb_ports[i]);
}
