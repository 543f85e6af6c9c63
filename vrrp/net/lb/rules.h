/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/rules - generates the nft table that load-balances connections; one table per family.
 *
 * A node is "serving" if it accepts new connections. The nodes pass on packets of unknown
 * connections in a circular order, the forwarding ring. The rules depend only on the configuration
 * and the host's interfaces; they look up the nodes' current roles (lb/membership.h).
 *
 * The path of a client's packet, by nftables chain:
 *
 *     learn    test packets reveal the nodes' MAC addresses and a listener on the address
 *     expired  drops forwarded packets once a killed regha-net's table has expired
 *     arrive   separates clients from test packets (`test`), copies (`note`), ICMP errors (`error`,
 *              sent to all nodes) and packets that a node has already forwarded
 *     spread   on the node that received it: a hash of the client's address and port picks a
 *              node, and further hashes pick again while that node has no share (`pick`)
 *     to       counts the node's started and completed handshakes for outlier detection;
 *              `fwd` or `dup` then sends the packet there with its addresses unchanged
 *     own      on that node: a SYN is accepted if the node is serving and a socket listens
 *              (`begin`), and any other packet if it has an established socket
 *     try      weaker evidence, such as a half-open socket, a conntrack entry or a recent
 *              untracked SYN (SYN cookies, SYNPROXY), may be left over from another
 *              connection. The packet is delivered, but if TCP rejects it,
 *              `disown` drops the rejection and the client's retransmission goes to `next`
 *     next     passes it to the next node of the forwarding ring; the last node passes it to
 *              regha-vrrp, which terminates the connection
 *     keep     once a second the next node gets a copy, so that it can make the client
 *              reconnect if this node dies
 *     deliver  a policy rule selects the local route (lb/routes.h). It needs a firewall mark
 *              only for ICMP and for packets from other interfaces
 *     answer   counts the reply, and lowers the MSS of a SYN-ACK to what all nodes can forward
 *
 * No node needs a flow table to forward. The hash is the same on all nodes, so the address can
 * move. When the set of serving nodes changes, only the necessary fraction of clients is remapped,
 * and their existing connections are found along the ring.
 *
 * The TTL encodes a packet's progress, with the values 140 to 190. It decreases with each step
 * along the ring, so packets cannot loop even if nodes disagree. It also makes the second copy of
 * the table skip packets that the first has handled. Three checks cover a TTL that is changed on
 * the way: `guard` drops and counts such packets as they leave, `inner` counts them as they arrive,
 * and `test` ignores a reply whose TTL has changed, which keeps the sender out of the ring.
 *
 * Local clients are redirected by NAT to the node's own address, so their connections do not depend
 * on which node has the virtual address. While this node is not serving, they go to the Active node
 * like any other client's. If the address then moves here, the `stray` chain sends them along the
 * ring.
 *
 * While nearly all handshakes fail, reghad requests a control group: some new connections skip all
 * of the above (`bypass`). If those succeed, the rules are the cause and reghad has them removed.
 *
 * Source: nft(8); Linux's nf_dup_ipv4.c and nft_fwd_netdev.c, which decrement the TTL.
 */
#ifndef VRRP_NET_LB_RULES_H
#define VRRP_NET_LB_RULES_H

#include <stdio.h>
#include <sys/types.h>

#include "vrrp/net/message.h"

#define NET_LB_SIBLING_LINKS_MAX 4

/* A load-balanced port, together with the interface and address that it uses on this host. */
struct net_lb_port_binding {
    struct net_lb_desired_state desired_state;
    uint32_t ifindex;
    /* Other interfaces in the same subnet, which also answer ARP for the address; 0 if unused. */
    uint32_t sibling_ifindexes[NET_LB_SIBLING_LINKS_MAX];
    uint8_t mac[NET_MAC_BYTES];
    uint32_t mtu;
    /*
     * This node's non-virtual address on the interface. If it has none, the family is 0 and no
     * rules are written.
     */
    struct address own_address;
};

/*
 * Name of the nftables set of virtual addresses to which the rules apply. In a table without `flags
 * owner`, its elements expire after NET_LB_RULES_LIFETIME_S.
 */
#define NET_LB_VIRTUAL_ADDRESS_SET_NAME "addresses"
#define NET_LB_RULES_LIFETIME_S         20

/*
 * Names of two nftables sets. Each node records the client connections of one other node, to reset
 * them if that node dies. The first set has all of them, and the second those on which the client
 * is uploading.
 */
#define NET_LB_CLIENT_SET_NAME           "clients"
#define NET_LB_UPLOADING_CLIENT_SET_NAME "senders"

/* In the names of the handshake counters, this number stands for the control group. */
#define NET_LB_CONTROL_GROUP_INDEX NET_LB_NODES_MAX

/*
 * The kinds of load-balancing table, in the order in which they see a packet. A process-owned table
 * (nft's `flags owner`) disappears with this process but survives `nft flush ruleset`.
 */
enum net_lb_table_kind {
    /*
     * An optional netdev table that only distributes packets to the nodes. It runs at ingress,
     * which saves routing and a packet copy.
     */
    NET_LB_TABLE_INGRESS,
    NET_LB_TABLE_PROCESS_OWNED,
    NET_LB_TABLE_PERSISTENT,
    NET_LB_TABLE_KIND_COUNT,
};

struct net_lb_rules_params {
    uint8_t family;
    enum net_lb_table_kind kind;
    /*
     * The user that runs the health probes. Its connections to a virtual address go through the
     * Active node, like those of a remote client.
     */
    uid_t health_probe_uid;
    const struct net_lb_port_binding *port_bindings;
    size_t port_count;
};

const char *net_lb_rules_table_name(const struct net_lb_rules_params *rules);

/*
 * Returns a hash of everything that the table's text depends on, except the membership. Returns 0
 * if no port is load-balanced.
 */
uint64_t net_lb_rules_hash(const struct net_lb_rules_params *rules);

/*
 * Returns the table's nft source, which the caller frees. It must be loaded into a table without
 * rules, and includes the current membership.
 * Returns "" if no port is load-balanced, and NULL if out of memory.
 */
char *net_lb_rules_format_table(const struct net_lb_rules_params *rules);

#endif
