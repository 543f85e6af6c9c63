/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * candidate - whether another node could take over a virtual router, according to that node's
 * reported status.
 *
 * Virtual routers that fail over together form a sync group. The parameter `group_leader` is the
 * virtual router that represents the group; each check covers the whole group and its registries.
 */
#ifndef SUPERVISORD_WORLD_CANDIDATE_H
#define SUPERVISORD_WORLD_CANDIDATE_H

#include "supervisord/world/world.h"

/*
 * Returns why the node cannot take over, or NULL if it can. With `is_forced_takeover`, the node
 * need not be healthy.
 */
const char *world_candidate_takeover_blocker(const struct world *world,
                                             const struct world_router *group_leader,
                                             const struct world_node *node, bool is_forced_takeover,
                                             struct monotime now);

/*
 * Whether all registries of the sync group are ready for requests on `node`. Registries that an
 * operator stopped there are ignored.
 */
bool world_candidate_has_ready_registries(const struct world *world,
                                          const struct world_router *group_leader,
                                          const struct world_node *node);

/*
 * Whether a registry of the sync group would run with different configuration files on `node`.
 * Registries with a replicated configuration bundle are ignored, because all nodes use that bundle.
 */
bool world_candidate_config_differs(const struct world *world,
                                    const struct world_router *group_leader,
                                    const struct world_node *node);

#endif
