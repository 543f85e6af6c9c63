/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <string.h>

#include "supervisord/settings/model/router_family.h"

static struct settings_attachment *add_attachment(struct settings_node *node,
                                                  const struct address *address)
{
    struct settings_attachment *attachment = &node->attachments[node->attachment_count++];

    attachment->address = *address;
    return attachment;
}

static void warn_address_missing(struct derive *derive, const struct address *address)
{
    derive->settings->is_address_missing = true;
    derive_warn(derive, address, "is not on this host (yet)");
}

static void add_address(struct derive *derive, struct settings_node *node,
                        const struct address *address)
{
    const struct settings_host *host = derive->host;
    struct settings_attachment *attachment =
        address->family != 0 ? add_attachment(node, address) : NULL;

    if (!attachment)
        return;
    if (node - derive->settings->nodes == derive->settings->self &&
        host->find_address(host->owner, address, attachment->interface) < 0)
        warn_address_missing(derive, address);
    (void)host->find_prefix(host->owner, address, attachment->network);
}

/*
 * Records the node's link-local address. Its prefix, fe80::/64, identifies no network, so it is
 * assumed to be on the same link as this node's link-local address.
 */
static void add_link_local(struct settings_node *node, const char interface[IFNAMSIZ])
{
    if (node->link_local.family != 0)
        memcpy(add_attachment(node, &node->link_local)->network, interface, IFNAMSIZ);
}

void derive_attachments_complete(struct derive *derive)
{
    struct settings *settings = derive->settings;
    const struct settings_host *host = derive->host;
    char interface[IFNAMSIZ];

    settings->is_address_missing = settings->self == SETTINGS_NO_NODE;
    if (settings->is_address_missing)
        return;
    /* Use the interface of this node's main address until the link-local address is assigned. */
    memcpy(interface, derive->interface, sizeof(interface));
    if (settings->nodes[settings->self].link_local.family != 0)
        (void)host->find_address(host->owner, &settings->nodes[settings->self].link_local,
                                 interface);
    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_node *node = &settings->nodes[i];
        add_link_local(node, interface);
        add_address(derive, node, &node->address);
        for (size_t j = 0; j < node->address_count; j++)
            add_address(derive, node, &node->addresses[j]);
    }
}
