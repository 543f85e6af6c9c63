/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker/rules - generates the circuit breaker's nft rules and parses its set listings.
 *
 * There is one inet table, with one set of blocked peers per address family; the elements expire by
 * themselves. Local and forwarded packets to a blocked peer's port are rejected with a TCP reset.
 * Packets from that port are not rejected, because a peer that sends any is alive and would be left
 * waiting. The peer may also connect to storage servers behind this host: such connections are
 * reset if they began before the peer was blocked, and new ones pass. Resets and reghad's sockets
 * always pass.
 *
 * Further sets remember for ten minutes which peers other hosts reach through this host, and for
 * two minutes over which connections. The spoofed SYN-ACKs that make waiting clients hit the reset
 * rule (clients/challenge_ack.h) bypass conntrack.
 *
 * Source: nft(8). Statements are written one per line, for nft 1.0.6.
 */
#ifndef VRRP_NET_BREAKER_RULES_H
#define VRRP_NET_BREAKER_RULES_H

#include <sys/types.h>

#include "base/monotime.h"
#include "vrrp/net/clients/challenge_ack.h"
#include "vrrp/net/message.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_elements.h"

#define NET_BREAKER_NFT_TABLE_NAME   "regha_breaker"
#define NET_BREAKER_REMOVAL_COMMANDS NET_NFT_REMOVAL_COMMANDS("inet " NET_BREAKER_NFT_TABLE_NAME)

/*
 * Names of two sets, without their IP version: the peers that other hosts reach through this host,
 * and those forwarded connections.
 */
#define NET_BREAKER_FORWARDED_PEER_SET       "through_"
#define NET_BREAKER_FORWARDED_CONNECTION_SET "passing_"

/*
 * Whether the circuit breaker can block this peer. The peer needs a port and an address of another
 * host. Loopback addresses are excluded, and so are link-local ones, which are ambiguous without an
 * interface.
 */
bool net_breaker_rules_can_block_peer(const struct net_breaker_peer *peer);

/*
 * Returns nft commands that replace the table with a new one for these peers, with no peer blocked.
 * Returns NULL if out of memory.
 */
char *net_breaker_rules_format_table(const struct net_breaker_desired_state *desired_state,
                                     uid_t exempt_uid);

/*
 * Returns nft commands that block each peer until its time in `blocked_until[]`, and unblock the
 * peers whose time has passed. Returns NULL if out of memory.
 */
char *net_breaker_rules_format_blocked_peers(const struct net_breaker_desired_state *desired_state,
                                             const struct monotime *blocked_until,
                                             struct monotime now);

/*
 * Like net_breaker_rules_format_blocked_peers(), but fills in `elements`, which needs space for
 * all peers. Returns their count.
 */
size_t
net_breaker_rules_build_blocked_elements(const struct net_breaker_desired_state *desired_state,
                                         const struct monotime *blocked_until, struct monotime now,
                                         struct net_nft_element *elements);
extern const char *const net_breaker_rules_blocked_set_names[2];

/* Whether the peer appears in the listing of NET_BREAKER_FORWARDED_PEER_SET. */
bool net_breaker_rules_is_peer_listed(const char *set_listing, const struct net_breaker_peer *peer);

/*
 * Extracts the peer's connections from the listing of NET_BREAKER_FORWARDED_CONNECTION_SET. These
 * are connections to the peer's port, and from the peer to that port number on another host. Returns
 * their count, at most `size`.
 */
size_t net_breaker_rules_parse_connections(const char *set_listing,
                                           const struct net_breaker_peer *peer,
                                           struct net_challenge_ack_connection ret_connections[],
                                           size_t size);

#endif
