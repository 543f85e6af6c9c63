/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/observer.h"

#include <errno.h>
#include <linux/if_addr.h>
#include <linux/if_arp.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/netconf.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include "base/log.h"
#include "base/os/system.h"
#include "vrrp/net/netlink/netlink.h"

/*
 * Size of the socket's receive buffer. Thousands of events can arrive at once when many addresses
 * move.
 */
#define RECEIVE_BUFFER_BYTES (8 * 1024 * 1024)
#define DUMP_RETRY_DELAY_NS  (50 * NS_PER_MS)
#define DUMP_ATTEMPTS_MAX    3

struct net_observer {
    struct net_observer_params params;
    struct loop *loop;
    struct nl_sock *socket;
    struct loop_io io;
    struct loop_timer retry_timer;
    struct log_limit failure_log_limit;
    struct monotime now; /* Time of the current callback. */
};

/* State of a link or address dump in progress. */
struct netlink_dump {
    struct net_observer *observer;
    bool is_done;
    bool was_interrupted; /* The data changed during the dump. */
    int error;
};

/* Reads the IPv6 `forwarding` sysctl, which every link event carries. */
static bool read_ipv6_forwarding(struct nlattr *af_spec_attr)
{
    struct nlattr *attrs[AF_INET6 + 1], *ipv6_attrs[IFLA_INET6_CONF + 1];
    const size_t needed_bytes = (DEVCONF_FORWARDING + 1) * sizeof(int32_t);
    int32_t sysctl_values[DEVCONF_FORWARDING + 1];

    if (af_spec_attr == NULL || nla_parse_nested(attrs, AF_INET6, af_spec_attr, NULL) < 0 ||
        attrs[AF_INET6] == NULL ||
        nla_parse_nested(ipv6_attrs, IFLA_INET6_CONF, attrs[AF_INET6], NULL) < 0 ||
        ipv6_attrs[IFLA_INET6_CONF] == NULL ||
        nla_len(ipv6_attrs[IFLA_INET6_CONF]) < (int)needed_bytes)
        return false;
    memcpy(sysctl_values, nla_data(ipv6_attrs[IFLA_INET6_CONF]), needed_bytes);
    return sysctl_values[DEVCONF_FORWARDING] != 0;
}

/* The kernel sends the IPv4 sysctls as an array ordered by their numbers, starting at 1. */
static void read_sysctls(struct nlattr *af_spec_attr, struct net_link_sysctls *sysctls)
{
    struct nlattr *attrs[AF_INET6 + 1], *ipv4_attrs[IFLA_INET_CONF + 1];
    uint32_t sysctl_values[IPV4_DEVCONF_ARP_IGNORE];

    if (af_spec_attr == NULL || nla_parse_nested(attrs, AF_INET6, af_spec_attr, NULL) < 0 ||
        attrs[AF_INET] == NULL ||
        nla_parse_nested(ipv4_attrs, IFLA_INET_CONF, attrs[AF_INET], NULL) < 0 ||
        ipv4_attrs[IFLA_INET_CONF] == NULL ||
        nla_len(ipv4_attrs[IFLA_INET_CONF]) < (int)sizeof(sysctl_values))
        return;
    memcpy(sysctl_values, nla_data(ipv4_attrs[IFLA_INET_CONF]), sizeof(sysctl_values));
    sysctls->arp_ignore = sysctl_values[IPV4_DEVCONF_ARP_IGNORE - 1];
    sysctls->arp_announce = sysctl_values[IPV4_DEVCONF_ARP_ANNOUNCE - 1];
    sysctls->rp_filter = sysctl_values[IPV4_DEVCONF_RP_FILTER - 1];
}

static uint32_t read_macvlan_mode(struct nlattr *link_info_attr)
{
    struct nlattr *attrs[IFLA_INFO_DATA + 1], *macvlan_attrs[IFLA_MACVLAN_MODE + 1];

    if (link_info_attr == NULL ||
        nla_parse_nested(attrs, IFLA_INFO_DATA, link_info_attr, NULL) < 0 ||
        attrs[IFLA_INFO_KIND] == NULL || attrs[IFLA_INFO_DATA] == NULL ||
        nla_strcmp(attrs[IFLA_INFO_KIND], "macvlan") != 0 ||
        nla_parse_nested(macvlan_attrs, IFLA_MACVLAN_MODE, attrs[IFLA_INFO_DATA], NULL) < 0 ||
        macvlan_attrs[IFLA_MACVLAN_MODE] == NULL ||
        nla_len(macvlan_attrs[IFLA_MACVLAN_MODE]) < (int)sizeof(uint32_t))
        return 0;
    return nla_get_u32(macvlan_attrs[IFLA_MACVLAN_MODE]);
}

/* Handles RTM_NEWNETCONF, the event that reports a change of the `forwarding` sysctl. */
static void handle_forwarding_change(struct net_observer *observer, struct nlmsghdr *message)
{
    struct nlattr *attributes[NETCONFA_FORWARDING + 1];

    if (nlmsg_parse(message, sizeof(struct netconfmsg), attributes, NETCONFA_FORWARDING, NULL) < 0)
        return;
    const struct netconfmsg *header = nlmsg_data(message);
    if (header->ncm_family != AF_INET6 || attributes[NETCONFA_IFINDEX] == NULL ||
        attributes[NETCONFA_FORWARDING] == NULL ||
        nla_len(attributes[NETCONFA_IFINDEX]) < (int)sizeof(int32_t) ||
        nla_len(attributes[NETCONFA_FORWARDING]) < (int)sizeof(int32_t))
        return;
    observer->params.on_ipv6_forwarding_change(observer->params.owner,
                                               nla_get_u32(attributes[NETCONFA_IFINDEX]),
                                               nla_get_u32(attributes[NETCONFA_FORWARDING]) != 0);
}

static void handle_link_message(struct net_observer *observer, struct nlmsghdr *message)
{
    struct nlattr *attributes[IFLA_AF_SPEC + 1];
    struct net_link_info link = {0};

    if (nlmsg_parse(message, sizeof(struct ifinfomsg), attributes, IFLA_AF_SPEC, NULL) < 0)
        return;
    const struct ifinfomsg *header = nlmsg_data(message);
    /* AF_BRIDGE events describe bridge ports, not the links themselves. */
    if (header->ifi_family != AF_UNSPEC || header->ifi_index <= 0)
        return;
    link.ifindex = (uint32_t)header->ifi_index;
    link.is_oper_up = (header->ifi_flags & IFF_UP) != 0 && (header->ifi_flags & IFF_RUNNING) != 0;
    if (attributes[IFLA_IFNAME] != NULL)
        (void)nla_strlcpy(link.name, attributes[IFLA_IFNAME], sizeof(link.name));
    if (attributes[IFLA_MTU] != NULL && nla_len(attributes[IFLA_MTU]) >= (int)sizeof(uint32_t))
        link.mtu = nla_get_u32(attributes[IFLA_MTU]);
    if (attributes[IFLA_ADDRESS] != NULL && nla_len(attributes[IFLA_ADDRESS]) == sizeof(link.mac))
        memcpy(link.mac, nla_data(attributes[IFLA_ADDRESS]), sizeof(link.mac));
    link.is_admin_up = (header->ifi_flags & IFF_UP) != 0;
    if (attributes[IFLA_LINK] != NULL && nla_len(attributes[IFLA_LINK]) >= (int)sizeof(uint32_t))
        link.parent_ifindex = nla_get_u32(attributes[IFLA_LINK]);
    link.uses_arp = header->ifi_type == ARPHRD_ETHER && (header->ifi_flags & IFF_NOARP) == 0 &&
                    attributes[IFLA_MASTER] == NULL;
    link.macvlan_mode = read_macvlan_mode(attributes[IFLA_LINKINFO]);
    read_sysctls(attributes[IFLA_AF_SPEC], &link.sysctls);
    link.is_ipv6_router = read_ipv6_forwarding(attributes[IFLA_AF_SPEC]);
    observer->params.on_link_change(observer->params.owner, &link,
                                    message->nlmsg_type == RTM_DELLINK);
}

/* IFA_LOCAL is this host's address; an IPv6 address without a peer has only IFA_ADDRESS. */
static bool read_address(struct nlattr *const attributes[], struct address *address)
{
    const struct nlattr *attribute =
        attributes[IFA_LOCAL] != NULL ? attributes[IFA_LOCAL] : attributes[IFA_ADDRESS];

    if (attribute == NULL || nla_len(attribute) != (int)address_size_bytes(address))
        return false;
    memcpy(address->bytes, nla_data(attribute), address_size_bytes(address));
    return true;
}

static bool is_added_by_regha(struct nlattr *const attributes[IFA_PROTO + 1])
{
    const struct nlattr *metric_attr = attributes[IFA_RT_PRIORITY],
                        *protocol_attr = attributes[IFA_PROTO];

    return (metric_attr != NULL && nla_len(metric_attr) >= (int)sizeof(uint32_t) &&
            nla_get_u32(metric_attr) == NET_ADDRESS_TAG_METRIC) ||
           (protocol_attr != NULL && nla_len(protocol_attr) >= 1 &&
            nla_get_u8(protocol_attr) == NET_ADDRESS_TAG_PROTOCOL);
}

static void handle_address_message(struct net_observer *observer, struct nlmsghdr *message)
{
    struct nlattr *attributes[IFA_PROTO + 1];
    struct net_observed_address entry = {.last_event_at = observer->now};

    if (nlmsg_parse(message, sizeof(struct ifaddrmsg), attributes, IFA_PROTO, NULL) < 0)
        return;
    const struct ifaddrmsg *header = nlmsg_data(message);
    uint32_t flags = header->ifa_flags;
    if (attributes[IFA_FLAGS] != NULL && nla_len(attributes[IFA_FLAGS]) >= (int)sizeof(flags))
        flags = nla_get_u32(attributes[IFA_FLAGS]);
    entry.ifindex = header->ifa_index;
    entry.address.family = header->ifa_family;
    entry.address.prefix_bits = header->ifa_prefixlen;
    entry.scope = header->ifa_scope;
    entry.is_usable_as_source = (flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) == 0;
    entry.valid_lifetime_s = UINT32_MAX;
    if (attributes[IFA_CACHEINFO] != NULL &&
        nla_len(attributes[IFA_CACHEINFO]) >= (int)sizeof(struct ifa_cacheinfo))
        entry.valid_lifetime_s =
            ((const struct ifa_cacheinfo *)nla_data(attributes[IFA_CACHEINFO]))->ifa_valid;
    entry.is_added_by_regha = is_added_by_regha(attributes);
    if (entry.ifindex == 0 || (header->ifa_family != AF_INET && header->ifa_family != AF_INET6) ||
        !read_address(attributes, &entry.address))
        return;
    observer->params.on_address_change(observer->params.owner, &entry,
                                       message->nlmsg_type == RTM_DELADDR);
}

static void handle_event(void *owner, struct nlmsghdr *message)
{
    switch (message->nlmsg_type) {
    case RTM_NEWLINK:
    case RTM_DELLINK:
        handle_link_message(owner, message);
        break;
    case RTM_NEWADDR:
    case RTM_DELADDR:
        handle_address_message(owner, message);
        break;
    case RTM_NEWNETCONF:
        handle_forwarding_change(owner, message);
        break;
    }
}

static void handle_dump_message(void *owner, struct nlmsghdr *message)
{
    struct netlink_dump *netlink_dump = owner;

    netlink_dump->was_interrupted |= (message->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
    if (message->nlmsg_type == NLMSG_DONE) {
        netlink_dump->is_done = true;
    } else if (message->nlmsg_type == NLMSG_ERROR) {
        netlink_dump->is_done = true;
        netlink_dump->error = -EIO;
    } else {
        handle_event(netlink_dump->observer, message);
    }
}

static int request_dump(struct nl_sock *socket, int type)
{
    struct nl_msg *message = nlmsg_alloc_simple(type, NLM_F_REQUEST | NLM_F_DUMP);
    const struct ifinfomsg link_header = {.ifi_family = AF_UNSPEC};
    const struct ifaddrmsg address_header = {.ifa_family = AF_UNSPEC};
    int r;

    if (message == NULL)
        return -ENOMEM;
    if (type == RTM_GETLINK) {
        struct ifinfomsg header = link_header;
        r = nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO);
        if (r == 0)
            r = nla_put_u32(message, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    } else {
        struct ifaddrmsg header = address_header;
        r = nlmsg_append(message, &header, sizeof(header), NLMSG_ALIGNTO);
    }
    if (r == 0)
        r = nl_send_auto(socket, message);
    nlmsg_free(message);
    return r < 0 ? -EIO : 0;
}

/*
 * Requests and reads a complete netlink dump. It does not block, because the kernel produces the
 * next part as soon as the previous one is read.
 */
static int read_dump(struct net_observer *observer, int type)
{
    struct netlink_dump netlink_dump = {.observer = observer};
    struct err err;
    struct nl_sock *socket = net_netlink_open(NETLINK_ROUTE, 4 * NET_NETLINK_DATAGRAM_BYTES, &err);

    if (socket == NULL)
        return -EIO;
    int r = request_dump(socket, type);
    while (r >= 0 && !netlink_dump.is_done)
        r = net_netlink_receive(socket, handle_dump_message, &netlink_dump);
    net_netlink_close(socket);
    if (r < 0)
        return r;
    return netlink_dump.was_interrupted ? -EINTR : netlink_dump.error;
}

static int read_links_and_addresses(struct net_observer *observer)
{
    int r;

    observer->params.on_dump_begin(observer->params.owner);
    r = read_dump(observer, RTM_GETLINK);
    if (r == 0)
        r = read_dump(observer, RTM_GETADDR);
    if (r == 0)
        observer->params.on_dump_end(observer->params.owner);
    return r;
}

void net_observer_resync(struct net_observer *observer, struct monotime now)
{
    int r = -EINTR;

    observer->now = now;
    for (int attempt = 0; attempt < DUMP_ATTEMPTS_MAX && r == -EINTR; attempt++)
        r = read_links_and_addresses(observer);
    if (r == 0)
        return;

    log_limited(LOG_LEVEL_WARNING, &observer->failure_log_limit, NS_PER_S, now,
                "cannot list the IP addresses of this host, retrying" LOG_ID(
                    "the kernel's addresses could not be listed, trying again"),
                "error=\"%s\"", strerror(-r));
    /* If the timer cannot be set (-ENOMEM), the next netlink event triggers another attempt. */
    (void)loop_timer_set(observer->loop, &observer->retry_timer,
                         monotime_add(now, DUMP_RETRY_DELAY_NS));
}

bool net_observer_read_events(struct net_observer *observer, struct monotime now)
{
    bool events_lost = false;
    bool had_events = false;
    int count;

    observer->now = now;
    for (;;) {
        count = net_netlink_receive(observer->socket, handle_event, observer);
        if (count < 0 && count != -ENOBUFS && count != -EINTR)
            break;
        had_events = true;
        events_lost |= count == -ENOBUFS;
    }
    if (events_lost) {
        log_warning("netlink events were lost, rereading interfaces and addresses" LOG_ID(
                        "events of the kernel were lost, everything is read again"),
                    "");
        net_observer_resync(observer, now);
    }
    return had_events;
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    struct net_observer *observer = io->owner;

    (void)events;
    if (net_observer_read_events(observer, now))
        observer->params.on_all_events_read(observer->params.owner, now);
}

static void handle_retry_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_observer *observer = timer->owner;

    net_observer_resync(observer, now);
    observer->params.on_all_events_read(observer->params.owner, now);
}

static int subscribe_to_events(struct net_observer *observer, struct err *err)
{
    observer->socket = net_netlink_open(NETLINK_ROUTE, RECEIVE_BUFFER_BYTES, err);
    if (observer->socket == NULL)
        return -EIO;
    if (nl_socket_add_memberships(observer->socket, RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR,
                                  RTNLGRP_IPV6_IFADDR, RTNLGRP_IPV6_NETCONF, 0) < 0)
        return err_set(err, EIO, "cannot subscribe to netlink events");
    observer->io = (struct loop_io){
        .name = "netlink events",
        .fd = net_netlink_fd(observer->socket),
        .handler = handle_readable,
        .owner = observer,
    };
    const int r = loop_io_start(observer->loop, &observer->io, LOOP_READ);
    if (r < 0)
        return err_set(err, -r, "cannot monitor netlink events");
    return 0;
}

int net_observer_open(struct loop *loop, const struct net_observer_params *params,
                      struct monotime now, struct net_observer **ret_observer, struct err *err)
{
    struct net_observer *observer = calloc(1, sizeof(*observer));

    if (observer == NULL)
        return err_set(err, ENOMEM, "out of memory for the netlink monitor");
    observer->params = *params;
    observer->loop = loop;
    loop_timer_init(&observer->retry_timer, "netlink list", handle_retry_timer, observer);
    const int r = subscribe_to_events(observer, err);
    if (r < 0) {
        net_observer_close(observer);
        return r;
    }
    *ret_observer = observer;
    net_observer_resync(observer, now);
    return 0;
}

void net_observer_close(struct net_observer *observer)
{
    if (observer == NULL)
        return;
    loop_timer_cancel(observer->loop, &observer->retry_timer);
    loop_io_stop(observer->loop, &observer->io);
    net_netlink_close(observer->socket);
    free(observer);
}
