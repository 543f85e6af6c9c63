/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * addresses - keeps the kernel's addresses in line with the goals, and announces them.
 *
 * This is the core of regha-net. It owns struct kernel_state, which the related modules may read:
 * - links: the interfaces, from observe;
 * - observed: the addresses that the kernel has, from observe;
 * - wanted: regha-vrrp's goals, with a desired state, an announcement schedule and a history per
 *   address;
 * - reconcile: the difference between observed and wanted.
 *
 * Goals, kernel events, netlink replies and timers all lead to run_pass(), which:
 *
 *     1. reads the queued kernel events;
 *     2. creates the devices for virtual MAC addresses (macvlan);
 *     3. requests the missing changes (reconcile, address/request), up to 1,024 per
 *        callback, and announces each batch as soon as the kernel has applied it;
 *     4. sends the announcements that are due (pace);
 *     5. replaces the guard's rules if goals or interfaces changed (guard);
 *     6. sends changed states to reghad and regha-vrrp (report).
 *
 * A takeover waits for steps 1 to 4, so the guard comes later: libnftables needs milliseconds for
 * its rules. Added and removed addresses are also passed to stale_clients.
 */
#ifndef VRRP_KERNEL_ADDRESSES_H
#define VRRP_KERNEL_ADDRESSES_H

#include "base/err.h"
#include "base/log.h"
#include "base/loop.h"
#include "vrrp/kernel/address/state.h"

/* Receives each state that is sent. */
struct kernel_listener {
    void *owner;
    void (*send)(void *owner, const struct wire_layout *layout, const void *state);
};

struct kernel_report {
    struct kernel_listener listener;
    /* As last sent; `links_change_count` is the links' change count at that time. */
    struct kernel_macs macs;
    uint32_t links_change_count;
    struct log_limit failure_log, restored_log, stray_log, send_error_log, untagged_log;
};

struct kernel_addresses;

/* Summary for the service's status line. */
struct kernel_addresses_summary {
    bool is_vrrp_silent; /* Keepalives from regha-vrrp have stopped. */
    size_t router_count;
    size_t active_router_count; /* Goals whose addresses this host should hold. */
    size_t address_count;       /* Number of our addresses that are present. */
    size_t unsettled_router_count;
};

int kernel_addresses_new(struct loop *loop, const struct kernel_listener *listener,
                         struct monotime now, struct kernel_addresses **ret_addresses,
                         struct err *err);
void kernel_addresses_free(struct kernel_addresses *addresses); /* Changes nothing in the kernel. */

struct kernel_state *kernel_addresses_state(struct kernel_addresses *addresses);

/* Calls kernel_wanted_apply() and schedules the resulting work. */
int kernel_addresses_set_goals(struct kernel_addresses *addresses,
                               const struct kernel_desired_set *set, struct monotime now,
                               struct err *err);

/*
 * Records a keepalive from regha-vrrp. After 3 s without one it counts as gone; see
 * address/reconcile.h.
 */
void kernel_addresses_keepalive(struct kernel_addresses *addresses, struct monotime now);

/* Call when regha-vrrp has disconnected. */
void kernel_addresses_handle_disconnect(struct kernel_addresses *addresses, struct monotime now);

/* Sends the last reported version of every state to `listener`. */
void kernel_addresses_send_snapshot(struct kernel_addresses *addresses,
                                    const struct kernel_listener *listener);

/* Reports changed counters. Call it once a second. */
void kernel_addresses_report_counters(struct kernel_addresses *addresses, struct monotime now);

/* Removes all our addresses for an orderly shutdown. Returns how many are left. */
size_t kernel_addresses_release(struct kernel_addresses *addresses, struct monotime now);

struct kernel_addresses_summary kernel_addresses_summary(const struct kernel_addresses *addresses,
                                                         struct monotime now);

#endif
