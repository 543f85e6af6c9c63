/* SPDX-License-Identifier: GPL-2.0-or-later */
/* yield/decision - runs policy/yield.h for a sync group. */
#ifndef SUPERVISORD_CORE_YIELD_DECISION_H
#define SUPERVISORD_CORE_YIELD_DECISION_H

#include "supervisord/world/world.h"

/* Updates `group_leader->yield` from the port checks of all registries of the group. */
void yield_decision_update(struct world *world, struct world_router *group_leader,
                           struct monotime now);

/* Raises the priority in `desired_state` while this node outranks a blocked Active node. */
void yield_decision_apply(const struct world_router *router,
                          struct vrrp_desired_state *desired_state);

/* Returns the router's interval of gratuitous ARP for the nodes that are reachable now. */
int64_t yield_decision_get_announce_interval_ns(const struct world *world,
                                                const struct world_router *router);

#endif
