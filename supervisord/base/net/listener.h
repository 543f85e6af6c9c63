/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/listener - accepts the connections of a listening socket in the event loop. */
#ifndef SUPERVISORD_BASE_NET_LISTENER_H
#define SUPERVISORD_BASE_NET_LISTENER_H

#include "base/loop.h"
#include "base/net/address.h"

struct listener {
    /* The caller sets the first four members. */
    struct loop *loop;
    const char *name; /* As in struct loop_io. */
    /* Takes ownership of `fd`, which is non-blocking. */
    void (*on_accept)(void *owner, int fd, const struct sockaddr_storage *peer,
                      struct monotime now);
    void *owner;

    struct loop_io io;
    struct loop_timer pause_timer;
};

/* Returns a TCP socket that listens even if `address` is not configured yet, or a negative errno. */
int listener_open_tcp(const struct address *address, uint16_t port, int backlog);

/* Takes ownership of the listening socket `fd`, even on failure. Returns 0 or a negative errno. */
int listener_start(struct listener *listener, int fd);

/* Closes the socket, if the listener was started. */
void listener_stop(struct listener *listener);

static inline bool listener_is_started(const struct listener *listener)
{
    return listener->io.watch != NULL;
}

#endif
