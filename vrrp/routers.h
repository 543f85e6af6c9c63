/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * routers - all virtual routers of the process, and their interfaces.
 *
 * A new desired state is applied as a difference: unchanged routers keep their state and counters.
 */
#ifndef VRRP_ROUTERS_H
#define VRRP_ROUTERS_H

#include "vrrp/dispatch.h"
#include "vrrp/group.h"
#include "vrrp/protocol/timers.h"

struct vrrp_routers {
    struct vrrp_process_context context;
    struct vrrp_router *first_router;
    struct vrrp_group *groups; /* Each router belongs to exactly one group. */
    struct vrrp_dispatcher *dispatchers;
    struct vrrp_socket_batch receive_buffers;
    struct vrrp_transmitter transmitter;
    struct loop_timer socket_retry_timer; /* Retries sockets that could not be opened. */
    /*
     * Lowers the advertised priority once reghad has been disconnected for its grace period
     * (orphan_grace).
     */
    struct loop_timer reghad_lost_timer;
    /*
     * Expires one grace period after reghad has reconnected. From then on, this node may again
     * preempt an Active router that advertises a degraded priority (1 to 8).
     */
    struct loop_timer reghad_recovery_timer;
    /* Reghad has sent the desired state at least once since this process started. */
    bool has_received_desired_states;
    /* The next update to regha-net must contain the complete desired state. */
    bool needs_full_address_update;
};

void vrrp_routers_init(struct vrrp_routers *routers, struct loop *loop, const char *state_dir);
void vrrp_routers_fini(struct vrrp_routers *routers);

/*
 * Adds, changes and removes routers to match the desired state in `desired_states`. In a partial
 * update, routers that are not listed are kept.
 */
void vrrp_routers_set_desired_states(struct vrrp_routers *routers,
                                     const struct vrrp_desired_state *const *desired_states,
                                     size_t count, bool is_partial_update, struct monotime now);

/*
 * Handles the loss of the connection to reghad. If reghad is not back within its grace period
 * (orphan_grace), the routers advertise priority 1.
 */
void vrrp_routers_handle_reghad_disconnect(struct vrrp_routers *routers, struct monotime now);

/* Updates sockets and elections after a link or the connection to regha-net changed. */
void vrrp_routers_reconcile(struct vrrp_routers *routers, struct monotime now);

/* Call once a second. Checks that Active routers have their virtual addresses. */
void vrrp_routers_check_addresses(struct vrrp_routers *routers, struct monotime now);

/* Handles a new status from regha-net for one virtual router; only its group is reconciled. */
void vrrp_routers_handle_address_status(struct vrrp_routers *routers,
                                        const struct net_status *status, struct monotime now);

/* Resigns on all routers for shutdown; no router starts afterwards. */
void vrrp_routers_stop(struct vrrp_routers *routers, struct monotime now);

/* Whether regha-net has removed the addresses of all routers. */
bool vrrp_routers_are_addresses_released(const struct vrrp_routers *routers);

/* The shortest advert interval; INT64_MAX without virtual routers. */
int64_t vrrp_routers_min_interval_ns(const struct vrrp_routers *routers);

/*
 * Returns the advert interval and next advert time of this node's Active router with the shortest
 * interval.
 */
struct vrrp_advert_schedule vrrp_routers_get_advert_schedule(const struct vrrp_routers *routers);

#endif
