/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sources - the source addresses of the nodes' adverts, as reported by the nodes themselves.
 *
 * This is needed for virtual routers in networks where the configuration does not list the nodes'
 * addresses.
 */
#ifndef SUPERVISORD_SOURCES_H
#define SUPERVISORD_SOURCES_H

#include "supervisord/world/world.h"

/*
 * Adds either all of this node's sources or none, because a node that has all sources of all others
 * accepts adverts only from those.
 */
void sources_collect(const struct world *world, struct peer_status *status);

/*
 * Restricts a router that accepts adverts from any sender to the sources that the other nodes
 * report, provided that all of them are reachable and have reported some. For IPv6, the reported
 * sources are accepted in addition to the configured ones.
 */
void sources_update_peers(const struct world *world, struct vrrp_params *params);

#endif
