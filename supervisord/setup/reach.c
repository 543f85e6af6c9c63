/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/reach.h"

#include <errno.h>
#include <poll.h>

#include "base/cleanup.h"

#define TIMEOUT_MS 500

enum setup_reach setup_reach_check(const struct address *address, uint16_t port)
{
    struct sockaddr_storage peer;
    const socklen_t peer_bytes = address_to_sockaddr(address, port, 0, &peer);
    int error = 0;
    socklen_t error_bytes = sizeof(error);

    CLEANUP(cleanup_close)
    int fd = socket(address->family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return SETUP_REACH_NO_RESPONSE;
    if (connect(fd, (const struct sockaddr *)&peer, peer_bytes) < 0)
        error = errno;
    if (error == EINPROGRESS) {
        struct pollfd poll_fd = {.fd = fd, .events = POLLOUT};
        if (poll(&poll_fd, 1, TIMEOUT_MS) <= 0 ||
            getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &error_bytes) < 0)
            return SETUP_REACH_NO_RESPONSE;
    }
    if (error == 0)
        return SETUP_REACH_LISTENS;
    return error == ECONNREFUSED ? SETUP_REACH_REFUSED : SETUP_REACH_NO_RESPONSE;
}
