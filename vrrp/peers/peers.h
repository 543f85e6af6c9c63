/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peers/peers - exchanges heartbeats with the other nodes and tracks which of them are alive.
 *
 * reghad sends the configuration: the nodes' addresses, the keys, the heartbeat interval, and up to
 * 1 KB of status data for the other nodes. Heartbeats are unicast UDP between the nodes' addresses.
 * They are exchanged here rather than in reghad because this process never blocks: a node that is
 * loading a file must not appear dead.
 *
 * Each node has a `struct vrrp_peer` (replay protection and liveness) and a copy of its last
 * heartbeat. There are two timers:
 *
 *     heartbeat_timer  sends a heartbeat to all nodes; each announces when the next is due
 *     liveness_timer   fires when the next node becomes late or silent (protocol/liveness.h)
 *
 * A received heartbeat is decrypted, checked for replay (protocol/heartbeat.h) and searched for
 * resignations of Active routers. It is reported to reghad if its content changed.
 *
 * Adverts also count as signs of life: vrrp/dispatch passes each one on through `struct
 * vrrp_process_context`.
 */
#ifndef VRRP_PEERS_PEERS_H
#define VRRP_PEERS_PEERS_H

#include "vrrp/protocol/heartbeat.h"
#include "vrrp/routers.h"

void vrrp_peers_write_router_states(const struct vrrp_routers *routers,
                                    struct vrrp_heartbeat *heartbeat);

/*
 * Checks whether router entry `entry_index` of a heartbeat is a resignation. If so, returns the
 * router's Active entry in the sender's `previous_heartbeat`; otherwise NULL.
 *
 * A VRID that is listed twice is ignored, because heartbeats do not name the interface that would
 * distinguish the entries.
 */
const struct vrrp_peer_router *
vrrp_peers_find_resigned_router(const struct vrrp_heartbeat *previous_heartbeat,
                                const struct vrrp_heartbeat *heartbeat, size_t entry_index);

struct vrrp_peers_node {
    struct vrrp_peer peer;
    struct vrrp_liveness_result reported_liveness; /* Liveness as last reported to reghad. */
    /* When the node last became reachable or unreachable. */
    struct monotime reachability_changed_at;
    struct vrrp_heartbeat last_heartbeat; /* The node's last accepted heartbeat. */
    /*
     * Earliest time for the next reply to this node. Replies are rate-limited, because old
     * heartbeats may be replayed.
     */
    struct monotime next_reply_at;
    struct vrrp_stall_detector stall_detector;
    /*
     * How long the local clock was stopped (as in a paused VM), according to this peer's latest
     * heartbeats.
     */
    int64_t local_clock_paused_ns;
    struct log_limit reject_log_limit;
    bool needs_report_to_reghad; /* The node's state must be reported to reghad. */
};

struct vrrp_peers {
    struct vrrp_routers *routers;
    /* The heartbeat configuration; its node_count is 0 if there are no peers. */
    struct vrrp_cluster_desired_state desired_state;
    struct vrrp_peers_node nodes[VRRP_CLUSTER_NODES_MAX];
    uint64_t process_instance_id;
    uint64_t heartbeat_sequence;
    struct loop_io io; /* fd is -1 while the socket is closed. */
    struct loop_timer heartbeat_timer;
    struct loop_timer liveness_timer;
    struct log_limit failure_log_limit;
    /* The last sender that has the cluster key but is not a configured node; family 0 if none. */
    struct address unconfigured_node_address;
    struct monotime unconfigured_node_seen_at;
    /* Earliest time for the next attempt to decrypt a heartbeat from an unknown sender. */
    struct monotime next_unknown_sender_check_at;
    bool is_shutting_down;
};

/* Initializes the heartbeat state. Returns 0, or a negative errno with the reason in `err`. */
int vrrp_peers_init(struct vrrp_peers *peers, struct vrrp_routers *routers, struct err *err);
void vrrp_peers_fini(struct vrrp_peers *peers);

/*
 * Applies a new heartbeat configuration; NULL stops the heartbeats. Nodes that are still configured
 * keep their state.
 */
void vrrp_peers_set_desired_state(struct vrrp_peers *peers,
                                  const struct vrrp_cluster_desired_state *desired_state,
                                  struct monotime now);

/* Handles an authenticated heartbeat from node `node_index`. */
void vrrp_peers_handle_heartbeat(struct vrrp_peers *peers, size_t node_index,
                                 const struct vrrp_heartbeat *heartbeat, struct monotime now);

/*
 * Call at the end of each event loop iteration. Sends a heartbeat immediately if a router has
 * resigned, so that the other nodes can take over.
 */
void vrrp_peers_send_pending_resignations(struct vrrp_peers *peers, struct monotime now);

/*
 * Announces an orderly shutdown, so that the other nodes do not treat the missing heartbeats as a
 * failure.
 */
void vrrp_peers_announce_shutdown(struct vrrp_peers *peers, struct monotime now);

void vrrp_peers_get_node_state(const struct vrrp_peers *peers, size_t node_index,
                               struct vrrp_peer_state *ret_state);

#endif
