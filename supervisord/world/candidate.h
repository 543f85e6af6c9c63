/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * candidate - whether another node could take over a virtual router, according to its own status.
 *
 * `leader` represents all virtual routers that fail over together, and the registries that follow
 * any of them.
 */
#ifndef SUPERVISORD_WORLD_CANDIDATE_H
#define SUPERVISORD_WORLD_CANDIDATE_H

#include "supervisord/world/world.h"

/*
 * Returns why the node cannot take over, or NULL if it can. With `is_forced`, the node need not be
 * healthy.
 */
const char *world_candidate_blocked_reason(const struct world *world,
                                           const struct world_router *leader,
                                           const struct world_node *node, bool is_forced,
                                           struct monotime now);

/*
 * Whether all registries of the group already serve on the node, except those that an operator
 * stopped there.
 */
bool world_candidate_is_ready(const struct world *world, const struct world_router *leader,
                              const struct world_node *node);

/*
 * Whether a registry of the group would run with different files on that node. If a bundle is
 * active, both nodes start with it regardless of their local files.
 */
bool world_candidate_config_differs(const struct world *world, const struct world_router *leader,
                                    const struct world_node *node);

#endif
