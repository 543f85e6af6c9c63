/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/outliers - runs outlier detection (policy/lb/outlier.h) for the load-balanced ports.
 *
 * The Active node counts each node's handshakes itself and takes the other counters from the
 * heartbeats. Its own heartbeats carry the verdicts.
 *
 * A suspended port is left out of the desired state, so regha-net removes its rules and routes.
 */
#ifndef SUPERVISORD_CORE_LB_OUTLIERS_H
#define SUPERVISORD_CORE_LB_OUTLIERS_H

#include "supervisord/core/state/state.h"

void lb_outliers_handle_measurements(struct core *core, struct world_lb_port *lb_port,
                                     const struct net_lb_measurements *measurements,
                                     struct monotime now);

/* Adopts the Active node's verdicts, and ends a suspension that is over. */
void lb_outliers_update(struct core *core, struct world_lb_port *lb_port, struct monotime now);

struct peer_status_lb_quality lb_outliers_build_report(const struct world *world,
                                                       const struct world_lb_port *lb_port,
                                                       struct monotime now);

/* Whether the node with this index is ejected or on trial on a port that moves with `router`. */
bool lb_outliers_is_outlier(const struct world *world, const struct world_router *router,
                            size_t node_index);

/*
 * Whether the node with this index may take `router` by preemption. An outlier may not. Neither may
 * a node that has recently handed over as an outlier, because it could not hand over again.
 */
bool lb_outliers_may_preempt(const struct world *world, const struct world_router *router,
                             size_t node_index);

/* Whether the port's outliers count for the choice of the router's Active node. */
bool lb_outliers_affect_router(const struct world_lb_port *lb_port,
                               const struct world_router *router);

#endif
