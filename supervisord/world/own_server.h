/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * own_server - the state of the MinIO server on this node, compared with those of the other nodes.
 *
 * A quorum probe is a cluster check of local scope. The heartbeats carry its results, and
 * policy/quorum evaluates them. The verdicts replace the health of the required liveness probe that
 * has the same URL.
 */
#ifndef SUPERVISORD_WORLD_OWN_SERVER_H
#define SUPERVISORD_WORLD_OWN_SERVER_H

#include "supervisord/world/world.h"

bool world_own_server_is_quorum_probe(const struct probe_params *params);

/* Whether the heartbeats carry the probe's results: a quorum probe, or its liveness probe. */
bool world_own_server_is_reported_probe(const struct world *world,
                                        const struct probe_params *params);

/* Updates the verdicts, and returns the time of the next update, or MONOTIME_NEVER. */
struct monotime world_own_server_update(struct world *world, struct monotime now);

/* Returns the health with which any required probe enters the failover decision. */
enum probe_health world_own_server_get_required_health(const struct world *world,
                                                       const struct probe_state *probe,
                                                       bool is_active);

/* Returns a quorum probe that shows a running server to be cut off from the others, or NULL. */
const struct probe_state *world_own_server_find_cut_off(const struct world *world);

/* Whether `node` reports that its own server passes the quorum probe. */
bool world_own_server_has_peer_quorum(const struct world_node *node,
                                      const struct probe_state *probe, struct monotime now);

/* Whether `node` reports that its server runs, but has not shown the quorum for some time. */
bool world_own_server_is_peer_cut_off(const struct world *world, const struct world_node *node,
                                      struct monotime now);

/*
 * Whether this node's server lacks the write quorum, while the servers of all other nodes have it.
 * At least one of them then has it without this server.
 */
bool world_own_server_is_outside_quorum(const struct world *world, struct monotime now);

#endif
