/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/holds - makes regha-net delay new connections while virtual routers are handed over.
 *
 * A hold covers the addresses of a router whose handover is quiescing or releasing, on the ports of
 * the registries that follow it. The goal is repeated, because the kernel lifts the hold one second
 * after the last one. Each reply reports whether any client still has unsent data. Connections to a
 * registry that is paused for garbage collection are held in the same way.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_HOLDS_H
#define SUPERVISORD_CORE_HANDOVER_HOLDS_H

#include "supervisord/core/state/state.h"

/* Sends the hold goal if it has changed or is due for repetition. */
void holds_send(struct core *core, struct monotime now);

void holds_handle_status(struct core *core, const struct kernel_hold_status *status);

/* Returns the state of this router's hold, according to the last reply. */
struct handover_syn_hold holds_get_state(const struct core *core,
                                         const struct world_router *router);

/* Collects the addresses and ports, of all families, whose connections must be held now. */
void holds_collect_endpoints(const struct world *world, struct kernel_hold_goal *ret_goal);

/* Whether both goals list the same addresses and ports. */
bool holds_have_same_endpoints(const struct kernel_hold_goal *a, const struct kernel_hold_goal *b);

/* Whether there is anything to hold, that is, a registry with a port follows the router. */
bool holds_is_needed(const struct core *core, const struct world_router *router);

#endif
