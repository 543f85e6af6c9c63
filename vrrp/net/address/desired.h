/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/desired - the virtual routers and addresses that regha-vrrp requests, and their history.
 *
 * Each update from regha-vrrp replaces the previous desired state. Virtual routers and addresses
 * that remain keep their history: counters, failures and announcement schedules.
 */
#ifndef VRRP_NET_ADDRESS_DESIRED_H
#define VRRP_NET_ADDRESS_DESIRED_H

#include "base/err.h"
#include "vrrp/net/address/link.h"
#include "vrrp/net/address/reconcile.h"

struct net_desired_router {
    struct net_address_desired_state desired_state;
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
    struct net_status last_sent_status;
};

struct net_desired_interface {
    char name[IFNAMSIZ];
    bool is_status_sent;
    struct net_link last_sent_status;
};

struct net_desired_state {
    struct net_desired_router *routers;
    size_t router_count;
    struct net_desired_address *addresses;
    struct net_announce_schedule
        *announce_schedules;  /* Announcement schedules, parallel to `addresses`. */
    uint32_t *router_indexes; /* For each address, the index of its virtual router in `routers`. */
    size_t address_count;
    struct net_desired_interface *interfaces; /* The interfaces that the virtual routers use. */
    size_t interface_count;
    /*
     * Incremented when addresses, interfaces or devices change, but not when only
     * `should_own_addresses` changes.
     */
    uint32_t generation;
};

void net_desired_fini(struct net_desired_state *desired);

struct net_desired_update {
    const struct net_address_desired_state *const *desired_states;
    size_t count;
    bool is_partial;
};

/*
 * Replaces the desired state of all virtual routers, or only of those in `update` if it is partial.
 * Returns 0, or -EINVAL or -ENOMEM with nothing changed.
 */
int net_desired_apply_update(struct net_desired_state *desired,
                             const struct net_desired_update *update, struct err *err);

/* Looks up each virtual router's device in the current link table. */
void net_desired_resolve_devices(struct net_desired_state *desired, const struct net_links *links);

#endif
