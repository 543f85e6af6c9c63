/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/reconcile - compares the wanted addresses with the kernel's and computes the missing
 * changes.
 *
 * Pure. It keeps no record of requests. After each event, and at the time it returned, addresses.c
 * gets the difference, applies it and passes the kernel's replies back. A lost reply, a restart or
 * another program that changes addresses therefore cannot cause lasting drift.
 *
 * Its inputs are the wanted addresses ("wants", one per address and virtual router; see
 * address/wanted.h) and the kernel's addresses (address/observed.h). Our addresses are tagged
 * (vrrp/kernel/message.h). They also have a lifetime that is renewed, so that the kernel removes
 * them if regha dies. With a guard, the lifetime is the second line of defence; without one it is
 * the only one, and shorter.
 *
 * - An address that is wanted but absent or untagged is added, replacing the untagged one. If
 *   another program removed it, it is restored immediately, at most KERNEL_RECONCILE_ADDS_PER_S
 *   times a second.
 * - If more addresses are absent than fit in one call, placeholder routes are added first, because
 *   they are faster (address/route.h). Each address then replaces its route.
 * - A tagged address that is not wanted is removed. Another program's address is kept and reported.
 * - A tagged address that no goal names is left over from an earlier configuration and is removed
 *   once all goals are known. Until then, after a restart of regha-net, it is kept and renewed.
 * - After KERNEL_RECONCILE_ORPHAN_NS without a keepalive from regha-vrrp, nothing is changed or
 *   renewed, so the addresses expire.
 */
#ifndef VRRP_KERNEL_ADDRESS_RECONCILE_H
#define VRRP_KERNEL_ADDRESS_RECONCILE_H

#include "vrrp/kernel/address/observed.h"

/* The kernel expires an address up to an eighth of its lifetime late, but never early. */
#define KERNEL_RECONCILE_VALID_S          3
#define KERNEL_RECONCILE_RENEW_NS         (1 * NS_PER_S)
#define KERNEL_RECONCILE_GUARDED_VALID_S  9
#define KERNEL_RECONCILE_GUARDED_RENEW_NS (3 * NS_PER_S)
#define KERNEL_RECONCILE_ORPHAN_NS        (3 * NS_PER_S)

/*
 * Returns the factor by which a guarded lifetime and its renewal period are scaled. The kernel
 * walks all of an interface's addresses to renew one, so with a fixed period the idle cost would be
 * quadratic.
 */
static inline uint32_t kernel_reconcile_lifetime_factor(size_t desired_count)
{
    return 1 + (uint32_t)(desired_count / 1024);
}

#define KERNEL_RECONCILE_ADDS_PER_S 20 /* Limit per address. */
#define KERNEL_RECONCILE_NO_INDEX   UINT32_MAX
#define KERNEL_RECONCILE_RETRY_NS   (100 * NS_PER_MS)

/* The desired state and history of one address of one goal. */
struct kernel_desired_address {
    uint32_t ifindex; /* 0 if the interface does not exist. */
    struct address address;
    bool should_own;
    bool guarded;
    bool
        allows_placeholder_route; /* A placeholder route may stand in for it; see address/route.h. */
    bool was_present;             /* It was present, so if it is absent now, it was removed. */
    int error;                    /* errno of its last change; 0 on success. */
    struct monotime not_before;   /* After a failure, the earliest time to retry. */
    struct monotime window_start; /* Start of the one-second window in which `adds` are counted. */
    uint32_t add_count;
};

enum kernel_change_kind {
    KERNEL_CHANGE_ADD,
    KERNEL_CHANGE_ROUTE,
    KERNEL_CHANGE_RENEW,
    KERNEL_CHANGE_REMOVE,
};

struct kernel_change {
    enum kernel_change_kind kind;
    uint32_t ifindex;
    struct address address;
    uint32_t desired_index; /* Index into `wants`, or KERNEL_RECONCILE_NO_WANT. */
    uint32_t valid_s;       /* The new lifetime; 0 for a removal. */
    bool has_placeholder;   /* A placeholder route exists, and this change removes it. */
};

struct kernel_reconcile {
    struct kernel_desired_address *desired_addresses;
    size_t desired_count;
    struct kernel_observed *observed;
    bool has_all_goals;
    /* More addresses were absent than fit in one call, and some still are. */
    bool use_placeholders;
    /* No changes are made after this time; each keepalive from regha-vrrp extends it. */
    struct monotime orphaned_at;
    struct monotime strays_not_before;
    uint32_t round;     /* Number of the last comparison. */
    size_t first_entry; /* Slot of `observed` at which the next comparison starts. */
    /*
     * If both flags are set, the wants are not scanned: thousands do not fit in the CPU cache, and
     * renewals are frequent.
     */
    /* Result of the last comparison; the caller clears it after any event other than a renewal. */
    bool is_converged;
    bool is_unchanged; /* Set by the caller for one call if no such event is pending. */
};

/* The effect of a change. */
enum kernel_outcome {
    KERNEL_OUTCOME_FAILED,
    KERNEL_OUTCOME_ADDED,
    KERNEL_OUTCOME_RESTORED,
    KERNEL_OUTCOME_RENEWED,
    KERNEL_OUTCOME_REMOVED,
    KERNEL_OUTCOME_REMOVED_STRAY, /* A leftover address that no current goal had added. */
};

/*
 * Returns up to `max` missing changes, most urgent first, and their count. `*ret_next` is when to
 * call again if no event occurs earlier.
 */
size_t kernel_reconcile_diff(struct kernel_reconcile *reconcile, struct monotime now,
                             struct kernel_change *changes, size_t max, struct monotime *ret_next);

/* Processes the kernel's reply to a change; `error` is 0 or an errno. */
enum kernel_outcome kernel_reconcile_handle_reply(struct kernel_reconcile *reconcile,
                                                  const struct kernel_change *change, int error,
                                                  struct monotime now);

/*
 * Whether the kernel has the wanted address, from any program and with any prefix length; and
 * whether its state is as wanted.
 */
bool kernel_reconcile_is_present(const struct kernel_reconcile *reconcile,
                                 const struct kernel_desired_address *desired_address);
bool kernel_reconcile_is_settled(const struct kernel_reconcile *reconcile,
                                 const struct kernel_desired_address *desired_address);

/* Whether this address is tagged, or a goal named it in the last comparison. */
bool kernel_reconcile_is_virtual(const struct kernel_reconcile *reconcile,
                                 const struct kernel_observed_entry *entry);

#endif
