/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dispatch - adverts of one interface, from the socket to the group of their virtual router.
 *
 * vrrp/routers has one of these for each interface with a virtual router. It owns a receive socket
 * for each family, which all virtual routers of the interface share: with a socket for each, the
 * kernel would copy every advert to every one of them. A table finds the router of a VRID; the
 * routers belong to vrrp/routers.
 *
 * The way of a packet:
 *
 *     vrrp/filter    in the kernel: only our VRIDs, and a sample of others, wake the process
 *     vrrp/socket    a batch of datagrams without their IP headers
 *     vrrp/packet    peek: the checks that need no configuration, and the VRID
 *     vrrp/router    receive: the checks of the virtual router; its counters
 *     vrrp/peers     the node that sent the advert is alive
 *     vrrp/group     hear: the event for the election
 *     vrrp/election  the state machine (vrrp/fsm) answers with actions for all routers of the group
 *     vrrp/router    perform: adverts leave; regha-net moves and announces the addresses, and its
 *                    status comes back by vrrp/net_client
 *
 * Dispatch is the lowest place that knows both routers and groups, so that these need not know it.
 *
 * Under load the socket is polled: when packets follow each other within a millisecond, its
 * descriptor is not watched, and it is read once in each millisecond instead of once for each
 * packet. A group reads it before it believes a deadline (vrrp_dispatch_drain).
 *
 * Packets that are dropped before a virtual router is found are counted here, per interface.
 */
#ifndef VRRP_DISPATCH_H
#define VRRP_DISPATCH_H

#include "base/log.h"
#include "vrrp/protocol/packet.h"
#include "vrrp/router.h"
#include "vrrp/socket.h"

#define VRRP_DISCARDS_SOURCES 16

struct vrrp_discards_source {
    struct address source;
    enum vrrp_drop drop; /* VRRP_ACCEPTED: unused */
    struct log_limit limit;
};

struct vrrp_discards {
    struct vrrp_discards_source sources[VRRP_DISCARDS_SOURCES];
    uint64_t unlogged; /* dropped without a line, because the table was full */
};

#define VRRP_DISPATCH_VRIDS    256
#define VRRP_DISPATCH_FAMILIES 2 /* IPv4, IPv6 */

/* The receive socket of one family. */
struct vrrp_rx {
    struct vrrp_dispatch *dispatch;
    uint8_t family;
    unsigned ifindex;                                 /* the interface to which it is bound */
    struct loop_io io;                                /* fd -1: closed */
    struct vrrp_router *routers[VRRP_DISPATCH_VRIDS]; /* by VRID; borrowed */
    size_t router_count;
    struct vrrp_filter_vrids vrids; /* that the kernel lets through; none while it is closed */
    struct log_limit failure_log;
    struct loop_timer poll_timer; /* set: the socket is polled, and its descriptor is not watched */
    struct monotime last_wakeup;  /* by its descriptor */
    struct monotime last_drained; /* when it was last found empty */
};

struct vrrp_dispatch {
    struct vrrp_shared *shared;
    struct vrrp_socket_batch *batch; /* shared by all: one socket is read at a time */
    char interface[IFNAMSIZ];
    struct vrrp_rx rx[VRRP_DISPATCH_FAMILIES];
    struct vrrp_strays strays;
    struct vrrp_discards discards;
    struct vrrp_dispatch *next;
};

/* Returns NULL without memory. */
struct vrrp_dispatch *vrrp_dispatch_new(struct vrrp_shared *shared, struct vrrp_socket_batch *batch,
                                        const char *interface);
void vrrp_dispatch_free(struct vrrp_dispatch *dispatch);

/* From now on `router` gets the adverts of the family and VRID of `params`; NULL: none does. */
void vrrp_dispatch_set_router(struct vrrp_dispatch *dispatch, const struct vrrp_params *params,
                              struct vrrp_router *router);

/* Whether the kernel lets adverts for the virtual router of `params` through. */
bool vrrp_dispatch_can_receive(const struct vrrp_dispatch *dispatch,
                               const struct vrrp_params *params);

bool vrrp_dispatch_is_empty(const struct vrrp_dispatch *dispatch);

/* Open, reopen or close the sockets as the link is now. Returns false if one should be open and is
 * not: try again. */
bool vrrp_dispatch_reconcile(struct vrrp_dispatch *dispatch, struct monotime now);

/* Read what arrived before `deadline`, whether or not the loop has come to it. */
void vrrp_dispatch_drain(struct vrrp_dispatch *dispatch, struct monotime deadline,
                         struct monotime now);

/* One packet: judge, count, log, pass on. `bytes` NULL: its IP header cannot be read. */
enum vrrp_drop vrrp_dispatch_packet(struct vrrp_dispatch *dispatch,
                                    const struct vrrp_datagram *datagram, struct monotime now);

#endif
