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
};

static void handle_dump_message(void *owner, struct nlmsghdr *message)
{
    struct route_dump *route_dump = owner;
    const struct rtmsg *route = nlmsg_data(message);

    if (message->nlmsg_type == RTM_NEWROUTE && nlmsg_datalen(message) >= (int)sizeof(*route) &&
        route->rtm_family == route_dump->filter->family &&
        route->rtm_protocol == route_dump->filter->protocol && route->rtm_type == RTN_LOCAL)
        route_dump->callback(route_dump->owner, message);
}

/* The kernel filters the dump, because a host may have a million other routes. */
void net_route_for_each(const struct net_route_filter *filter,
                        void (*callback)(void *owner, struct nlmsghdr *message), void *owner)
{
    const struct rtmsg header = {
        .rtm_family = filter->family, .rtm_protocol = filter->protocol, .rtm_type = RTN_LOCAL};
    struct nl_msg *message =
        net_netlink_new_request(RTM_GETROUTE, NLM_F_DUMP, &header, sizeof(header));
    struct route_dump route_dump = {filter, callback, owner};

    if (message != NULL && nla_put_u32(message, RTA_TABLE, filter->table) == 0)
        (void)net_netlink_dump(message, true, handle_dump_message, &route_dump);
    else
        nlmsg_free(message);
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

int net_route_remove_placeholder_routes(void)
{
    static const struct net_route_filter filter = {AF_INET, NET_ADDRESS_TAG_PROTOCOL,
                                                   RT_TABLE_LOCAL};
    struct err err;
    struct route_removal_state removal = {
        .removal_socket = net_netlink_open(NETLINK_ROUTE, NET_NETLINK_DATAGRAM_BYTES, &err)};
    int previous_count = -1;

    if (removal.removal_socket == NULL)
        return -EIO;
    for (int i = 0; i < ROUTE_REMOVAL_ATTEMPTS_MAX && removal.removed_count > previous_count; i++) {
        previous_count = removal.removed_count;
        net_route_for_each(&filter, remove_route, &removal);
    }
    net_netlink_close(removal.removal_socket);
    return removal.removed_count;
}
