/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/nft_elements - replaces the elements of nftables sets in one transaction.
 *
 * It bypasses libnftables, which reads all of the host's tables before its first command. That
 * takes milliseconds, which is too long for the circuit breaker and too costly for updates that run
 * every few seconds. If the kernel rejects the transaction, the caller retries with libnftables,
 * which reports the reason. Source: linux/netfilter/nf_tables.h, nfnetlink.h.
 */
#ifndef VRRP_NET_NETLINK_NFT_ELEMENTS_H
#define VRRP_NET_NETLINK_NFT_ELEMENTS_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"

struct nl_sock;

/* Large enough for an IPv6 address and a port. */
#define NET_NFT_ELEMENTS_KEY_BYTES 20

struct net_nft_element {
    const char *set_name;
    uint8_t key[NET_NFT_ELEMENTS_KEY_BYTES];
    size_t key_bytes;
    struct address value; /* The value in a map; the family is 0 in a set. */
    int64_t timeout_ms;   /* 0 means that the element does not expire. */
};

struct net_nft_set_update {
    uint8_t family; /* NFPROTO_* */
    const char *table;
    const char *const *set_names; /* Names of the nftables sets to flush. */
    size_t set_count;
    const struct net_nft_element *elements; /* Elements to add after the flush. */
    size_t element_count;
};

/* Sets the key for a set of type ipv4_addr . inet_service or ipv6_addr . inet_service. */
void net_nft_elements_set_key(struct net_nft_element *element, const struct address *address,
                              uint16_t port);

/*
 * Applies the change atomically. Returns 0, or a negative errno with nothing changed. `socket`
 * comes from net_nft_query_open_socket() or, for a table with `flags owner`, from
 * net_nft_get_owner_socket().
 */
int net_nft_elements_replace(struct nl_sock *socket, const struct net_nft_set_update *set_update);

/*
 * Encodes the transaction, with netlink sequence numbers that start at `sequence`. Returns a buffer
 * that the caller frees, or NULL if out of memory.
 */
uint8_t *net_nft_elements_encode_transaction(const struct net_nft_set_update *set_update,
                                             uint32_t sequence, size_t *ret_length);

#endif
