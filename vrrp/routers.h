/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * routers - all virtual routers of the process, and the interfaces they are on.
 *
 * Sets of goals are applied as differences: what stays as it is keeps state and counters.
 */
#ifndef VRRP_ROUTERS_H
#define VRRP_ROUTERS_H

#include "vrrp/dispatch.h"
#include "vrrp/group.h"
#include "vrrp/protocol/timers.h"

struct vrrp_routers {
    struct vrrp_shared shared;
    struct vrrp_router *first;
    struct vrrp_group *groups; /* each router is in one of them */
    struct vrrp_dispatch *dispatches;
    struct vrrp_socket_batch batch;
    struct vrrp_tx tx;
    struct loop_timer retry_timer;    /* for sockets that could not be opened */
    struct loop_timer orphan_timer;   /* until the priority is degraded, without a reghad */
    struct loop_timer recovery_timer; /* until the node counts as healthy again, with a reghad */
    bool goals_known;                 /* reghad has sent goals since the process started */
    bool set_changed;                 /* regha-net must get the whole set */
};

void vrrp_routers_init(struct vrrp_routers *routers, struct loop *loop, const char *dir);
void vrrp_routers_fini(struct vrrp_routers *routers);

/* A set of goals: add, change and remove routers accordingly. `partial`: others are kept, too. */
void vrrp_routers_set_goals(struct vrrp_routers *routers, const struct vrrp_goal *const *goals,
                            size_t count, bool partial, struct monotime now);

/* The connection to reghad is lost: after orphan_grace advertise VRRP_PRIORITY_ORPHANED. */
void vrrp_routers_handle_disconnect(struct vrrp_routers *routers, struct monotime now);

/* A link or the connection to regha-net changed: fit sockets and elections to it. */
void vrrp_routers_reconcile(struct vrrp_routers *routers, struct monotime now);

/* Once a second: check that routers which are Active have addresses. */
void vrrp_routers_check_addresses(struct vrrp_routers *routers, struct monotime now);

/* regha-net has reported another status of one virtual router: consider its group only. */
void vrrp_routers_handle_kernel_status(struct vrrp_routers *routers,
                                       const struct kernel_status *status, struct monotime now);

/* Send the adverts that piled up in this pass. */
void vrrp_routers_flush(struct vrrp_routers *routers);

/* Resign everywhere, for good. */
void vrrp_routers_stop(struct vrrp_routers *routers, struct monotime now);

/* Whether regha-net has removed all their addresses. */
bool vrrp_routers_are_released(const struct vrrp_routers *routers);

/* The shortest advert interval; INT64_MAX without virtual routers. */
int64_t vrrp_routers_min_interval_ns(const struct vrrp_routers *routers);

/* The most frequent adverts that this node sends as Active. */
struct vrrp_advert_schedule vrrp_routers_advert_schedule(const struct vrrp_routers *routers);

#endif
