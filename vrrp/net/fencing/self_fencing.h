/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fencing/self_fencing - the kernel blocks a node's virtual addresses when the node stops
 * advertising.
 *
 * A host whose regha was killed, stopped or starved of memory still answers ARP and TCP for its
 * addresses while another node takes over. Dead software cannot fence itself, but the kernel can.
 * Packets with a virtual source address may therefore leave an interface only while adverts are
 * being sent on it.
 *
 * The rules (fencing_rules.h) form a netdev table. Their egress hook recognizes regha-vrrp's
 * adverts by a firewall mark, and each advert adds the interface to its VRID's nftables set for the
 * self-fencing timeout. This needs no refresh from user space, so neither high load nor a blocked
 * netlink socket can fence a healthy Active node.
 *
 * This module keeps the table installed. addresses.c calls it after each change, and it has its own
 * timer:
 * - If virtual routers or interfaces change, a new table replaces the old one in one transaction.
 *   The times of the last adverts are copied over; otherwise every Active router would be blocked
 *   until its next advert.
 * - If another program removes the table (Debian's nftables.conf begins with "nft flush ruleset"),
 *   it is restored immediately and the event is counted. The times of the last adverts are lost, so
 *   Active routers get a grace period. At most three are granted without an advert in between.
 * - Every 3 s the nftables set `guarding` is renewed; without it the rules do not apply. If regha
 *   never returns, the rules expire, and an operator can add the address by hand.
 * - If the kernel rejects the table (there is no egress hook before Linux 5.16), this is logged
 *   once, and the addresses get a shorter lifetime instead; see address/reconcile.h.
 */
#ifndef VRRP_NET_FENCING_SELF_FENCING_H
#define VRRP_NET_FENCING_SELF_FENCING_H

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/net/address/state.h"

struct net_self_fencing;

struct net_self_fencing_params {
    const struct net_state *state;
    void *owner;
    /* Called when the self-fencing table may have been installed or removed. */
    void (*on_table_change)(void *owner, struct monotime now);
};

int net_self_fencing_open(struct loop *loop, const struct net_self_fencing_params *params,
                          struct net_self_fencing **ret_fencing, struct err *err);
/* Accepts NULL. Leaves the rules installed. */
void net_self_fencing_close(struct net_self_fencing *fencing);

/* Updates the self-fencing table if virtual routers or interfaces have changed. */
void net_self_fencing_update_table(struct net_self_fencing *fencing, struct monotime now);

/* Removes the table for an orderly shutdown. */
void net_self_fencing_remove_table(struct net_self_fencing *fencing);

/* Whether the installed self-fencing rules cover this virtual router's addresses. */
bool net_self_fencing_covers_router(const struct net_self_fencing *fencing,
                                    const struct net_address_desired_state *desired_state);

/* Returns how often the rules were restored after another program removed them. */
uint64_t net_self_fencing_table_restore_count(const struct net_self_fencing *fencing);

#endif
