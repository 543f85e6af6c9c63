/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/announce - sends gratuitous ARP packets and unsolicited Neighbor Advertisements.
 *
 * These announcements make neighbours and switches update their caches when an address moves (RFC
 * 9568 section 6.4.2). After a failover, clients cannot reach the address until the first one is
 * sent. Each address has its own rate-limited schedule. Up to 64 Ethernet frames are sent per
 * system call.
 *
 * - addresses.c starts an address's schedule once the kernel has added it. It calls
 *   net_announce_send_initial() after each batch of added addresses, and
 *   net_announce_send_all_due() when all are present or its timer expires.
 * - The schedules of all addresses on an interface restart when it comes up, changes its MAC
 *   address or becomes an IPv6 router.
 * - regha-vrrp requests more announcements through counters in struct net_address_desired_state,
 *   when it has seen another Active router or another host has claimed an address.
 *
 * An address that is absent, or whose interface is down, is never announced. The socket is
 * send-only. Source: packet(7).
 */
#ifndef VRRP_NET_ADDRESS_ANNOUNCE_H
#define VRRP_NET_ADDRESS_ANNOUNCE_H

#include "base/err.h"
#include "base/log.h"
#include "vrrp/net/address/state.h"

struct net_announcer {
    int fd;
    struct log_limit failure_log_limit;
};

int net_announce_open(struct net_announcer *announcer, struct err *err);

/* Restarts the announcement schedules of all virtual routers on an interface. */
void net_announce_restart_on_interface(struct net_state *state, const char *interface,
                                       struct monotime now);

/*
 * Restarts the announcement schedules that regha-vrrp requested in its last update, and those of
 * addresses that regha-net adopted after a restart.
 */
void net_announce_restart_requested_schedules(struct net_state *state, struct monotime now);

/*
 * Sends the initial announcement of each address that is due for one, but no repeats. Returns the
 * time at which it must be called again.
 */
struct monotime net_announce_send_initial(struct net_announcer *announcer, struct net_state *state,
                                          struct monotime now);
/*
 * Sends all announcements that are due, initial announcements before repeats. Returns the time at
 * which it must be called again.
 */
struct monotime net_announce_send_all_due(struct net_announcer *announcer, struct net_state *state,
                                          struct monotime now);

#endif
