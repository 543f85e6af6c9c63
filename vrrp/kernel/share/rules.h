/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share/rules - generates the nft table that load-balances connections; one table per family.
 *
 * The path of a client's packet, by chain:
 *
 *     spread   on the node that received it: a hash of the client's address and port picks a
 *              serving node, and `fwd` or `dup` sends it there with its addresses unchanged
 *     own      on that node: a SYN is accepted if the node serves and a socket listens; any
 *              other packet is accepted if its connection is on this node
 *     next     otherwise it goes to the next node of the ring; the last node passes it to
 *              regha-vrrp, which terminates the connection
 *     keep     once a second the next node gets a copy, so that it can challenge the client
 *              if this node dies
 *     deliver  a mark selects the local route (share_routes)
 *
 * No node keeps a flow table. The hash is the same on all nodes, so the address can move. When the
 * set of serving nodes changes, only the necessary share of clients is remapped, and their existing
 * connections are found along the ring.
 *
 * The TTL encodes a packet's progress, using values that no client packet arrives with (140 to
 * 190). It decreases with each step along the ring, so packets cannot loop even if nodes disagree.
 * It also makes the second copy of the table skip packets that the first has handled.
 *
 * Local clients are served locally, by NAT to the node's own address, so their connections do not
 * depend on which node holds the virtual address. While this node does not serve, they go to the
 * Active node like any other client's; if the address then moves here, the `stray` chain sends them
 * along the ring.
 *
 * Source: nft(8); Linux's nf_dup_ipv4.c and nft_fwd_netdev.c, which decrement the TTL.
 */
#ifndef VRRP_KERNEL_SHARE_RULES_H
#define VRRP_KERNEL_SHARE_RULES_H

#include <stdio.h>
#include <sys/types.h>

#include "vrrp/kernel/message.h"

/* A share goal with the interface and address that it resolves to on this host. */
struct kernel_share_binding {
    struct kernel_share_goal goal;
    uint32_t ifindex;
    uint8_t mac[KERNEL_MAC_BYTES];
    /*
     * This node's own address on the interface; family 0 if it has none, and then no rules are
     * written.
     */
    struct address own_address;
};

/*
 * The rules apply to the addresses in this set. Unless the table is owned, its elements expire
 * after KERNEL_SHARE_RULES_VALID_S.
 */
#define KERNEL_SHARE_RULES_ADDRESS_SET "addresses"
#define KERNEL_SHARE_RULES_VALID_S     20

/*
 * Sets with the preceding node's connections, and with those among them whose clients are
 * uploading.
 */
#define KERNEL_SHARE_RULES_CLIENT_SET "clients"
#define KERNEL_SHARE_RULES_SENDER_SET "senders"

/*
 * In the order in which the tables see a packet. Owned tables disappear with this process but
 * survive `flush ruleset`.
 */
enum kernel_share_rules_kind {
    /* Owned; has only `spread`, at ingress, which saves routing and a packet copy. */
    KERNEL_SHARE_RULES_INGRESS,
    KERNEL_SHARE_RULES_OWNED,
    KERNEL_SHARE_RULES_PLAIN,
    KERNEL_SHARE_RULES_KIND_COUNT,
};

struct kernel_share_rules {
    uint8_t family;
    enum kernel_share_rules_kind kind;
    /* This user's connections reach a virtual address the way other hosts' do. */
    uid_t prober_user;
    const struct kernel_share_binding *bindings;
    size_t binding_count;
};

const char *kernel_share_rules_name(const struct kernel_share_rules *rules);

/*
 * Returns the table's text, to be added to a table without rules; the caller frees it. Returns ""
 * if nothing is shared, NULL if out of memory.
 */
char *kernel_share_rules_table(const struct kernel_share_rules *rules);

#endif
