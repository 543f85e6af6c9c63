/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core_handover - hand-overs of virtual routers, as this node gives them, takes them or stands
 * aside.
 *
 * policy/handover decides on the steps. Here they reach the other processes and nodes:
 *
 *     PREPARES  peer frames name the successor: it starts the registry, and its frames say when
 *               that is ready. The other nodes step aside.
 *     EMPTIES   regha-net delays new connections (holds), and the registry here ends what it has
 *               begun, until clients have got all of it.
 *     GIVES     regha-vrrp goes on advertising while regha-net removes the addresses, then resigns
 *               (vrrp_goal.yield). The successor is Active at once, the others wait Skew_Time.
 *     VERIFIES  vip_ask reads through the address what the ready probes read.
 *     RETURNS   no read was answered: peer frames name this node as the successor.
 *     DRAINS    another node serves: the registry here ends.
 *
 * A node that is drained or in maintenance begins hand-overs by itself, `switchover` begins one,
 * and so does core_preempt. Commands follow them in world->routers[].handover.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_HANDOVER_H
#define SUPERVISORD_CORE_HANDOVER_HANDOVER_H

#include "supervisord/core/evidence/gather.h"

struct core_handover_request {
    int node;       /* its index, or HANDOVER_ANYBODY */
    bool is_forced; /* then it is a node: whether or not it is well */
};

/*
 * Hand router `router` over, with all that moves with it. 0: it has begun. -ENOENT: nobody could
 * take it, or not that one; -EALREADY: one is under way; -EPERM: it is not held here. The sentence
 * is in `err`.
 */
int core_handover_begin(struct core *core, struct world_router *router,
                        const struct core_handover_request *request, struct monotime now,
                        struct err *err);

/* Which node could take `router` over, `asked` or the best one; -1: none. */
int core_handover_choose(const struct core *core, const struct world_router *router, int target,
                         struct monotime now);

/* Goes on with it, and says in the evidence what it means for the role. */
void core_handover_advance(struct core *core, struct world_router *router, struct gather *gather,
                           struct monotime now);

#endif
