/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the goals that regha-net takes, and the states that it sends.
 *
 * regha-vrrp sends a kernel_goal for each virtual router and family. reghad sends a kernel_breaker_goal,
 * and during a hand-over a kernel_hold_goal. Both get a kernel_link for each interface that a goal names, a
 * kernel_status for each goal, and kernel_macs, when they connect and after each change; reghad also gets
 * kernel_breaker_status.
 */
#ifndef VRRP_KERNEL_MESSAGE_H
#define VRRP_KERNEL_MESSAGE_H

#include <net/if.h>

#include "base/ipc/wire.h"
#include "base/net/address.h"

/*
 * a port of a virtual router that every node serves; a part of message.h.
 *
 * reghad sends all of them as one set, to regha-net (vrrp/kernel/share.h) and to regha-vrrp
 * (vrrp/ring.h). A set of one goal with port 0 says that nothing is shared.
 */

#define KERNEL_SHARES          8 /* ports; each family counts */
#define KERNEL_SHARE_NODES     32
#define KERNEL_SHARE_ADDRESSES 20

/* The mark of packets that the rules copy to lo, where regha-vrrp reads them. */
#define KERNEL_SHARE_MARK_CAPTURED 0x72000400
/* The mark of packets for a virtual address that are delivered here, whichever node holds it. */
#define KERNEL_SHARE_MARK_LOCAL 0x72000401
/* The mark of answers from a shared port: the guard lets them pass. */
#define KERNEL_SHARE_MARK_REPLY 0x72000402

/*
 * A test packet is a reset for the shared port from a dummy address (RFC 7600, RFC 9780). Its sequence
 * number is the id of the node that asks, its acknowledgement number that of the node that is asked, and
 * its source port says which way it goes.
 */
#define KERNEL_SHARE_TEST_IPV4    "192.0.0.8"
#define KERNEL_SHARE_TEST_IPV6    "100:0:0:1::8"
#define KERNEL_SHARE_TEST_REQUEST 1
#define KERNEL_SHARE_TEST_REPLY   2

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
        is_provisional; /* not all nodes have been heard: rules stay as they are, only a status is wanted */
    bool is_leaving;   /* this node finishes its connections: count those with unsent data */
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
    KERNEL_SHARE_WAITING, /* for a goal that is not early */
    KERNEL_SHARE_INSTALLED,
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
    uint64_t
        unanswered_syns; /* SYNs from the link that were taken since one of them was answered */
    struct kernel_share_counters counters;
};

static inline bool kernel_share_goal_matches(const struct kernel_share_goal *goal,
                                             const struct address *address, uint16_t port)
{
    for (size_t i = 0; i < goal->address_count && port == goal->port; i++)
        if (address_is_same(&goal->addresses[i], address))
            return true;
    return false;
}

/* Goals and states of addresses, links and the circuit breaker. */

#define KERNEL_NAME_BYTES 32
#define KERNEL_ADDRESSES  20
#define KERNEL_MAC_BYTES  6

/*
 * The marks of regha's addresses. The priority (IFA_RT_PRIORITY, since 4.18) is that of the route which an
 * address may bring, and no other program gives this one; a replace sets it on an address that is there.
 * The protocol (IFA_PROTO, since 5.18) is shown by ip(8), and was all that former versions looked at; kernels
 * from 5.18 to 6.3 do not set it on an IPv4 address that is there.
 */
#define KERNEL_ADDRESS_PRIORITY 0x72656761
#define KERNEL_ADDRESS_PROTOCOL 0x72

/*
 * The mark (SO_MARK) of adverts: this, the VRID, and a bit for IPv6. Those of priority 0 have none. While
 * marked adverts leave, the guard lets the addresses speak.
 */
#define KERNEL_GUARD_MARK      0x72000000
#define KERNEL_GUARD_MARK_IPV6 0x00000100
/* The guard counts such an advert and drops it: for one that must not reach the link. */
#define KERNEL_GUARD_MARK_PULSE 0x00000200

/* Of the macvlan of a virtual router: 4 or 6, the VRID, and the index of the interface below. */
#define KERNEL_DEVICE_NAME "rg%u-%u-%x"

struct kernel_goal {
    char name[KERNEL_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    bool hold; /* whether this host is to have the addresses, and to announce them */
    uint8_t address_count;
    struct address addresses[KERNEL_ADDRESSES];
    uint8_t announce_repeat;     /* announcements of each address in a burst */
    int64_t announce_refresh_ns; /* between single ones afterwards; 0: none */
    uint32_t announce_serial;    /* when it changes: announce all addresses again */
    int64_t guard_ns;            /* the addresses are silent so long after an advert; 0: no guard */
    uint8_t defend_serials[KERNEL_ADDRESSES]; /* when one changes: announce that address once */
    bool virtual_mac; /* the addresses are on a macvlan with the virtual MAC address */
};

struct kernel_status {
    char name[KERNEL_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    bool hold; /* of the goal */
    uint8_t address_count;
    struct address addresses[KERNEL_ADDRESSES];
    bool present[KERNEL_ADDRESSES]; /* the kernel has it, from any program */
    bool settled;                   /* the kernel has what is wanted */
    int32_t error;                  /* errno of the last change that failed; 0: none */
    uint64_t announcements;         /* sent */
    uint64_t restored;              /* addresses that another program had removed */
    uint64_t removed_strays;        /* addresses of a former regha-net that were removed */
    bool guarded;                   /* the guard is in force */
    uint64_t guard_rebuilt;         /* how often another program removed its rules */
    int64_t changed_ns;             /* CLOCK_MONOTONIC; when it last settled */
    char device[IFNAMSIZ];          /* of the addresses: the interface, or a macvlan on it */
    uint32_t device_index;          /* 0: there is none */
};

struct kernel_link {
    char interface[IFNAMSIZ];
    uint32_t ifindex; /* 0: no such device */
    bool up;          /* administratively up and carrier */
    uint8_t mac[KERNEL_MAC_BYTES];
    uint32_t mtu;
    struct address ipv4; /* the first one of its own, no virtual address; family 0: none */
    struct address ipv6; /* the first link-local one */
};

/*
 * The MAC addresses of this host's interfaces: a packet that bears one of them was sent here. Those
 * that do not fit, of the interfaces that came last, are taken for another host's. Sent again with each
 * change of an interface, or of an address that is not ours: reghad then looks where addresses belong.
 */
#define KERNEL_MACS 512

struct kernel_macs {
    uint16_t bytes; /* of `all` that are used */
    uint8_t all[KERNEL_MACS * KERNEL_MAC_BYTES];
};

#define KERNEL_BREAKER_PEERS 64
/* A peer is to be open again a second after reghad ends: a goal travels, and timers are late. */
#define KERNEL_BREAKER_LIFETIME_NS INT64_C(900000000)

/* A storage peer; `open`: connections to it, local and forwarded ones, are to be reset. */
struct kernel_breaker_peer {
    struct address address;
    uint16_t port;
    bool open;
};

/*
 * All watched storage peers. One is cut until KERNEL_BREAKER_LIFE_NS after the last goal that cuts it;
 * meanwhile reghad repeats the goal four times as often.
 */
struct kernel_breaker_goal {
    uint8_t peer_count;
    struct kernel_breaker_peer peers[KERNEL_BREAKER_PEERS];
};

/* The state of one of them. */
struct kernel_breaker_peer_status {
    struct address address;
    uint16_t port;
    bool open;          /* it is cut */
    uint16_t sockets;   /* connected with it, in this network namespace, when last counted */
    bool forwarded;     /* other hosts reach it through this one, as far as is known */
    uint64_t destroyed; /* sockets, since regha-net began */
};

struct kernel_breaker_status {
    bool supported; /* rules and sock_diag work here */
    int32_t error;  /* errno of the last change that failed; 0: none */
    uint8_t peer_count;
    struct kernel_breaker_peer_status peers[KERNEL_BREAKER_PEERS];
};

#define KERNEL_HOLD_ENDPOINTS 64
/* Connections wait until so long after the last goal. */
#define KERNEL_HOLD_LIFETIME_NS INT64_C(1000000000)

struct kernel_hold_endpoint {
    struct address address;
    uint16_t port;
};

/*
 * New connections to these endpoints wait: their first packet is dropped, and the client sends it again a
 * second later, to the node that has the address then. Without endpoints none waits.
 */
struct kernel_hold_goal {
    uint32_t serial;
    uint8_t endpoint_count;
    struct kernel_hold_endpoint endpoints[KERNEL_HOLD_ENDPOINTS];
};

/* The answer to each goal. */
struct kernel_hold_status {
    uint32_t serial; /* of the goal */
    bool held;       /* the rules are in force */
    int32_t error;   /* errno; 0: none */
    uint32_t unsent; /* connections to these with data that the client has not got yet */
};

enum kernel_message_type {
    KERNEL_MESSAGE_GOAL = 32,
    KERNEL_MESSAGE_STATUS,
    KERNEL_MESSAGE_LINK,
    KERNEL_MESSAGE_BREAKER_GOAL,
    KERNEL_MESSAGE_BREAKER_STATUS,
    KERNEL_MESSAGE_MACS,
    KERNEL_MESSAGE_HOLD_GOAL,
    KERNEL_MESSAGE_HOLD_STATUS,
    KERNEL_MESSAGE_SHARE_STATUS,
    KERNEL_MESSAGE_SHARE_GOAL = 64, /* on the channel of regha-vrrp, too */
};

extern const struct wire_layout kernel_message_goal;
extern const struct wire_layout kernel_message_status;
extern const struct wire_layout kernel_message_link;
extern const struct wire_layout kernel_message_macs;
extern const struct wire_layout kernel_message_breaker_goal;
extern const struct wire_layout kernel_message_breaker_status;
extern const struct wire_layout kernel_message_hold_goal;
extern const struct wire_layout kernel_message_hold_status;
extern const struct wire_layout kernel_message_share_goal, kernel_message_share_status;

/* 00-00-5E-00-01-{VRID} of IPv4, 00-00-5E-00-02-{VRID} of IPv6. RFC 9568 section 7.3. */
void kernel_message_virtual_mac(uint8_t family, uint8_t vrid, uint8_t ret_mac[KERNEL_MAC_BYTES]);

/* Whether a set is of shared ports; then `ret_goals` has those that are whole. */
struct channel_goals;
bool kernel_message_extract_shares(const struct channel_goals *set,
                                   struct kernel_share_goals *ret_goals);

#endif
