/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/outbox.h"

#include <errno.h>
#include <string.h>

struct vrrp_outbox_packet *vrrp_outbox_add_packet(struct vrrp_outbox *outbox)
{
    if (outbox->count == VRRP_OUTBOX_PACKETS_MAX)
        vrrp_outbox_flush(outbox);
    return &outbox->packets[outbox->count++];
}

static void write_mark_cmsg(uint8_t cmsg_buffer[VRRP_OUTBOX_CMSG_BYTES], uint32_t mark)
{
    const struct cmsghdr header = {
        .cmsg_level = SOL_SOCKET,
        .cmsg_type = SO_MARK,
        .cmsg_len = CMSG_LEN(sizeof(mark)),
    };

    memset(cmsg_buffer, 0, VRRP_OUTBOX_CMSG_BYTES);
    memcpy(cmsg_buffer, &header, sizeof(header));
    memcpy(cmsg_buffer + CMSG_LEN(0), &mark, sizeof(mark));
}

static void fill_message_header(struct vrrp_outbox *outbox, size_t slot)
{
    struct vrrp_outbox_packet *packet = &outbox->packets[slot];
    struct msghdr *message = &outbox->headers[slot].msg_hdr;

    outbox->iovecs[slot] = (struct iovec){packet->bytes, packet->length_bytes};
    *message = (struct msghdr){
        .msg_name = &packet->destination,
        .msg_namelen = packet->destination_bytes,
        .msg_iov = &outbox->iovecs[slot],
        .msg_iovlen = 1,
    };
    if (packet->mark == 0)
        return;
    message->msg_control = outbox->control_buffers[slot];
    message->msg_controllen = sizeof(outbox->control_buffers[slot]);
    write_mark_cmsg(outbox->control_buffers[slot], packet->mark);
}

/* Sends the packets [first, end), which all use the same socket. */
static void send_packet_range(struct vrrp_outbox *outbox, size_t first, size_t end)
{
    while (first < end) {
        const int sent_count = sendmmsg(outbox->packets[first].fd, &outbox->headers[first],
                                        (unsigned)(end - first), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent_count > 0) {
            first += (size_t)sent_count;
            continue;
        }
        if (outbox->packets[first].on_error)
            outbox->packets[first].on_error(outbox->packets[first].owner, errno);
        first++;
    }
}

void vrrp_outbox_flush(struct vrrp_outbox *outbox)
{
    const size_t count = outbox->count;
    size_t first = 0;

    for (size_t i = 0; i < count; i++)
        fill_message_header(outbox, i);
    for (size_t i = 1; i <= count; i++)
        if (i == count || outbox->packets[i].fd != outbox->packets[first].fd) {
            send_packet_range(outbox, first, i);
            first = i;
        }
    outbox->count = 0;
}
