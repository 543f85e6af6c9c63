/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sources - where the nodes' adverts come from, by their own word.
 *
 * For virtual routers in networks of which the configuration does not name the nodes' addresses.
 */
#ifndef SUPERVISORD_SOURCES_H
#define SUPERVISORD_SOURCES_H

#include "supervisord/world/world.h"

/*
 * Add all sources of this node, or none: a node that knows all sources of all others hears adverts
 * from nowhere else.
 */
void sources_collect(const struct world *world, struct peer_status *status);

/*
 * If `params` hears anybody: now only those that the other nodes name, if each of them is heard and
 * has named some. Over IPv6 those are heard besides the ones of the configuration.
 */
void sources_update_peers(const struct world *world, struct vrrp_params *params);

#endif
