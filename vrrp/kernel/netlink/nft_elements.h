/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nft_elements - replaces the elements of sets in a table of ours, in one transaction.
 *
 * Without libnftables, which reads all tables of the host before its first command: that takes
 * milliseconds, and readers wait for connections to be cut, or it is needed every few seconds. If the
 * kernel refuses it, the caller tries once more with libnftables, which says why. Source:
 * linux/netfilter/nf_tables.h, nfnetlink.h.
 */
#ifndef VRRP_KERNEL_NETLINK_NFT_ELEMENTS_H
#define VRRP_KERNEL_NETLINK_NFT_ELEMENTS_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"

struct nl_sock;

/* An IPv6 address and a port. */
#define KERNEL_NFT_ELEMENTS_KEY_BYTES 20

struct kernel_nft_element {
    const char *set;
    uint8_t key[KERNEL_NFT_ELEMENTS_KEY_BYTES];
    size_t key_bytes;
    int64_t timeout_ms;
};

struct kernel_nft_elements {
    uint8_t family; /* NFPROTO_* */
    const char *table;
    const char *const *sets; /* are flushed first */
    size_t set_count;
    const struct kernel_nft_element *elements; /* are added then */
    size_t element_count;
};

/* The key of a set of ipv4_addr . inet_service, or ipv6_addr . inet_service. */
void kernel_nft_elements_set_key(struct kernel_nft_element *element, const struct address *address,
                                 uint16_t port);

/* All of it, or nothing and a negative errno. The socket is one of kernel_nft_query_open(). */
int kernel_nft_elements_replace(struct nl_sock *socket, const struct kernel_nft_elements *change);

/* The transaction, numbered from `sequence`. Returns the bytes to free, or NULL: no memory. */
uint8_t *kernel_nft_elements_encode(const struct kernel_nft_elements *change, uint32_t sequence,
                                    size_t *ret_length);

#endif
