/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/desired - the virtual routers and addresses that regha-vrrp requests, and their history.
 *
 * Each update from regha-vrrp replaces the previous desired state. Virtual routers and addresses
 * that remain keep their history: counters, failures and announcement schedules.
 */
#ifndef VRRP_KERNEL_ADDRESS_DESIRED_H
#define VRRP_KERNEL_ADDRESS_DESIRED_H

#include "base/err.h"
#include "vrrp/kernel/address/link.h"
#include "vrrp/kernel/address/reconcile.h"

struct kernel_desired_router {
    struct kernel_address_desired_state desired_state;
    /*
     * Index of this virtual router's first entry in `addresses`; it has desired_state.address_count
     * entries.
     */
    uint32_t first_address_index;
    uint32_t device_ifindex; /* Interface that carries the addresses; 0 if it does not exist yet. */
    /* After a failure to create or configure the device, the earliest time to retry. */
    struct monotime device_retry_at;
    bool needs_announce; /* regha-vrrp's last update requested new announcements. */
    uint64_t announcement_count;
    uint64_t readded_address_count;
    uint64_t removed_stale_address_count;
    bool has_self_fencing;
    uint64_t fencing_rebuild_count;
    bool is_converged;
    struct monotime converged_at;
    bool is_status_sent;
    struct kernel_status last_sent_status;
};

struct kernel_desired_interface {
    char name[IFNAMSIZ];
    bool is_status_sent;
    struct kernel_link last_sent_status;
};

struct kernel_desired_state {
    struct kernel_desired_router *routers;
    size_t router_count;
    struct kernel_desired_address *addresses;
    struct kernel_announce_schedule
        *announce_schedules;  /* Announcement schedules, parallel to `addresses`. */
    uint32_t *router_indexes; /* For each address, the index of its virtual router in `routers`. */
    size_t address_count;
    struct kernel_desired_interface *interfaces; /* The interfaces that the virtual routers use. */
    size_t interface_count;
    /*
     * Incremented when addresses, interfaces or devices change, but not when only
     * `should_own_addresses` changes.
     */
    uint32_t generation;
};

void kernel_desired_fini(struct kernel_desired_state *desired);

struct kernel_desired_update {
    const struct kernel_address_desired_state *const *desired_states;
    size_t count;
    bool is_partial;
};

/*
 * Replaces the desired state of all virtual routers, or only of those in `update` if it is partial.
 * Returns 0, or -EINVAL or -ENOMEM with nothing changed.
 */
int kernel_desired_apply_update(struct kernel_desired_state *desired,
                                const struct kernel_desired_update *update, struct err *err);

/* Looks up each virtual router's device in the current link table. */
void kernel_desired_resolve_devices(struct kernel_desired_state *desired,
                                    const struct kernel_links *links);

#endif
