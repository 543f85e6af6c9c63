/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nodelay - a library that garage.service preloads, to set TCP_NODELAY on Garage's sockets.
 *
 * Garage 2.2 and 2.5 send an RPC or a response in several small writes. Nagle's algorithm holds the
 * second write until the peer's delayed ACK arrives, 40 ms later. Accepted sockets inherit the
 * option from the listener. Garage also works without this library, such as after regha's removal.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_tcp(int domain, int type)
{
    return (domain == AF_INET || domain == AF_INET6) &&
           (type & ~(SOCK_CLOEXEC | SOCK_NONBLOCK)) == SOCK_STREAM;
}

int socket(int domain, int type, int protocol)
{
    const int fd = (int)syscall(SYS_socket, domain, type, protocol), on = 1;

    if (fd >= 0 && is_tcp(domain, type))
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return fd;
}
