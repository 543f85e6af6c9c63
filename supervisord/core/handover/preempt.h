/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/preempt - returns a virtual router to a higher-priority node once that node's registry
 * is ready.
 *
 * With plain VRRP preemption, the virtual address would move before the other node's registry is
 * ready. The Active node therefore performs a planned handover instead.
 *
 * regha-vrrp itself preempts only if a handover is impossible: the nodes exchange no heartbeats,
 * the Active router is not a node of the cluster, or the virtual router has no registry.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_PREEMPT_H
#define SUPERVISORD_CORE_HANDOVER_PREEMPT_H

#include "supervisord/core/state/state.h"

/*
 * Whether regha-vrrp should use plain VRRP preemption for `router`, instead of waiting for a
 * handover.
 */
bool core_preempt_uses_plain_vrrp(const struct core *core, const struct world_router *router);

/* On the Active node, starts a handover to a higher-priority node after `preempt_delay`. */
void core_preempt_start_handover_if_due(struct core *core, struct world_router *router,
                                        struct monotime now);

#endif
