/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outbox - queues packets and sends them in a few system calls at the end of an event loop pass.
 *
 * A packet that the kernel does not accept immediately is dropped and reported, because a late
 * advert describes a state that may have changed.
 */
#ifndef VRRP_OUTBOX_H
#define VRRP_OUTBOX_H

#include "vrrp/socket.h"

#define VRRP_OUTBOX_PACKETS_MAX 64
#define VRRP_OUTBOX_CMSG_BYTES  CMSG_SPACE(sizeof(uint32_t))

struct vrrp_outbox_packet {
    int fd;
    uint32_t mark; /* SO_MARK for this packet only; 0 means none. */
    struct sockaddr_storage destination;
    socklen_t destination_bytes;
    /* Called if the packet could not be sent; may be NULL. */
    void (*on_error)(void *owner, int error);
    void *owner;
    size_t length_bytes;
    uint8_t bytes[VRRP_PACKET_BYTES_MAX];
};

struct vrrp_outbox {
    size_t count;
    struct vrrp_outbox_packet packets[VRRP_OUTBOX_PACKETS_MAX];
    struct mmsghdr headers[VRRP_OUTBOX_PACKETS_MAX];
    struct iovec iovecs[VRRP_OUTBOX_PACKETS_MAX];
    alignas(struct cmsghdr) uint8_t
        control_buffers[VRRP_OUTBOX_PACKETS_MAX][VRRP_OUTBOX_CMSG_BYTES];
};

/*
 * Returns the next free packet for the caller to fill in. Flushes the outbox first if it is full.
 */
struct vrrp_outbox_packet *vrrp_outbox_add_packet(struct vrrp_outbox *outbox);

/*
 * Sends all queued packets. Call at the end of each event loop iteration, and before closing a
 * socket or freeing the `owner` of a queued packet.
 */
void vrrp_outbox_flush(struct vrrp_outbox *outbox);

#endif
