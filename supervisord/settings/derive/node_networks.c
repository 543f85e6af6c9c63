/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

static struct settings_node_address_info *append_address_entry(struct settings_node *node,
                                                               const struct address *address)
{
    struct settings_node_address_info *entry = &node->address_infos[node->address_info_count++];

    entry->address = *address;
    return entry;
}

static void warn_address_missing(struct defaults_context *defaults, const struct address *address)
{
    defaults->settings->is_own_address_missing = true;
    report_config_warning(defaults, address, "is not configured on any interface of this host yet");
}

static void add_node_address(struct defaults_context *defaults, struct settings_node *node,
                             const struct address *address)
{
    const struct settings_host_ops *host = defaults->host;
    struct settings_node_address_info *entry =
        address->family != 0 ? append_address_entry(node, address) : NULL;

    if (!entry)
        return;
    if (node - defaults->settings->nodes == defaults->settings->self_index &&
        host->find_interface_by_address(host->owner, address, entry->interface) < 0)
        warn_address_missing(defaults, address);
    (void)host->find_interface_by_prefix(host->owner, address, entry->network_interface);
}

/*
 * Records a node's link-local address. Its prefix, fe80::/64, identifies no network, so the address
 * is assumed to be on `interface`, the link of the local node.
 */
static void add_link_local_address(struct settings_node *node, const char interface[IFNAMSIZ])
{
    if (node->link_local.family != 0)
        memcpy(append_address_entry(node, &node->link_local)->network_interface, interface,
               IFNAMSIZ);
}

void settings_node_networks_resolve(struct defaults_context *defaults)
{
    struct settings *settings = defaults->settings;
    const struct settings_host_ops *host = defaults->host;
    char interface[IFNAMSIZ];

    settings->is_own_address_missing = settings->self_index == SETTINGS_NO_NODE;
    if (settings->is_own_address_missing)
        return;
    /* Use the interface of this node's main address until the link-local address is assigned. */
    memcpy(interface, defaults->node_interface, sizeof(interface));
    if (settings->nodes[settings->self_index].link_local.family != 0)
        (void)host->find_interface_by_address(
            host->owner, &settings->nodes[settings->self_index].link_local, interface);
    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_node *node = &settings->nodes[i];
        add_link_local_address(node, interface);
        add_node_address(defaults, node, &node->address);
        for (size_t j = 0; j < node->address_count; j++)
            add_node_address(defaults, node, &node->addresses[j]);
    }
}
