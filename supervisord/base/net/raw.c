/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/raw.h"

#include <errno.h>
#include <unistd.h>

/* With IPPROTO_RAW the caller supplies the IP header in both families, and nothing is received. */
static int open_raw_socket(int family)
{
    const int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);

    return fd < 0 ? -errno : fd;
}

void raw_open(struct raw *raw)
{
    *raw = (struct raw){open_raw_socket(AF_INET), open_raw_socket(AF_INET6)};
}

void raw_close(struct raw *raw)
{
    if (raw->ipv4_fd >= 0)
        close(raw->ipv4_fd);
    if (raw->ipv6_fd >= 0)
        close(raw->ipv6_fd);
    *raw = (struct raw){-EBADF, -EBADF};
}

int raw_send(const struct raw *raw, const struct segment *segment, const struct address *next_hop)
{
    const int fd = next_hop->family == AF_INET6 ? raw->ipv6_fd : raw->ipv4_fd;
    uint8_t bytes[SEGMENT_BYTES];
    struct sockaddr_storage destination;
    const size_t length = segment_write(segment, bytes);
    const socklen_t destination_bytes = address_to_socket(next_hop, 0, 0, &destination);

    if (fd < 0)
        return fd;
    return sendto(fd, bytes, length, MSG_DONTWAIT, (const struct sockaddr *)&destination,
                  destination_bytes) < 0
               ? -errno
               : 0;
}
