/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ring_state - what regha-vrrp reports of a shared port; a part of message.h.
 *
 * After each set of kernel_share_goal, after each change of a path, and each second.
 */
#ifndef VRRP_RING_STATE_H
#define VRRP_RING_STATE_H

#include "vrrp/kernel/message.h"

/* The way to a node's rules and back, by test packets. */
enum vrrp_ring_path {
    VRRP_RING_UNTESTED,
    VRRP_RING_ANSWERS,
    VRRP_RING_LATE,   /* no answer for half a second */
    VRRP_RING_BROKEN, /* none for five seconds */
};

struct vrrp_ring_node {
    uint32_t id;
    uint8_t path; /* enum vrrp_ring_path */
};

struct vrrp_ring_state {
    uint32_t id;    /* of the goal */
    uint32_t ended; /* connections that no node had, since regha-vrrp began */
    uint8_t node_count;
    struct vrrp_ring_node nodes[KERNEL_SHARE_NODES];
};

#endif
