/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/nft_elements.h"

/* Must precede linux/netfilter.h, which duplicates some of its definitions. */
#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/netlink/nft_query.h"
#include "vrrp/net/netlink/string_builder.h"

/* nftables pads each part of a concatenated key to a multiple of this size. */
#define KEY_FIELD_ALIGNMENT_BYTES 4
/* This many elements fit into libnl's default message size of one page. */
#define ELEMENTS_PER_MESSAGE_MAX 48

void net_nft_elements_set_key(struct net_nft_element *element, const struct address *address,
                              uint16_t port)
{
    const size_t bytes = address_size_bytes(address);
    const uint16_t port_be = htons(port);

    memset(element->key, 0, sizeof(element->key));
    memcpy(element->key, address->bytes, bytes);
    memcpy(element->key + bytes, &port_be, sizeof(port_be));
    element->key_bytes = bytes + KEY_FIELD_ALIGNMENT_BYTES;
}

/* NLM_F_ACK makes the kernel acknowledge each command. Returns NULL if out of memory. */
static struct nl_msg *new_set_message(const struct net_nft_set_update *set_update, int kind,
                                      int flags, const char *set)
{
    struct nl_msg *message =
        net_nft_query_new_message(kind, NLM_F_ACK | flags, set_update->family, set_update->table);

    if (message == NULL || nla_put_string(message, NFTA_SET_ELEM_LIST_SET, set) == 0)
        return message;
    nlmsg_free(message);
    return NULL;
}

static bool put_data(struct nl_msg *message, int type, const void *bytes, size_t length)
{
    struct nlattr *data = nla_nest_start(message, type | NLA_F_NESTED);

    return data != NULL && nla_put(message, NFTA_DATA_VALUE, (int)length, bytes) == 0 &&
           nla_nest_end(message, data) == 0;
}

static bool put_element(struct nl_msg *message, const struct net_nft_element *element)
{
    const uint64_t timeout = htobe64((uint64_t)element->timeout_ms);
    struct nlattr *element_attr = nla_nest_start(message, NFTA_LIST_ELEM | NLA_F_NESTED);

    return element_attr != NULL &&
           put_data(message, NFTA_SET_ELEM_KEY, element->key, element->key_bytes) &&
           (element->value.family == 0 ||
            put_data(message, NFTA_SET_ELEM_DATA, element->value.bytes,
                     address_size_bytes(&element->value))) &&
           (timeout == 0 ||
            nla_put(message, NFTA_SET_ELEM_TIMEOUT, sizeof(timeout), &timeout) == 0) &&
           nla_nest_end(message, element_attr) == 0;
}

/* Returns the index after the elements that share a message with the element at `first`. */
static size_t find_message_end(const struct net_nft_set_update *set_update, size_t first)
{
    size_t end = first + 1;

    while (end < set_update->element_count && end - first < ELEMENTS_PER_MESSAGE_MAX &&
           strcmp(set_update->elements[end].set_name, set_update->elements[first].set_name) == 0)
        end++;
    return end;
}

static size_t count_commands(const struct net_nft_set_update *set_update)
{
    size_t count = set_update->set_count;

    for (size_t i = 0; i < set_update->element_count; i = find_message_end(set_update, i))
        count++;
    return count;
}

static struct nl_msg *new_element_message(const struct net_nft_set_update *set_update, size_t first)
{
    const size_t end = find_message_end(set_update, first);
    struct nl_msg *message = new_set_message(set_update, NFT_MSG_NEWSETELEM, NLM_F_CREATE,
                                             set_update->elements[first].set_name);

    if (message == NULL)
        return NULL;
    struct nlattr *list_attr = nla_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS | NLA_F_NESTED);
    bool is_complete = list_attr != NULL;
    for (size_t i = first; i < end && is_complete; i++)
        is_complete = put_element(message, &set_update->elements[i]);
    if (is_complete && nla_nest_end(message, list_attr) == 0)
        return message;
    nlmsg_free(message);
    return NULL;
}

/* Appends `message` and frees it. Returns false if it is NULL. */
static bool append_message(FILE *file, struct nl_msg *message, uint32_t sequence)
{
    if (message == NULL)
        return false;
    struct nlmsghdr *header = nlmsg_hdr(message);
    header->nlmsg_seq = sequence;
    /* A failure is detected when the stream is closed. */
    fwrite(header, NLMSG_ALIGN(header->nlmsg_len), 1, file);
    nlmsg_free(message);
    return true;
}

/* Builds the begin or end message of a transaction. */
static struct nl_msg *new_batch_message(int kind)
{
    struct nl_msg *message = nlmsg_alloc_simple(kind, NLM_F_REQUEST);
    struct nfgenmsg header = {.res_id = htons(NFNL_SUBSYS_NFTABLES)};

    if (message != NULL && nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO) == 0)
        return message;
    nlmsg_free(message);
    return NULL;
}

uint8_t *net_nft_elements_encode_transaction(const struct net_nft_set_update *set_update,
                                             uint32_t sequence, size_t *ret_length)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    bool is_complete = append_message(text.file, new_batch_message(NFNL_MSG_BATCH_BEGIN), sequence);
    for (size_t i = 0; i < set_update->set_count; i++)
        is_complete &= append_message(
            text.file, new_set_message(set_update, NFT_MSG_DELSETELEM, 0, set_update->set_names[i]),
            ++sequence);
    for (size_t i = 0; i < set_update->element_count; i = find_message_end(set_update, i))
        is_complete &= append_message(text.file, new_element_message(set_update, i), ++sequence);
    is_complete &= append_message(text.file, new_batch_message(NFNL_MSG_BATCH_END), ++sequence);
    uint8_t *bytes = (uint8_t *)net_string_builder_finish(&text);
    if (bytes != NULL && is_complete) {
        *ret_length = text.length;
        return bytes;
    }
    free(bytes);
    return NULL;
}

/* The acknowledgements of one transaction. */
struct transaction_acks {
    /* Range of the commands' sequence numbers; each command is acknowledged once. */
    uint32_t first_sequence, last_sequence;
    size_t accepted_command_count;
    int error;
};

static void handle_ack(void *owner, struct nlmsghdr *message)
{
    struct transaction_acks *transaction_acks = owner;

    if (message->nlmsg_type != NLMSG_ERROR ||
        nlmsg_datalen(message) < (int)sizeof(struct nlmsgerr) ||
        message->nlmsg_seq - transaction_acks->first_sequence >
            transaction_acks->last_sequence - transaction_acks->first_sequence)
        return;
    const int error = ((const struct nlmsgerr *)nlmsg_data(message))->error;
    transaction_acks->accepted_command_count += error == 0;
    if (error != 0 && transaction_acks->error == 0)
        transaction_acks->error = error;
}

int net_nft_elements_replace(struct nl_sock *socket, const struct net_nft_set_update *set_update)
{
    const size_t command_count = count_commands(set_update);
    const uint32_t sequence = nl_socket_use_seq(socket);
    struct transaction_acks transaction_acks = {sequence, sequence + (uint32_t)command_count + 1, 0,
                                                0};
    size_t length;
    uint8_t *bytes = net_nft_elements_encode_transaction(set_update, sequence, &length);
    int count;

    if (bytes == NULL)
        return -ENOMEM;
    /* Reserve the sequence numbers of the transaction, so that no later query reuses them. */
    for (size_t i = 0; i <= command_count; i++)
        (void)nl_socket_use_seq(socket);
    const int send_result = nl_sendto(socket, bytes, length);
    free(bytes);
    /* The kernel replies synchronously, so no acknowledgement can arrive later. */
    do
        count = net_netlink_receive(socket, handle_ack, &transaction_acks);
    while (count >= 0);
    if (send_result < 0 || transaction_acks.error != 0)
        return send_result < 0 ? -EIO : transaction_acks.error;
    return transaction_acks.accepted_command_count == command_count ? 0 : -EIO;
}
