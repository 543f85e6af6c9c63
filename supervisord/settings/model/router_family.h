/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * router_family - the elections of a virtual router: one for each family it has addresses of.
 *
 * Pure. In the settings a virtual router is as it is written, with the addresses of both families.
 * An election has one family, so each virtual router becomes one or two, with the same name and
 * VRID.
 *
 * Source: RFC 9568 sections 1.2, 5.1.2 and 7.4.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_ROUTER_FAMILY_H
#define SUPERVISORD_SETTINGS_MODEL_ROUTER_FAMILY_H

#include "supervisord/settings/model/model.h"

#define ROUTER_FAMILY_COUNT 2

/* In the order in which their elections stand: AF_INET first, for services go with the first. */
extern const uint8_t router_families[ROUTER_FAMILY_COUNT];

/*
 * The election of `family`; false if the virtual router has no address of it. An IPv6 one whose
 * addresses begin without a link-local one gets the one of its virtual MAC address before them.
 */
bool router_family_extract(const struct settings *settings, const struct settings_router *router,
                           uint8_t family, struct settings_router *ret_router);

/*
 * Whether it is known from which address each node sends adverts there. If not, adverts of any
 * sender count: a node whose adverts were dropped here would become Active beside this one.
 */
bool router_family_peers_are_known(const struct settings *settings,
                                   const struct settings_router *router, uint8_t family);

/* An address of `node` for such adverts, in whichever network; family 0: none. */
struct address router_family_address(const struct settings_node *node, uint8_t family,
                                     uint8_t transport);

/* Whether `address` is one that the node is known by. */
bool router_family_node_has_address(const struct settings_node *node,
                                    const struct address *address);

/*
 * The priority that `node` has for the virtual router, where it is written: there, or of the node.
 */
const int *router_family_priority(const struct settings_router *router,
                                  const struct settings_node *node);

/* How many addresses of `family` the virtual router has. */
size_t router_family_count(const struct vrrp_params *params, uint8_t family);

#endif
