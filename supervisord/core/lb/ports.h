/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/ports - manages the load-balanced ports: collects the inputs, runs the load-balancing policy,
 * and sends the desired state to regha-net and regha-vrrp.
 *
 * Each node's status contains its address on the link and whether it accepts connections on the
 * port. regha-vrrp reports whether test packets return from each node. regha-net reports whether
 * the local rules are installed.
 *
 * All nodes apply the same policy, but they need not agree at every instant. A packet that reaches
 * the wrong node is forwarded from node to node in a fixed order (the forwarding ring).
 *
 * A starting reghad leaves the kernel's rules unchanged until it has read the registries'
 * configurations and received the other nodes' status. Rules that omit the other nodes would reset
 * their connections.
 */
#ifndef SUPERVISORD_CORE_LB_PORTS_H
#define SUPERVISORD_CORE_LB_PORTS_H

#include "supervisord/core/state/state.h"

/*
 * Applies new settings. Load-balanced ports and nodes that are still configured keep their state.
 */
void lb_ports_apply_settings(struct core *core, struct monotime now);

void lb_ports_handle_kernel_status(struct core *core, const struct net_lb_status *status,
                                   struct monotime now);
void lb_ports_handle_measurements(struct core *core, const struct net_lb_measurements *measurements,
                                  struct monotime now);
void lb_ports_handle_admission_status(struct core *core,
                                      const struct net_lb_admission_status *status,
                                      struct monotime now);
void lb_ports_handle_test_loss(struct core *core, const struct vrrp_lb_test_loss *loss);
void lb_ports_handle_forwarding_test_results(struct core *core, const struct vrrp_lb_state *state);

/*
 * Determines for each load-balanced port whether this node is being drained and still has
 * connections to finish. Call before the registries are evaluated.
 */
void lb_ports_update_drain_state(struct core *core, struct monotime now);

/*
 * Decides which nodes get connections on each load-balanced port, and sends the result to regha-net
 * and regha-vrrp. Call after the registries are evaluated.
 */
void lb_ports_reconcile(struct core *core, struct monotime now);

/*
 * Returns a load-balanced port on which this draining node is still finishing connections, or NULL.
 * If `registry` is not NULL, only its ports are searched.
 */
const struct world_lb_port *lb_ports_find_draining_port(const struct world *world,
                                                        const struct world_registry *registry);

/*
 * Whether load balancing keeps the registry's connections alive when its virtual address moves to
 * the node with index `node`.
 */
bool lb_ports_keep_connections_on_handover(const struct world *world,
                                           const struct world_registry *registry, int node);

/*
 * Whether the registry's load-balanced port has had traffic on this node in the last few seconds.
 */
bool lb_ports_have_recent_traffic(const struct world *world, const struct world_registry *registry,
                                  struct monotime now);

/* Returns a port on which clients of this drained node still receive responses, or NULL. */
const struct world_lb_port *lb_ports_find_delivering_port(const struct world *world);

#endif
