/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/nft_query - queries nf_tables for a table, its rules and the elements of a set.
 *
 * Queries are synchronous. They run every few seconds, so they avoid libnftables, which would read
 * all of the host's tables into a 1 MB cache and return text. Source: linux/netfilter/nf_tables.h.
 */
#ifndef VRRP_NET_NETLINK_NFT_QUERY_H
#define VRRP_NET_NETLINK_NFT_QUERY_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct nl_msg;
struct nl_sock;
struct nlmsghdr;

/* Opens the NETLINK_NETFILTER socket for queries; close it with net_netlink_close(). */
struct nl_sock *net_nft_query_open_socket(struct err *err);

#define NET_NFT_QUERY_ANY_KEY UINT32_MAX

/* Identifies an nftables set or counter. */
struct net_nft_object_id {
    uint8_t family; /* NFPROTO_* */
    const char *table, *name;
};

/*
 * Returns the milliseconds until element `key` of the set expires; NET_NFT_QUERY_ANY_KEY matches
 * any element. Returns 0 if there is no such element, -ENOENT if there is no such set, or another
 * negative errno. If not NULL, `ret_age_ms` receives the time since the element was added or
 * updated.
 */
int64_t net_nft_query_element_remaining_ms(struct nl_sock *socket,
                                           const struct net_nft_object_id *set, uint32_t key,
                                           int64_t *ret_age_ms);

/* Whether the table exists in `family` (NFPROTO_*). Returns 1, 0 or a negative errno. */
int net_nft_query_table_exists(struct nl_sock *socket, uint8_t family, const char *table);

/*
 * Computes a hash of the handles of a netdev table and its rules, which changes if any of them is
 * removed or recreated. Returns 0 or a negative errno.
 */
int net_nft_query_table_fingerprint(struct nl_sock *socket, const char *table,
                                    uint64_t *ret_fingerprint);

typedef void net_nft_query_key_handler(void *owner, const uint8_t *key, size_t key_bytes);

/*
 * Passes the key of each element of an nftables set to `on_key`. Only elements with a timeout are
 * reported. Returns 0 or a negative errno; some keys may have been passed before a failure.
 */
int net_nft_query_for_each_set_key(struct nl_sock *socket, const struct net_nft_object_id *set,
                                   net_nft_query_key_handler *on_key, void *owner);

struct net_nft_query_counter {
    uint64_t packets, bytes;
};

/* Reads a named nftables counter. Returns 0 or a negative errno. */
int net_nft_query_counter(struct nl_sock *socket, const struct net_nft_object_id *counter,
                          struct net_nft_query_counter *ret_counter);

/* Allocates a message of type `kind` (NFT_MSG_*) about a table; NULL if out of memory. */
struct nl_msg *net_nft_query_new_message(int kind, int flags, uint8_t family, const char *table);

/* State of a query in progress. It is in the header only for the unit test. */
struct net_nft_query_state {
    /*
     * Netlink sequence number of the query; messages with another number belong to an earlier
     * query.
     */
    uint32_t sequence;
    uint32_t key;
    int64_t remaining_ms;
    int64_t timeout_ms;   /* The element's total timeout, as set when it was added or updated. */
    uint64_t fingerprint; /* Hash of all table and rule handles in the reply. */
    int error;            /* 0, or a negative errno */
    bool is_done;
    struct net_nft_query_counter counter;
    /* Called with the key of every set element; may be NULL. */
    net_nft_query_key_handler *on_key;
    void *owner;
};

/*
 * Handles a netlink message that may be part of the reply; `owner` is the struct
 * net_nft_query_state.
 */
void net_nft_query_handle_message(void *owner, struct nlmsghdr *message);

#endif
