/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peers - builds this node's status for the other nodes, and processes theirs.
 *
 * regha-vrrp sends the heartbeats; their payload of up to VRRP_PEER_BLOB_BYTES comes from here, in
 * the format of peer_status.h. It contains the version, the operator mode, each registry's state
 * and configuration digest, the results of shared probes, and the routers for which this node is
 * eligible. Each node can thus detect whether another would run a different configuration, and
 * whether a failure is local or global.
 */
#ifndef SUPERVISORD_PEERS_H
#define SUPERVISORD_PEERS_H

#include "supervisord/core/state/state.h"

/*
 * Reads the cluster key and derives the subkey for heartbeats. Without a readable key there are no
 * heartbeats, which is logged once.
 */
void peers_read_key(struct core *core);

/*
 * Builds regha-vrrp's goal for the heartbeats. Returns false if there is no key, and so no
 * heartbeats.
 */
bool peers_build_goal(struct core *core, struct vrrp_cluster_goal *ret_goal, struct monotime now);

/* Handles regha-vrrp's report on another node. */
void peers_handle_state(struct core *core, const struct vrrp_peer_state *state,
                        struct monotime now);

/*
 * Updates the local node's entry, and flags configuration drift that has lasted a few seconds.
 * Returns when to check again.
 */
struct monotime peers_check_drift(struct core *core, struct monotime now);

#endif
