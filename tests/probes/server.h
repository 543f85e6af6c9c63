/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server - a mock HTTP server on 127.0.0.1 that runs in the test's event loop.
 *
 * It serves fixed responses or misbehaves in a selected way.
 */
#ifndef TESTS_PROBES_SERVER_H
#define TESTS_PROBES_SERVER_H

#include "base/loop.h"

#define SERVER_CONNECTIONS 16

enum behavior {
    BEHAVIOR_RESPOND,
    BEHAVIOR_RESPOND_ONCE, /* Responds, then closes without "Connection: close". */
    BEHAVIOR_SILENCE,
    BEHAVIOR_NO_ACCEPT, /* Never accepts connections. */
    BEHAVIOR_RESET,
    BEHAVIOR_TRUNCATE,        /* Closes in the middle of the body. */
    BEHAVIOR_ENDLESS_HEADERS, /* The endless behaviors send as fast as the client reads. */
    BEHAVIOR_ENDLESS_LINE,
    BEHAVIOR_ENDLESS_1XX,
    BEHAVIOR_ENDLESS_BODY,
    BEHAVIOR_DRIP_HEADERS, /* One byte every 5 ms. */
    BEHAVIOR_DRIP_BODY,
    BEHAVIOR_SSH_BANNER, /* Sends the banner of another protocol on connect. */
    BEHAVIOR_GARBAGE,    /* Sends garbage instead of a TLS handshake. */
};

/* The complete response, including headers, for a path prefix. */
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
    const struct page *pages; /* Ends with the default page, whose path is "". */
    int port;
    unsigned accepted, requests, open_count, max_open;
    struct loop_io listener;
    struct loop_timer drip_timer;
    struct connection connections[SERVER_CONNECTIONS];
};

void server_open(struct server *server, struct loop *loop, enum behavior behavior,
                 const struct page *pages);
void server_close(struct server *server);

/* Closes all client connections. */
void server_drop_connections(struct server *server);

#endif
