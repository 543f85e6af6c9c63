/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peers - the other nodes: frames to them and from them, and which of them are alive.
 *
 * The goal comes from reghad (vrrp/goals): addresses of the nodes, keys, the heartbeat, and up to 1
 * KB that reghad wants the others to know. Frames are unicast UDP between the nodes' addresses.
 * They are exchanged here and not by reghad because nothing in this process waits: a node that
 * loads a file must not look dead.
 *
 * Each node has a `struct vrrp_peer` (vrrp/peer_frame: incarnation, counters, liveness), and beside
 * it what its last frame said. There are two timers:
 *
 *     frames    the next frame to all (vrrp/timers); each frame tells how soon the next one follows
 *     liveness  the first moment at which a node will be late or silent (vrrp/liveness)
 *
 * The way of a frame: seal (does a key open it?) -> peer_frame (is it accepted?) -> peer_routers
 * (has the Active that we follow lost its link?) -> reghad, if anything in it is new.
 *
 * Adverts count as signs of life, too: vrrp/dispatch passes each one on through `struct
 * vrrp_shared`.
 */
#ifndef VRRP_PEERS_PEERS_H
#define VRRP_PEERS_PEERS_H

#include "vrrp/protocol/peer_frame.h"
#include "vrrp/routers.h"

void vrrp_peers_put_routers(const struct vrrp_routers *routers, struct vrrp_peer_frame *frame);

/*
 * If the entry `which` of `frame` is a resignation: its entry in `before`, the sender's last frame,
 * where it was Active; else NULL. Where a VRID is listed twice it is on two interfaces, which
 * frames do not name: nothing follows from that.
 */
const struct vrrp_peer_router *vrrp_peers_find_resigned(const struct vrrp_peer_frame *before,
                                                        const struct vrrp_peer_frame *frame,
                                                        size_t entry_index);

struct vrrp_peers_node {
    struct vrrp_peer peer;
    struct vrrp_liveness_view view;    /* as last reported to reghad */
    struct monotime since;             /* the last change of `view.reachable` */
    struct vrrp_peer_frame last_frame; /* accepted */
    struct monotime next_reply;        /* repeated old frames get few answers */
    struct vrrp_stall stall;
    int64_t lost_ns; /* by our clock, as the frames show that are being read */
    struct log_limit reject_log;
    bool dirty; /* to be reported to reghad */
};

struct vrrp_peers {
    struct vrrp_routers *routers;
    struct vrrp_cluster_goal goal; /* node_count 0: there are no peers */
    struct vrrp_peers_node nodes[VRRP_CLUSTER_NODES];
    uint64_t incarnation;
    uint64_t counter;
    struct loop_io io; /* fd -1: closed */
    struct loop_timer frame_timer;
    struct loop_timer liveness_timer;
    struct log_limit failure_log;
    struct address
        unlisted_node; /* a host with our key that is no node: the last one; family 0: none */
    struct monotime unlisted_node_at;
    struct monotime next_unlisted_check; /* the seals of strangers are tried so seldom */
    uint64_t send_errors;
    bool leaving;
};

/* Returns 0, or a negative errno and `err`. */
int vrrp_peers_init(struct vrrp_peers *peers, struct vrrp_routers *routers, struct err *err);
void vrrp_peers_fini(struct vrrp_peers *peers);

/* Another goal, or NULL for none. Nodes that stay keep their state. */
void vrrp_peers_set_goal(struct vrrp_peers *peers, const struct vrrp_cluster_goal *goal,
                         struct monotime now);

/* A frame of node `at` whose seal was opened. */
void vrrp_peers_handle_frame(struct vrrp_peers *peers, size_t node_index,
                             const struct vrrp_peer_frame *frame, struct monotime now);

/* At the end of a pass: send a frame at once if a router has resigned, for others wait for that. */
void vrrp_peers_flush(struct vrrp_peers *peers, struct monotime now);

/* Announce an orderly end, so that no peer takes the silence for a failure. */
void vrrp_peers_leave(struct vrrp_peers *peers, struct monotime now);

size_t vrrp_peers_count(const struct vrrp_peers *peers); /* nodes, this one among them */
void vrrp_peers_state(const struct vrrp_peers *peers, size_t node_index,
                      struct vrrp_peer_state *ret_state);

#endif
