/* SPDX-License-Identifier: GPL-2.0-or-later */
/* access - the results of a registry's real clients, on this node and in the whole cluster. */
#ifndef SUPERVISORD_WORLD_ACCESS_H
#define SUPERVISORD_WORLD_ACCESS_H

#include "supervisord/world/world.h"

/* Whether the registry's program reports its requests, which only regha's build does. */
bool world_access_has_counts(const struct world_registry *registry, struct monotime now);

void world_access_update_summary(struct world_registry *registry, struct monotime now);

/* Returns all zero for a node that is unreachable or runs an earlier release. */
struct peer_status_access world_access_get_summary(const struct world_registry *registry,
                                                   const struct world_node *node,
                                                   struct monotime now);

/* Returns the sums of all nodes' totals, and the worst level of each alarm. */
struct peer_status_access world_access_summarize_cluster(const struct world *world,
                                                         const struct world_registry *registry,
                                                         struct monotime now);

#endif
