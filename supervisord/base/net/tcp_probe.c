/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/tcp_probe.h"

#include <errno.h>
#include <poll.h>

#include "base/cleanup.h"

#define CONNECT_TIMEOUT_MS 500

enum tcp_probe_result tcp_probe_connect(const struct address *address, uint16_t port)
{
    struct sockaddr_storage peer_sockaddr;
    const socklen_t sockaddr_bytes = address_to_sockaddr(address, port, 0, &peer_sockaddr);
    int error = 0;
    socklen_t error_bytes = sizeof(error);

    CLEANUP(cleanup_close)
    int fd = socket(address->family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return TCP_PROBE_NO_RESPONSE;
    if (connect(fd, (const struct sockaddr *)&peer_sockaddr, sockaddr_bytes) < 0)
        error = errno;
    if (error == EINPROGRESS) {
        struct pollfd poll_fd = {.fd = fd, .events = POLLOUT};
        if (poll(&poll_fd, 1, CONNECT_TIMEOUT_MS) <= 0 ||
            getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &error_bytes) < 0)
            return TCP_PROBE_NO_RESPONSE;
    }
    if (error == 0)
        return TCP_PROBE_CONNECTED;
    return error == ECONNREFUSED ? TCP_PROBE_REFUSED : TCP_PROBE_NO_RESPONSE;
}
