/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/requester - sends the netlink requests that add, renew and remove virtual addresses.
 *
 * Each address has a lifetime, and a metric and protocol number that identify it as regha's
 * (vrrp/net/message.h). Many requests are sent in one system call. The kernel processes them
 * during the call, so the replies are queued when it returns. The call may block on the kernel's
 * RTNL lock; see main.c.
 *
 * Source: rtnetlink(7); linux/if_addr.h.
 */
#ifndef VRRP_NET_ADDRESS_REQUESTER_H
#define VRRP_NET_ADDRESS_REQUESTER_H

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/net/address/reconcile.h"

/*
 * Netlink requests per system call. The batch is small because, on a kernel without preemption,
 * other processes wait until it is done: 3 ms on an interface with thousands of addresses.
 */
#define NET_ADDRESS_REQUEST_BATCH_SIZE 32

struct net_address_requester;

struct net_address_requester_params {
    void *owner;
    /* Called with the result of one request: 0 or an errno. */
    void (*on_reply)(void *owner, const struct net_address_change *change, int error,
                     struct monotime now);
    /*
     * Called from the event loop when the last outstanding reply arrives after
     * net_address_requester_send() has returned.
     */
    void (*on_all_replies_received)(void *owner, struct monotime now);
};

int net_address_requester_open(struct loop *loop, const struct net_address_requester_params *params,
                               struct net_address_requester **ret_requester, struct err *err);
void net_address_requester_close(struct net_address_requester *requester); /* Accepts NULL. */

/*
 * Sends up to NET_ADDRESS_REQUEST_BATCH_SIZE changes; the replies usually arrive before it
 * returns. Returns the number sent, or a negative errno if none was sent (-EBUSY while replies are
 * outstanding).
 */
int net_address_requester_send(struct net_address_requester *requester,
                               const struct net_address_change *changes, size_t count,
                               struct monotime now);

/*
 * net_address_requester_pending_count() returns the number of requests that have no reply yet.
 * net_address_requester_discard_pending() forgets those requests; call it if their replies were
 * lost.
 */
size_t net_address_requester_pending_count(const struct net_address_requester *requester);
void net_address_requester_discard_pending(struct net_address_requester *requester);

#endif
