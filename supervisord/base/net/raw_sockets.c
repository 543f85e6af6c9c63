/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/raw_sockets.h"

#include <errno.h>
#include <unistd.h>

#include "base/cleanup.h"

/* With IPPROTO_RAW the caller supplies the IP header in both families, and nothing is received. */
static int open_raw_socket(int family)
{
    const int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);

    return fd < 0 ? -errno : fd;
}

void raw_sockets_open(struct raw_sockets *raw_sockets)
{
    *raw_sockets = (struct raw_sockets){open_raw_socket(AF_INET), open_raw_socket(AF_INET6)};
}

void raw_sockets_close(struct raw_sockets *raw_sockets)
{
    cleanup_close(&raw_sockets->ipv4_fd);
    cleanup_close(&raw_sockets->ipv6_fd);
    *raw_sockets = (struct raw_sockets){-EBADF, -EBADF};
}

static int send_packet(const struct raw_sockets *raw_sockets, const uint8_t *bytes, size_t length,
                       const struct address *next_hop)
{
    const int fd = next_hop->family == AF_INET6 ? raw_sockets->ipv6_fd : raw_sockets->ipv4_fd;
    struct sockaddr_storage destination;
    const socklen_t destination_bytes = address_to_sockaddr(next_hop, 0, 0, &destination);

    if (fd < 0)
        return fd;
    return sendto(fd, bytes, length, MSG_DONTWAIT, (const struct sockaddr *)&destination,
                  destination_bytes) < 0
               ? -errno
               : 0;
}

int raw_sockets_send(const struct raw_sockets *raw_sockets, const struct segment *segment,
                     const struct address *next_hop)
{
    uint8_t bytes[TCP_SEGMENT_ENCODED_BYTES_MAX];
    const size_t length = tcp_segment_encode(segment, bytes);

    return send_packet(raw_sockets, bytes, length, next_hop);
}

int raw_sockets_send_unreachable(const struct raw_sockets *raw_sockets,
                                 const struct segment *segment)
{
    uint8_t bytes[TCP_SEGMENT_UNREACHABLE_BYTES_MAX];
    const size_t length = tcp_segment_encode_unreachable(segment, bytes);

    return send_packet(raw_sockets, bytes, length, &segment->from);
}
