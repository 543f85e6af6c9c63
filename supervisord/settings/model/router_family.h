/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/router_family - splits a configured virtual router into one VRRP instance per address
 * family.
 *
 * Pure: no I/O, clock or global state. In regha.conf a virtual router may have both IPv4 and IPv6
 * addresses. VRRP runs separately for each family, so each virtual router becomes one or two
 * instances with the same name and VRID.
 *
 * Source: RFC 9568 sections 1.2, 5.1.2 and 7.4.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_ROUTER_FAMILY_H
#define SUPERVISORD_SETTINGS_MODEL_ROUTER_FAMILY_H

#include "supervisord/settings/model/model.h"

#define ROUTER_FAMILY_COUNT 2

/*
 * The address families, in the order in which their VRRP instances are created. AF_INET is first,
 * because a registry follows the state of its router's first instance.
 */
extern const uint8_t router_address_families[ROUTER_FAMILY_COUNT];

/*
 * Builds the settings of the VRRP instance for `family`. Returns false if the virtual router has no
 * address of that family. If the first IPv6 address is not link-local, a link-local address formed
 * from the virtual MAC is prepended.
 */
bool router_family_build_vrrp_instance(const struct settings *settings,
                                       const struct settings_router *router, uint8_t family,
                                       struct settings_router *ret_router);

/*
 * Returns true if the source address of every node's adverts is known for this router and family.
 * If not, adverts from any sender are accepted, because dropping a node's adverts would cause a
 * split brain.
 */
bool router_family_peers_are_known(const struct settings *settings,
                                   const struct settings_router *router, uint8_t family);

/*
 * Returns an address of `node`, in any network, that suits this family and transport. Its family is
 * 0 if there is none.
 */
struct address router_family_find_node_address(const struct settings_node *node, uint8_t family,
                                               uint8_t transport);

/* Returns true if `address` is one of the node's configured addresses. */
bool router_family_node_has_address(const struct settings_node *node,
                                    const struct address *address);

/*
 * Returns a pointer to the priority of `node` for this router: the per-router entry if there is
 * one, otherwise the node's own.
 */
const int *router_family_get_node_priority(const struct settings_router *router,
                                           const struct settings_node *node);

/* Returns true if `address` belongs to any virtual router. */
bool router_family_is_vip(const struct settings *settings, const struct address *address);

/* Returns the number of the router's addresses in `family`. */
size_t router_family_count_addresses(const struct vrrp_params *params, uint8_t family);

/* Whether `address` is the `address` key of one of the nodes. */
bool router_family_is_node_address(const struct settings *settings, const struct address *address);

#endif
