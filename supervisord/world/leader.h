/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * leader - virtual routers that fail over together, and the leader that represents them.
 *
 * A dual-stack virtual router has one entry in the settings, but one object per address family in
 * the world, with the same name and VRID, and one goal each for regha-vrrp. Per-family state is
 * therefore looked up by name and family.
 *
 * Both families share one election in regha-vrrp, and so do the virtual routers of a group. They
 * also share one verdict, one handover and one successor here, all stored in the leader: the IPv4
 * object of a dual-stack router, or the first virtual router of a group. The leader is evaluated
 * with the required probes and the registries of all members, and the other members copy its
 * verdict. Nodes with the same configuration have the same leaders.
 */
#ifndef SUPERVISORD_WORLD_LEADER_H
#define SUPERVISORD_WORLD_LEADER_H

#include "supervisord/world/world.h"

/* Sets `leader` in each virtual router and `follows` in each registry. */
void world_leader_assign(struct world *world);

/*
 * Whether `registry` follows `leader` or one of its members. Always false if `leader` is not a
 * leader.
 */
bool world_leader_has_registry(const struct world_router *leader,
                               const struct world_registry *registry);

/*
 * Whether a higher-priority node preempts the Active node of this group. That requires preemption
 * on all members; `ret_delay_ns` is the longest of their delays.
 */
bool world_leader_preempts(const struct world *world, const struct world_router *leader,
                           int64_t *ret_delay_ns);

/* Returns the number that identifies a virtual router between nodes; the same for both families. */
uint8_t world_leader_router_id(const struct world_router *router);

#endif
