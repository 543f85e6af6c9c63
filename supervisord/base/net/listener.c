/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/listener.h"

#include <errno.h>

#include "base/cleanup.h"

/* Only a few, so that finished clients can free their slots during a burst. */
#define ACCEPTS_PER_WAKEUP_MAX 8
#define PAUSE_NS               (100 * NS_PER_MS)

int listener_open_tcp(const struct address *address, uint16_t port, int backlog)
{
    struct sockaddr_storage storage;
    const socklen_t bytes = address_to_sockaddr(address, port, 0, &storage);
    CLEANUP(cleanup_close)
    int fd = socket(storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd >= 0 && storage.ss_family == AF_INET6) /* So that "::" includes IPv4. */
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    /*
     * SO_REUSEADDR allows binding while connections of a previous process linger. IP_FREEBIND allows
     * binding before the address is configured; see ip(7).
     */
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) < 0 ||
        setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)) < 0 ||
        bind(fd, (const struct sockaddr *)&storage, bytes) < 0 || listen(fd, backlog) < 0)
        return -errno;
    return cleanup_take_fd(&fd);
}

static void accept_connections(struct loop_io *io, unsigned events, struct monotime now)
{
    struct listener *listener = io->owner;

    (void)events;
    for (int i = 0; i < ACCEPTS_PER_WAKEUP_MAX; i++) {
        struct sockaddr_storage peer;
        socklen_t bytes = sizeof(peer);
        const int fd =
            accept4(io->fd, (struct sockaddr *)&peer, &bytes, SOCK_CLOEXEC | SOCK_NONBLOCK);

        /* Without descriptors or memory, the pending connection would cause a busy loop. */
        if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) &&
            loop_timer_set(listener->loop, &listener->pause_timer, monotime_add(now, PAUSE_NS)) ==
                0)
            (void)loop_io_start(listener->loop, io, 0);
        if (fd < 0)
            return;
        listener->on_accept(listener->owner, fd, &peer, now);
    }
}

static void resume_accepting(struct loop_timer *timer, struct monotime now)
{
    struct listener *listener = timer->owner;

    (void)now;
    (void)loop_io_start(listener->loop, &listener->io, LOOP_READ); /* Allocates nothing. */
}

int listener_start(struct listener *listener, int fd)
{
    listener->io = (struct loop_io){
        .name = listener->name, .fd = fd, .handler = accept_connections, .owner = listener};
    loop_timer_init(&listener->pause_timer, listener->name, resume_accepting, listener);
    const int r = loop_io_start(listener->loop, &listener->io, LOOP_READ);
    if (r < 0)
        close(fd);
    return r;
}

void listener_stop(struct listener *listener)
{
    if (!listener_is_started(listener))
        return;
    loop_timer_cancel(listener->loop, &listener->pause_timer);
    loop_io_close(listener->loop, &listener->io);
}
