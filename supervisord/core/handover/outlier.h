/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/outlier - moves a virtual router away from an Active node that load balancing has
 * ejected, because all packets from clients pass through that node.
 *
 * The cluster does this at most once in ten minutes, in case the fault follows the address.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_OUTLIER_H
#define SUPERVISORD_CORE_HANDOVER_OUTLIER_H

#include "supervisord/core/state/state.h"

/* `router` is the leader of its sync group. */
void core_outlier_start_handover_if_due(struct core *core, const struct world_router *router,
                                        struct monotime now);

#endif
