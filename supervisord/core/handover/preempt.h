/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core_preempt - a node with a higher priority gets a virtual router back, once it can serve.
 *
 * Where registries follow the virtual router, and nodes hear each other, the Active node hands
 * over. If regha-vrrp deposed it, it would stop serving before the other node had begun to. So
 * regha-vrrp preempts only an Active that hands nothing over: one that is no node of the cluster,
 * or has no follower.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_PREEMPT_H
#define SUPERVISORD_CORE_HANDOVER_PREEMPT_H

#include "supervisord/core/state/state.h"

/* Whether regha-vrrp itself is to preempt the Active of `router`. */
bool core_preempt_by_election(const struct core *core, const struct world_router *router);

/* On the Active node: begins the hand-over to a better one, after `preempt_delay`. */
void core_preempt_evaluate(struct core *core, struct world_router *router, struct monotime now);

#endif
