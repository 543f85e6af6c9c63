/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender - the sockets through which a virtual router sends its adverts.
 *
 * There is one `struct vrrp_transmitter` per process. It contains all send sockets and the packets
 * queued until the end of the event loop iteration (outbox.h). Each virtual router has a sender,
 * which references one socket per destination: the VRRP multicast group and, with unicast, every
 * peer.
 *
 * Virtual routers with the same source and destination use the same socket, so that hundreds of
 * adverts need only a few system calls. Each destination has its own socket, because packets to a
 * neighbour that does not answer ARP stay in the socket's queue and would block the others.
 *
 * An advert passes through these files:
 *
 *     protocol/fsm.c  requests an advert, at its deadline or immediately after a change
 *     router.c        executes the action for each virtual router of the group
 *     sender.c        encodes it for each destination, with the router's packet mark
 *     outbox.c        sends all adverts of the event loop iteration
 *
 * Self-fencing: regha-net's nftables rules block the addresses of a router whose adverts stop. An
 * egress rule recognises each advert by its packet mark and renews the timeout. A resignation is
 * unmarked, because it gives up the addresses.
 *
 * A unicast advert is not transmitted while its destination does not answer ARP. Without a live
 * peer, the rules would therefore block the only Active node. To prevent that, a dummy keepalive
 * packet is also sent to the multicast group. It renews the timeout, and the rules then drop it.
 */
#ifndef VRRP_SENDER_H
#define VRRP_SENDER_H

#include "base/err.h"
#include "vrrp/outbox.h"

/*
 * Maximum send sockets per router: one for each peer and non-regha router, and one for the
 * multicast group.
 */
#define VRRP_SENDER_SOCKETS_MAX (VRRP_PARAMS_PEERS_MAX + VRRP_PARAMS_FOREIGN_ROUTERS_MAX + 1)

/* A reference-counted socket for one pair of source and destination. */
struct vrrp_send_socket {
    int fd;
    unsigned refcount;
    unsigned ifindex;
    bool can_set_mark;
    struct address source;
    struct address destination;
    struct vrrp_send_socket *next;
};

/* Cached result of vrrp_socket_is_source_usable(). */
struct vrrp_source_check_cache {
    unsigned ifindex;
    struct address source;
    struct monotime checked_at;
    bool is_usable;
};

struct vrrp_transmitter {
    struct vrrp_source_check_cache source_check_cache;
    struct vrrp_outbox outbox;
    struct vrrp_send_socket *first_socket;
};

struct vrrp_sender {
    struct vrrp_transmitter *tx;
    bool is_open;
    bool can_set_mark;     /* The kernel permits SO_MARK. */
    unsigned ifindex;      /* Interface that the sockets are bound to. */
    struct address source; /* Address that the sockets are bound to; family 0 if none. */
    uint8_t socket_count;
    /* One socket per destination; the first is for the multicast group. */
    struct vrrp_send_socket *sockets[VRRP_SENDER_SOCKETS_MAX];
};

/*
 * Whether an IPv4 address still belongs to this host. A socket bound to a removed address stays
 * open but sends nothing. The result is cached, so one kernel query serves all routers of the
 * interface.
 */
bool vrrp_sender_is_source_usable(struct vrrp_transmitter *tx, const char *interface,
                                  unsigned ifindex, const struct address *source,
                                  struct monotime now);

void vrrp_sender_init(struct vrrp_sender *sender, struct vrrp_transmitter *tx);
void vrrp_sender_close(struct vrrp_sender *sender); /* Safe to call on a closed sender. */

/*
 * Opens the send sockets, or reopens them if their parameters changed. Returns 1 if they were
 * opened and 0 if they are unchanged. On failure, closes the sender and returns a negative errno.
 */
int vrrp_sender_configure(struct vrrp_sender *sender, const struct vrrp_params *params,
                          const struct vrrp_socket_iface *iface, const struct address *source,
                          struct err *err);

/* Options for sending an advert. */
struct vrrp_sender_options {
    /*
     * Also send a dummy multicast packet that renews the self-fencing timeout, because unicast
     * adverts to dead peers never leave the host.
     */
    bool send_fencing_keepalive;
    /* Called for each packet that could not be sent, when the outbox is flushed. */
    void (*on_error)(void *owner, int error);
    void *owner;
};

/* Queues the advert in the outbox, once for each destination. */
void vrrp_sender_queue_advert(const struct vrrp_sender *sender, const struct vrrp_params *params,
                              const struct vrrp_advert *advert,
                              const struct vrrp_sender_options *options);

#endif
