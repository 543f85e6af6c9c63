/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * observe - reads from the kernel which links and addresses there are, at start and whenever they change.
 *
 * When events were lost, everything is read again. The kernel queues the events of a request before its
 * answer: a caller that has the answer and drains the events knows the state. An exception are new IPv6
 * addresses, whose event may come later.
 */
#ifndef VRRP_KERNEL_ADDRESS_OBSERVE_H
#define VRRP_KERNEL_ADDRESS_OBSERVE_H

#include <net/if.h>

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/kernel/address/observed.h"
#include "vrrp/kernel/message.h"

/* Sysctls of IPv4, as set on the interface; the values of "all" apply, too. */
struct kernel_observe_sysctls {
    uint32_t arp_ignore;
    uint32_t arp_announce;
    uint32_t rp_filter;
};

struct kernel_observe_link {
    uint32_t ifindex;
    char name[IFNAMSIZ];
    bool up; /* administratively up and carrier (RFC 2863: not dormant either) */
    uint8_t mac[KERNEL_MAC_BYTES];
    uint32_t mtu;
    bool enabled;          /* administratively up */
    uint32_t parent;       /* the interface it is on top of; 0: none */
    uint32_t macvlan_mode; /* MACVLAN_MODE_*; 0: it is no macvlan */
    bool arp;              /* has ARP of its own: Ethernet, and no port of another interface */
    struct kernel_observe_sysctls sysctls;
    bool is_router; /* it forwards IPv6, and says so to its neighbours: RFC 4861 section 6.2.1 */
};

struct kernel_observe;

struct kernel_observe_params {
    void *owner;
    void (*link)(void *owner, const struct kernel_observe_link *link, bool gone);
    /* The interface now forwards IPv6, or no longer does. */
    void (*forwarding)(void *owner, uint32_t ifindex, bool forwards);
    void (*address)(void *owner, const struct kernel_observed_entry *entry, bool gone);
    /* A full list follows by the functions above; links and addresses that are not in it are gone. */
    void (*dump_begin)(void *owner);
    void (*dump_end)(void *owner);
    /* All events of a callback of the loop have been read. */
    void (*drained)(void *owner, struct monotime now);
};

/* Subscribe, and read the first list. */
int kernel_observe_open(struct loop *loop, const struct kernel_observe_params *params,
                        struct monotime now, struct kernel_observe **ret_observe, struct err *err);
void kernel_observe_close(struct kernel_observe *observe); /* NULL is fine */

/* Read the queued events, without calling drained(). Returns whether there were any. */
bool kernel_observe_drain(struct kernel_observe *observe, struct monotime now);

/* Read a full list. If that fails it is tried again by itself. */
void kernel_observe_resync(struct kernel_observe *observe, struct monotime now);

#endif
