/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"

#define FIRST_NODE_DEFAULT_PRIORITY 150
#define DEFAULT_PRIORITY_STEP       10

/*
 * Identifies this node: the first configured node whose address is local. A second match is a
 * misconfiguration, or a test on a single host.
 */
static void identify_local_node(struct derive_context *derive)
{
    struct settings *settings = derive->settings;

    settings->self_index = SETTINGS_NO_NODE;
    for (size_t i = 0; i < settings->node_count; i++) {
        const struct address *address = &settings->nodes[i].address;
        char interface[IFNAMSIZ];
        if (address->family == 0 ||
            derive->host->find_interface_by_address(derive->host->owner, address, interface) < 0)
            continue;
        if (settings->self_index != SETTINGS_NO_NODE) {
            derive_warn(derive, address, "is local, as that of a node before is, which counts");
            continue;
        }
        settings->self_index = (int)i;
        memcpy(derive->node_interface, interface, sizeof(interface));
    }
    if (settings->self_index == SETTINGS_NO_NODE && settings->node_count > 0)
        derive_warn(derive, &settings->nodes,
                    "none of the nodes' addresses is local, so this host is no node (yet)");
}

static void set_default_node_priorities(struct derive_context *derive)
{
    struct settings *settings = derive->settings;

    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_node *node = &settings->nodes[i];
        const int priority = FIRST_NODE_DEFAULT_PRIORITY - DEFAULT_PRIORITY_STEP * (int)i;
        if (derive_is_field_set(derive, &node->priority) || node->priority != 0)
            continue;
        node->priority = MAX(priority, VRRP_PRIORITY_MIN);
        derive_record_origin(derive, node, "priority", "the position in the list");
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
        return "can be read by others than its owner, must have mode 0600";
    case -EINVAL:
        return "is no key, must be 64 hexadecimal digits";
    default:
        return "cannot be read";
    }
}

/*
 * Reads a cluster key file. A file that is invalid or readable by others is an error. A missing
 * file is only a warning; the nodes then exchange nothing but VRRP adverts.
 */
static bool read_cluster_key_file(struct derive_context *derive, const char *path,
                                  uint8_t key[CLUSTER_SECRET_KEY_BYTES])
{
    const int result = derive->host->read_cluster_key(derive->host->owner, path, key);
    const bool is_error = result == -EPERM || result == -EINVAL;
    struct diagnostics *list = is_error ? derive->reporter.errors : derive->reporter.warnings;

    if (result == 0)
        return true;
    derive->is_key_unreadable = result == -EACCES;
    settings_report_field(
        &derive->reporter, list, path, "%s %s%s", path, key_file_error_text(result),
        is_error ? "" : ": without a key the nodes tell each other nothing but adverts");
    return false;
}

static void load_cluster_key(struct derive_context *derive)
{
    const struct settings_cluster *cluster = &derive->settings->cluster;
    uint8_t old_key[CLUSTER_SECRET_KEY_BYTES];

    if (cluster->key_file[0] == '\0') /* The parser has already reported an error. */
        return;
    derive->has_cluster_key = read_cluster_key_file(derive, cluster->key_file, derive->cluster_key);
    if (cluster->old_key_file[0])
        (void)read_cluster_key_file(derive, cluster->old_key_file,
                                    old_key); /* The old key is read only to validate its file. */
    explicit_bzero(old_key, sizeof(old_key));
}

void derive_all_defaults(struct derive_context *derive)
{
    struct settings *settings = derive->settings;

    derive->configured_probe_count = settings->probe_count;
    if (derive->host->exclude_vips)
        settings->networks_hash = derive->host->exclude_vips(derive->host->owner, settings);
    identify_local_node(derive);
    load_cluster_key(derive);
    set_default_node_priorities(derive);
    derive_node_networks_resolve(derive);
    for (size_t i = 0; i < settings->router_count; i++)
        derive_router_defaults(derive, &settings->routers[i]);
    derive_router_mark_vrid_clashes(settings);
    for (size_t i = 0; i < settings->registry_count; i++)
        derive_registry_defaults(derive, i);
    derive_probes_add_gateway(derive);
    for (size_t i = 0; i < settings->probe_count; i++)
        derive_probe_keys_set_defaults(derive, &settings->probes[i]);
    derive_registry_drop_pending_probes(derive);
    derive_vip_probes_add(derive);
    derive_lb_add_configured_ports(derive);
    derive_breaker_peers(derive);
    derive_host_resources_check(derive);
    explicit_bzero(derive->cluster_key, sizeof(derive->cluster_key));
}
