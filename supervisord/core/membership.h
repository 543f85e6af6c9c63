/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * membership - finds out whether this node is outdated or removed, and informs such nodes.
 *
 * A node with a shared configuration sends an empty echo request to each peer whose heartbeats do
 * not arrive. If the sender has a retired key or was removed (cluster/retired.h), the reply states
 * that, and which virtual routers the peer can serve. policy/outdated draws the conclusions.
 */
#ifndef SUPERVISORD_CORE_MEMBERSHIP_H
#define SUPERVISORD_CORE_MEMBERSHIP_H

#include "supervisord/core/state/state.h"

void membership_init(struct core *core);
void membership_fini(struct core *core);

/* Reads the record of retired keys and nodes. Call before peers_read_cluster_key(). */
void membership_apply_settings(struct core *core);

/* Updates world.outdated and sends the requests that are due. Returns the time of the next ones. */
struct monotime membership_evaluate(struct core *core, struct monotime now);

enum outdated_action membership_decide(const struct world *world, const struct world_router *router,
                                       struct monotime now);

#endif
