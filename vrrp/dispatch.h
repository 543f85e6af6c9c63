/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dispatch - receives the adverts of one interface and delivers each to the group of its virtual
 * router.
 *
 * There is one dispatcher per interface that has a virtual router. It owns one receive socket per
 * address family for all virtual routers of the interface. With a socket per router, the kernel
 * would copy every advert to each socket. A table maps each VRID to its router; struct vrrp_routers
 * owns the routers and the dispatchers.
 *
 * A packet passes through these files:
 *
 *     filter.c             in the kernel: passes our VRIDs and a sample of the others
 *     socket.c             reads a batch of datagrams and strips their IP headers
 *     protocol/packet.c    runs the checks that need no configuration, extracts the VRID
 *     router.c             runs the virtual router's checks and updates its counters
 *     peers/peers.c        records that the sending node is alive
 *     group.c              turns the advert into an event for the election
 *     protocol/election.c  runs the state machine, which returns actions for the routers
 *     router.c             sends adverts, and has regha-net move and announce addresses
 *
 * This module depends on both routers and groups; neither of them depends on it.
 *
 * When packets arrive less than a millisecond apart, the socket is polled once per millisecond
 * instead of waking the process for each packet. A group drains the socket before it acts on an
 * expired deadline (vrrp_dispatch_drain_sockets).
 *
 * Packets that are dropped before a virtual router is found are counted here, per interface.
 */
#ifndef VRRP_DISPATCH_H
#define VRRP_DISPATCH_H

#include "base/log.h"
#include "vrrp/protocol/packet.h"
#include "vrrp/router.h"
#include "vrrp/socket.h"

#define VRRP_DISCARD_LOG_SLOTS 16

struct vrrp_discard_log_slot {
    struct address source;
    /* Why the packets are dropped; VRRP_ACCEPTED marks an unused slot. */
    enum vrrp_drop_reason drop_reason;
    struct log_limit log_limit;
};

struct vrrp_discard_log {
    struct vrrp_discard_log_slot slots[VRRP_DISCARD_LOG_SLOTS];
    uint64_t unlogged_count; /* Packets dropped without a log line because all slots were in use. */
};

#define VRRP_DISPATCH_VRID_COUNT   256
#define VRRP_DISPATCH_FAMILY_COUNT 2 /* Number of address families: IPv4 and IPv6. */

/* The advert receive socket for one address family. */
struct vrrp_advert_receiver {
    struct vrrp_dispatcher *dispatch;
    uint8_t family;
    unsigned ifindex;  /* Interface that the socket is bound to. */
    struct loop_io io; /* The socket; io.fd is -1 while it is closed. */
    struct vrrp_router *routers[VRRP_DISPATCH_VRID_COUNT]; /* Indexed by VRID; not owned. */
    size_t router_count;
    /* VRIDs that the kernel filter accepts; empty while the socket is closed. */
    struct vrrp_filter_vrid_set accepted_vrids;
    struct log_limit failure_log_limit;
    /*
     * While this timer is armed, the socket is polled periodically instead of being watched by the
     * event loop.
     */
    struct loop_timer poll_timer;
    struct monotime last_wakeup_at;  /* When the descriptor last became readable. */
    struct monotime last_drained_at; /* When the socket was last found empty. */
};

struct vrrp_dispatcher {
    struct vrrp_process_context *context;
    /*
     * Receive buffers. All dispatchers use the same buffers, because only one socket is read at a
     * time.
     */
    struct vrrp_socket_batch *receive_buffers;
    char interface[IFNAMSIZ];
    struct vrrp_advert_receiver receivers[VRRP_DISPATCH_FAMILY_COUNT];
    struct vrrp_unmatched_counters unmatched_counters;
    struct vrrp_discard_log discard_log;
    struct vrrp_dispatcher *next;
};

/* Returns NULL if out of memory. */
struct vrrp_dispatcher *vrrp_dispatch_new(struct vrrp_process_context *context,
                                          struct vrrp_socket_batch *batch, const char *interface);
void vrrp_dispatch_free(struct vrrp_dispatcher *dispatch);

/*
 * Registers `router` to receive the adverts with the family and VRID of `params`. A NULL `router`
 * removes the registration.
 */
void vrrp_dispatch_register_router(struct vrrp_dispatcher *dispatch,
                                   const struct vrrp_params *params, struct vrrp_router *router);

/* Whether the kernel filter accepts adverts for the virtual router of `params`. */
bool vrrp_dispatch_can_receive(const struct vrrp_dispatcher *dispatch,
                               const struct vrrp_params *params);

bool vrrp_dispatch_has_no_routers(const struct vrrp_dispatcher *dispatch);

/*
 * Opens, reopens or closes the receive sockets to match the interface's current state. Returns
 * false if a needed socket could not be opened; the caller retries.
 */
bool vrrp_dispatch_update_sockets(struct vrrp_dispatcher *dispatch, struct monotime now);

/* Reads the packets that arrived before `deadline`, without waiting for the event loop. */
void vrrp_dispatch_drain_sockets(struct vrrp_dispatcher *dispatch, struct monotime deadline,
                                 struct monotime now);

/*
 * Validates, counts, logs and delivers one packet. `datagram->bytes` is NULL if its IP header is
 * unreadable.
 */
enum vrrp_drop_reason vrrp_dispatch_packet(struct vrrp_dispatcher *dispatch,
                                           const struct vrrp_datagram *datagram,
                                           struct monotime now);

#endif
