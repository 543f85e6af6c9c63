/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outbox - packets that leave together at the end of a pass of the loop, in few system calls. What
 * the kernel does not take at once is dropped and reported: an advert that leaves late describes a
 * state that may have changed.
 */
#ifndef VRRP_OUTBOX_H
#define VRRP_OUTBOX_H

#include "vrrp/socket.h"

#define VRRP_OUTBOX_PACKETS       64
#define VRRP_OUTBOX_CONTROL_BYTES CMSG_SPACE(sizeof(uint32_t))

struct vrrp_outbox_packet {
    int fd;
    uint32_t mark; /* SO_MARK of this one packet; 0: none */
    struct sockaddr_storage to;
    socklen_t to_bytes;
    /* Called if it could not be sent; NULL: it does not matter. */
    void (*on_error)(void *owner, int error);
    void *owner;
    size_t length_bytes;
    uint8_t bytes[VRRP_PACKET_BYTES];
};

struct vrrp_outbox {
    size_t count;
    struct vrrp_outbox_packet packets[VRRP_OUTBOX_PACKETS];
    struct mmsghdr headers[VRRP_OUTBOX_PACKETS];
    struct iovec vectors[VRRP_OUTBOX_PACKETS];
    _Alignas(struct cmsghdr) uint8_t controls[VRRP_OUTBOX_PACKETS][VRRP_OUTBOX_CONTROL_BYTES];
};

/* Room for another packet, to be filled; sends what is there if it is full. */
struct vrrp_outbox_packet *vrrp_outbox_next(struct vrrp_outbox *outbox);

/* Send all: at the end of each pass, and before a socket is closed or an owner is freed. */
void vrrp_outbox_flush(struct vrrp_outbox *outbox);

#endif
