/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/membership - the part of a port's nftables table that changes when a node comes or goes.
 *
 * Each port has a set of flags and a map of addresses. The rules look them up with constant keys,
 * so a change of membership replaces a few elements and no rule.
 */
#ifndef VRRP_NET_LB_MEMBERSHIP_H
#define VRRP_NET_LB_MEMBERSHIP_H

#include "vrrp/net/message.h"
#include "vrrp/net/netlink/nft_elements.h"

/* Formats of the names of the set and the map; the argument is the port's ID. */
#define NET_LB_FLAG_SET_NAME_FORMAT "flags_%08x"
#define NET_LB_PEER_MAP_NAME_FORMAT "peers_%08x"

/* Keys of the set. A node's index is added to the first two. */
enum net_lb_flag {
    NET_LB_FLAG_FULL_SHARE = 0,
    NET_LB_FLAG_TRIAL_SHARE = NET_LB_NODES_MAX,
    NET_LB_FLAG_SERVING = 2 * NET_LB_NODES_MAX, /* This node accepts new connections. */
    /* Health probes go through the Active node, like a remote client. */
    NET_LB_FLAG_REMOTE_PROBES,
    NET_LB_FLAG_CONTROL_GROUP,
    NET_LB_FLAG_COUNT,
};

/* Keys of the map. A node's index is added to the first two. This node is never in the map. */
enum net_lb_peer {
    NET_LB_PEER_KNOWN = 0,
    NET_LB_PEER_IN_RING = NET_LB_NODES_MAX,
    NET_LB_PEER_NEXT_IN_RING = 2 * NET_LB_NODES_MAX,
    /* The node that serves local clients; present only while this node is not serving. */
    NET_LB_PEER_SUBSTITUTE,
    NET_LB_PEER_COUNT,
};

/* The elements point to the names, so the struct must not be copied. */
struct net_lb_membership {
    char flag_set_name[16], peer_map_name[16];
    size_t count;
    /* The keys are 32-bit numbers in host byte order. */
    struct net_nft_element elements[(size_t)NET_LB_FLAG_COUNT + (size_t)NET_LB_PEER_COUNT];
};

void net_lb_membership_build(const struct net_lb_desired_state *desired_state,
                             struct net_lb_membership *ret_membership);

/* Returns a hash of the elements, which is never 0. */
uint64_t net_lb_membership_hash(const struct net_lb_membership *membership);

#endif
