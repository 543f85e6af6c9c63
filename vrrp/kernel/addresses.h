/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * addresses - keeps the kernel's addresses as the goals want them, and announces them.
 *
 * The heart of regha-net. It owns struct kernel_state, which all files that work on it may read:
 *   - links: the interfaces, from observe;
 *   - observed: the addresses that the kernel has, from observe;
 *   - wanted: the goals of regha-vrrp, with one want, one pace of announcements and one history for each
 *     address;
 *   - reconcile: the difference between the last two.
 *
 * Goals, kernel events, answers and timers all lead to the same function, work():
 *   1. read the events of the kernel that are queued;
 *   2. macvlan: make the devices of virtual MAC addresses;
 *   3. reconcile: ask for the missing changes (address_request), up to 1,024 in one callback, and announce
 *      each batch as soon as the kernel has it;
 *   4. announce what is due (pace says when);
 *   5. guard: replace its rules if goals or interfaces have changed;
 *   6. report: send states that have changed to reghad and regha-vrrp.
 * A takeover waits for steps 1 to 4, so the guard, whose rules take libnftables milliseconds, comes after
 * them. Addresses that come or go are noted with stale_clients.
 */
#ifndef VRRP_KERNEL_ADDRESSES_H
#define VRRP_KERNEL_ADDRESSES_H

#include "base/err.h"
#include "base/log.h"
#include "base/loop.h"
#include "vrrp/kernel/address/state.h"

/* Gets each state that is sent. */
struct kernel_listener {
    void *owner;
    void (*send)(void *owner, const struct wire_layout *layout, const void *state);
};

struct kernel_report {
    struct kernel_listener listener;
    struct kernel_macs macs; /* as sent last, and the number of links.news then */
    uint32_t links_change_count;
    struct log_limit failure_log, restored_log, stray_log, send_error_log, untagged_log;
};

struct kernel_addresses;

/* For the status line of the service. */
struct kernel_addresses_summary {
    bool is_orphan; /* no sign of life from regha-vrrp */
    size_t goals;
    size_t held;      /* goals whose addresses are to be here */
    size_t addresses; /* of ours that are here */
    size_t unsettled;
};

int kernel_addresses_new(struct loop *loop, const struct kernel_listener *listener,
                         struct monotime now, struct kernel_addresses **ret_addresses,
                         struct err *err);
void kernel_addresses_free(struct kernel_addresses *addresses); /* changes nothing in the kernel */

struct kernel_state *kernel_addresses_state(struct kernel_addresses *addresses);

/* As kernel_wanted_apply(), and the work that follows. */
int kernel_addresses_set_goals(struct kernel_addresses *addresses,
                               const struct kernel_wanted_set *set, struct monotime now,
                               struct err *err);

/* A sign of life from regha-vrrp. After 3 s without one it counts as gone: see reconcile. */
void kernel_addresses_keepalive(struct kernel_addresses *addresses, struct monotime now);

/* regha-vrrp has disconnected. */
void kernel_addresses_handle_disconnect(struct kernel_addresses *addresses, struct monotime now);

/* All states as they were sent last, to this listener. */
void kernel_addresses_snapshot(struct kernel_addresses *addresses,
                               const struct kernel_listener *listener);

/* Report counters that have changed; to be called each second. */
void kernel_addresses_report_counters(struct kernel_addresses *addresses, struct monotime now);

/* An orderly end: remove all addresses of ours. Returns how many are left. */
size_t kernel_addresses_release(struct kernel_addresses *addresses, struct monotime now);

struct kernel_addresses_summary kernel_addresses_summary(const struct kernel_addresses *addresses,
                                                         struct monotime now);

#endif
