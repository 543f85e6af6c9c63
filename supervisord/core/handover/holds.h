/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * holds - has regha-net delay new connections while virtual routers are handed over.
 *
 * These are connections to the addresses of a virtual router whose hand-over is in EMPTIES or
 * GIVES, at the ports of the registries that follow it. The goal is repeated, for the kernel ends
 * the delay a second after the last one. Each answer tells whether a client has not got yet what
 * was written for it. Connections to a registry that is closed for gc wait in the same way.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_HOLDS_H
#define SUPERVISORD_CORE_HANDOVER_HOLDS_H

#include "supervisord/core/state/state.h"

/* Say what is to be held now, if it is time for that. */
void holds_send(struct core *core, struct monotime now);

void holds_handle_status(struct core *core, const struct kernel_hold_status *status);

/* How connections to this router are delayed, by the last answer. */
struct handover_hold holds_get_state(const struct core *core, const struct world_router *router);

/* Collect the addresses and ports whose connections are to be delayed now, of all families. */
void holds_collect(const struct world *world, struct kernel_hold_goal *ret_goal);

/* Whether both name the same addresses and ports. */
bool holds_is_same(const struct kernel_hold_goal *a, const struct kernel_hold_goal *b);

/* Whether there is anything to hold: a registry that follows it, with a port. */
bool holds_is_possible(const struct core *core, const struct world_router *router);

#endif
