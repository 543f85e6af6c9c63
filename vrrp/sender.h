/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender - the sockets through which a virtual router sends its adverts.
 *
 * `struct vrrp_tx` belongs to the process: all sockets and the packets that wait for the end of the
 * pass (vrrp/outbox). Each virtual router has a sender, which borrows one socket for each
 * destination: the VRRP group, and with unicast every peer.
 *
 * Virtual routers with the same source and destination share a socket, so that hundreds of adverts
 * leave in a few system calls. Each destination has a socket of its own, because packets to a
 * neighbour that does not answer ARP stay in the socket's queue and would take the room of the
 * others.
 *
 * The way of an advert:
 *
 *     vrrp/fsm      says that one is due: at its timer's deadline, or at once after a change
 *     vrrp/router   performs that for each virtual router of the group
 *     vrrp/sender   writes it for each destination, with the mark of the virtual router
 *     vrrp/outbox   sends all adverts of the pass
 *     kernel/guard  an egress rule sees the mark, and lets the addresses speak for another `guard`
 *
 * The guard of regha-net silences the addresses of a router whose adverts cease
 * (vrrp/kernel/message.h). It recognises adverts by their mark; a resignation has none, since it
 * ends the claim to the addresses. A unicast advert does not leave while its destination does not
 * answer ARP: without a live peer the guard would silence the only Active. So a pulse goes to the
 * group besides, an empty packet that the guard counts and drops.
 */
#ifndef VRRP_SENDER_H
#define VRRP_SENDER_H

#include "base/err.h"
#include "vrrp/outbox.h"

/* All peers, all foreign routers, and the group. */
#define VRRP_SENDER_SOCKETS (VRRP_PARAMS_PEERS + VRRP_PARAMS_FOREIGN + 1)

/* A socket for one pair of addresses. */
struct vrrp_tx_socket {
    int fd;
    unsigned refcount;
    unsigned ifindex;
    bool can_mark;
    struct address source;
    struct address destination;
    struct vrrp_tx_socket *next;
};

/* The last answer of vrrp_socket_may_send(). */
struct vrrp_source_check {
    unsigned ifindex;
    struct address source;
    struct monotime checked_at;
    bool may_send;
};

struct vrrp_tx {
    struct vrrp_source_check source_check;
    struct vrrp_outbox outbox;
    struct vrrp_tx_socket *first;
};

struct vrrp_sender {
    struct vrrp_tx *tx;
    bool is_open;
    bool can_mark;         /* the kernel allows it */
    unsigned ifindex;      /* of the interface to which it is bound */
    struct address source; /* to which it is bound; family 0: none */
    uint8_t socket_count;
    struct vrrp_tx_socket *sockets[VRRP_SENDER_SOCKETS]; /* the first one is for the group */
};

/*
 * Whether an IPv4 address is still one of this host: a socket that is bound to it outlives it, and
 * then sends nothing. The kernel is asked once for all routers of the interface.
 */
bool vrrp_sender_may_send(struct vrrp_tx *tx, const char *interface, unsigned ifindex,
                          const struct address *source, struct monotime now);

void vrrp_sender_init(struct vrrp_sender *sender, struct vrrp_tx *tx);
void vrrp_sender_close(struct vrrp_sender *sender); /* may be closed already */

/*
 * Open it, or open it anew if it does not fit any more. Returns 1 if it is another one now, 0 if
 * it is as it was, or a negative errno and closed.
 */
int vrrp_sender_configure(struct vrrp_sender *sender, const struct vrrp_params *params,
                          const struct vrrp_socket_iface *iface, const struct address *source,
                          struct err *err);

/* How an advert is sent, besides its content. */
struct vrrp_sender_options {
    bool pulse; /* a guard is in force that might miss the adverts */
    /* Called for each packet that could not be sent, when the outbox is flushed. */
    void (*on_error)(void *owner, int error);
    void *owner;
};

/* Put it into the outbox, once for each destination. */
void vrrp_sender_queue_advert(const struct vrrp_sender *sender, const struct vrrp_params *params,
                              const struct vrrp_advert *advert,
                              const struct vrrp_sender_options *options);

#endif
