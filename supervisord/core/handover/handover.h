/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/handover - carries out planned moves (handovers) of virtual routers. This node may be
 * the old Active node, the new one (the successor) or uninvolved.
 *
 * policy/handover.h decides the phases. This module applies them to the other processes and nodes:
 *
 *     PREPARING  Our heartbeats name the successor. It starts the registry and reports
 *                when the registry is ready. The other nodes do not compete.
 *     QUIESCING  regha-net delays new connections by dropping SYNs, and the local
 *                registry finishes its requests until clients have received all data.
 *     RELEASING  regha-vrrp keeps advertising while regha-net removes the addresses, then
 *                resigns. The successor becomes Active at once; the other nodes wait
 *                for Skew_Time.
 *     VERIFYING  The readiness probes run through the virtual address.
 *     REVERTING  Verification failed: our heartbeats name this node as the successor.
 *     DRAINING   The successor is Active, and the local registry stops.
 *
 * A handover is started by `reghactl switchover`, by preemption (preempt.h), or automatically on a
 * node that is drained or in maintenance. Commands track the progress in each router's `handover`
 * member.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_HANDOVER_H
#define SUPERVISORD_CORE_HANDOVER_HANDOVER_H

#include "supervisord/core/inputs/policy_inputs.h"

struct core_handover_request {
    int target_node; /* Index of the target node, or HANDOVER_ANY_NODE. */
    bool is_forced;  /* Hand over even if the target is unhealthy. Requires a specific node. */
};

/*
 * Starts a handover of `router` and all routers that move with it. Returns 0, or sets `err` and
 * returns:
 * - -ENOENT if the target, or any node, cannot take over;
 * - -EALREADY if a handover is in progress;
 * - -EPERM if this node is not Active for the router.
 */
int core_handover_begin(struct core *core, struct world_router *router,
                        const struct core_handover_request *request, struct monotime now,
                        struct err *err);

/*
 * Returns the index of the node that could take over `router`, or -1 if there is none. `target` is
 * a node index, or HANDOVER_ANY_NODE to select the best candidate.
 */
int core_handover_choose_successor(const struct core *core, const struct world_router *router,
                                   int target, struct monotime now);

/*
 * Advances the router's handover. Records in `failover_inputs` whether this node is giving up the
 * router, receiving it or uninvolved.
 */
void core_handover_advance(struct core *core, struct world_router *router,
                           struct collected_failover_inputs *failover_inputs, struct monotime now);

#endif
