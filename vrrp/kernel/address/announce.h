/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * announce - sends gratuitous ARP packets and unsolicited Neighbor Advertisements.
 *
 * They have neighbours and switches change their caches when an address moves (RFC 9568 section 6.4.2), so
 * the first one of each address is what clients wait for in a takeover. When an address is due is decided
 * by pace, of which each want has one; frame writes the bytes. Up to 64 frames leave in one system call.
 *
 *   - addresses.c starts the pace of an address when the kernel has added it, and calls
 *     kernel_announce_first() after each batch of added addresses, and kernel_announce_all() when all are
 *     there or its timer ends;
 *   - all addresses of an interface begin again when it comes up, gets another MAC address or becomes an
 *     IPv6 router (kernel_announce_link());
 *   - regha-vrrp asks for more by numbers in its goals, when another Active was heard or another host
 *     claimed an address.
 * An address that is not there, or whose interface is down, is never announced. The socket receives
 * nothing. Source: packet(7).
 */
#ifndef VRRP_KERNEL_ADDRESS_ANNOUNCE_H
#define VRRP_KERNEL_ADDRESS_ANNOUNCE_H

#include "base/err.h"
#include "base/log.h"
#include "vrrp/kernel/address/state.h"

struct kernel_announce {
    int fd;
    struct log_limit failure_log;
};

int kernel_announce_open(struct kernel_announce *announce, struct err *err);
void kernel_announce_close(struct kernel_announce *announce);

/* Announce all addresses of this goal that are there, from the beginning. */
void kernel_announce_restart(struct kernel_state *state, const struct kernel_wanted_goal *goal,
                             struct monotime now);

/* The same for all goals of an interface. */
void kernel_announce_link(struct kernel_state *state, const char *interface, struct monotime now);

/* The same for goals that ask for it since the last set, and for addresses that a restart found. */
void kernel_announce_wanted(struct kernel_state *state, struct monotime now);

/* Send those first announcements that are due. Returns when the next one is. */
struct monotime kernel_announce_first(struct kernel_announce *announce, struct kernel_state *state,
                                      struct monotime now);
/* Send all that are due, first ones before repeats. Returns when the next one is. */
struct monotime kernel_announce_all(struct kernel_announce *announce, struct kernel_state *state,
                                    struct monotime now);

#endif
