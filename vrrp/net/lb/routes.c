/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/routes.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>

#include <netlink/attr.h>
#include <netlink/msg.h>

#include "vrrp/net/address/route.h"
#include "vrrp/net/netlink/netlink.h"

/* ID of the private routing table; no other program uses this number. */
#define ROUTING_TABLE_ID     NET_ADDRESS_TAG_METRIC
#define POLICY_RULE_PRIORITY 1
#define LOOPBACK_IFINDEX     1 /* lo has this index in every network namespace. */

/*
 * systemd-networkd removes rules and routes that it did not create, except those with this
 * protocol.
 */
#define ROUTE_PROTOCOL RTPROT_KERNEL

static bool put_port_selector(struct nl_msg *message,
                              const struct net_lb_desired_state *desired_state)
{
    const struct fib_rule_port_range ports = {desired_state->port, desired_state->port};

    return nla_put_string(message, FRA_IIFNAME, desired_state->interface) == 0 &&
           nla_put_u8(message, FRA_IP_PROTO, IPPROTO_TCP) == 0 &&
           nla_put(message, FRA_DPORT_RANGE, sizeof(ports), &ports) == 0;
}

static bool put_mark_selector(struct nl_msg *message)
{
    return nla_put_u32(message, FRA_FWMARK, NET_LB_FWMARK_DELIVER_LOCALLY) == 0 &&
           nla_put_u32(message, FRA_FWMASK, NET_LB_FWMARK_MASK) == 0;
}

/* Adds the rule for the port of `desired_state` or, if that is NULL, the rule for the mark. */
static int add_policy_rule(struct nl_sock *socket, uint8_t family,
                           const struct net_lb_desired_state *desired_state)
{
    struct fib_rule_hdr header = {.family = family, .action = FR_ACT_TO_TBL};
    struct nl_msg *message =
        net_netlink_new_request(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, &header, sizeof(header));
    const bool is_complete =
        message != NULL && nla_put_u32(message, FRA_PRIORITY, POLICY_RULE_PRIORITY) == 0 &&
        nla_put_u32(message, FRA_TABLE, ROUTING_TABLE_ID) == 0 &&
        nla_put_u8(message, FRA_PROTOCOL, ROUTE_PROTOCOL) == 0 &&
        (desired_state ? put_port_selector(message, desired_state) : put_mark_selector(message));

    return net_netlink_send_and_wait(socket, message, is_complete);
}

static int send_route_request(struct nl_sock *socket, int type, const struct address *address,
                              uint32_t table)
{
    const size_t length = address_size_bytes(address);
    struct rtmsg header = {.rtm_family = address->family,
                           .rtm_dst_len = (uint8_t)(8 * length),
                           .rtm_protocol = ROUTE_PROTOCOL,
                           .rtm_scope = RT_SCOPE_HOST,
                           .rtm_type = RTN_LOCAL};
    struct nl_msg *message = net_netlink_new_request(
        type, type == RTM_NEWROUTE ? NLM_F_CREATE | NLM_F_EXCL : 0, &header, sizeof(header));
    const bool is_complete = message != NULL &&
                             nla_put(message, RTA_DST, (int)length, address->bytes) == 0 &&
                             nla_put_u32(message, RTA_OIF, LOOPBACK_IFINDEX) == 0 &&
                             nla_put_u32(message, RTA_TABLE, table) == 0;

    return net_netlink_send_and_wait(socket, message, is_complete);
}

/*
 * Adds or removes the virtual address on lo. It lacks the metric and protocol number of regha's
 * other addresses, because the address reconciler would then remove it. The label "lo:regha"
 * identifies it for operators.
 */
static int send_loopback_address_request(struct nl_sock *socket, int type,
                                         const struct address *address, uint32_t lifetime_s)
{
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = lifetime_s, .ifa_valid = lifetime_s};
    struct ifaddrmsg header = {.ifa_family = AF_INET,
                               .ifa_prefixlen = 32,
                               .ifa_scope = RT_SCOPE_HOST,
                               .ifa_index = LOOPBACK_IFINDEX};
    struct nl_msg *message = net_netlink_new_request(
        type, type == RTM_NEWADDR ? NLM_F_CREATE | NLM_F_REPLACE : 0, &header, sizeof(header));
    const bool is_complete = message != NULL &&
                             nla_put(message, IFA_LOCAL, ADDRESS_IPV4_BYTES, address->bytes) == 0 &&
                             nla_put_string(message, IFA_LABEL, "lo:regha") == 0 &&
                             nla_put(message, IFA_CACHEINFO, sizeof(lifetime), &lifetime) == 0;

    return net_netlink_send_and_wait(socket, message, is_complete);
}

static int ignore_errno(int r, int ignored_errno)
{
    return r == -ignored_errno ? 0 : r;
}

static int install_address_route(struct nl_sock *socket, const struct address *address)
{
    int r =
        ignore_errno(send_route_request(socket, RTM_NEWROUTE, address, ROUTING_TABLE_ID), EEXIST);

    if (r < 0 || address->family != AF_INET)
        return r;
    r = send_loopback_address_request(socket, RTM_NEWADDR, address, NET_LB_RULES_LIFETIME_S);
    return r < 0 ? r
                 : ignore_errno(send_route_request(socket, RTM_DELROUTE, address, RT_TABLE_LOCAL),
                                ESRCH);
}

/*
 * The policy rules are added first: without any policy rule, the kernel rejects packets whose
 * source address is on lo.
 */
int net_lb_routes_install(struct nl_sock *socket, const struct net_lb_desired_state *desired_state,
                          bool has_nft_rules)
{
    const uint8_t family = desired_state->addresses[0].family;
    int r = ignore_errno(add_policy_rule(socket, family, NULL), EEXIST);

    if (r == 0 && has_nft_rules)
        r = ignore_errno(add_policy_rule(socket, family, desired_state), EEXIST);
    for (size_t i = 0; i < desired_state->address_count && r == 0; i++)
        r = install_address_route(socket, &desired_state->addresses[i]);
    return r;
}

/* State of a scan that removes unused routes and policy rules. */
struct cleanup {
    struct nl_sock *socket;
    const struct net_lb_port_binding *bindings;
    size_t count;
};

static void remove_route_if_unused(void *owner, struct nlmsghdr *message)
{
    const struct cleanup *cleanup = owner;
    const struct rtmsg *route = nlmsg_data(message);
    const struct nlattr *destination = nlmsg_find_attr(message, sizeof(*route), RTA_DST);
    struct address address = {.family = route->rtm_family};

    if (destination == NULL || nla_len(destination) != (int)address_size_bytes(&address))
        return;
    address = address_from_bytes(address.family, nla_data(destination));
    for (size_t i = 0; i < cleanup->count; i++) {
        const struct net_lb_desired_state *desired_state = &cleanup->bindings[i].desired_state;

        if (net_lb_desired_state_has_endpoint(desired_state, &address, desired_state->port))
            return;
    }
    if (send_route_request(cleanup->socket, RTM_DELROUTE, &address, ROUTING_TABLE_ID) == 0 &&
        address.family == AF_INET)
        (void)send_loopback_address_request(cleanup->socket, RTM_DELADDR, &address, 0);
}

static bool does_port_need_rule(const struct net_lb_desired_state *desired_state,
                                struct nlattr *const attributes[])
{
    struct fib_rule_port_range ports = {0};

    if (attributes[FRA_FWMARK] != NULL)
        return nla_get_u32(attributes[FRA_FWMARK]) == NET_LB_FWMARK_DELIVER_LOCALLY;
    (void)nla_memcpy(&ports, attributes[FRA_DPORT_RANGE], sizeof(ports));
    return ports.start == desired_state->port && attributes[FRA_IIFNAME] != NULL &&
           nla_strcmp(attributes[FRA_IIFNAME], desired_state->interface) == 0;
}

/* The dump message of a rule is reused as the request that removes it. */
static void remove_rule_if_unused(void *owner, struct nlmsghdr *message)
{
    const struct cleanup *cleanup = owner;
    const struct fib_rule_hdr *header = nlmsg_data(message);
    struct nlattr *attributes[FRA_MAX + 1];

    if (message->nlmsg_type != RTM_NEWRULE ||
        nlmsg_parse(message, sizeof(*header), attributes, FRA_MAX, NULL) < 0 ||
        attributes[FRA_TABLE] == NULL || nla_get_u32(attributes[FRA_TABLE]) != ROUTING_TABLE_ID)
        return;
    for (size_t i = 0; i < cleanup->count; i++)
        if (cleanup->bindings[i].desired_state.addresses[0].family == header->family &&
            does_port_need_rule(&cleanup->bindings[i].desired_state, attributes))
            return;
    (void)net_netlink_send_and_wait(
        cleanup->socket,
        net_netlink_new_request(RTM_DELRULE, 0, header, (size_t)nlmsg_datalen(message)), true);
}

void net_lb_routes_remove_unused(struct nl_sock *socket, const struct net_lb_port_binding *bindings,
                                 size_t count)
{
    static const struct net_route_filter filters[] = {
        {AF_INET, ROUTE_PROTOCOL, ROUTING_TABLE_ID},
        {AF_INET6, ROUTE_PROTOCOL, ROUTING_TABLE_ID},
    };
    const struct fib_rule_hdr header = {.family = AF_UNSPEC};
    struct cleanup cleanup = {socket, bindings, count};

    for (size_t i = 0; i < ARRAY_SIZE(filters); i++)
        net_route_for_each(&filters[i], remove_route_if_unused, &cleanup);
    (void)net_netlink_dump(
        net_netlink_new_request(RTM_GETRULE, NLM_F_DUMP, &header, sizeof(header)), false,
        remove_rule_if_unused, &cleanup);
}
