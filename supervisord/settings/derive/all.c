/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"

#define PRIORITY_FIRST 150
#define PRIORITY_STEP  10

/*
 * Identifies this node: the first configured node whose address is local. A second match is a
 * misconfiguration, or a test on a single host.
 */
static void find_self(struct derive *derive)
{
    struct settings *settings = derive->settings;

    settings->self = SETTINGS_NO_NODE;
    for (size_t i = 0; i < settings->node_count; i++) {
        const struct address *address = &settings->nodes[i].address;
        char interface[IFNAMSIZ];
        if (address->family == 0 ||
            derive->host->find_address(derive->host->owner, address, interface) < 0)
            continue;
        if (settings->self != SETTINGS_NO_NODE) {
            derive_warn(derive, address, "is local, as that of a node before is, which counts");
            continue;
        }
        settings->self = (int)i;
        memcpy(derive->interface, interface, sizeof(interface));
    }
    if (settings->self == SETTINGS_NO_NODE && settings->node_count > 0)
        derive_warn(derive, &settings->nodes,
                    "none of the nodes' addresses is local, so this host is no node (yet)");
}

static void complete_nodes(struct derive *derive)
{
    struct settings *settings = derive->settings;

    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_node *node = &settings->nodes[i];
        const int priority = PRIORITY_FIRST - PRIORITY_STEP * (int)i;
        if (derive_is_set(derive, &node->priority) || node->priority != 0)
            continue;
        node->priority = MAX(priority, VRRP_PRIORITY_MIN);
        derive_record_origin(derive, node, "priority", "the position in the list");
    }
}

static const char *key_error_text(int code)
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
 * file is only a warning; the nodes then use plain VRRP.
 */
static bool read_key(struct derive *derive, const char *path, uint8_t key[DERIVE_KEY_BYTES])
{
    const int result = derive->host->read_key(derive->host->owner, path, key);
    const bool is_error = result == -EPERM || result == -EINVAL;
    struct diagnostics *list = is_error ? derive->reporter.errors : derive->reporter.warnings;

    if (result == 0)
        return true;
    derive->is_key_unreadable = result == -EACCES;
    settings_report_field(
        &derive->reporter, list, path, "%s %s%s", path, key_error_text(result),
        is_error ? "" : ": without a key the nodes tell each other nothing but adverts");
    return false;
}

static void load_cluster_key(struct derive *derive)
{
    const struct settings_cluster *cluster = &derive->settings->cluster;
    uint8_t old_key[DERIVE_KEY_BYTES];

    if (cluster->key_file[0] == '\0') /* The parser has already reported an error. */
        return;
    derive->has_key = read_key(derive, cluster->key_file, derive->key);
    if (cluster->old_key_file[0])
        (void)read_key(derive, cluster->old_key_file, old_key); /* Only validates the file. */
    explicit_bzero(old_key, sizeof(old_key));
}

void derive_all_complete(struct derive *derive)
{
    struct settings *settings = derive->settings;

    derive->configured_probe_count = settings->probe_count;
    if (derive->host->exclude_vips)
        settings->host_hash = derive->host->exclude_vips(derive->host->owner, settings);
    find_self(derive);
    load_cluster_key(derive);
    complete_nodes(derive);
    derive_attachments_complete(derive);
    for (size_t i = 0; i < settings->router_count; i++)
        derive_router_complete(derive, &settings->routers[i]);
    derive_router_mark_vrid_clashes(settings);
    for (size_t i = 0; i < settings->registry_count; i++)
        derive_registry_complete(derive, i);
    derive_probes_add_gateway(derive);
    for (size_t i = 0; i < settings->probe_count; i++)
        derive_probe_keys_complete(derive, &settings->probes[i]);
    derive_registry_drop_pending_probes(derive);
    derive_clients_add(derive);
    derive_share_ports(derive);
    derive_breaker_complete(derive);
    derive_missing_warn(derive);
    explicit_bzero(derive->key, sizeof(derive->key));
}
