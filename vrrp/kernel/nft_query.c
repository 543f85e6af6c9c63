/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/nft_query.h"

#include <arpa/inet.h> /* before linux/netfilter.h, which has its own of some of it */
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
#include "vrrp/kernel/netlink.h"

struct nl_sock *kernel_nft_query_open(struct err *err)
{
    return kernel_netlink_open(NETLINK_NETFILTER, 4 * KERNEL_NETLINK_BYTES, err);
}

/* The rest of an answer that failed halfway: the kernel begins no other dump before it is read. */
static void drop_rest(struct nl_sock *socket)
{
    struct kernel_nft_query_search former = {.done = true};
    int count;

    do
        count = kernel_netlink_receive(socket, kernel_nft_query_take, &former);
    while (count >= 0 || count == -ENOBUFS);
}

struct nl_msg *kernel_nft_query_begin(int kind, int flags, uint8_t family, const char *table)
{
    struct nl_msg *message =
        nlmsg_alloc_simple(NFNL_SUBSYS_NFTABLES << 8 | kind, NLM_F_REQUEST | flags);
    struct nfgenmsg header = {.nfgen_family = family};

    /* NFTA_SET_ELEM_LIST_TABLE and NFTA_TABLE_NAME are the same number. */
    if (message != NULL && nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO) == 0 &&
        nla_put_string(message, NFTA_TABLE_NAME, table) == 0)
        return message;
    nlmsg_free(message);
    return NULL;
}

/* Frees `message`; NULL: there was no memory for it. */
static int ask(struct nl_sock *socket, struct nl_msg *message,
               struct kernel_nft_query_search *search)
{
    if (message == NULL)
        return -ENOMEM;
    drop_rest(socket);
    int failed = nl_send_auto(socket, message) < 0 ? -EIO : 0;
    search->sequence = nlmsg_hdr(message)->nlmsg_seq;
    nlmsg_free(message);
    while (failed >= 0 && !search->done)
        failed = kernel_netlink_receive(socket, kernel_nft_query_take, search);
    return failed < 0 ? failed : search->error;
}

static uint64_t read_number(struct nlattr *attribute)
{
    uint64_t value = 0;

    if (attribute != NULL && nla_len(attribute) >= (int)sizeof(value))
        memcpy(&value, nla_data(attribute), sizeof(value));
    return be64toh(value);
}

/* The key is the index of an interface in host byte order; times are in network byte order. */
static void read_element(struct nlattr *element, struct kernel_nft_query_search *search)
{
    struct nlattr *of[NFTA_SET_ELEM_EXPIRATION + 1], *key[NFTA_DATA_VALUE + 1];
    uint32_t index;

    if (nla_parse_nested(of, NFTA_SET_ELEM_EXPIRATION, element, NULL) < 0 ||
        of[NFTA_SET_ELEM_KEY] == NULL || of[NFTA_SET_ELEM_EXPIRATION] == NULL ||
        nla_parse_nested(key, NFTA_DATA_VALUE, of[NFTA_SET_ELEM_KEY], NULL) < 0 ||
        key[NFTA_DATA_VALUE] == NULL || nla_len(key[NFTA_DATA_VALUE]) < (int)sizeof(index))
        return;
    if (search->handle != NULL)
        search->handle(search->owner, nla_data(key[NFTA_DATA_VALUE]),
                       (size_t)nla_len(key[NFTA_DATA_VALUE]));
    memcpy(&index, nla_data(key[NFTA_DATA_VALUE]), sizeof(index));
    if (search->key != KERNEL_NFT_QUERY_ANY && search->key != index)
        return;
    search->left_ms = (int64_t)read_number(of[NFTA_SET_ELEM_EXPIRATION]);
    search->whole_ms = (int64_t)read_number(of[NFTA_SET_ELEM_TIMEOUT]);
}

/* The handles of rules are unique in their table, those of tables in the network namespace. */
static void take_handle(struct kernel_nft_query_search *search, struct nlmsghdr *message, int type)
{
    struct nlattr *of[NFTA_TABLE_HANDLE + 1];

    _Static_assert((int)NFTA_TABLE_HANDLE > (int)NFTA_RULE_HANDLE, "there is room for both");
    if (nlmsg_parse(message, sizeof(struct nfgenmsg), of, NFTA_TABLE_HANDLE, NULL) == 0)
        search->print = fnv64_round(search->print, read_number(of[type]));
}

static void take_counter(struct kernel_nft_query_search *search, struct nlmsghdr *message)
{
    struct nlattr *data = nlmsg_find_attr(message, sizeof(struct nfgenmsg), NFTA_OBJ_DATA);
    struct nlattr *of[NFTA_COUNTER_PACKETS + 1];

    if (data == NULL || nla_parse_nested(of, NFTA_COUNTER_PACKETS, data, NULL) < 0)
        return;
    search->counter.packets = read_number(of[NFTA_COUNTER_PACKETS]);
    search->counter.bytes = read_number(of[NFTA_COUNTER_BYTES]);
}

void kernel_nft_query_take(void *owner, struct nlmsghdr *message)
{
    struct nlattr *of[NFTA_SET_ELEM_LIST_ELEMENTS + 1];
    struct kernel_nft_query_search *search = owner;
    struct nlattr *element;
    int left;

    if (search->done || message->nlmsg_seq != search->sequence)
        return;
    if (message->nlmsg_type == NLMSG_DONE || message->nlmsg_type == NLMSG_ERROR) {
        search->done = true;
        if (message->nlmsg_type == NLMSG_ERROR &&
            nlmsg_datalen(message) >= (int)sizeof(struct nlmsgerr))
            search->error = ((const struct nlmsgerr *)nlmsg_data(message))->error;
        return;
    }
    if (message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWTABLE))
        take_handle(search, message, NFTA_TABLE_HANDLE);
    if (message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWRULE))
        take_handle(search, message, NFTA_RULE_HANDLE);
    if (message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWOBJ))
        take_counter(search, message);
    if (message->nlmsg_type != (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWSETELEM) ||
        nlmsg_parse(message, sizeof(struct nfgenmsg), of, NFTA_SET_ELEM_LIST_ELEMENTS, NULL) < 0 ||
        of[NFTA_SET_ELEM_LIST_ELEMENTS] == NULL)
        return;
    left = nla_len(of[NFTA_SET_ELEM_LIST_ELEMENTS]);
    for (element = nla_data(of[NFTA_SET_ELEM_LIST_ELEMENTS]); nla_ok(element, left);
         element = nla_next(element, &left))
        read_element(element, search);
}

static int list(struct nl_sock *socket, const struct kernel_nft_query_object *set,
                struct kernel_nft_query_search *search)
{
    struct nl_msg *message =
        kernel_nft_query_begin(NFT_MSG_GETSETELEM, NLM_F_DUMP, set->family, set->table);

    if (message != NULL && nla_put_string(message, NFTA_SET_ELEM_LIST_SET, set->name) < 0) {
        nlmsg_free(message);
        message = NULL;
    }
    return ask(socket, message, search);
}

int kernel_nft_query_keys(struct nl_sock *socket, const struct kernel_nft_query_object *set,
                          kernel_nft_query_handle *handle, void *owner)
{
    struct kernel_nft_query_search search = {.handle = handle, .owner = owner};

    return list(socket, set, &search);
}

int kernel_nft_query_counter(struct nl_sock *socket, const struct kernel_nft_query_object *counter,
                             struct kernel_nft_query_counter *ret_counter)
{
    struct kernel_nft_query_search search = {0};
    struct nl_msg *message =
        kernel_nft_query_begin(NFT_MSG_GETOBJ, NLM_F_ACK, counter->family, counter->table);

    if (message != NULL && (nla_put_string(message, NFTA_OBJ_NAME, counter->name) < 0 ||
                            nla_put_u32(message, NFTA_OBJ_TYPE, htonl(NFT_OBJECT_COUNTER)) < 0)) {
        nlmsg_free(message);
        message = NULL;
    }
    const int failed = ask(socket, message, &search);
    *ret_counter = search.counter;
    return failed;
}

int64_t kernel_nft_query_left_ms(struct nl_sock *socket, const struct kernel_nft_query_set *set,
                                 uint32_t key, int64_t *ret_age_ms)
{
    const struct kernel_nft_query_object object = {NFPROTO_NETDEV, set->table, set->name};
    struct kernel_nft_query_search search = {.key = key};
    const int failed = list(socket, &object, &search);

    if (failed < 0)
        return failed;
    if (ret_age_ms != NULL)
        *ret_age_ms = search.whole_ms > search.left_ms ? search.whole_ms - search.left_ms : 0;
    return search.left_ms;
}

int kernel_nft_query_is_table(struct nl_sock *socket, uint8_t family, const char *table)
{
    struct kernel_nft_query_search search = {0};
    const int failed =
        ask(socket, kernel_nft_query_begin(NFT_MSG_GETTABLE, NLM_F_ACK, family, table), &search);

    return failed == -ENOENT ? 0 : failed < 0 ? failed : 1;
}

int kernel_nft_query_print(struct nl_sock *socket, const char *table, uint64_t *ret_print)
{
    struct kernel_nft_query_search search = {.print = FNV64_INIT};
    int failed =
        ask(socket, kernel_nft_query_begin(NFT_MSG_GETTABLE, NLM_F_ACK, NFPROTO_NETDEV, table),
            &search);

    search.done = false;
    if (failed == 0)
        failed =
            ask(socket, kernel_nft_query_begin(NFT_MSG_GETRULE, NLM_F_DUMP, NFPROTO_NETDEV, table),
                &search);
    *ret_print = search.print;
    return failed;
}
