/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reconcile - compares the wanted addresses with those of the kernel, and says which changes are missing.
 *
 * Pure. It remembers no request: after each event, and when the time that it returned has come,
 * addresses.c asks for the difference, has it carried out and gives the kernel's answers back here. So
 * nothing is lost by a lost answer, a restart or another program that changes addresses.
 *
 * The objects are the wants (one per address and virtual router; owned by wanted) and the addresses that
 * the kernel has (observed). Addresses of ours are tagged: IFA_PROTO has our number. They also have a
 * lifetime, which is renewed, so that the kernel removes them if regha dies. Behind a guard the lifetime
 * is the second line of defence, without one the only one, and shorter.
 *
 *   - Wanted and absent, or there without the tag: it is added, which replaces the other one. If it had
 *     been there, another program has removed it, and it comes back at once, at most RECONCILE_ADDS times
 *     a second.
 *   - More absent addresses than fit one call: local routes come first, for the kernel adds them
 *     faster (see route). Each address then replaces its route.
 *   - Not wanted: the tagged address is removed. Another program's stays, and is reported.
 *   - Tagged, and named by no goal: it is left over from a former configuration, and removed when all
 *     goals are known. Before that, after a restart of regha-net, tagged addresses are kept and renewed.
 *   - No sign of life from regha-vrrp for KERNEL_RECONCILE_ORPHAN_NS: nothing is changed or renewed any
 *     more, and the addresses end with their lifetime.
 */
#ifndef VRRP_KERNEL_ADDRESS_RECONCILE_H
#define VRRP_KERNEL_ADDRESS_RECONCILE_H

#include "vrrp/kernel/address/observed.h"

/* The kernel ends a lifetime up to an eighth late, never early. */
#define KERNEL_RECONCILE_VALID_S          3
#define KERNEL_RECONCILE_RENEW_NS         (1 * NS_PER_S)
#define KERNEL_RECONCILE_GUARDED_VALID_S  9
#define KERNEL_RECONCILE_GUARDED_RENEW_NS (3 * NS_PER_S)
#define KERNEL_RECONCILE_ORPHAN_NS        (3 * NS_PER_S)

/*
 * The factor for a guarded lifetime and its renewals. The kernel walks all addresses of an interface to
 * renew one, so with a fixed period rest would cost the square of their number.
 */
static inline uint32_t kernel_reconcile_lifetime_factor(size_t want_count)
{
    return 1 + (uint32_t)(want_count / 1024);
}

#define KERNEL_RECONCILE_ADDS_PER_S 20 /* per second, of one address */
#define KERNEL_RECONCILE_NO_WANT    UINT32_MAX
#define KERNEL_RECONCILE_RETRY_NS   (100 * NS_PER_MS)

/* One address of one goal. */
struct kernel_wanted_address {
    uint32_t ifindex; /* of the interface; 0: there is no such interface */
    struct address address;
    bool hold;
    bool guarded;
    bool routable;                /* a route may stand in for it: see route */
    bool was_present;             /* it has been there: if it is absent, it was removed */
    int error;                    /* errno of its last change; 0: that one worked */
    struct monotime not_before;   /* after a failure */
    struct monotime window_start; /* of a second, in which these adds were made */
    uint32_t adds;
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
    uint32_t want_index;  /* its number, or KERNEL_RECONCILE_NO_WANT */
    uint32_t valid_s;     /* the new lifetime; 0 to remove it */
    bool has_placeholder; /* a route stands in for it, and goes with this change */
};

struct kernel_reconcile {
    struct kernel_wanted_address *wants;
    size_t want_count;
    struct kernel_observed *observed;
    bool goals_known;
    bool use_placeholders;       /* more were absent than fit one call, and some still are */
    struct monotime orphaned_at; /* put off by each sign of life of regha-vrrp */
    struct monotime strays_not_before;
    uint32_t round;     /* of the last comparison */
    size_t first_entry; /* of `observed`, in the next one */
    /* With both, no want is looked up: thousands do not fit the cache, and renewals are frequent. */
    bool
        are_wants_met; /* in the last comparison; the caller clears it after other news than renewals */
    bool is_unchanged; /* set by the caller for one call: no such news are pending */
};

/* The effect of a change. */
enum kernel_outcome {
    KERNEL_OUTCOME_FAILED,
    KERNEL_OUTCOME_ADDED,
    KERNEL_OUTCOME_RESTORED,
    KERNEL_OUTCOME_RENEWED,
    KERNEL_OUTCOME_REMOVED,
    KERNEL_OUTCOME_REMOVED_STRAY, /* no present goal had put it there */
};

/*
 * At most `max` missing changes, the most urgent first; returns how many. `ret_next`: when to ask again
 * if no event comes before.
 */
size_t kernel_reconcile_diff(struct kernel_reconcile *reconcile, struct monotime now,
                             struct kernel_change *changes, size_t max, struct monotime *ret_next);

/* The kernel's answer to a change: 0 or an errno. */
enum kernel_outcome kernel_reconcile_result(struct kernel_reconcile *reconcile,
                                            const struct kernel_change *change, int error,
                                            struct monotime now);

/*
 * Whether the kernel has the address of a want, from any program and with any prefix length; and whether
 * it is as wanted.
 */
bool kernel_reconcile_is_present(const struct kernel_reconcile *reconcile,
                                 const struct kernel_wanted_address *want);
bool kernel_reconcile_is_settled(const struct kernel_reconcile *reconcile,
                                 const struct kernel_wanted_address *want);

/* Whether this address is tagged, or a goal named it in the last comparison. */
bool kernel_reconcile_is_ours(const struct kernel_reconcile *reconcile,
                              const struct kernel_observed_entry *entry);

#endif
