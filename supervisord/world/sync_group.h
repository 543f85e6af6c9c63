/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sync_group - virtual routers that fail over together, and the one among them that represents the
 * group (the group leader).
 *
 * A dual-stack virtual router has one entry in the settings, but one struct world_router per
 * address family, with the same name and VRID. Per-family state is therefore looked up by name and
 * family.
 *
 * The two families of a virtual router always fail over together, and so do virtual routers with
 * the same group name. reghad decides once per group whether this node may be Active and to which
 * node it hands over. It stores these decisions in the group leader, and the other members copy
 * them.
 *
 * The group leader is the IPv4 object of a dual-stack router, or the first virtual router of a
 * named group. Its decisions take the required probes and the registries of all members into
 * account. Nodes with the same configuration choose the same group leaders.
 */
#ifndef SUPERVISORD_WORLD_SYNC_GROUP_H
#define SUPERVISORD_WORLD_SYNC_GROUP_H

#include "supervisord/world/world.h"

/*
 * Links each virtual router to the router that represents its sync group, and each registry to its
 * virtual router.
 */
void world_sync_group_assign_leaders(struct world *world);

/*
 * Whether the registry's virtual router fails over together with `group_leader`, the virtual router
 * that represents a sync group. Always false if `group_leader` represents no group.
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

/* Like world_sync_group_has_registry(), but false for an auxiliary cache. */
bool world_sync_group_needs_registry(const struct world_router *group_leader,
                                     const struct world_registry *registry);

#endif
