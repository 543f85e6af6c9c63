/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * leader - virtual routers that fail over together (a sync group), and the leader that represents
 * them.
 *
 * A dual-stack virtual router has one entry in the settings, but one struct world_router per
 * address family, with the same name and VRID. Per-family state is therefore looked up by name and
 * family.
 *
 * Both families have one common election in regha-vrrp, and so do the virtual routers of a group.
 * In reghad they have one role decision, one handover and one successor, all stored in the leader.
 * The leader is the IPv4 object of a dual-stack router, or the first virtual router of a group. It
 * is evaluated with the required probes and the registries of all members, and the other members
 * copy the result. Nodes with the same configuration have the same leaders.
 */
#ifndef SUPERVISORD_WORLD_SYNC_GROUP_H
#define SUPERVISORD_WORLD_SYNC_GROUP_H

#include "supervisord/world/world.h"

/*
 * Links each virtual router to the leader of its sync group, and each registry to its virtual
 * router.
 */
void world_sync_group_assign_leaders(struct world *world);

/*
 * Whether the registry's virtual router is in the sync group of `leader`. Always false if `leader`
 * does not lead a group.
 */
bool world_sync_group_has_registry(const struct world_router *group_leader,
                                   const struct world_registry *registry);

/*
 * Whether preemption is enabled for the sync group, which requires it on all members.
 * `ret_delay_ns` receives the longest preempt delay of the members.
 */
bool world_sync_group_may_preempt(const struct world *world,
                                  const struct world_router *group_leader, int64_t *ret_delay_ns);

/*
 * Returns the ID of a virtual router in messages between nodes, normally its VRID. Both address
 * families have the same ID.
 */
uint8_t world_sync_group_router_id(const struct world_router *router);

#endif
