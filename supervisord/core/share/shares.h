/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share/shares - manages the shared (load-balanced) ports: collects the evidence, runs policy/share
 * and sends the goals.
 *
 * Each node's status contains its address on the link and whether it serves. regha-vrrp reports
 * whether test packets return from each node, and regha-net whether the local rules are installed.
 * All nodes apply the same policy but need not agree at every instant, because a packet that
 * reaches the wrong node is forwarded (vrrp/kernel/share/share.h).
 *
 * A starting reghad leaves the kernel's rules unchanged until it has read the registries'
 * configurations and received the other nodes' status, because an empty ring would reset their
 * connections.
 */
#ifndef SUPERVISORD_CORE_SHARE_SHARES_H
#define SUPERVISORD_CORE_SHARE_SHARES_H

#include "supervisord/core/state/state.h"

/* Applies new settings. Ports and nodes that remain keep their state. */
void shares_apply(struct core *core, struct monotime now);

void shares_handle_status(struct core *core, const struct kernel_share_status *status,
                          struct monotime now);
void shares_handle_ring_state(struct core *core, const struct vrrp_ring_state *state);

/*
 * Determines whether this node is leaving and has finished its connections. Call before the
 * registries are evaluated.
 */
void shares_evaluate_drain(struct core *core, struct monotime now);

/* Evaluates each node and sends the resulting goals. Call after the registries are evaluated. */
void shares_reconcile(struct core *core, struct monotime now);

/*
 * Returns a port on which this node is still finishing connections, or NULL. A non-NULL `registry`
 * restricts the search.
 */
const struct world_share *shares_find_draining_port(const struct world *world,
                                                    const struct world_registry *registry);

/*
 * Whether the registry's connections survive a move of its address to the node with index `node`.
 */
bool shares_connections_survive_move(const struct world *world,
                                     const struct world_registry *registry, int node);

/* Whether the registry's shared port on this node has had traffic in the last few seconds. */
bool shares_are_busy(const struct world *world, const struct world_registry *registry,
                     struct monotime now);

#endif
