/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * candidate - whether another node could take over a virtual router, according to that node's
 * reported status.
 *
 * The parameter `leader` stands for its whole sync group: all virtual routers that fail over
 * together, and their registries.
 */
#ifndef SUPERVISORD_WORLD_CANDIDATE_H
#define SUPERVISORD_WORLD_CANDIDATE_H

#include "supervisord/world/world.h"

/*
 * Returns why the node cannot take over, or NULL if it can. With `is_forced`, the node need not be
 * healthy.
 */
const char *world_candidate_blocked_reason(const struct world *world,
                                           const struct world_router *group_leader,
                                           const struct world_node *node, bool is_forced,
                                           struct monotime now);

/*
 * Whether all registries of the leader's sync group already serve on `node`. Registries that an
 * operator stopped there are ignored.
 */
bool world_candidate_has_ready_registries(const struct world *world,
                                          const struct world_router *group_leader,
                                          const struct world_node *node);

/*
 * Whether a registry of the leader's sync group would run with different configuration files on
 * `node`. Registries with a replicated bundle are ignored, because all nodes start with that
 * bundle.
 */
bool world_candidate_config_differs(const struct world *world,
                                    const struct world_router *group_leader,
                                    const struct world_node *node);

#endif
