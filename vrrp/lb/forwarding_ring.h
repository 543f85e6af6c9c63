/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/forwarding_ring - packet I/O for load-balanced ports: tests the path to each node and
 * terminates connections that no node owns (orphans).
 *
 * regha-net's nftables rules do the load balancing. A node passes a TCP segment of an unknown
 * connection to the next node, in a circular order called the forwarding ring. regha-net parses no
 * network input, so the rules copy two kinds of packets to the loopback interface, where this
 * module reads them:
 *
 * - Replies to test packets. Ten times a second each node is sent a packet that looks
 *   load-balanced, with a source address that is not this host's. The node's rules reflect it. A
 *   reply proves that the host is up, that its rules are installed, and that no switch or firewall
 *   drops such packets. Unanswered packets are counted instead of time, so that a stalled host does
 *   not mark other nodes as failed. In a large cluster the nodes that reply take turns.
 * - Segments that visited every node without finding their connection. lb/orphan.c builds the
 *   reply.
 *
 * The sockets are open only while a port is load-balanced.
 */
#ifndef VRRP_LB_FORWARDING_RING_H
#define VRRP_LB_FORWARDING_RING_H

#include "base/log.h"
#include "base/loop.h"
#include "base/net/raw_sockets.h"
#include "vrrp/lb/orphan.h"
#include "vrrp/message.h"
#include "vrrp/peers/peers.h"

struct vrrp_forwarding_ring_port {
    struct net_lb_desired_state desired_state;
    /* The state reported to reghad; its nodes are in the same order as in `desired_state`. */
    struct vrrp_lb_state state;
    /* Consecutive test packets without a reply, per node. */
    unsigned unanswered_path_tests[NET_LB_NODES_MAX];
    unsigned sent_path_tests[NET_LB_NODES_MAX];
    uint64_t loss_histories[NET_LB_NODES_MAX]; /* See lb/test_loss.h. */
};

struct vrrp_forwarding_ring {
    /*
     * The caller sets `loop`, `peers`, `send_message` and `owner` before
     * vrrp_forwarding_ring_init().
     */
    struct loop *loop;
    const struct vrrp_peers *peers;
    void (*send_message)(void *owner, const struct wire_layout *layout, const void *message);
    void *owner;

    size_t port_count;
    struct vrrp_forwarding_ring_port ports[NET_LB_PORTS_MAX];
    struct vrrp_orphan_connection_table orphan_connections;
    struct raw_sockets raw_sockets;
    struct loop_io io; /* fd is -1 while all sockets are closed. */
    struct loop_timer path_test_timer;
    unsigned path_test_round_count;
    struct log_limit failure_log_limit, orphan_log_limit;
};

void vrrp_forwarding_ring_init(struct vrrp_forwarding_ring *ring);
void vrrp_forwarding_ring_fini(struct vrrp_forwarding_ring *ring);

/*
 * Applies the desired state of all load-balanced ports. Ports and nodes that are still configured
 * keep their state.
 */
void vrrp_forwarding_ring_set_desired_states(struct vrrp_forwarding_ring *ring,
                                             const struct net_lb_desired_states *desired_states,
                                             struct monotime now);

#endif
