/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/yield/handshake.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

static void finish(struct handshake *handshake, enum yield_handshake result)
{
    handshake_cancel(handshake);
    handshake->on_result(handshake->owner, result);
}

/* A reset and a firewall's "port unreachable" both give ECONNREFUSED, but only ICMP is queued. */
static bool has_icmp_error(int fd)
{
    struct msghdr message = {0};

    return recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) >= 0;
}

static enum yield_handshake read_result(int fd)
{
    int error = 0;

    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)}) < 0)
        return YIELD_HANDSHAKE_NOT_SENT;
    /* The server can close the connection if this process was too slow to reset it first. */
    if (error == 0 || error == ECONNRESET || error == EPIPE)
        return YIELD_HANDSHAKE_ACCEPTED;
    return error == ECONNREFUSED && !has_icmp_error(fd) ? YIELD_HANDSHAKE_RESET
                                                        : YIELD_HANDSHAKE_FILTERED;
}

static void handle_socket_event(struct loop_io *io, unsigned events, struct monotime now)
{
    (void)events;
    (void)now;
    finish(io->owner, read_result(io->fd));
}

/* Without TCP_QUICKACK the kernel delays the handshake's ACK, and close() sends a reset instead. */
static void set_socket_options(int fd, int family)
{
    const struct linger reset_on_close = {.l_onoff = 1};
    const int off = 0, on = 1;

    (void)setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off));
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset_on_close, sizeof(reset_on_close));
    if (family == AF_INET6)
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof(on));
    else
        (void)setsockopt(fd, IPPROTO_IP, IP_RECVERR, &on, sizeof(on));
}

static int open_connection(struct handshake *handshake, const struct address *address,
                           uint16_t port)
{
    struct sockaddr_storage peer;
    const socklen_t peer_bytes = address_to_sockaddr(address, port, 0, &peer);
    const int fd = socket(address->family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return -errno;
    handshake->io = (struct loop_io){
        .name = "port-check", .fd = fd, .handler = handle_socket_event, .owner = handshake};
    handshake->is_pending = true;
    set_socket_options(fd, address->family);
    if (connect(fd, (const struct sockaddr *)&peer, peer_bytes) < 0 && errno != EINPROGRESS)
        return -errno;
    return loop_io_start(handshake->loop, &handshake->io, LOOP_WRITE);
}

void handshake_start(struct handshake *handshake, const struct address *address, uint16_t port)
{
    handshake_cancel(handshake);
    if (open_connection(handshake, address, port) < 0)
        finish(handshake, YIELD_HANDSHAKE_NOT_SENT);
}

void handshake_cancel(struct handshake *handshake)
{
    if (handshake->is_pending)
        loop_io_close(handshake->loop, &handshake->io);
    handshake->is_pending = false;
}
