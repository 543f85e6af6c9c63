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

/* Returns 0 if the attribute is absent or too short. */
static uint32_t read_u32(const struct nlattr *attribute)
{
    return attribute != NULL && nla_len(attribute) >= (int)sizeof(uint32_t) ? nla_get_u32(attribute)
                                                                            : 0;
}

/* Returns the attribute `type` within `parent`; NULL if either is absent. */
static struct nlattr *find_nested(const struct nlattr *parent, int type)
{
    return parent != NULL ? nla_find(nla_data(parent), nla_len(parent), type) : NULL;
}

/* Returns one element of a family's array of sysctls, or 0 if the array lacks it. */
static uint32_t read_sysctl(const struct nlattr *sysctls_attr, size_t index)
{
    uint32_t value = 0;

    if (sysctls_attr != NULL && (size_t)nla_len(sysctls_attr) >= (index + 1) * sizeof(value))
        memcpy(&value, (const char *)nla_data(sysctls_attr) + index * sizeof(value), sizeof(value));
    return value;
}

/* Every link event carries the sysctls, ordered by their numbers. Those of IPv4 start at 1. */
static void read_sysctls(const struct nlattr *af_spec_attr, struct net_link_info *link)
{
    const struct nlattr *ipv4_attr =
        find_nested(find_nested(af_spec_attr, AF_INET), IFLA_INET_CONF);
    const struct nlattr *ipv6_attr =
        find_nested(find_nested(af_spec_attr, AF_INET6), IFLA_INET6_CONF);

    link->sysctls.arp_ignore = read_sysctl(ipv4_attr, IPV4_DEVCONF_ARP_IGNORE - 1);
    link->sysctls.arp_announce = read_sysctl(ipv4_attr, IPV4_DEVCONF_ARP_ANNOUNCE - 1);
    link->sysctls.rp_filter = read_sysctl(ipv4_attr, IPV4_DEVCONF_RP_FILTER - 1);
    link->is_ipv6_router = read_sysctl(ipv6_attr, DEVCONF_FORWARDING) != 0;
}

static uint32_t read_macvlan_mode(const struct nlattr *link_info_attr)
{
    const struct nlattr *kind_attr = find_nested(link_info_attr, IFLA_INFO_KIND);

    if (kind_attr == NULL || nla_strcmp(kind_attr, "macvlan") != 0)
        return 0;
    return read_u32(find_nested(find_nested(link_info_attr, IFLA_INFO_DATA), IFLA_MACVLAN_MODE));
}

/* Handles RTM_NEWNETCONF, the event that reports a change of the `forwarding` sysctl. */
static void handle_forwarding_change(struct net_observer *observer, struct nlmsghdr *message)
{
    struct nlattr *attributes[NETCONFA_FORWARDING + 1];

    if (nlmsg_parse(message, sizeof(struct netconfmsg), attributes, NETCONFA_FORWARDING, NULL) < 0)
        return;
    const struct netconfmsg *header = nlmsg_data(message);
    if (header->ncm_family == AF_INET6 && attributes[NETCONFA_FORWARDING] != NULL)
        observer->params.on_ipv6_forwarding_change(observer->params.owner,
                                                   read_u32(attributes[NETCONFA_IFINDEX]),
                                                   read_u32(attributes[NETCONFA_FORWARDING]) != 0);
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
    link.mtu = read_u32(attributes[IFLA_MTU]);
    if (attributes[IFLA_ADDRESS] != NULL && nla_len(attributes[IFLA_ADDRESS]) == sizeof(link.mac))
        memcpy(link.mac, nla_data(attributes[IFLA_ADDRESS]), sizeof(link.mac));
    link.is_admin_up = (header->ifi_flags & IFF_UP) != 0;
    link.parent_ifindex = read_u32(attributes[IFLA_LINK]);
    link.uses_arp = header->ifi_type == ARPHRD_ETHER && (header->ifi_flags & IFF_NOARP) == 0 &&
                    attributes[IFLA_MASTER] == NULL;
    link.macvlan_mode = read_macvlan_mode(attributes[IFLA_LINKINFO]);
    read_sysctls(attributes[IFLA_AF_SPEC], &link);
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
    const struct nlattr *protocol_attr = attributes[IFA_PROTO];

    return read_u32(attributes[IFA_RT_PRIORITY]) == NET_ADDRESS_TAG_METRIC ||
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
    const uint32_t flags = header->ifa_flags | read_u32(attributes[IFA_FLAGS]);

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

static int read_links_and_addresses(struct net_observer *observer)
{
    const struct ifinfomsg link_header = {.ifi_family = AF_UNSPEC};
    const struct ifaddrmsg address_header = {.ifa_family = AF_UNSPEC};
    struct nl_msg *message =
        net_netlink_new_request(RTM_GETLINK, NLM_F_DUMP, &link_header, sizeof(link_header));

    /* If this fails, the dump only includes needless statistics. */
    if (message != NULL)
        (void)nla_put_u32(message, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    observer->params.on_dump_begin(observer->params.owner);
    int r = net_netlink_dump(message, false, handle_event, observer);
    if (r < 0)
        return r;
    message =
        net_netlink_new_request(RTM_GETADDR, NLM_F_DUMP, &address_header, sizeof(address_header));
    r = net_netlink_dump(message, false, handle_event, observer);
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
                "cannot list the IP addresses of this host, retrying", "error=\"%s\"",
                strerror(-r));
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
        log_warning("netlink events were lost, rereading interfaces and addresses", "");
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
        .fd = nl_socket_get_fd(observer->socket),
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
