/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * addresses - adds, removes and announces virtual IP addresses as regha-vrrp requests.
 *
 * This is the core of regha-net. It owns struct net_state, which the related modules may read.
 * Its members are:
 * - `links`: the network interfaces, as reported by netlink;
 * - `observed`: the addresses that the kernel has, as reported by netlink;
 * - `desired`: the state that regha-vrrp requests for each virtual router, with an announcement
 *   schedule and a history per address;
 * - `reconcile`: the difference between the observed and the desired addresses.
 *
 * A new desired state, a kernel event, a netlink reply or a timer leads to run_reconcile_pass(),
 * which:
 *
 *     1. reads the queued kernel events;
 *     2. creates the devices for virtual MAC addresses (macvlan);
 *     3. sends the missing address changes to the kernel, up to 1,024 per callback,
 *        and announces each batch as soon as the kernel has applied it;
 *     4. sends the gratuitous ARP and Neighbor Advertisements that are due;
 *     5. replaces the self-fencing rules if addresses or interfaces changed;
 *     6. sends changed states to reghad and regha-vrrp.
 *
 * A failover waits for steps 1 to 4. The self-fencing rules come later because libnftables needs
 * milliseconds for them. Each added or removed address is also reported to
 * net_stale_clients_record_address_move().
 */
#ifndef VRRP_NET_ADDRESSES_H
#define VRRP_NET_ADDRESSES_H

#include "base/err.h"
#include "base/log.h"
#include "base/loop.h"
#include "vrrp/net/address/state.h"

/* Callback that delivers regha-net's status messages to one client or to all clients. */
struct net_status_sink {
    void *owner;
    void (*send)(void *owner, const struct wire_layout *layout, const void *state);
};

struct net_address_manager;

/* Summary for the status line that systemctl shows. */
struct net_addresses_summary {
    bool is_keepalive_overdue; /* Keepalives from regha-vrrp have stopped. */
    size_t router_count;
    /* Number of virtual routers whose addresses this host should have. */
    size_t active_router_count;
    size_t address_count; /* Number of virtual IP addresses that are present on this host. */
    size_t unconverged_router_count;
};

int net_addresses_new(struct loop *loop, const struct net_status_sink *status_sink,
                      struct monotime now, struct net_address_manager **ret_addresses,
                      struct err *err);
/* Frees memory only; the addresses and rules stay in the kernel. */
void net_addresses_free(struct net_address_manager *addresses);

struct net_state *net_addresses_get_state(struct net_address_manager *addresses);

/* Applies a new desired state from regha-vrrp and schedules the resulting address changes. */
int net_addresses_set_desired_states(struct net_address_manager *addresses,
                                     const struct net_desired_update *update, struct monotime now,
                                     struct err *err);

/*
 * Records a keepalive from regha-vrrp. After 3 s without one, the addresses' lifetimes are no
 * longer renewed, so the kernel removes them.
 */
void net_addresses_record_keepalive(struct net_address_manager *addresses, struct monotime now);

/* Call when regha-vrrp has disconnected. */
void net_addresses_handle_disconnect(struct net_address_manager *addresses, struct monotime now);

/*
 * Sends the most recent status of every interface and virtual router to `status_sink`, for a newly
 * connected client.
 */
void net_addresses_send_snapshot(struct net_address_manager *addresses,
                                 const struct net_status_sink *status_sink);

/* Reports changed counters. Call it once a second. */
void net_addresses_report_counters(struct net_address_manager *addresses, struct monotime now);

/*
 * Removes all virtual IP addresses for an orderly shutdown. Returns how many could not be removed.
 */
size_t net_addresses_remove_all(struct net_address_manager *addresses, struct monotime now);

struct net_addresses_summary net_addresses_summary(const struct net_address_manager *addresses,
                                                   struct monotime now);

#endif
