/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share_routes.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>

#include <netlink/attr.h>
#include <netlink/msg.h>

#include "vrrp/kernel/message.h"
#include "vrrp/kernel/netlink.h"
#include "vrrp/kernel/route.h"

#define TABLE         KERNEL_ADDRESS_PRIORITY /* no other program uses this number */
#define RULE_PRIORITY 1
#define LOOPBACK      1 /* its index in every network namespace */

/* systemd-networkd removes rules and routes that it did not make, except those of this protocol. */
#define PROTOCOL RTPROT_KERNEL

static int ask_rule(struct nl_sock *socket, int type, uint8_t family)
{
    struct fib_rule_hdr header = {.family = family, .action = FR_ACT_TO_TBL};
    struct nl_msg *message = kernel_netlink_begin(
        type, type == RTM_NEWRULE ? NLM_F_CREATE | NLM_F_EXCL : 0, &header, sizeof(header));
    const bool whole = message != NULL && nla_put_u32(message, FRA_PRIORITY, RULE_PRIORITY) == 0 &&
                       nla_put_u32(message, FRA_FWMARK, KERNEL_SHARE_MARK_LOCAL) == 0 &&
                       nla_put_u32(message, FRA_TABLE, TABLE) == 0 &&
                       nla_put_u8(message, FRA_PROTOCOL, PROTOCOL) == 0;

    return kernel_netlink_ask(socket, message, whole);
}

static int ask_route(struct nl_sock *socket, int type, const struct address *address,
                     uint32_t table)
{
    const size_t length = address_bytes(address);
    struct rtmsg header = {.rtm_family = address->family,
                           .rtm_dst_len = (uint8_t)(8 * length),
                           .rtm_protocol = PROTOCOL,
                           .rtm_scope = RT_SCOPE_HOST,
                           .rtm_type = RTN_LOCAL};
    struct nl_msg *message = kernel_netlink_begin(
        type, type == RTM_NEWROUTE ? NLM_F_CREATE | NLM_F_EXCL : 0, &header, sizeof(header));
    const bool whole =
        message != NULL && nla_put(message, RTA_DST, (int)length, address->bytes) == 0 &&
        nla_put_u32(message, RTA_OIF, LOOPBACK) == 0 && nla_put_u32(message, RTA_TABLE, table) == 0;

    return kernel_netlink_ask(socket, message, whole);
}

/* It has none of our marks, or reconcile would remove it. The label tells people whose it is. */
static int ask_address(struct nl_sock *socket, int type, const struct address *address,
                       uint32_t valid_s)
{
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = valid_s, .ifa_valid = valid_s};
    struct ifaddrmsg header = {.ifa_family = AF_INET,
                               .ifa_prefixlen = 32,
                               .ifa_scope = RT_SCOPE_HOST,
                               .ifa_index = LOOPBACK};
    struct nl_msg *message = kernel_netlink_begin(
        type, type == RTM_NEWADDR ? NLM_F_CREATE | NLM_F_REPLACE : 0, &header, sizeof(header));
    const bool whole = message != NULL &&
                       nla_put(message, IFA_LOCAL, ADDRESS_IPV4_BYTES, address->bytes) == 0 &&
                       nla_put_string(message, IFA_LABEL, "lo:regha") == 0 &&
                       nla_put(message, IFA_CACHEINFO, sizeof(lifetime), &lifetime) == 0;

    return kernel_netlink_ask(socket, message, whole);
}

static int unless(int failed, int harmless)
{
    return failed == -harmless ? 0 : failed;
}

/* The rule comes first: without any, the kernel refuses packets from an address that lo has. */
int kernel_share_routes_put(struct nl_sock *socket, const struct address *address, uint32_t valid_s)
{
    int failed = unless(ask_rule(socket, RTM_NEWRULE, address->family), EEXIST);

    if (failed == 0)
        failed = unless(ask_route(socket, RTM_NEWROUTE, address, TABLE), EEXIST);
    if (failed < 0 || address->family != AF_INET)
        return failed;
    failed = ask_address(socket, RTM_NEWADDR, address, valid_s);
    return failed < 0 ? failed
                      : unless(ask_route(socket, RTM_DELROUTE, address, RT_TABLE_LOCAL), ESRCH);
}

/* While the table is listed. */
struct sweep {
    struct nl_sock *socket;
    bool (*is_wanted)(void *owner, const struct address *address);
    void *owner;
    size_t kept, removed;
};

/* After a failure the address ends with its lifetime, and the route is not used. */
static void sweep_route(void *owner, struct nlmsghdr *message)
{
    struct sweep *sweep = owner;
    const struct rtmsg *route = nlmsg_data(message);
    const struct nlattr *to = nlmsg_find_attr(message, sizeof(*route), RTA_DST);
    struct address address = {.family = route->rtm_family};

    if (to == NULL || nla_len(to) != (int)address_bytes(&address))
        return;
    address = address_from_bytes(address.family, nla_data(to));
    if (sweep->is_wanted(sweep->owner, &address)) {
        sweep->kept++;
        return;
    }
    if (ask_route(sweep->socket, RTM_DELROUTE, &address, TABLE) < 0)
        return;
    sweep->removed++;
    if (address.family == AF_INET)
        (void)ask_address(sweep->socket, RTM_DELADDR, &address, 0);
}

void kernel_share_routes_sweep(struct nl_sock *socket, uint8_t family,
                               bool (*is_wanted)(void *owner, const struct address *address),
                               void *owner)
{
    const struct kernel_route_filter ours = {family, PROTOCOL, TABLE};
    struct sweep sweep = {socket, is_wanted, owner, 0, 0};

    if (kernel_route_visit(&ours, sweep_route, &sweep) == 0 && sweep.kept == 0 && sweep.removed > 0)
        (void)ask_rule(socket, RTM_DELRULE, family);
}
