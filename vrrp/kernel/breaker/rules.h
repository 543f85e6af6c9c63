/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker_rules - the rules of the circuit breaker as text for nft, and what its lists say.
 *
 * One table of the family inet, with a set per address family of the peers that are cut, whose elements
 * end by themselves. Packets to a cut peer's port are answered by a TCP reset, those of this host and
 * those that it forwards. Packets from that port are not rejected: the peer is alive if it sends any,
 * and would be left waiting. Behind this host may be storage servers to which the peer connects itself;
 * of these connections those that began before the cut are reset, too, and new ones pass. Resets pass,
 * and so do reghad's sockets.
 *
 * Further sets remember for ten minutes which peers others reach through this host, and for two minutes
 * by which connections. Challenges (vrrp/kernel/challenge) are not tracked by conntrack.
 * Source: nft(8); one statement a line, for nft 1.0.6.
 */
#ifndef VRRP_KERNEL_BREAKER_RULES_H
#define VRRP_KERNEL_BREAKER_RULES_H

#include <sys/types.h>

#include "base/monotime.h"
#include "vrrp/kernel/clients/challenge.h"
#include "vrrp/kernel/message.h"
#include "vrrp/kernel/netlink/nft_elements.h"

#define KERNEL_BREAKER_RULES_TABLE "regha_breaker"

/*
 * Whether this peer can be cut: it has a port, and its address can be another host's. Never loopback; a
 * link-local address is not unique without its interface.
 */
bool kernel_breaker_rules_may_cut(const struct kernel_breaker_peer *peer);

/* The table for these peers, with nothing cut, in place of any former one. NULL: no memory. */
char *kernel_breaker_rules_table(const struct kernel_breaker_goal *goal, uid_t exempt_user);

/* Cut each peer of the goal until its `until[]`, if that is after `now`, and no other one. NULL: no memory. */
char *kernel_breaker_rules_elements(const struct kernel_breaker_goal *goal,
                                    const struct monotime *until, struct monotime now);

/* The same as elements of these sets, with room for all peers. Returns how many. */
size_t kernel_breaker_rules_cut_elements(const struct kernel_breaker_goal *goal,
                                         const struct monotime *until, struct monotime now,
                                         struct kernel_nft_element *elements);
extern const char *const kernel_breaker_rules_sets[2];

/*
 * Commands that list the peers of a family (AF_*) that others reach through this host, and their
 * connections. nft 1.0.6 answers one such command at a time.
 */
const char *kernel_breaker_rules_list_peers(uint8_t family);
const char *kernel_breaker_rules_list_forwarded(uint8_t family);

/* Whether the first list names the peer. */
bool kernel_breaker_rules_is_listed(const char *list, const struct kernel_breaker_peer *peer);

/*
 * The connections with this peer in the second list: to its port, or made by the peer to the same port.
 * Returns how many were written, at most `size`.
 */
size_t kernel_breaker_rules_parse_forwarded(const char *list,
                                            const struct kernel_breaker_peer *peer,
                                            struct kernel_challenge_path ret_paths[], size_t size);

/* Removes the table, whether or not it is there. */
const char *kernel_breaker_rules_removal(void);

#endif
