/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * wanted - the present goals, with one want for each address, and their history.
 *
 * A new set replaces the old one. Goals and addresses that are in both keep their history: counters,
 * failures, the pace of announcements.
 */
#ifndef VRRP_KERNEL_ADDRESS_WANTED_H
#define VRRP_KERNEL_ADDRESS_WANTED_H

#include "base/err.h"
#include "vrrp/kernel/address/link.h"
#include "vrrp/kernel/address/reconcile.h"

struct kernel_wanted_goal {
    struct kernel_goal goal;
    uint32_t first_want;               /* of goal.address_count */
    uint32_t device_ifindex;           /* index of the interface of the addresses; 0: none yet */
    struct monotime device_not_before; /* making or preparing it has failed */
    bool announce_again;               /* the last set asks for it */
    uint64_t announcements;
    uint64_t restored;
    uint64_t removed_strays;
    bool guarded;
    uint64_t guard_rebuild_count;
    bool settled;
    struct monotime settled_at;
    bool is_sent;
    struct kernel_status last_sent;
};

struct kernel_wanted_interface {
    char name[IFNAMSIZ];
    bool is_sent;
    struct kernel_link last_sent;
};

struct kernel_wanted {
    struct kernel_wanted_goal *goals;
    size_t goal_count;
    struct kernel_wanted_address *wants;
    struct kernel_pace *paces; /* of each want */
    uint32_t *goal_of;         /* each want */
    size_t want_count;
    struct kernel_wanted_interface *interfaces; /* that goals name */
    size_t interface_count;
    uint32_t
        generation; /* changes with addresses, interfaces and devices, not if they are only held or not */
};

void kernel_wanted_fini(struct kernel_wanted *wanted);

struct kernel_wanted_set {
    const struct kernel_goal *const *goals;
    size_t count;
    bool partial;
};

/*
 * These goals replace all others, or, if the set is partial, those of the same name. Returns 0, or -EINVAL
 * or -ENOMEM with nothing changed.
 */
int kernel_wanted_apply(struct kernel_wanted *wanted, const struct kernel_wanted_set *set,
                        struct err *err);

/* Find the interface of each goal among the present links. */
void kernel_wanted_resolve(struct kernel_wanted *wanted, const struct kernel_links *links);

#endif
