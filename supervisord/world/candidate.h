/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_taker - whether another node could take a virtual router over, by its own word.
 *
 * `lead` stands for all virtual routers that move as one, with the registries that follow any of
 * them.
 */
#ifndef SUPERVISORD_WORLD_CANDIDATE_H
#define SUPERVISORD_WORLD_CANDIDATE_H

#include "supervisord/world/world.h"

/* Why it could not, in words; NULL: it could. `is_forced`: it need not be well. */
const char *world_candidate_blocked_reason(const struct world *world,
                                           const struct world_router *leader,
                                           const struct world_node *node, bool is_forced,
                                           struct monotime now);

/* Each that follows serves there already, but for what people keep stopped there. */
bool world_candidate_is_ready(const struct world *world, const struct world_router *leader,
                              const struct world_node *node);

/*
 * One that follows would run there with other files than here. Where a bundle is in force both start
 * with that one, whatever their files are.
 */
bool world_candidate_config_differs(const struct world *world, const struct world_router *leader,
                                    const struct world_node *node);

#endif
