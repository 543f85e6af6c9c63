/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * shares - ports that every node serves: gathers what is known, asks policy/share, and sends the goals.
 *
 * Each node tells the others, in its news, its address on the link and whether it serves. regha-vrrp says
 * whether test packets come back from each, regha-net whether the rules are in force here. All nodes judge
 * alike and need not agree at any instant: a packet at the wrong node is passed on (vrrp/kernel/share.h).
 *
 * A reghad that starts leaves the kernel's rules alone until it has read the registries' configurations
 * and heard the other nodes, for with an empty ring it would end their connections.
 */
#ifndef SUPERVISORD_CORE_SHARE_SHARES_H
#define SUPERVISORD_CORE_SHARE_SHARES_H

#include "supervisord/core/state/state.h"

/* The world has other settings and objects. Ports and nodes that stay keep their state. */
void shares_apply(struct core *core, struct monotime now);

void shares_handle_status(struct core *core, const struct kernel_share_status *status,
                          struct monotime now);
void shares_handle_ring(struct core *core, const struct vrrp_ring_state *state);

/* Before the registries are judged: whether this node leaves, and has finished. */
void shares_evaluate_leave(struct core *core, struct monotime now);

/* After that: the state of each node, and the goals that follow. */
void shares_reconcile(struct core *core, struct monotime now);

/* A port at which this node still finishes connections, of `registry` unless that is NULL; NULL: none. */
const struct world_share *shares_find_finishing(const struct world *world,
                                                const struct world_registry *registry);

/* Whether the connections of this registry go on when its address moves to the node at this index. */
bool shares_survive_move(const struct world *world, const struct world_registry *registry,
                         int node);

/* Whether data has flowed at the registry's shared port here in the last seconds. */
bool shares_are_busy(const struct world *world, const struct world_registry *registry,
                     struct monotime now);

#endif
