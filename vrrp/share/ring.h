/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ring - shared ports on the wire: tests the way to each node, and ends connections that no node has.
 *
 * The rules of regha-net do the sharing (vrrp/kernel/share.h), and copy two kinds of packets to lo, where
 * they are read here, for regha-net parses nothing foreign:
 *
 *   - answers to test packets. Ten times a second each node is sent a packet of the form that handed-out
 *     ones have, with a source that is not this host's, and its rules send it back. So an answer shows that
 *     its host lives, that its rules are in force, and that no switch or firewall drops such packets.
 *     Unanswered packets are counted, not time: a host that stood still blames no other;
 *   - segments that have been round the ring. vrrp/orphan says what to answer.
 *
 * Sockets are open only while a port is shared.
 */
#ifndef VRRP_SHARE_RING_H
#define VRRP_SHARE_RING_H

#include "base/log.h"
#include "base/loop.h"
#include "base/net/raw.h"
#include "vrrp/message.h"
#include "vrrp/peers/peers.h"
#include "vrrp/share/orphan.h"

struct vrrp_ring_port {
    struct kernel_share_goal goal;
    struct vrrp_ring_state state;            /* its nodes are in the order of the goal's */
    unsigned unanswered[KERNEL_SHARE_NODES]; /* ticks */
};

struct vrrp_ring {
    /* Set by the owner. */
    struct loop *loop;
    const struct vrrp_peers *peers;
    void (*report)(void *owner, const struct vrrp_ring_state *state);
    void *owner;

    size_t count;
    struct vrrp_ring_port ports[KERNEL_SHARES];
    struct vrrp_orphans orphans;
    struct raw raw;
    struct loop_io io; /* fd -1: all sockets are closed */
    struct loop_timer tick;
    unsigned ticks;
    struct log_limit failure_log, orphan_log;
};

void vrrp_ring_init(struct vrrp_ring *ring);
void vrrp_ring_fini(struct vrrp_ring *ring);

/* All goals. Ports and nodes that stay keep their state. */
void vrrp_ring_set_goals(struct vrrp_ring *ring, const struct kernel_share_goals *goals,
                         struct monotime now);

#endif
