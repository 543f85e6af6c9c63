/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - the limits, firewall marks and test packet format of load balancing, on which regha-net,
 * regha-vrrp and reghad must agree.
 */
#ifndef VRRP_NET_PARAMS_H
#define VRRP_NET_PARAMS_H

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
/* The whole mark of replies in earlier releases, whose rules remain briefly after an upgrade. */
#define NET_LB_FWMARK_LEGACY_REPLY 0x72000402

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

#endif
