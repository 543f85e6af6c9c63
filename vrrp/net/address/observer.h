/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/observer - reads the kernel's links and addresses at startup and whenever they change.
 *
 * If netlink events are lost, everything is dumped again. The kernel queues the events that a
 * request causes before its reply. A caller that has the reply and then reads all events therefore
 * has the current state. The exception is a new IPv6 address, whose event may arrive later.
 */
#ifndef VRRP_NET_ADDRESS_OBSERVER_H
#define VRRP_NET_ADDRESS_OBSERVER_H

#include <net/if.h>

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/net/address/observed.h"
#include "vrrp/net/message.h"

/*
 * The interface's own IPv4 sysctls. The kernel also applies the values of net.ipv4.conf.all, which
 * are not included.
 */
struct net_link_sysctls {
    uint32_t arp_ignore;
    uint32_t arp_announce;
    uint32_t rp_filter;
};

struct net_link_info {
    uint32_t ifindex;
    char name[IFNAMSIZ];
    bool is_oper_up; /* Administratively up, with carrier, and not dormant (RFC 2863). */
    uint8_t mac[NET_MAC_BYTES];
    uint32_t mtu;
    bool is_admin_up;        /* Administratively up. */
    uint32_t parent_ifindex; /* Index of the underlying interface; 0 if none. */
    uint32_t macvlan_mode;   /* MACVLAN_MODE_*; 0 if the link is not a macvlan. */
    /* The interface handles ARP itself: it is Ethernet and not enslaved to another interface. */
    bool uses_arp;
    struct net_link_sysctls sysctls;
    /*
     * The interface forwards IPv6, so its Neighbor Advertisements must have the Router flag (RFC
     * 4861 section 6.2.1).
     */
    bool is_ipv6_router;
};

struct net_observer;

struct net_observer_params {
    void *owner;
    void (*on_link_change)(void *owner, const struct net_link_info *link, bool is_removed);
    /* Called when IPv6 forwarding on an interface is enabled or disabled. */
    void (*on_ipv6_forwarding_change)(void *owner, uint32_t ifindex, bool is_forwarding);
    void (*on_address_change)(void *owner, const struct net_observed_address *entry,
                              bool is_removed);
    /*
     * Called before and after a full netlink dump, whose entries arrive through the callbacks
     * above. A link or address that is missing from the dump no longer exists.
     */
    void (*on_dump_begin)(void *owner);
    void (*on_dump_end)(void *owner);
    /* Called from the event loop after all queued netlink events have been read. */
    void (*on_all_events_read)(void *owner, struct monotime now);
};

/* Subscribes to events and reads the first dump. */
int net_observer_open(struct loop *loop, const struct net_observer_params *params,
                      struct monotime now, struct net_observer **ret_observer, struct err *err);
void net_observer_close(struct net_observer *observer); /* Accepts NULL. */

/*
 * Reads the queued netlink events without calling on_all_events_read(). Returns whether there were
 * any.
 */
bool net_observer_read_events(struct net_observer *observer, struct monotime now);

/* Reads all links and addresses from the kernel again. A failure is retried automatically. */
void net_observer_resync(struct net_observer *observer, struct monotime now);

#endif
