/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peers - builds this node's status for the other nodes, and processes the status that they send.
 *
 * regha-vrrp sends the heartbeats. This module supplies their payload: up to
 * VRRP_PEER_STATUS_BLOB_BYTES in the format of peer_status.h. The payload contains:
 * - the regha version and the operator mode;
 * - each registry's state and configuration digest;
 * - the results of the health probes that all nodes run;
 * - the virtual routers that this node could take over;
 * - a summary of this node's health, which is only displayed.
 *
 * Each node can thus detect whether another node would run a different configuration, and whether a
 * failure is local or cluster-wide.
 */
#ifndef SUPERVISORD_PEERS_H
#define SUPERVISORD_PEERS_H

#include "supervisord/core/state/state.h"

/*
 * Reads the cluster key and computes the heartbeat encryption key from it. If no key is readable,
 * this is logged once and no heartbeats are sent.
 */
void peers_read_cluster_key(struct core *core);

/*
 * Builds the heartbeat configuration and payload for regha-vrrp. Returns false if there is no
 * cluster key or this host is not a configured node.
 */
bool peers_build_heartbeat_config(struct core *core,
                                  struct vrrp_cluster_desired_state *ret_desired_state,
                                  struct monotime now);

/*
 * Handles regha-vrrp's report on another node: whether its heartbeats arrive, and the status that
 * they carry.
 */
void peers_handle_peer_state(struct core *core, const struct vrrp_peer_state *state,
                             struct monotime now);

/*
 * Refreshes this node's own entry in the node list. Flags a registry whose configuration has
 * differed from the cluster's for a few seconds (drift). Returns the time of the next check.
 */
struct monotime peers_check_config_drift(struct core *core, struct monotime now);

#endif
