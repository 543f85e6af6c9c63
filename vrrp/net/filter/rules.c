/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/filter/rules.h"

#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/string_builder.h"

/*
 * After load balancing has counted a handshake, so that its control group fails like the others,
 * but before the NAT that can give a client a node's source address. See lb/rules.c.
 */
#define PRIORITY (-150)

static const char *get_protocol(const struct address *address)
{
    return address->family == AF_INET6 ? "ip6" : "ip";
}

static void write_set(FILE *out, const struct net_filter_desired_state *filter, size_t index,
                      uint8_t family)
{
    const int version = family == AF_INET6 ? 6 : 4;
    char text[ADDRESS_TEXT_BYTES];
    size_t count = 0;

    fprintf(out, "set sources%d_%zu {\n type ipv%d_addr; flags interval; auto-merge\n", version,
            index, version);
    for (size_t i = 0; i < filter->source_count; i++)
        if (filter->sources[i].family == family)
            fprintf(out, "%s %s", count++ == 0 ? " elements = {" : ",",
                    address_format(&filter->sources[i], text));
    fputs(count > 0 ? " }\n}\n" : "}\n", out);
}

/* `return` lets the list of another registry apply too, while a port changes hands. */
static void write_check_chain(FILE *out, size_t index)
{
    fprintf(out,
            "chain check_%zu {\n"
            " ip saddr @sources4_%zu return\n"
            " ip6 saddr @sources6_%zu return\n"
            " iif lo return\n",
            index, index, index);
    fprintf(out,
            " ip saddr " NET_LB_PATH_TEST_SOURCE_IPV4 " tcp sport %d-%d return\n"
            " ip6 saddr " NET_LB_PATH_TEST_SOURCE_IPV6 " tcp sport %d-%d return\n"
            " counter drop\n"
            "}\n",
            NET_LB_PATH_TEST_REQUEST_PORT, NET_LB_PATH_TEST_REPLY_PORT,
            NET_LB_PATH_TEST_REQUEST_PORT, NET_LB_PATH_TEST_REPLY_PORT);
}

static void write_jump(FILE *out, const struct address *destination, uint16_t port, size_t index)
{
    char text[ADDRESS_TEXT_BYTES];

    if (destination->family != 0)
        fprintf(out, " %s daddr %s", get_protocol(destination),
                address_format_host(destination, text));
    fprintf(out, " tcp dport %u jump check_%zu\n", port, index);
}

/* If the listener is bound to one VIP, its port on another VIP can belong to another service. */
static bool may_receive_from(const struct net_filter_desired_state *filter,
                             const struct net_filter_listener *listener, const struct address *vip)
{
    return address_is_same(&listener->address, vip) ||
           !address_find(filter->vips, filter->vip_count, &listener->address);
}

static void write_vip_jumps(FILE *out, const struct net_filter_desired_state *filter, size_t index)
{
    for (size_t i = 0; i < filter->vip_count; i++)
        for (size_t j = 0; j < filter->listener_count; j++)
            if (may_receive_from(filter, &filter->listeners[j], &filter->vips[i]))
                write_jump(out, &filter->vips[i], filter->listeners[j].port, index);
}

static void write_listener_jumps(FILE *out, const struct net_filter_desired_state *filter,
                                 size_t index)
{
    for (size_t i = 0; i < filter->listener_count; i++)
        write_jump(out, &filter->listeners[i].address, filter->listeners[i].port, index);
}

char *net_filter_rules_format(const struct net_filter_list *list, const char *table,
                              bool has_owner_flag)
{
    /* The plain table comes first, so that its counters show all dropped packets. */
    const int priority = has_owner_flag ? PRIORITY + 1 : PRIORITY;
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    if (!has_owner_flag)
        fprintf(text.file, NET_NFT_REMOVAL_COMMANDS("inet %s"), table, table);
    fprintf(text.file, "table inet %s {\n%s", table, has_owner_flag ? "flags owner\n" : "");
    for (size_t i = 0; i < list->count; i++) {
        write_set(text.file, &list->items[i], i, AF_INET);
        write_set(text.file, &list->items[i], i, AF_INET6);
        write_check_chain(text.file, i);
    }
    fprintf(text.file, "chain arrive {\n type filter hook prerouting priority %d\n", priority);
    for (size_t i = 0; i < list->count; i++)
        write_vip_jumps(text.file, &list->items[i], i);
    fprintf(text.file, "}\nchain deliver {\n type filter hook input priority %d\n", priority);
    for (size_t i = 0; i < list->count; i++)
        write_listener_jumps(text.file, &list->items[i], i);
    fputs("}\n}\n", text.file);
    return net_string_builder_finish(&text);
}
