/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/derive/cache.h"

#define FIRST_NODE_DEFAULT_PRIORITY 150
#define DEFAULT_PRIORITY_STEP       10

/*
 * Identifies this node: the first configured node whose address is local. A second match is a
 * misconfiguration, or a test on a single host.
 */
static void identify_local_node(struct defaults_context *defaults)
{
    struct settings *settings = defaults->settings;

    settings->self_index = SETTINGS_NO_NODE;
    for (size_t i = 0; i < settings->node_count; i++) {
        const struct address *address = &settings->nodes[i].address;
        char interface[IFNAMSIZ];
        if (address->family == 0 || defaults->host->find_interface_by_address(
                                        defaults->host->owner, address, interface) < 0)
            continue;
        if (settings->self_index != SETTINGS_NO_NODE) {
            report_config_warning(
                defaults, address,
                "is on this host, but so is the address of an earlier node; this host runs "
                "as the earlier node");
            continue;
        }
        settings->self_index = (int)i;
        memcpy(defaults->node_interface, interface, sizeof(interface));
    }
    if (settings->self_index == SETTINGS_NO_NODE && settings->node_count > 0)
        report_config_warning(
            defaults, &settings->nodes,
            "this host has none of the nodes' addresses, so it is not a cluster member yet");
}

static void set_default_node_priorities(struct defaults_context *defaults)
{
    struct settings *settings = defaults->settings;

    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_node *node = &settings->nodes[i];
        const int priority = FIRST_NODE_DEFAULT_PRIORITY - DEFAULT_PRIORITY_STEP * (int)i;
        if (defaults_is_field_set(defaults, &node->priority) || node->priority != 0)
            continue;
        node->priority = MAX(priority, VRRP_PRIORITY_HEALTHY_MIN);
        defaults_record_origin(defaults, node, "priority", "the node's position in the nodes list");
    }
}

static const char *key_file_error_text(int code)
{
    switch (code) {
    case -ENOENT:
        return "does not exist";
    case -EACCES:
        return "cannot be read by this user";
    case -EPERM:
        return "is readable by other users, must have mode 0600";
    case -EINVAL:
        return "is not a valid cluster key, must be 64 hexadecimal digits";
    default:
        return "cannot be read";
    }
}

/*
 * Reads a cluster key file. A file that is invalid or readable by others is an error. A missing
 * file is only a warning; the nodes then exchange nothing but VRRP adverts.
 */
static bool read_cluster_key_file(struct defaults_context *defaults, const char *path,
                                  uint8_t key[CLUSTER_SECRET_KEY_BYTES])
{
    const int result = defaults->host->read_cluster_key(defaults->host->owner, path, key);
    const bool is_error = result == -EPERM || result == -EINVAL;
    struct diagnostics *diagnostics =
        is_error ? defaults->reporter.errors : defaults->reporter.warnings;

    if (result == 0)
        return true;
    defaults->is_cluster_key_unreadable = result == -EACCES;
    settings_report_field_problem(
        &defaults->reporter, diagnostics, path, "%s %s%s", path, key_file_error_text(result),
        is_error ? ""
                 : "; without a cluster key the nodes exchange only VRRP advertisements, no "
                   "heartbeats");
    return false;
}

static void load_cluster_key(struct defaults_context *defaults)
{
    const struct settings_cluster *cluster = &defaults->settings->cluster;
    uint8_t old_key[CLUSTER_SECRET_KEY_BYTES];

    if (cluster->key_file[0] == '\0') /* The parser has already reported an error. */
        return;
    defaults->has_cluster_key =
        read_cluster_key_file(defaults, cluster->key_file, defaults->cluster_key);
    if (cluster->old_key_file[0])
        (void)read_cluster_key_file(defaults, cluster->old_key_file,
                                    old_key); /* The old key is read only to validate its file. */
    explicit_bzero(old_key, sizeof(old_key));
}

void settings_all_fill_defaults(struct defaults_context *defaults)
{
    struct settings *settings = defaults->settings;

    defaults->configured_probe_count = settings->probe_count;
    if (defaults->host->exclude_vips)
        settings->networks_hash = defaults->host->exclude_vips(defaults->host->owner, settings);
    identify_local_node(defaults);
    load_cluster_key(defaults);
    set_default_node_priorities(defaults);
    settings_node_networks_resolve(defaults);
    for (size_t i = 0; i < settings->router_count; i++)
        settings_router_fill_defaults(defaults, &settings->routers[i]);
    settings_router_mark_vrid_clashes(settings);
    for (size_t i = 0; i < settings->registry_count; i++)
        settings_registry_fill_defaults(defaults, i);
    settings_cache_mark_auxiliary(settings);
    settings_probes_add_gateway_ping(defaults);
    for (size_t i = 0; i < settings->probe_count; i++)
        settings_probe_keys_fill_defaults(defaults, &settings->probes[i]);
    settings_registry_drop_pending_probes(defaults);
    settings_vip_probes_generate(defaults);
    settings_lb_add_configured_ports(defaults);
    settings_breaker_resolve_peers(defaults);
    settings_host_resources_check_exist(defaults);
    explicit_bzero(defaults->cluster_key, sizeof(defaults->cluster_key));
}
