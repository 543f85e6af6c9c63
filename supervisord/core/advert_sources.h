/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * advert_sources - the source addresses of the nodes' VRRP adverts, as reported by the nodes
 * themselves.
 *
 * This is needed for virtual routers in networks where the configuration does not list the nodes'
 * addresses.
 */
#ifndef SUPERVISORD_CORE_ADVERT_SOURCES_H
#define SUPERVISORD_CORE_ADVERT_SOURCES_H

#include "supervisord/world/world.h"

/*
 * Adds the source addresses of this node's adverts to its status. The list is either complete or
 * empty, because other nodes may reject adverts from addresses that are not listed.
 */
void advert_sources_add_to_node_status(const struct world *world, struct peer_status *status);

/*
 * Adds the advert source addresses that the other nodes report to the router's accepted peers.
 * - A router that accepts any sender is restricted to these addresses once all other nodes are
 *   reachable and have reported theirs.
 * - An IPv6 router accepts these addresses in addition to the configured peers.
 */
void advert_sources_update_allowed_peers(const struct world *world, struct vrrp_params *params);

#endif
