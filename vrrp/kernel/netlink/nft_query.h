/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nft_query - asks nf_tables for a table, its rules and the elements of a set.
 *
 * Each query is answered within the call. libnftables would answer with text, after it has read all
 * tables of the host into a cache of a megabyte, and these queries come every few seconds. Source:
 * linux/netfilter/nf_tables.h.
 */
#ifndef VRRP_KERNEL_NETLINK_NFT_QUERY_H
#define VRRP_KERNEL_NETLINK_NFT_QUERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct nl_msg;
struct nl_sock;
struct nlmsghdr;

/* The NETLINK_NETFILTER socket for queries; kernel_netlink_close() closes it. */
struct nl_sock *kernel_nft_query_open(struct err *err);

#define KERNEL_NFT_QUERY_ANY UINT32_MAX

struct kernel_nft_query_set {
    const char *table; /* of the family netdev */
    const char *name;
};

/*
 * How many ms the element `key` of this set has left; of KERNEL_NFT_QUERY_ANY that of any one.
 * `ret_age_ms`, may be NULL: how long ago it was added or updated. Returns 0: there is no such
 * element, -ENOENT: no such set, or another negative errno.
 */
int64_t kernel_nft_query_left_ms(struct nl_sock *socket, const struct kernel_nft_query_set *set,
                                 uint32_t key, int64_t *ret_age_ms);

/* Whether there is such a table of the family, NFPROTO_*. Returns 1, 0, or a negative errno. */
int kernel_nft_query_table_exists(struct nl_sock *socket, uint8_t family, const char *table);

/*
 * A hash of the handles of this table of the family netdev and of its rules. It differs when any of
 * them was removed or added anew. Returns 0, or a negative errno.
 */
int kernel_nft_query_fingerprint(struct nl_sock *socket, const char *table,
                                 uint64_t *ret_fingerprint);

/* A set or a counter. */
struct kernel_nft_query_object {
    uint8_t family; /* NFPROTO_* */
    const char *table, *name;
};

typedef void kernel_nft_query_handle(void *owner, const uint8_t *key, size_t key_bytes);

/* The key of each element of a set with timeouts. Returns 0, or a negative errno after some. */
int kernel_nft_query_keys(struct nl_sock *socket, const struct kernel_nft_query_object *set,
                          kernel_nft_query_handle *handle, void *owner);

struct kernel_nft_query_counter {
    uint64_t packets, bytes;
};

/* Returns 0 or a negative errno. */
int kernel_nft_query_counter(struct nl_sock *socket, const struct kernel_nft_query_object *counter,
                             struct kernel_nft_query_counter *ret_counter);

/* A message of this kind, NFT_MSG_*, about a table; NULL: no memory. For nft_elements, too. */
struct nl_msg *kernel_nft_query_new_message(int kind, int flags, uint8_t family, const char *table);

/* One query under way; here for its test. */
struct kernel_nft_query_search {
    uint32_t sequence; /* a message with another one answers a former query */
    uint32_t key;
    int64_t left_ms;
    int64_t timeout_ms;   /* what the element had left when it was added or updated */
    uint64_t fingerprint; /* of all tables and rules in the answer */
    int error;            /* 0, or a negative errno */
    bool done;
    struct kernel_nft_query_counter counter;
    kernel_nft_query_handle *handle; /* gets all keys; may be NULL */
    void *owner;
};

/* `message` may be a part of the answer; `owner` is the search. */
void kernel_nft_query_handle_message(void *owner, struct nlmsghdr *message);

#endif
