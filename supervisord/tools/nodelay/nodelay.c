/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nodelay - a library that garage.service preloads, to set two options on Garage's TCP sockets.
 *
 * Garage 2.2 and 2.5 send an RPC or a response in several small writes. Nagle's algorithm holds the
 * second write until the peer's delayed ACK arrives, 40 ms later. TCP_NODELAY prevents that.
 *
 * The kernel also queues up to 4 MiB for a reader that has paused. That takes memory for each slow
 * download, and is read in vain if the reader closes. TCP_NOTSENT_LOWAT limits that queue, but not
 * the data in flight. regha-proxy.service preloads the library for this option too.
 *
 * Accepted sockets inherit the options from the listener. Garage also works without this library,
 * such as after regha's removal.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define UNSENT_BYTES_MAX (128 * 1024)

static bool is_tcp(int domain, int type)
{
    return (domain == AF_INET || domain == AF_INET6) &&
           (type & ~(SOCK_CLOEXEC | SOCK_NONBLOCK)) == SOCK_STREAM;
}

int socket(int domain, int type, int protocol)
{
    const int fd = (int)syscall(SYS_socket, domain, type, protocol);
    const int on = 1, unsent_bytes = UNSENT_BYTES_MAX;

    if (fd >= 0 && is_tcp(domain, type)) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes, sizeof(unsent_bytes));
    }
    return fd;
}
