/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <string.h>

#include "supervisord/settings/model/router_family.h"

static struct settings_address_network *append_address_entry(struct settings_node *node,
                                                             const struct address *address)
{
    struct settings_address_network *entry = &node->address_networks[node->address_network_count++];

    entry->address = *address;
    return entry;
}

static void warn_address_missing(struct derive_context *derive, const struct address *address)
{
    derive->settings->is_address_missing = true;
    derive_warn(derive, address, "is not on this host (yet)");
}

static void add_node_address(struct derive_context *derive, struct settings_node *node,
                             const struct address *address)
{
    const struct settings_host_ops *host = derive->host;
    struct settings_address_network *entry =
        address->family != 0 ? append_address_entry(node, address) : NULL;

    if (!entry)
        return;
    if (node - derive->settings->nodes == derive->settings->self_index &&
        host->find_interface_by_address(host->owner, address, entry->interface) < 0)
        warn_address_missing(derive, address);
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

void derive_node_networks_resolve(struct derive_context *derive)
{
    struct settings *settings = derive->settings;
    const struct settings_host_ops *host = derive->host;
    char interface[IFNAMSIZ];

    settings->is_address_missing = settings->self_index == SETTINGS_NO_NODE;
    if (settings->is_address_missing)
        return;
    /* Use the interface of this node's main address until the link-local address is assigned. */
    memcpy(interface, derive->node_interface, sizeof(interface));
    if (settings->nodes[settings->self_index].link_local.family != 0)
        (void)host->find_interface_by_address(
            host->owner, &settings->nodes[settings->self_index].link_local, interface);
    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_node *node = &settings->nodes[i];
        add_link_local_address(node, interface);
        add_node_address(derive, node, &node->address);
        for (size_t j = 0; j < node->address_count; j++)
            add_node_address(derive, node, &node->addresses[j]);
    }
}
