/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/wanted - the current goals, with one wanted address ("want") per address, and their
 * history.
 *
 * A new set replaces the old one. Goals and addresses that are in both keep their history:
 * counters, failures and announcement schedules.
 */
#ifndef VRRP_KERNEL_ADDRESS_DESIRED_H
#define VRRP_KERNEL_ADDRESS_DESIRED_H

#include "base/err.h"
#include "vrrp/kernel/address/link.h"
#include "vrrp/kernel/address/reconcile.h"

struct kernel_desired_goal {
    struct kernel_goal goal;
    uint32_t first_address;  /* Index of the first of its goal.address_count entries in `wants`. */
    uint32_t device_ifindex; /* Interface that carries the addresses; 0 if it does not exist yet. */
    /* After a failure to create or configure the device, the earliest time to retry. */
    struct monotime device_not_before;
    bool needs_announce; /* The last set requested new announcements. */
    uint64_t announcements;
    uint64_t restored_count;
    uint64_t removed_strays;
    bool guarded;
    uint64_t guard_rebuild_count;
    bool settled;
    struct monotime settled_at;
    bool is_sent;
    struct kernel_status last_sent;
};

struct kernel_desired_interface {
    char name[IFNAMSIZ];
    bool is_sent;
    struct kernel_link last_sent;
};

struct kernel_desired {
    struct kernel_desired_goal *goals;
    size_t goal_count;
    struct kernel_desired_address *addresses;
    struct kernel_pace *schedules; /* Announcement schedules, parallel to `wants`. */
    uint32_t *goal_indexes;        /* Index of each want's goal. */
    size_t address_count;
    struct kernel_desired_interface *interfaces; /* The interfaces that goals name. */
    size_t interface_count;
    /* Changes with addresses, interfaces and devices, but not with a goal's `hold`. */
    uint32_t generation;
};

void kernel_desired_fini(struct kernel_desired *desired);

struct kernel_desired_set {
    const struct kernel_goal *const *goals;
    size_t count;
    bool is_partial;
};

/*
 * Replaces all goals or, if the set is partial, those with the same name. Returns 0, or -EINVAL or
 * -ENOMEM with nothing changed.
 */
int kernel_desired_apply(struct kernel_desired *desired, const struct kernel_desired_set *set,
                         struct err *err);

/* Looks up each goal's interface among the current links. */
void kernel_desired_find_devices(struct kernel_desired *desired, const struct kernel_links *links);

#endif
