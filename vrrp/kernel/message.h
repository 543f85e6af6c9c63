/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the goals that regha-net receives and the states that it sends.
 *
 * regha-vrrp sends a kernel_goal for each virtual router and family. reghad sends a
 * kernel_breaker_goal and, during a handover, a kernel_hold_goal. On connect and after each change,
 * both receive a kernel_link for each interface that a goal names, a kernel_status for each goal,
 * and kernel_macs. reghad also receives kernel_breaker_status.
 */
#ifndef VRRP_KERNEL_MESSAGE_H
#define VRRP_KERNEL_MESSAGE_H

#include <net/if.h>

#include "base/ipc/wire.h"
#include "base/net/address.h"

/*
 * A virtual router's port that is load-balanced across all nodes; part of message.h.
 *
 * reghad sends all share goals as one set, to regha-net (vrrp/kernel/share/share.h) and to
 * regha-vrrp (vrrp/share/ring.h). A set with a single goal whose port is 0 means that nothing is
 * shared.
 */

/* Maximum number of shared ports; each address family counts separately. */
#define KERNEL_SHARES_MAX          8
#define KERNEL_SHARE_NODES_MAX     32
#define KERNEL_SHARE_ADDRESSES_MAX 20

/* The mark of packets that the rules copy to lo, where regha-vrrp reads them. */
#define KERNEL_SHARE_MARK_CAPTURED 0x72000400
/* The mark of packets for a virtual address that are delivered locally, whichever node holds it. */
#define KERNEL_SHARE_MARK_LOCAL 0x72000401
/* The mark of replies from a shared port, which the guard lets pass. */
#define KERNEL_SHARE_MARK_REPLY 0x72000402

/*
 * A test packet is a TCP reset to the shared port from a dummy address (RFC 7600, RFC 9780). Its
 * sequence number is the ID of the testing node, its acknowledgement number is the ID of the tested
 * node, and its source port marks it as a request or a reply.
 */
#define KERNEL_SHARE_TEST_IPV4    "192.0.0.8"
#define KERNEL_SHARE_TEST_IPV6    "100:0:0:1::8"
#define KERNEL_SHARE_TEST_REQUEST 1
#define KERNEL_SHARE_TEST_REPLY   2

struct kernel_share_node {
    uint32_t id; /* The same on all nodes. */
    /* The node's own address on the link; family 0 if unknown, or for this node. */
    struct address address;
    uint8_t weight;
    bool in_ring;    /* The node may have connections. */
    bool is_serving; /* The node receives new connections. */
};

struct kernel_share_goal {
    uint32_t id; /* The same on all nodes. */
    char interface[IFNAMSIZ];
    uint16_t port;
    uint8_t address_count;
    struct address addresses[KERNEL_SHARE_ADDRESSES_MAX]; /* All of the same family. */
    /* Not all nodes have been seen yet: keep the rules unchanged and only report a status. */
    bool is_provisional;
    bool is_draining; /* This node is draining; count its connections with unacknowledged data. */
    /* A change signals a failover, in which packets to the previous Active node were lost. */
    uint8_t failover_count;
    uint8_t self_index;
    uint8_t node_count;
    struct kernel_share_node nodes[KERNEL_SHARE_NODES_MAX]; /* In ring order. */
};

struct kernel_share_goals {
    size_t count;
    const struct kernel_share_goal *items[KERNEL_SHARES_MAX];
};

enum kernel_share_state {
    KERNEL_SHARE_WAITING, /* Waiting for a goal that is not provisional. */
    KERNEL_SHARE_INSTALLED,
    /* The interface has no address of its own that can reach the clients. */
    KERNEL_SHARE_NO_ADDRESS,
    KERNEL_SHARE_NO_ROUTES, /* The kernel rejected the routes. */
    KERNEL_SHARE_NO_RULES,  /* The kernel rejected the rules. */
    KERNEL_SHARE_STATE_COUNT,
};

/* Traffic served by this node since regha-net started. */
struct kernel_share_counters {
    uint64_t connections;
    uint64_t sent_bytes, received_bytes; /* Including IP and TCP headers. */
};

/* Sent in reply to each goal, and once a second. */
struct kernel_share_status {
    uint32_t id;
    uint8_t state;          /* enum kernel_share_state */
    struct address address; /* This node's own address on the link. */
    /* While draining: connections with data that the client has not acknowledged. */
    uint32_t unacked_connections;
    uint64_t unanswered_syns; /* SYNs accepted from the link since one of them was last answered. */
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

#define KERNEL_NAME_BYTES    32
#define KERNEL_ADDRESSES_MAX 20
#define KERNEL_MAC_BYTES     6

/*
 * The tags that identify regha's addresses. The priority (IFA_RT_PRIORITY, since Linux 4.18) is the
 * metric of the address's prefix route; no other program uses this value, and a replace request
 * sets it on an existing address. The protocol (IFA_PROTO, since 5.18) is shown by ip(8) and was
 * the only tag that earlier versions checked; kernels 5.18 to 6.3 do not set it on an existing IPv4
 * address.
 */
#define KERNEL_ADDRESS_PRIORITY 0x72656761
#define KERNEL_ADDRESS_PROTOCOL 0x72

/*
 * The packet mark (SO_MARK) of an advert is this value, the VRID and a bit for IPv6; resignations
 * are unmarked. The guard lets the addresses' traffic pass while marked adverts are being sent.
 */
#define KERNEL_GUARD_MARK      0x72000000
#define KERNEL_GUARD_MARK_IPV6 0x00000100
/* The guard counts an advert with this bit and then drops it, so that it never reaches the link. */
#define KERNEL_GUARD_MARK_PULSE 0x00000200

/* Name format of a virtual router's macvlan: 4 or 6, the VRID, and the parent interface's index. */
#define KERNEL_DEVICE_NAME_FORMAT "rg%u-%u-%x"

struct kernel_goal {
    char name[KERNEL_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    bool should_own; /* Whether this host should have the addresses and announce them. */
    uint8_t address_count;
    struct address addresses[KERNEL_ADDRESSES_MAX];
    uint8_t announce_repeat; /* Announcements per address in each burst. */
    /* Interval of the periodic announcements after the bursts; 0 means none. */
    int64_t announce_refresh_ns;
    uint32_t announce_serial; /* A change triggers new announcements of all addresses. */
    /* The addresses are blocked this long after the last advert; 0 means no guard. */
    int64_t guard_ns;
    /* A change in one counter triggers one announcement of that address. */
    uint8_t defend_serials[KERNEL_ADDRESSES_MAX];
    bool virtual_mac; /* The addresses go on a macvlan with the virtual MAC address. */
};

struct kernel_status {
    char name[KERNEL_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    bool should_own; /* Copied from the goal. */
    uint8_t address_count;
    struct address addresses[KERNEL_ADDRESSES_MAX];
    bool
        present[KERNEL_ADDRESSES_MAX]; /* The kernel has the address, whichever program added it. */
    bool settled;                      /* The kernel's state matches the goal. */
    int32_t error;                     /* errno of the last failed change, or 0. */
    uint64_t announcements;            /* Number of announcements sent. */
    uint64_t restored_count; /* Addresses added back after another program removed them. */
    uint64_t removed_strays; /* Leftover addresses of a previous regha-net that were removed. */
    bool guarded;            /* The guard's rules are installed. */
    uint64_t guard_rebuild_count; /* How often another program removed the guard's rules. */
    int64_t changed_ns;           /* CLOCK_MONOTONIC time at which `settled` last became true. */
    /* Device that carries the addresses: the interface, or a macvlan on it. */
    char device[IFNAMSIZ];
    uint32_t device_index; /* 0 if the device does not exist. */
};

struct kernel_link {
    char interface[IFNAMSIZ];
    uint32_t ifindex; /* 0 if the interface does not exist. */
    bool up;          /* Administratively up, with carrier. */
    uint8_t mac[KERNEL_MAC_BYTES];
    uint32_t mtu;
    struct address ipv4; /* The interface's first own (not virtual) address; family 0 if none. */
    struct address ipv6; /* The first link-local address. */
};

/*
 * The MAC addresses of this host's interfaces, used to recognise our own packets. If there are too
 * many, those of the newest interfaces are omitted and treated as another host's. The message is
 * resent whenever an interface or an address that is not ours changes, which makes reghad check
 * again where the addresses belong.
 */
#define KERNEL_MACS 512

struct kernel_macs {
    uint16_t used_bytes; /* Number of bytes used in `all`. */
    uint8_t addresses[KERNEL_MACS * KERNEL_MAC_BYTES];
};

#define KERNEL_BREAKER_PEERS_MAX 64
/*
 * A cut peer must be reachable again within a second after reghad exits; the margin covers goal
 * delivery and late timers.
 */
#define KERNEL_BREAKER_LIFETIME_NS INT64_C(900000000)

/*
 * A storage peer. If `open` (the breaker is open), local and forwarded connections to it are reset.
 */
struct kernel_breaker_peer {
    struct address address;
    uint16_t port;
    bool open;
};

/*
 * All watched storage peers. A peer stays cut for KERNEL_BREAKER_LIFETIME_NS after the last goal
 * that cuts it; reghad repeats the goal four times per lifetime.
 */
struct kernel_breaker_goal {
    uint8_t peer_count;
    struct kernel_breaker_peer peers[KERNEL_BREAKER_PEERS_MAX];
};

/* The state of one watched storage peer. */
struct kernel_breaker_peer_status {
    struct address address;
    uint16_t port;
    bool open; /* The breaker is open, so the peer is cut. */
    /* Sockets connected to the peer in this network namespace, at the last count. */
    uint16_t sockets;
    bool has_forwarded_traffic; /* Other hosts are known to reach the peer through this host. */
    uint64_t destroyed_sockets; /* Sockets destroyed since regha-net started. */
};

struct kernel_breaker_status {
    bool supported; /* The rules and sock_diag work on this host. */
    int32_t error;  /* errno of the last failed change, or 0. */
    uint8_t peer_count;
    struct kernel_breaker_peer_status peers[KERNEL_BREAKER_PEERS_MAX];
};

#define KERNEL_HOLD_ENDPOINTS_MAX 64
/* New connections are delayed for this long after the last goal. */
#define KERNEL_HOLD_LIFETIME_NS INT64_C(1000000000)

struct kernel_hold_endpoint {
    struct address address;
    uint16_t port;
};

/*
 * Delays new connections to these endpoints: the SYN is dropped, and the client retransmits it a
 * second later to the node that then has the address. An empty list ends the delay.
 */
struct kernel_hold_goal {
    uint32_t serial;
    uint8_t endpoint_count;
    struct kernel_hold_endpoint endpoints[KERNEL_HOLD_ENDPOINTS_MAX];
};

/* The reply to each kernel_hold_goal. */
struct kernel_hold_status {
    uint32_t serial;   /* Copied from the goal. */
    bool is_installed; /* The rules are installed. */
    int32_t error;     /* An errno, or 0. */
    /* Connections to the endpoints that have data the client has not acknowledged. */
    uint32_t unacked_connections;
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
    KERNEL_MESSAGE_SHARE_GOAL = 64, /* Also used on regha-vrrp's channel. */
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

/*
 * Returns 00-00-5E-00-01-{VRID} for IPv4 or 00-00-5E-00-02-{VRID} for IPv6 (RFC 9568 section 7.3).
 */
void kernel_message_virtual_mac(uint8_t family, uint8_t vrid, uint8_t ret_mac[KERNEL_MAC_BYTES]);

/* Returns whether `set` contains share goals, and stores the valid ones in `ret_goals`. */
struct channel_goals;
bool kernel_message_extract_shares(const struct channel_goals *set,
                                   struct kernel_share_goals *ret_goals);

#endif
