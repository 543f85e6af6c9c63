/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_server - the side that is asked: connections of other nodes, a request each.
 *
 * A connection has two seconds to prove that it holds the cluster's key. Until then it gives way
 * when its node has too many, so that a program on a node without the key cannot keep that node's
 * own requests out.
 */
#ifndef SUPERVISORD_REQUEST_SERVER_H
#define SUPERVISORD_REQUEST_SERVER_H

#include "base/log.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "supervisord/cluster/request_context.h"
#include "supervisord/cluster/request_frame.h"

#define REQUEST_CACHE_ENTRIES     64
#define REQUEST_CACHE_PER_NODE    16 /* at work at once */
#define REQUEST_CACHE_BODY_BYTES  (64 * 1024)
#define REQUEST_CACHE_LIFETIME_NS (600 * NS_PER_S)

struct request_cache_entry {
    uint64_t call; /* 0: free */
    struct address node;
    uint8_t id[REQUEST_FRAME_ID_BYTES];
    uint8_t type;
    bool is_answered;
    int32_t result;
    uint8_t *body; /* of the answer */
    size_t body_bytes;
    struct monotime since;    /* asked, or answered */
    struct monotime deadline; /* for the answer; from then on nobody waits for it */
};

struct request_cache {
    uint64_t calls; /* ever */
    struct request_cache_entry entries[REQUEST_CACHE_ENTRIES];
};

#define REQUEST_SERVER_CONNECTIONS  32
#define REQUEST_SERVER_PER_NODE     8
#define REQUEST_SERVER_BODIES_BYTES (4 * REQUESTS_BODY_BYTES) /* being received, all together */
#define REQUEST_SERVER_HANDSHAKE_NS (2 * NS_PER_S)            /* hello and head */
#define REQUEST_SERVER_BODY_NS      (30 * NS_PER_S)           /* each way */
#define REQUEST_SERVER_TIMEOUT_MS   300000

struct request_connection;

struct request_server {
    struct request_context *context;
    requests_handler *handle;
    void *owner;
    struct loop_io io;              /* fd -1: closed */
    struct loop_timer reopen_timer; /* when listening or accepting did not work */
    struct request_connection *connections[REQUEST_SERVER_CONNECTIONS];
    struct request_cache cache;
    struct log_limit rejected[REQUEST_FRAME_DROPS];
    int64_t handshake_ns;
    bool listen_error_logged; /* that it cannot listen */
};

void request_server_init(struct request_server *server, struct request_context *context,
                         requests_handler *handle, void *owner);
void request_server_fini(struct request_server *server);

/* Listen as the party says now. Connections that stand go on. */
void request_server_apply(struct request_server *server, struct monotime now);

void request_server_reply(struct request_server *server, uint64_t call, int32_t result,
                          const uint8_t *body, size_t body_bytes);

#endif
