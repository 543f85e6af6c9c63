/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/link_request.h"

#include <errno.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include "vrrp/kernel/netlink.h"

#define RECEIVE_BYTES (64 * 1024)
#define ROUTE_METRIC  1024 /* the kernel gives its own 256 */

struct kernel_link_request {
    struct nl_sock *socket;
};

int kernel_link_request_open(struct kernel_link_request **ret_ask, struct err *err)
{
    struct kernel_link_request *ask = calloc(1, sizeof(*ask));

    if (ask == NULL)
        return err_set(err, ENOMEM, "no memory for requests to the kernel");
    ask->socket = kernel_netlink_open(NETLINK_ROUTE, RECEIVE_BYTES, err);
    if (ask->socket == NULL) {
        free(ask);
        return -EIO;
    }
    *ret_ask = ask;
    return 0;
}

void kernel_link_request_close(struct kernel_link_request *ask)
{
    if (ask == NULL)
        return;
    kernel_netlink_close(ask->socket);
    free(ask);
}

static struct nl_msg *begin(int type, int flags, const struct ifinfomsg *header)
{
    return kernel_netlink_begin(type, flags, header, sizeof(*header));
}

static bool put_kind(struct nl_msg *message)
{
    struct nlattr *info = nla_nest_start(message, IFLA_LINKINFO);

    if (info == NULL || nla_put_string(message, IFLA_INFO_KIND, "macvlan") < 0)
        return false;
    struct nlattr *data = nla_nest_start(message, IFLA_INFO_DATA);
    if (data == NULL || nla_put_u32(message, IFLA_MACVLAN_MODE, MACVLAN_MODE_VEPA) < 0)
        return false;
    nla_nest_end(message, data);
    nla_nest_end(message, info);
    return true;
}

int kernel_link_request_make(struct kernel_link_request *ask,
                             const struct kernel_link_request_device *device)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC};
    struct nl_msg *message = begin(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &header);
    const bool whole = message != NULL && nla_put_string(message, IFLA_IFNAME, device->name) == 0 &&
                       nla_put_u32(message, IFLA_LINK, device->parent) == 0 &&
                       nla_put(message, IFLA_ADDRESS, sizeof(device->mac), device->mac) == 0 &&
                       put_kind(message);

    return kernel_netlink_ask(ask->socket, message, whole);
}

int kernel_link_request_up(struct kernel_link_request *ask, uint32_t index)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC,
                                     .ifi_index = (int)index,
                                     .ifi_flags = IFF_UP,
                                     .ifi_change = IFF_UP};

    return kernel_netlink_ask(ask->socket, begin(RTM_SETLINK, 0, &header), true);
}

int kernel_link_request_remove(struct kernel_link_request *ask, uint32_t index)
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC, .ifi_index = (int)index};

    return kernel_netlink_ask(ask->socket, begin(RTM_DELLINK, 0, &header), true);
}

/* Begin a change of settings of one address family. */
static struct nl_msg *begin_family(uint32_t index, int family, struct nlattr *nests[2])
{
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC, .ifi_index = (int)index};
    struct nl_msg *message = begin(RTM_SETLINK, 0, &header);

    if (message == NULL)
        return NULL;
    nests[0] = nla_nest_start(message, IFLA_AF_SPEC);
    nests[1] = nests[0] != NULL ? nla_nest_start(message, family) : NULL;
    if (nests[1] != NULL)
        return message;
    nlmsg_free(message);
    return NULL;
}

static void end_family(struct nl_msg *message, struct nlattr *nests[2])
{
    nla_nest_end(message, nests[1]);
    nla_nest_end(message, nests[0]);
}

static bool put_sysctls(struct nl_msg *message, const struct kernel_observe_sysctls *sysctls)
{
    struct nlattr *values = nla_nest_start(message, IFLA_INET_CONF);

    if (values == NULL || nla_put_u32(message, IPV4_DEVCONF_ARP_IGNORE, sysctls->arp_ignore) < 0 ||
        nla_put_u32(message, IPV4_DEVCONF_ARP_ANNOUNCE, sysctls->arp_announce) < 0)
        return false;
    if (sysctls->rp_filter != 0 &&
        nla_put_u32(message, IPV4_DEVCONF_RP_FILTER, sysctls->rp_filter) < 0)
        return false;
    nla_nest_end(message, values);
    return true;
}

int kernel_link_request_sysctls(struct kernel_link_request *ask, uint32_t index,
                                const struct kernel_observe_sysctls *sysctls)
{
    struct nlattr *nests[2];
    struct nl_msg *message = begin_family(index, AF_INET, nests);
    const bool whole = message != NULL && put_sysctls(message, sysctls);

    if (whole)
        end_family(message, nests);
    return kernel_netlink_ask(ask->socket, message, whole);
}

int kernel_link_request_no_addresses(struct kernel_link_request *ask, uint32_t index)
{
    struct nlattr *nests[2];
    struct nl_msg *message = begin_family(index, AF_INET6, nests);
    const bool whole = message != NULL &&
                       nla_put_u8(message, IFLA_INET6_ADDR_GEN_MODE, IN6_ADDR_GEN_MODE_NONE) == 0;

    if (whole)
        end_family(message, nests);
    return kernel_netlink_ask(ask->socket, message, whole);
}

/*
 * Without this route the device could not answer neighbours by their link-local addresses. The kernel
 * removes it with the device, and when that goes down. Its metric is above that of the interface's own
 * route. Only NLM_F_CREATE: NLM_F_REPLACE would take the route of another device.
 */
int kernel_link_request_route(struct kernel_link_request *ask, uint32_t index)
{
    static const uint8_t link_local[16] = {0xfe, 0x80};
    struct rtmsg header = {.rtm_family = AF_INET6,
                           .rtm_dst_len = 64,
                           .rtm_table = RT_TABLE_MAIN,
                           .rtm_protocol = RTPROT_KERNEL,
                           .rtm_scope = RT_SCOPE_UNIVERSE,
                           .rtm_type = RTN_UNICAST};
    struct nl_msg *message =
        nlmsg_alloc_simple(RTM_NEWROUTE, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE);
    const bool whole = message != NULL &&
                       nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO) == 0 &&
                       nla_put(message, RTA_DST, sizeof(link_local), link_local) == 0 &&
                       nla_put_u32(message, RTA_OIF, index) == 0 &&
                       nla_put_u32(message, RTA_PRIORITY, ROUTE_METRIC) == 0;
    const int failed = kernel_netlink_ask(ask->socket, message, whole);

    return failed == -EEXIST ? 0 : failed;
}
