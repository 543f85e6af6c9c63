/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/preempt - returns a virtual router to a higher-priority node once that node can serve.
 *
 * If registries follow the router and the nodes exchange heartbeats, the Active node performs a
 * handover. Plain VRRP preemption would stop it from serving before the other node is ready.
 * regha-vrrp therefore preempts only where no handover is possible: if the Active router is not a
 * node of the cluster, or no registry follows the router.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_PREEMPT_H
#define SUPERVISORD_CORE_HANDOVER_PREEMPT_H

#include "supervisord/core/state/state.h"

/* Whether regha-vrrp itself should preempt the Active node of `router`. */
bool core_preempt_uses_vrrp_election(const struct core *core, const struct world_router *router);

/* On the Active node, starts a handover to a higher-priority node after `preempt_delay`. */
void core_preempt_evaluate(struct core *core, struct world_router *router, struct monotime now);

#endif
