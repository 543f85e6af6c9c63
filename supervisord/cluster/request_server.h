/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_server - the server side of requests between nodes, with one request per connection.
 *
 * A connection has two seconds to authenticate with the cluster key. If a node has too many
 * connections, its oldest unauthenticated connection is closed. A program on that node without the
 * key therefore cannot block the node's real requests.
 *
 * Join requests, and all connections from hosts that never were nodes, are passed to join_server.
 */
#ifndef SUPERVISORD_REQUEST_SERVER_H
#define SUPERVISORD_REQUEST_SERVER_H

#include "base/log.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "base/net/listener.h"
#include "supervisord/cluster/join_server.h"
#include "supervisord/cluster/request_context.h"
#include "supervisord/cluster/request_frame.h"

#define REQUEST_CACHE_MAX_ENTRIES          64
#define REQUEST_CACHE_MAX_PENDING_PER_NODE 16 /* Maximum number of requests in progress per node. */
#define REQUEST_CACHE_MAX_REPLY_BYTES      (64 * 1024)
#define REQUEST_CACHE_LIFETIME_NS          (600 * NS_PER_S)

struct request_cache_entry {
    uint64_t call_id; /* Number that identifies the request on this server; 0 marks a free entry. */
    struct address client_address;
    uint8_t request_id[REQUEST_FRAME_REQUEST_ID_BYTES];
    uint8_t request_type;
    bool is_answered;
    int32_t result;
    uint8_t *reply_body; /* Body of the reply. */
    size_t reply_body_bytes;
    /* When the reply was stored; while there is no reply yet, when the request arrived. */
    struct monotime updated_at;
    struct monotime deadline; /* After this time the client no longer waits for the reply. */
};

struct request_cache {
    /* Number of requests added to the cache so far, used to assign each a unique `call_id`. */
    uint64_t last_call_id;
    struct request_cache_entry entries[REQUEST_CACHE_MAX_ENTRIES];
};

#define REQUEST_SERVER_CONNECTIONS_MAX          32
#define REQUEST_SERVER_MAX_CONNECTIONS_PER_NODE 8
/* Maximum total size of all request bodies that are being received. */
#define REQUEST_SERVER_MAX_TOTAL_BODY_BYTES (4 * REQUEST_BODY_BYTES_MAX)
/* Time that a new connection has to send its hello message and an authenticated request header. */
#define REQUEST_SERVER_HANDSHAKE_TIMEOUT_NS (2 * NS_PER_S)
/* Timeout for receiving a request body or sending a reply. */
#define REQUEST_SERVER_BODY_TIMEOUT_NS        (30 * NS_PER_S)
#define REQUEST_SERVER_MAX_REQUEST_TIMEOUT_MS 300000

struct request_connection;

struct request_server {
    struct request_context *context;
    request_handler_fn *handler;
    const struct retired *retired; /* NULL, or set together with `on_former_member`. */
    request_former_member_fn *on_former_member;
    void *owner;
    struct listener listener;
    /* Retry timer for when listening has failed. */
    struct loop_timer listen_retry_timer;
    struct request_connection *connections[REQUEST_SERVER_CONNECTIONS_MAX];
    struct request_cache cache;
    struct join_server join_server;
    struct log_limit rejection_log_limits[REQUEST_FRAME_DROP_REASON_COUNT];
    int64_t handshake_timeout_ns;
    bool listen_error_logged; /* The failure to listen has been logged. */
};

void request_server_init(struct request_server *server, struct request_context *context,
                         request_handler_fn *handler, void *owner);
void request_server_fini(struct request_server *server);

/*
 * Reopens the listening socket with the address, port and keys in server->context. Established
 * connections continue.
 */
void request_server_reopen_listener(struct request_server *server, struct monotime now);

void request_server_send_reply(struct request_server *server, uint64_t call_id, int32_t result,
                               const uint8_t *body, size_t body_bytes);

#endif
