/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peers/peers - exchanges heartbeat frames with the other nodes and tracks which of them are alive.
 *
 * The goal comes from reghad (vrrp/goals): the nodes' addresses, the keys, the heartbeat interval,
 * and up to 1 KB of data that reghad passes to the other nodes. Frames are unicast UDP between the
 * nodes' addresses. They are exchanged here rather than in reghad because this process never
 * blocks: a node that is loading a file must not appear dead.
 *
 * Each node has a `struct vrrp_peer` (protocol/peer_frame.h: incarnation, counters, liveness) and a
 * copy of its last frame. There are two timers:
 *
 *     frame_timer     sends a frame to all nodes; each frame announces when the next is due
 *     liveness_timer  fires when the next node becomes late or silent (protocol/liveness.h)
 *
 * A received frame passes through crypto (decryption), protocol/peer_frame (replay protection) and
 * peer_routers (resignation of the followed Active router), and is reported to reghad if its
 * content changed.
 *
 * Adverts also count as signs of life: vrrp/dispatch passes each one on through `struct
 * vrrp_shared`.
 */
#ifndef VRRP_PEERS_PEERS_H
#define VRRP_PEERS_PEERS_H

#include "vrrp/protocol/peer_frame.h"
#include "vrrp/routers.h"

void vrrp_peers_write_router_states(const struct vrrp_routers *routers,
                                    struct vrrp_peer_frame *frame);

/*
 * If entry `entry_index` of `frame` is a resignation, returns the matching Active entry of
 * `before`, the sender's previous frame; otherwise NULL. A VRID that is listed twice is ignored,
 * because it is on two interfaces and frames do not name interfaces.
 */
const struct vrrp_peer_router *
vrrp_peers_find_resigned(const struct vrrp_peer_frame *previous_frame,
                         const struct vrrp_peer_frame *frame, size_t entry_index);

struct vrrp_peers_node {
    struct vrrp_peer peer;
    struct vrrp_liveness_result reported_liveness; /* Liveness as last reported to reghad. */
    struct monotime reachability_changed_at;       /* When `view.reachable` last changed. */
    struct vrrp_peer_frame last_frame;             /* The last accepted frame. */
    struct monotime next_reply_at; /* Rate limit for replies, because old frames may be replayed. */
    struct vrrp_stall stall;
    int64_t clock_lost_ns; /* Time that our clock lost, according to the frames being read. */
    struct log_limit reject_log_limit;
    bool dirty; /* The node's state must be reported to reghad. */
};

struct vrrp_peers {
    struct vrrp_routers *routers;
    struct vrrp_cluster_goal goal; /* node_count is 0 if there are no peers. */
    struct vrrp_peers_node nodes[VRRP_CLUSTER_NODES];
    uint64_t incarnation;
    uint64_t frame_counter;
    struct loop_io io; /* fd is -1 while the socket is closed. */
    struct loop_timer frame_timer;
    struct loop_timer liveness_timer;
    struct log_limit failure_log_limit;
    /* The last sender that has our key but is not a configured node; family 0 if none. */
    struct address unlisted_node;
    struct monotime unlisted_node_at;
    /* Rate limit for trying to decrypt frames from unknown senders. */
    struct monotime next_unlisted_check;
    uint64_t send_errors;
    bool leaving;
};

/* Returns 0, or a negative errno and `err`. */
int vrrp_peers_init(struct vrrp_peers *peers, struct vrrp_routers *routers, struct err *err);
void vrrp_peers_fini(struct vrrp_peers *peers);

/* Applies a new cluster goal, or NULL for none. Nodes that remain keep their state. */
void vrrp_peers_set_goal(struct vrrp_peers *peers, const struct vrrp_cluster_goal *goal,
                         struct monotime now);

/* Handles an authenticated frame from node `node_index`. */
void vrrp_peers_handle_frame(struct vrrp_peers *peers, size_t node_index,
                             const struct vrrp_peer_frame *frame, struct monotime now);

/*
 * Call at the end of a pass. Sends a frame immediately if a router has resigned, because other
 * nodes are waiting for it.
 */
void vrrp_peers_flush(struct vrrp_peers *peers, struct monotime now);

/* Announces an orderly shutdown, so that no peer treats the silence as a failure. */
void vrrp_peers_announce_shutdown(struct vrrp_peers *peers, struct monotime now);

/* Returns the number of nodes, including this one. */
size_t vrrp_peers_count(const struct vrrp_peers *peers);
void vrrp_peers_get_state(const struct vrrp_peers *peers, size_t node_index,
                          struct vrrp_peer_state *ret_state);

#endif
