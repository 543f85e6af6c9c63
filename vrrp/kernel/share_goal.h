/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_goal - a port of a virtual router that every node serves; a part of message.h.
 *
 * reghad sends all of them as one set, to regha-net (vrrp/kernel/share.h) and to regha-vrrp
 * (vrrp/ring.h). A set of one goal with port 0 says that nothing is shared.
 */
#ifndef VRRP_KERNEL_SHARE_GOAL_H
#define VRRP_KERNEL_SHARE_GOAL_H

#include <net/if.h>

#include "base/address.h"

#define KERNEL_SHARES          8 /* ports; each family counts */
#define KERNEL_SHARE_NODES     32
#define KERNEL_SHARE_ADDRESSES 20

/* The mark of packets that the rules copy to lo, where regha-vrrp reads them. */
#define KERNEL_SHARE_MARK_HEARD 0x72000400
/* The mark of packets for a virtual address that are delivered here, whichever node holds it. */
#define KERNEL_SHARE_MARK_LOCAL 0x72000401
/* The mark of answers from a shared port: the guard lets them pass. */
#define KERNEL_SHARE_MARK_ANSWER 0x72000402

/*
 * A test packet is a reset for the shared port from a dummy address (RFC 7600, RFC 9780). Its sequence
 * number is the id of the node that asks, its acknowledgement number that of the node that is asked, and
 * its source port says which way it goes.
 */
#define KERNEL_SHARE_TEST_IPV4   "192.0.0.8"
#define KERNEL_SHARE_TEST_IPV6   "100:0:0:1::8"
#define KERNEL_SHARE_TEST_ASKS   1
#define KERNEL_SHARE_TEST_ANSWER 2

struct kernel_share_node {
    uint32_t id;            /* the same on all nodes */
    struct address address; /* its own on the link; family 0: unknown, or it is this node */
    uint8_t weight;
    bool in_ring; /* it may have connections */
    bool serves;  /* it gets new ones */
};

struct kernel_share_goal {
    uint32_t id; /* the same on all nodes */
    char interface[IFNAMSIZ];
    uint16_t port;
    uint8_t address_count;
    struct address addresses[KERNEL_SHARE_ADDRESSES]; /* of one family */
    bool
        is_early; /* not all nodes have been heard: rules stay as they are, only a status is wanted */
    bool leaves;       /* this node finishes its connections: count those with unsent data */
    uint8_t failovers; /* when it changes: packets to the former holder were lost */
    uint8_t self;
    uint8_t node_count;
    struct kernel_share_node nodes[KERNEL_SHARE_NODES]; /* in the order of the ring */
};

struct kernel_share_goals {
    size_t count;
    const struct kernel_share_goal *all[KERNEL_SHARES];
};

enum kernel_share_state {
    KERNEL_SHARE_WAITS, /* for a goal that is not early */
    KERNEL_SHARE_IN_FORCE,
    KERNEL_SHARE_NO_ADDRESS, /* the interface has none of its own from which clients are reached */
    KERNEL_SHARE_NO_ROUTES,  /* the kernel refuses them */
    KERNEL_SHARE_NO_RULES,   /* the same */
    KERNEL_SHARE_STATES,
};

/* This node's part, since regha-net began. */
struct kernel_share_counters {
    uint64_t connections;
    uint64_t sent_bytes, received_bytes; /* with their IP and TCP headers */
};

/* The answer to each goal, and each second. */
struct kernel_share_status {
    uint32_t id;
    uint8_t state;          /* enum kernel_share_state */
    struct address address; /* this node's own on the link */
    uint32_t unsent;        /* while it leaves: connections with data that the client has not got */
    uint64_t unanswered;    /* SYNs from the link that were taken since one of them was answered */
    struct kernel_share_counters counters;
};

static inline bool kernel_share_goal_has(const struct kernel_share_goal *goal,
                                         const struct address *address, uint16_t port)
{
    for (size_t at = 0; at < goal->address_count && port == goal->port; at++)
        if (address_is_same(&goal->addresses[at], address))
            return true;
    return false;
}

#endif
