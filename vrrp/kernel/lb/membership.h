/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/membership - the part of a port's nftables table that changes when a node comes or goes.
 *
 * Each port has a set of flags and a map of addresses. The rules look them up with constant keys,
 * so a change of membership replaces a few elements and no rule.
 */
#ifndef VRRP_KERNEL_LB_MEMBERSHIP_H
#define VRRP_KERNEL_LB_MEMBERSHIP_H

#include "vrrp/kernel/message.h"
#include "vrrp/kernel/netlink/nft_elements.h"

/* Formats of the names of the set and the map; the argument is the port's ID. */
#define KERNEL_LB_FLAG_SET_NAME_FORMAT "flags_%08x"
#define KERNEL_LB_PEER_MAP_NAME_FORMAT "peers_%08x"

/* Keys of the set. A node's index is added to the first two. */
enum kernel_lb_flag {
    KERNEL_LB_FLAG_FULL_SHARE = 0,
    KERNEL_LB_FLAG_TRIAL_SHARE = KERNEL_LB_NODES_MAX,
    KERNEL_LB_FLAG_SERVING = 2 * KERNEL_LB_NODES_MAX, /* This node accepts new connections. */
    /* Health probes go through the Active node, like a remote client. */
    KERNEL_LB_FLAG_REMOTE_PROBES,
    KERNEL_LB_FLAG_CONTROL_GROUP,
    KERNEL_LB_FLAG_COUNT,
};

/* Keys of the map. A node's index is added to the first two. This node is never in the map. */
enum kernel_lb_peer {
    KERNEL_LB_PEER_KNOWN = 0,
    KERNEL_LB_PEER_IN_RING = KERNEL_LB_NODES_MAX,
    KERNEL_LB_PEER_NEXT_IN_RING = 2 * KERNEL_LB_NODES_MAX,
    /* The node that serves local clients; present only while this node is not serving. */
    KERNEL_LB_PEER_SUBSTITUTE,
    KERNEL_LB_PEER_COUNT,
};

/* The elements point to the names, so the struct must not be copied. */
struct kernel_lb_membership {
    char flag_set_name[16], peer_map_name[16];
    size_t count;
    /* The keys are 32-bit numbers in host byte order. */
    struct kernel_nft_element elements[KERNEL_LB_FLAG_COUNT + KERNEL_LB_PEER_COUNT];
};

void kernel_lb_membership_build(const struct kernel_lb_desired_state *desired_state,
                                struct kernel_lb_membership *ret_membership);

/* Returns a hash of the elements, which is never 0. */
uint64_t kernel_lb_membership_hash(const struct kernel_lb_membership *membership);

#endif
