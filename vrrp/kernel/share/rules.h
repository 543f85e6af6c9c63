/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_rules - the table that shares connections out, as text for nft; one for each family.
 *
 * The way of a packet from a client, by chains:
 *
 *     spread   on the node that it came to: a hash of the client's address and port names a node that
 *              serves, and `fwd` or `dup` sends it to that neighbour, with its addresses unchanged
 *     own      on that node: a SYN is taken if the node serves and a socket listens; any other packet
 *              if its connection is here
 *     next     else it goes to the next node of the ring. The last one gives it to regha-vrrp, which
 *              ends the connection
 *     keep     once a second the next node gets a copy, and so knows whom to ask if this one dies
 *     deliver  a mark selects the local route (share_routes)
 *
 * No node keeps a list of flows. The hash is the same everywhere, so the address can move; when the
 * nodes that serve change, only the part that has to gets another node, and its running connections are
 * found along the ring.
 *
 * The TTL says how far a packet has come, with values that no client's packet arrives with (140 to
 * 190). It falls with each step along the ring, so nothing circles, whatever the nodes believe; and a
 * second copy of the table leaves alone what the first one has decided.
 *
 * Programs of this node are served here, by NAT to its own address: so their connections do not depend
 * on which node holds the virtual one. While it does not serve they go to the holder like any client's,
 * and if the address then moves here, `stray` sends them along the ring.
 *
 * Source: nft(8); nf_dup_ipv4.c and nft_fwd_netdev.c in Linux, which count the TTL down.
 */
#ifndef VRRP_KERNEL_SHARE_RULES_H
#define VRRP_KERNEL_SHARE_RULES_H

#include <stdio.h>
#include <sys/types.h>

#include "vrrp/kernel/message.h"

/* A goal, and where it is on this host. */
struct kernel_share_binding {
    struct kernel_share_goal goal;
    uint32_t ifindex; /* of the interface */
    uint8_t mac[KERNEL_MAC_BYTES];
    struct address own_address; /* this node's there; family 0: none, and so no rules */
};

/* Rules apply to the addresses in this set. Unless the table is owned they end after so long. */
#define KERNEL_SHARE_RULES_ADDRESSES "addresses"
#define KERNEL_SHARE_RULES_VALID_S   20

/* Connections of the node before this one, and those among them whose clients send much. */
#define KERNEL_SHARE_RULES_CLIENTS "clients"
#define KERNEL_SHARE_RULES_SENDERS "senders"

/* In the order in which they see a packet. Owned tables end with this process, and `flush ruleset` leaves them. */
enum kernel_share_rules_kind {
    KERNEL_SHARE_RULES_FAST, /* owned; only `spread`, at ingress, which spares routing and a copy */
    KERNEL_SHARE_RULES_OWNED,
    KERNEL_SHARE_RULES_PLAIN,
    KERNEL_SHARE_RULES_KINDS,
};

struct kernel_share_rules {
    uint8_t family;
    enum kernel_share_rules_kind kind;
    uid_t prober_user; /* this user asks a virtual address as other hosts do */
    const struct kernel_share_binding *bindings;
    size_t binding_count;
};

const char *kernel_share_rules_name(const struct kernel_share_rules *rules);

/* The table, to be added to one without rules. The caller frees it. "": nothing to share; NULL: no memory. */
char *kernel_share_rules_table(const struct kernel_share_rules *rules);

#endif
