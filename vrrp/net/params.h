/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - the limits, firewall marks and test packet format of load balancing, on which regha-net,
 * regha-vrrp and reghad must agree, and the description of a client filter.
 */
#ifndef VRRP_NET_PARAMS_H
#define VRRP_NET_PARAMS_H

#include "base/net/address.h"

/* Maximum number of load-balanced ports; each address family counts separately. */
#define NET_LB_PORTS_MAX     8
#define NET_LB_NODES_MAX     32
#define NET_LB_ADDRESSES_MAX 20

/*
 * Firewall mark of packets that the load-balancing rules copy to the loopback device, where
 * regha-vrrp reads them.
 */
#define NET_LB_FWMARK_COPIED_TO_LOOPBACK 0x72000400
/* The following marks use only these bits; the other bits keep the host's own mark. */
#define NET_LB_FWMARK_MASK 0x0f000000
/* A packet that this node delivers locally, even if another node has the virtual IP address. */
#define NET_LB_FWMARK_DELIVER_LOCALLY 0x0d000000
/* A reply, or a packet for another node. The self-fencing rules let it pass. */
#define NET_LB_FWMARK_OUTGOING 0x0e000000

/*
 * Test packets check that load-balanced traffic can reach a node. A test packet is a TCP reset to
 * the load-balanced port from a dummy address (RFC 7600, RFC 9780):
 * - The sequence number is the ID of the testing node.
 * - The acknowledgement number is the ID of the tested node.
 * - The source port marks the packet as a request or a reply.
 */
#define NET_LB_PATH_TEST_SOURCE_IPV4  "192.0.0.8"
#define NET_LB_PATH_TEST_SOURCE_IPV6  "100:0:0:1::8"
#define NET_LB_PATH_TEST_REQUEST_PORT 1
#define NET_LB_PATH_TEST_REPLY_PORT   2

/* The rules of allowed_networks. */

#define NET_FILTER_REGISTRIES_MAX 17  /* One more for the ports behind the node proxy. */
#define NET_FILTER_SOURCES_MAX    170 /* As many as fit into a message. */
#define NET_FILTER_VIPS_MAX       20
#define NET_FILTER_LISTENERS_MAX  24

struct net_filter_listener {
    struct address address; /* Family 0 means all addresses of this host. */
    uint16_t port;
};

struct net_filter_desired_state {
    char name[32]; /* Of the registry. */
    uint8_t source_count, vip_count, listener_count;
    struct address sources[NET_FILTER_SOURCES_MAX];
    struct address vips[NET_FILTER_VIPS_MAX];
    struct net_filter_listener listeners[NET_FILTER_LISTENERS_MAX];
};

struct net_filter_list {
    size_t count;
    struct net_filter_desired_state items[NET_FILTER_REGISTRIES_MAX];
};

/* Begins an update, in which one net_filter_desired_state follows for each registry with a list. */
struct net_filter_update {
    uint32_t serial;
};

/* The reply to an update. It carries the socket that owns the table, if the kernel supports that. */
struct net_filter_status {
    uint32_t serial;
    bool is_installed;
};

#endif
