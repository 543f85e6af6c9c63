/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/reconcile - compares the desired addresses with the kernel's and computes the missing
 * changes.
 *
 * Pure: no I/O, clock or global state. It keeps no record of requests. After each event,
 * addresses.c gets the difference, applies it and passes the kernel's replies back. A lost reply, a
 * restart or another program that changes addresses therefore cannot cause lasting drift.
 *
 * Its inputs are the desired addresses (address/desired.h) and the kernel's addresses
 * (address/observed.h). regha recognizes its own addresses by their metric or protocol number
 * (vrrp/net/message.h). They also have a lifetime that is renewed, so that the kernel removes
 * them if regha dies. Without self-fencing the lifetime is the only protection, and therefore
 * shorter.
 *
 * - A desired address is added if it is absent, or replaced if another program added it. If another
 *   program removed it, it is restored immediately, at most NET_ADDRESS_ADDS_PER_SECOND_MAX
 *   times a second.
 * - If more addresses are absent than fit in one call, local routes are added as placeholders,
 *   because they are faster to add (address/route.h). Each address then replaces its route.
 * - An address of regha's that this host should not have is removed. Another program's address is
 *   kept and reported.
 * - An address of regha's that belongs to no virtual router is left over from an earlier
 *   configuration. It is kept and renewed until regha-vrrp has sent its complete desired state, and
 *   then removed.
 * - After NET_VRRP_KEEPALIVE_TIMEOUT_NS without a keepalive from regha-vrrp, nothing is changed
 *   or renewed, so the addresses expire.
 */
#ifndef VRRP_NET_ADDRESS_RECONCILE_H
#define VRRP_NET_ADDRESS_RECONCILE_H

#include "vrrp/net/address/observed.h"

/*
 * Lifetimes of virtual addresses and their renewal intervals, without and with self-fencing. The
 * kernel expires an address up to an eighth of its lifetime late, but never early.
 */
#define NET_ADDRESS_LIFETIME_S              3
#define NET_ADDRESS_RENEW_INTERVAL_NS       (1 * NS_PER_S)
#define NET_SELF_FENCING_ADDRESS_LIFETIME_S 9
#define NET_SELF_FENCING_ADDRESS_RENEWAL_NS (3 * NS_PER_S)
#define NET_VRRP_KEEPALIVE_TIMEOUT_NS       (3 * NS_PER_S)

/*
 * Returns the factor that scales the lifetime and renewal period of self-fenced addresses. To renew
 * one address the kernel walks all addresses of the interface, so a fixed period would make the CPU
 * cost quadratic.
 */
static inline uint32_t net_reconcile_lifetime_multiplier(size_t desired_address_count)
{
    return 1 + (uint32_t)(desired_address_count / 1024);
}

/* Maximum number of times per second that one address is added. */
#define NET_ADDRESS_ADDS_PER_SECOND_MAX 20
#define NET_RECONCILE_NO_INDEX          UINT32_MAX
#define NET_RECONCILE_RETRY_DELAY_NS    (100 * NS_PER_MS)

/* The desired state and history of one address of a virtual router. */
struct net_desired_address {
    uint32_t ifindex; /* 0 if the interface does not exist. */
    struct address address;
    bool should_be_present;
    bool has_self_fencing;
    /*
     * A local route, which is faster to add, may be used until the address itself is added; see
     * address/route.h.
     */
    bool allows_placeholder_route;
    /* The address has been present. If it is missing now, another program removed it. */
    bool was_present;
    int error;                        /* errno of the last change of this address; 0 on success. */
    struct monotime retry_not_before; /* After a failure, the earliest time to retry. */
    /* Start of the one-second rate limit window for adding this address. */
    struct monotime add_rate_window_started_at;
    uint32_t adds_in_rate_window;
};

enum net_address_change_kind {
    NET_CHANGE_ADD_ADDRESS,
    NET_CHANGE_ADD_PLACEHOLDER_ROUTE,
    NET_CHANGE_RENEW_ADDRESS_LIFETIME,
    NET_CHANGE_REMOVE_ADDRESS,
};

struct net_address_change {
    enum net_address_change_kind kind;
    uint32_t ifindex;
    struct address address;
    uint32_t desired_index;    /* Index into `desired_addresses`, or NET_RECONCILE_NO_INDEX. */
    uint32_t valid_lifetime_s; /* The new lifetime; 0 for a removal. */
    /*
     * This change also removes the temporary local route that accepted the address's traffic until
     * now.
     */
    bool has_placeholder_route;
};

struct net_reconciler {
    struct net_desired_address *desired_addresses;
    size_t desired_address_count;
    struct net_observed_addresses *observed;
    bool has_complete_desired_state;
    /*
     * Add local routes in place of addresses, because routes are faster to add. Set while more
     * addresses are being added than fit in one batch.
     */
    bool use_placeholder_routes;
    /* No changes are made after this time; each keepalive from regha-vrrp extends it. */
    struct monotime keepalive_deadline;
    struct monotime leftover_removal_retry_at;
    /* Incremented for each comparison of desired and observed addresses. */
    uint32_t comparison_count;
    size_t scan_start_slot; /* Slot of `observed` at which the next comparison starts. */
    /*
     * If both of the following flags are set, the scan of the desired addresses is skipped. This
     * saves CPU time, because lifetime renewals are frequent and a scan of thousands of addresses
     * is slow.
     */
    /*
     * The last comparison found nothing to add or remove. The caller clears this flag after any
     * event other than a renewal.
     */
    bool is_converged;
    /*
     * Set by the caller, for one call, if only lifetime renewals have happened since the last call.
     */
    bool were_all_events_renewals;
};

/* The result of an address change, according to the kernel's reply. */
enum net_address_change_result {
    NET_ADDRESS_CHANGE_FAILED,
    NET_ADDRESS_ADDED,
    NET_ADDRESS_READDED_AFTER_LOSS,
    NET_ADDRESS_LIFETIME_RENEWED,
    NET_ADDRESS_REMOVED,
    NET_ADDRESS_LEFTOVER_REMOVED, /* Removed a leftover address that this process had not added. */
};

/*
 * Computes up to `max_changes` address changes that bring the kernel to the desired state, most
 * urgent first. Returns their count. `*ret_next_reconcile_at` is the time to call again if no event
 * occurs earlier.
 */
size_t net_reconcile_compute_changes(struct net_reconciler *reconciler, struct monotime now,
                                     struct net_address_change *changes, size_t max_changes,
                                     struct monotime *ret_next_reconcile_at);

/* Processes the kernel's reply to a change; `error` is 0 or an errno. */
enum net_address_change_result net_reconcile_handle_reply(struct net_reconciler *reconciler,
                                                          const struct net_address_change *change,
                                                          int error, struct monotime now);

/*
 * net_reconcile_is_address_present() returns whether the kernel has the address, from any
 * program and with any prefix length. The second function returns whether the address is present or
 * absent as desired.
 */
bool net_reconcile_is_address_present(const struct net_reconciler *reconciler,
                                      const struct net_desired_address *desired_address);
bool net_reconcile_is_in_desired_state(const struct net_reconciler *reconciler,
                                       const struct net_desired_address *desired_address);

/*
 * Whether this is a virtual address: regha added it, or it matched a desired address in the last
 * comparison.
 */
bool net_reconcile_is_virtual_address(const struct net_reconciler *reconciler,
                                      const struct net_observed_address *entry);

#endif
