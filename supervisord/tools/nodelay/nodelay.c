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
 *
 * For an upload that waits in the registry, nginx's receive buffer grows to megabytes. A hundred of
 * those exhaust net.ipv4.tcp_mem on a small node, and the running uploads then starve. A nearby
 * client is fast even with a small buffer, so it gets one. nginx's own option `rcvbuf` would slow
 * down distant clients too.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define UNSENT_BYTES_MAX (128 * 1024)

#define PROXY_PORT 443
/* These allow each connection at least 500 Mbit/s. */
#define NEARBY_RTT_MAX_US    2000
#define NEARBY_RECEIVE_BYTES (128 * 1024)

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

static bool is_nearby_client_of_proxy(int fd)
{
    struct sockaddr_in6 local = {.sin6_family =
                                     AF_UNSPEC}; /* IPv4 has its port in the same place. */
    struct tcp_info info;
    socklen_t local_bytes = sizeof(local), info_bytes = sizeof(info);

    if (getsockname(fd, (struct sockaddr *)&local, &local_bytes) < 0 ||
        !is_tcp(local.sin6_family, SOCK_STREAM) || ntohs(local.sin6_port) != PROXY_PORT)
        return false;
    /* The round-trip time is that of the handshake, or 0 if it is unknown. */
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &info_bytes) == 0 && info.tcpi_rtt > 0 &&
           info.tcpi_rtt <= NEARBY_RTT_MAX_US;
}

int accept4(int listener, struct sockaddr *address, socklen_t *address_bytes, int flags)
{
    const int fd = (int)syscall(SYS_accept4, listener, address, address_bytes, flags);
    const int receive_bytes = NEARBY_RECEIVE_BYTES;

    if (fd >= 0 && is_nearby_client_of_proxy(fd))
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof(receive_bytes));
    return fd;
}
