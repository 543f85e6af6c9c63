/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "supervisord/distribution/registry_yaml.h"

#define UNPRIVILEGED_PORT_SYSCTL "net/ipv4/ip_unprivileged_port_start"

static const char *find_config_key_using_port(const struct settings *settings, uint16_t port)
{
    if (port == settings->metrics.port)
        return "metrics.port";
    return port == settings->cluster.port ? "cluster.port" : NULL;
}

static void check_port_not_used_by_regha(struct defaults_context *defaults,
                                         const struct settings_registry *registry,
                                         const struct registry_config_info *info)
{
    const char *port_owner = find_config_key_using_port(defaults->settings, info->port);
    const char *path = registry->params.config_path;

    if (port_owner)
        report_config_error(defaults, path, "%s listens on port %u, must differ from %s", path,
                            info->port, port_owner);
}

/*
 * Returns true if the two listen addresses use the same port, and `listen_address` is a wildcard
 * address or equals `other`.
 */
static bool covers_listener(const char *listen_address, const char *other)
{
    const char *port = strrchr(listen_address, ':'), *other_port = strrchr(other, ':');
    const bool is_wildcard = listen_address[0] == ':' ||
                             strncmp(listen_address, "0.0.0.0:", 8) == 0 ||
                             strncmp(listen_address, "[::]:", 5) == 0;

    return port && other_port && strcmp(port, other_port) == 0 &&
           (is_wildcard || strcmp(listen_address, other) == 0);
}

static bool may_listeners_collide(const char *a, const char *b)
{
    return covers_listener(a, b) || covers_listener(b, a);
}

static void warn_port_conflict(struct defaults_context *defaults,
                               const struct settings_registry *registry)
{
    const struct registry_params *params = &registry->params;

    for (const struct settings_registry *other = defaults->settings->registries; other < registry;
         other++) {
        if (!may_listeners_collide(params->listen_address, other->params.listen_address))
            continue;
        report_config_warning(
            defaults, params->config_path,
            "%s listens on %s, as does registry \"%s\", so only one of them can run on a node",
            params->config_path, params->listen_address, other->params.name);
        return;
    }
}

/*
 * Returns the name of the setting or registry that already uses the debug server's port, or NULL.
 */
static const char *find_debug_port_conflict(const struct settings *settings,
                                            const struct settings_registry *registry, uint16_t port)
{
    const char *debug_address = registry->params.debug_address;
    const char *port_owner = find_config_key_using_port(settings, port);

    for (const struct settings_registry *other = settings->registries;
         other < registry && !port_owner; other++)
        if (may_listeners_collide(debug_address, other->params.debug_address) ||
            may_listeners_collide(debug_address, other->params.listen_address))
            port_owner = other->params.name;
    if (port_owner)
        return port_owner;
    return may_listeners_collide(debug_address, registry->params.listen_address)
               ? "its own http.addr"
               : NULL;
}

/* A registry exits if its debug server cannot listen. */
static void warn_debug_port_conflict(struct defaults_context *defaults,
                                     const struct settings_registry *registry,
                                     const struct registry_config_info *info)
{
    const char *config_path = registry->params.config_path;
    const char *port_owner =
        info->debug_port ? find_debug_port_conflict(defaults->settings, registry, info->debug_port)
                         : NULL;

    if (port_owner)
        report_config_warning(
            defaults, config_path,
            "%s sets http.debug.addr to %s, which conflicts with %s, so the registry "
            "cannot start: use another port",
            config_path, info->debug_address, port_owner);
}

/* The registry runs without CAP_NET_BIND_SERVICE, so it cannot bind a privileged port. */
static void warn_privileged_port(struct defaults_context *defaults,
                                 const struct settings_registry *registry,
                                 const struct registry_config_info *info)
{
    const char *config_path = registry->params.config_path;

    if (info->port >= defaults->host->read_sysctl(defaults->host->owner, UNPRIVILEGED_PORT_SYSCTL))
        return;
    report_config_warning(
        defaults, config_path,
        "%s listens on port %u, which needs the sysctl net.ipv4.ip_unprivileged_port_start=%u",
        config_path, info->port, info->port);
}

/*
 * Warns if the registry listens on a VIP and cannot bind it while this node is a Backup. In a
 * planned handover, the registry must be ready before its node gets the VIP.
 */
static void warn_listen_on_vip(struct defaults_context *defaults,
                               const struct settings_registry *registry,
                               const struct registry_config_info *info)
{
    const char *config_path = registry->params.config_path;
    struct address address;

    if (address_parse(info->host, &address) < 0 || !defaults_find_router_by_vip(defaults, &address))
        return;
    const char *family = address.family == AF_INET6 ? "ipv6" : "ipv4";
    char name[64];
    snprintf(name, sizeof(name), "net/%s/ip_nonlocal_bind", family);
    if (defaults->host->read_sysctl(defaults->host->owner, name) != 0)
        return;
    report_config_warning(
        defaults, config_path,
        "%s listens on the VIP %s, so the registry cannot start before the node has "
        "the VIP: set http.addr to \":%u\", or set the sysctl net.%s.ip_nonlocal_bind=1",
        config_path, info->host, info->port, family);
}

void settings_listen_check_address(struct defaults_context *defaults,
                                   const struct settings_registry *registry,
                                   const struct registry_config_info *info)
{
    check_port_not_used_by_regha(defaults, registry, info);
    warn_port_conflict(defaults, registry);
    warn_debug_port_conflict(defaults, registry, info);
    warn_privileged_port(defaults, registry, info);
    warn_listen_on_vip(defaults, registry, info);
}
