/* SPDX-License-Identifier: GPL-2.0-or-later */
/* client_view - whether clients would accept this node's registry, and whether it keeps others out. */
#ifndef SUPERVISORD_WORLD_CLIENT_VIEW_H
#define SUPERVISORD_WORLD_CLIENT_VIEW_H

#include "supervisord/world/world.h"

/*
 * Returns what the readiness probe has found. `is_open` is set only if the configuration that the
 * registry runs with requires a login.
 */
struct probe_client_view world_client_view_get(const struct world *world,
                                               const struct world_registry *registry);

/* Whether at least half of the reachable nodes have another time than `wall_ns`. */
bool world_client_view_is_clock_outvoted(const struct world *world, int64_t wall_ns,
                                         struct monotime now);

#endif
