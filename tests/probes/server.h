/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server - a server on 127.0.0.1 and the test's own loop that answers as told, or in one of the
 * ways a server must not.
 */
#ifndef TESTS_PROBES_SERVER_H
#define TESTS_PROBES_SERVER_H

#include <stdbool.h>

#include "base/loop.h"

#define SERVER_CONNECTIONS 16

enum behavior {
    BEHAVIOR_RESPOND,
    BEHAVIOR_RESPOND_ONCE, /* then closes, though it did not say so */
    BEHAVIOR_SILENCE,
    BEHAVIOR_NO_ACCEPT, /* does not even accept */
    BEHAVIOR_RESET,
    BEHAVIOR_TRUNCATE,        /* the answer ends in the middle */
    BEHAVIOR_ENDLESS_HEADERS, /* all of these as fast as they are read */
    BEHAVIOR_ENDLESS_LINE,
    BEHAVIOR_ENDLESS_1XX,
    BEHAVIOR_ENDLESS_BODY,
    BEHAVIOR_DRIP_HEADERS, /* a byte each 5 ms */
    BEHAVIOR_DRIP_BODY,
    BEHAVIOR_SSH_BANNER, /* of another protocol, unasked */
    BEHAVIOR_GARBAGE,    /* not TLS where TLS was expected */
};

/* The answer to a path, whole with its headers. */
struct page {
    const char *path;
    const char *response;
};

struct connection {
    struct server *server;
    struct loop_io io;
    char request[2048];
    size_t request_bytes;
    bool is_streaming;
    size_t sent_bytes;
};

struct server {
    struct loop *loop;
    enum behavior behavior;
    const struct page *pages; /* the last one's path is "" */
    int port;
    unsigned accepted, requests, open_count, max_open;
    struct loop_io listener;
    struct loop_timer drip_timer;
    struct connection connections[SERVER_CONNECTIONS];
};

void server_open(struct server *server, struct loop *loop, enum behavior behavior,
                 const struct page *pages);
void server_close(struct server *server);

/* Close what clients hold open. */
void server_drop_connections(struct server *server);

#endif
