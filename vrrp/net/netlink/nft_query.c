/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/nft_query.h"

/* Must precede linux/netfilter.h, which duplicates some of its definitions. */
#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include "base/fnv.h"
#include "base/macro.h"
#include "vrrp/net/netlink/netlink.h"

struct nl_sock *net_nft_query_open_socket(struct err *err)
{
    return net_netlink_open(NETLINK_NETFILTER, 4 * NET_NETLINK_DATAGRAM_BYTES, err);
}

/*
 * Discards the unread rest of an earlier reply, because the kernel starts no new dump until the
 * previous one has been read.
 */
static void drain_replies(struct nl_sock *socket)
{
    struct net_nft_query_state finished_query = {.is_done = true};
    int count;

    do
        count = net_netlink_receive(socket, net_nft_query_handle_message, &finished_query);
    while (count >= 0 || count == -ENOBUFS);
}

struct nl_msg *net_nft_query_new_message(int kind, int flags, uint8_t family, const char *table)
{
    struct nl_msg *message =
        nlmsg_alloc_simple(NFNL_SUBSYS_NFTABLES << 8 | kind, NLM_F_REQUEST | flags);
    struct nfgenmsg header = {.nfgen_family = family};

    /* NFTA_SET_ELEM_LIST_TABLE and NFTA_TABLE_NAME have the same value. */
    if (message != NULL && nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO) == 0 &&
        nla_put_string(message, NFTA_TABLE_NAME, table) == 0)
        return message;
    nlmsg_free(message);
    return NULL;
}

/* Runs the query and frees `message`; NULL means that allocating it failed. */
static int run_query(struct nl_sock *socket, struct nl_msg *message,
                     struct net_nft_query_state *query)
{
    if (message == NULL)
        return -ENOMEM;
    drain_replies(socket);
    int r = nl_send_auto(socket, message) < 0 ? -EIO : 0;
    query->sequence = nlmsg_hdr(message)->nlmsg_seq;
    nlmsg_free(message);
    while (r >= 0 && !query->is_done)
        r = net_netlink_receive(socket, net_nft_query_handle_message, query);
    return r < 0 ? r : query->error;
}

static uint64_t read_be64(struct nlattr *attribute)
{
    uint64_t value = 0;

    if (attribute != NULL && nla_len(attribute) >= (int)sizeof(value))
        memcpy(&value, nla_data(attribute), sizeof(value));
    return be64toh(value);
}

/* The key is an interface index in host byte order; times are in network byte order. */
static void read_element(struct nlattr *element, struct net_nft_query_state *query)
{
    struct nlattr *attrs[NFTA_SET_ELEM_EXPIRATION + 1], *key[NFTA_DATA_VALUE + 1];
    uint32_t ifindex;

    if (nla_parse_nested(attrs, NFTA_SET_ELEM_EXPIRATION, element, NULL) < 0 ||
        attrs[NFTA_SET_ELEM_KEY] == NULL || attrs[NFTA_SET_ELEM_EXPIRATION] == NULL ||
        nla_parse_nested(key, NFTA_DATA_VALUE, attrs[NFTA_SET_ELEM_KEY], NULL) < 0 ||
        key[NFTA_DATA_VALUE] == NULL || nla_len(key[NFTA_DATA_VALUE]) < (int)sizeof(ifindex))
        return;
    if (query->on_key != NULL)
        query->on_key(query->owner, nla_data(key[NFTA_DATA_VALUE]),
                      (size_t)nla_len(key[NFTA_DATA_VALUE]));
    memcpy(&ifindex, nla_data(key[NFTA_DATA_VALUE]), sizeof(ifindex));
    if (query->key != NET_NFT_QUERY_ANY_KEY && query->key != ifindex)
        return;
    query->remaining_ms = (int64_t)read_be64(attrs[NFTA_SET_ELEM_EXPIRATION]);
    query->timeout_ms = (int64_t)read_be64(attrs[NFTA_SET_ELEM_TIMEOUT]);
}

/*
 * Adds the handle of a table or rule to the fingerprint. A rule's handle is unique in its table,
 * and a table's handle in the network namespace.
 */
static void add_handle_to_fingerprint(struct net_nft_query_state *query, struct nlmsghdr *message,
                                      int type)
{
    struct nlattr *attrs[NFTA_TABLE_HANDLE + 1];

    static_assert((int)NFTA_TABLE_HANDLE > (int)NFTA_RULE_HANDLE, "there is room for both");
    if (nlmsg_parse(message, sizeof(struct nfgenmsg), attrs, NFTA_TABLE_HANDLE, NULL) == 0)
        query->fingerprint = fnv64_add_value(query->fingerprint, read_be64(attrs[type]));
}

static void parse_counter(struct net_nft_query_state *query, struct nlmsghdr *message)
{
    struct nlattr *counter_attr = nlmsg_find_attr(message, sizeof(struct nfgenmsg), NFTA_OBJ_DATA);
    struct nlattr *attrs[NFTA_COUNTER_PACKETS + 1];

    if (counter_attr == NULL ||
        nla_parse_nested(attrs, NFTA_COUNTER_PACKETS, counter_attr, NULL) < 0)
        return;
    query->counter.packets = read_be64(attrs[NFTA_COUNTER_PACKETS]);
    query->counter.bytes = read_be64(attrs[NFTA_COUNTER_BYTES]);
}

void net_nft_query_handle_message(void *owner, struct nlmsghdr *message)
{
    struct nlattr *attrs[NFTA_SET_ELEM_LIST_ELEMENTS + 1];
    struct net_nft_query_state *query = owner;
    struct nlattr *element;
    int remaining_bytes;

    if (query->is_done || message->nlmsg_seq != query->sequence)
        return;
    if (message->nlmsg_type == NLMSG_DONE || message->nlmsg_type == NLMSG_ERROR) {
        query->is_done = true;
        if (message->nlmsg_type == NLMSG_ERROR &&
            nlmsg_datalen(message) >= (int)sizeof(struct nlmsgerr))
            query->error = ((const struct nlmsgerr *)nlmsg_data(message))->error;
        return;
    }
    if (message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWTABLE))
        add_handle_to_fingerprint(query, message, NFTA_TABLE_HANDLE);
    if (message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWRULE))
        add_handle_to_fingerprint(query, message, NFTA_RULE_HANDLE);
    if (message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWOBJ))
        parse_counter(query, message);
    if (message->nlmsg_type != (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWSETELEM) ||
        nlmsg_parse(message, sizeof(struct nfgenmsg), attrs, NFTA_SET_ELEM_LIST_ELEMENTS, NULL) <
            0 ||
        attrs[NFTA_SET_ELEM_LIST_ELEMENTS] == NULL)
        return;
    remaining_bytes = nla_len(attrs[NFTA_SET_ELEM_LIST_ELEMENTS]);
    for (element = nla_data(attrs[NFTA_SET_ELEM_LIST_ELEMENTS]); nla_ok(element, remaining_bytes);
         element = nla_next(element, &remaining_bytes))
        read_element(element, query);
}

static int dump_set(struct nl_sock *socket, const struct net_nft_object_id *set,
                    struct net_nft_query_state *query)
{
    struct nl_msg *message =
        net_nft_query_new_message(NFT_MSG_GETSETELEM, NLM_F_DUMP, set->family, set->table);

    if (message != NULL && nla_put_string(message, NFTA_SET_ELEM_LIST_SET, set->name) < 0) {
        nlmsg_free(message);
        message = NULL;
    }
    return run_query(socket, message, query);
}

int net_nft_query_for_each_set_key(struct nl_sock *socket, const struct net_nft_object_id *set,
                                   net_nft_query_key_handler *on_key, void *owner)
{
    struct net_nft_query_state query = {.on_key = on_key, .owner = owner};

    return dump_set(socket, set, &query);
}

int net_nft_query_counter(struct nl_sock *socket, const struct net_nft_object_id *counter,
                          struct net_nft_query_counter *ret_counter)
{
    struct net_nft_query_state query = {0};
    struct nl_msg *message =
        net_nft_query_new_message(NFT_MSG_GETOBJ, NLM_F_ACK, counter->family, counter->table);

    if (message != NULL && (nla_put_string(message, NFTA_OBJ_NAME, counter->name) < 0 ||
                            nla_put_u32(message, NFTA_OBJ_TYPE, htonl(NFT_OBJECT_COUNTER)) < 0)) {
        nlmsg_free(message);
        message = NULL;
    }
    const int r = run_query(socket, message, &query);
    *ret_counter = query.counter;
    return r;
}

int64_t net_nft_query_element_remaining_ms(struct nl_sock *socket,
                                           const struct net_nft_object_id *set, uint32_t key,
                                           int64_t *ret_age_ms)
{
    struct net_nft_query_state query = {.key = key};
    const int r = dump_set(socket, set, &query);

    if (r < 0)
        return r;
    if (ret_age_ms != NULL)
        *ret_age_ms = MAX(query.timeout_ms - query.remaining_ms, 0);
    return query.remaining_ms;
}

int net_nft_query_table_exists(struct nl_sock *socket, uint8_t family, const char *table)
{
    struct net_nft_query_state query = {0};
    const int r = run_query(
        socket, net_nft_query_new_message(NFT_MSG_GETTABLE, NLM_F_ACK, family, table), &query);

    return r == -ENOENT ? 0 : r < 0 ? r : 1;
}

int net_nft_query_table_fingerprint(struct nl_sock *socket, const char *table,
                                    uint64_t *ret_fingerprint)
{
    struct net_nft_query_state query = {.fingerprint = FNV64_INIT};
    int r = run_query(socket,
                      net_nft_query_new_message(NFT_MSG_GETTABLE, NLM_F_ACK, NFPROTO_NETDEV, table),
                      &query);

    query.is_done = false;
    if (r == 0)
        r = run_query(socket,
                      net_nft_query_new_message(NFT_MSG_GETRULE, NLM_F_DUMP, NFPROTO_NETDEV, table),
                      &query);
    *ret_fingerprint = query.fingerprint;
    return r;
}
