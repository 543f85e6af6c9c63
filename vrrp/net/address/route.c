/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/route.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include "vrrp/net/message.h"
#include "vrrp/net/netlink/netlink.h"

/*
 * Maximum number of dumps when purging routes. One dump finds all routes unless another program
 * changes the table concurrently.
 */
#define ROUTE_REMOVAL_ATTEMPTS_MAX 3

static const struct rtmsg local_route_header = {
    .rtm_family = AF_INET,
    .rtm_dst_len = 32,
    .rtm_table = RT_TABLE_LOCAL,
    .rtm_protocol = NET_ADDRESS_TAG_PROTOCOL,
    .rtm_scope = RT_SCOPE_HOST,
    .rtm_type = RTN_LOCAL,
};

/*
 * NLM_F_APPEND lets the route coexist with the kernel's own local route if the address already
 * exists.
 */
int net_route_build_request(struct nl_msg *message, const struct net_address_change *change,
                            uint32_t sequence, uint32_t netlink_port_id)
{
    const bool is_add = change->kind == NET_CHANGE_ADD_PLACEHOLDER_ROUTE;
    const int flags = NLM_F_REQUEST | (sequence != 0 ? NLM_F_ACK : 0) |
                      (is_add ? NLM_F_CREATE | NLM_F_APPEND : 0);
    const int length = (int)address_size_bytes(&change->address);

    if (nlmsg_put(message, netlink_port_id, sequence, is_add ? RTM_NEWROUTE : RTM_DELROUTE,
                  sizeof(local_route_header), flags) == NULL)
        return -EMSGSIZE;
    memcpy(nlmsg_data(nlmsg_hdr(message)), &local_route_header, sizeof(local_route_header));
    if (nla_put(message, RTA_DST, length, change->address.bytes) < 0 ||
        nla_put(message, RTA_PREFSRC, length, change->address.bytes) < 0 ||
        nla_put_u32(message, RTA_OIF, change->ifindex) < 0)
        return -EMSGSIZE;
    return 0;
}

/* State of a route dump in progress. */
struct route_dump {
    const struct net_route_filter *filter;
    void (*callback)(void *owner, struct nlmsghdr *message);
    void *owner;
    bool is_done;
};

static void handle_dump_message(void *owner, struct nlmsghdr *message)
{
    struct route_dump *route_dump = owner;
    const struct rtmsg *route = nlmsg_data(message);

    route_dump->is_done |= message->nlmsg_type == NLMSG_DONE || message->nlmsg_type == NLMSG_ERROR;
    if (message->nlmsg_type == RTM_NEWROUTE && nlmsg_datalen(message) >= (int)sizeof(*route) &&
        route->rtm_family == route_dump->filter->family &&
        route->rtm_protocol == route_dump->filter->protocol && route->rtm_type == RTN_LOCAL)
        route_dump->callback(route_dump->owner, message);
}

/* Requests a route dump that the kernel filters, because a host may have a million other routes. */
static int request_dump(struct nl_sock *dump_socket, const struct net_route_filter *filter)
{
    struct rtmsg filter_header = {
        .rtm_family = filter->family, .rtm_protocol = filter->protocol, .rtm_type = RTN_LOCAL};
    struct nl_msg *message =
        net_netlink_new_request(RTM_GETROUTE, NLM_F_DUMP, &filter_header, sizeof(filter_header));
    const int fd = nl_socket_get_fd(dump_socket), enable = 1;
    const bool is_sent =
        message != NULL && nla_put_u32(message, RTA_TABLE, filter->table) == 0 &&
        setsockopt(fd, SOL_NETLINK, NETLINK_GET_STRICT_CHK, &enable, sizeof(enable)) == 0 &&
        nl_send_auto(dump_socket, message) >= 0;

    nlmsg_free(message);
    return is_sent ? 0 : -EIO;
}

int net_route_for_each(const struct net_route_filter *filter,
                       void (*callback)(void *owner, struct nlmsghdr *message), void *owner)
{
    struct route_dump route_dump = {filter, callback, owner, false};
    struct err err;
    struct nl_sock *dump_socket =
        net_netlink_open(NETLINK_ROUTE, 4 * NET_NETLINK_DATAGRAM_BYTES, &err);
    int r = dump_socket == NULL ? -EIO : request_dump(dump_socket, filter);

    while (r >= 0 && !route_dump.is_done)
        r = net_netlink_receive(dump_socket, handle_dump_message, &route_dump);
    net_netlink_close(dump_socket);
    return r < 0 ? r : 0;
}

struct route_removal_state {
    struct nl_sock *removal_socket;
    int removed_count;
};

/* The dump message of a route is reused as the request that removes it. */
static void remove_route(void *owner, struct nlmsghdr *message)
{
    struct route_removal_state *route_removal_state = owner;

    message->nlmsg_type = RTM_DELROUTE;
    message->nlmsg_flags = NLM_F_REQUEST;
    message->nlmsg_seq = 0;
    route_removal_state->removed_count +=
        nl_sendto(route_removal_state->removal_socket, message, message->nlmsg_len) > 0;
}

/* Returns the number of routes removed. */
static int dump_and_remove_placeholder_routes(struct nl_sock *removal_socket)
{
    static const struct net_route_filter regha_route_filter = {AF_INET, NET_ADDRESS_TAG_PROTOCOL,
                                                               RT_TABLE_LOCAL};
    struct route_removal_state route_removal_state = {.removal_socket = removal_socket};
    const int r = net_route_for_each(&regha_route_filter, remove_route, &route_removal_state);

    return r < 0 ? r : route_removal_state.removed_count;
}

int net_route_remove_placeholder_routes(void)
{
    struct err err;
    struct nl_sock *removal_socket =
        net_netlink_open(NETLINK_ROUTE, NET_NETLINK_DATAGRAM_BYTES, &err);
    int removed_count = 0;
    int found_count = 1;

    if (removal_socket == NULL)
        return -EIO;
    for (int attempt = 0; attempt < ROUTE_REMOVAL_ATTEMPTS_MAX && found_count > 0; attempt++) {
        found_count = dump_and_remove_placeholder_routes(removal_socket);
        removed_count += found_count > 0 ? found_count : 0;
    }
    net_netlink_close(removal_socket);
    return found_count < 0 ? found_count : removed_count;
}
