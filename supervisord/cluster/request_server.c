/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_server.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/macro.h"
#include "supervisord/cluster/request_crypto.h"

/*
 * The cache of recent requests and their replies.
 *
 * A client that repeats a request ID after a broken connection gets the cached reply, so no request
 * is executed twice. Replies longer than REQUEST_CACHE_MAX_REPLY_BYTES are not cached. Only
 * read-only requests have such long replies, and they are safe to repeat.
 */

static void clear_cache_entry(struct request_cache_entry *entry)
{
    request_crypto_wipe_and_free(entry->reply_body, entry->reply_body_bytes);
    *entry = (struct request_cache_entry){0};
}

static bool is_cache_entry_expired(const struct request_cache_entry *entry, struct monotime now)
{
    if (entry->is_answered)
        return monotime_since(entry->updated_at, now) > REQUEST_CACHE_LIFETIME_NS;
    return monotime_is_deadline_reached(entry->deadline, now);
}

/* Returns the unexpired cache entry for this node and request ID, or NULL. */
static struct request_cache_entry *request_cache_find(struct request_cache *cache,
                                                      const struct address *node_address,
                                                      const uint8_t *request_id,
                                                      struct monotime now)
{
    for (size_t i = 0; i < REQUEST_CACHE_MAX_ENTRIES; i++) {
        struct request_cache_entry *entry = &cache->entries[i];

        if (entry->call_id != 0 &&
            memcmp(entry->request_id, request_id, sizeof(entry->request_id)) == 0 &&
            address_is_same(&entry->client_address, node_address) &&
            !is_cache_entry_expired(entry, now))
            return entry;
    }
    return NULL;
}

static struct request_cache_entry *request_cache_find_by_call_id(struct request_cache *cache,
                                                                 uint64_t call_id)
{
    for (size_t i = 0; i < REQUEST_CACHE_MAX_ENTRIES; i++)
        if (call_id != 0 && cache->entries[i].call_id == call_id)
            return &cache->entries[i];
    return NULL;
}

static bool is_cache_entry_reusable(const struct request_cache_entry *entry, struct monotime now)
{
    return entry->call_id == 0 || entry->is_answered || is_cache_entry_expired(entry, now);
}

static size_t count_pending_requests(const struct request_cache *cache,
                                     const struct address *node_address, struct monotime now)
{
    size_t count = 0;

    for (size_t i = 0; i < REQUEST_CACHE_MAX_ENTRIES; i++)
        count += !is_cache_entry_reusable(&cache->entries[i], now) &&
                 address_is_same(&cache->entries[i].client_address, node_address);
    return count;
}

/*
 * Adds a cache entry for a new request, replacing the oldest entry that is not in progress. Returns
 * NULL if too many requests are in progress.
 */
static struct request_cache_entry *request_cache_add(struct request_cache *cache,
                                                     const struct address *node_address,
                                                     const struct request_frame_header *header,
                                                     struct monotime now)
{
    struct request_cache_entry *oldest_entry = NULL;

    for (size_t i = 0; i < REQUEST_CACHE_MAX_ENTRIES; i++) {
        struct request_cache_entry *entry = &cache->entries[i];

        if (is_cache_entry_reusable(entry, now) &&
            (!oldest_entry || entry->updated_at.ns < oldest_entry->updated_at.ns))
            oldest_entry = entry;
    }
    if (!oldest_entry ||
        count_pending_requests(cache, node_address, now) >= REQUEST_CACHE_MAX_PENDING_PER_NODE)
        return NULL;
    clear_cache_entry(oldest_entry);
    oldest_entry->call_id = ++cache->last_call_id;
    oldest_entry->client_address = *node_address;
    memcpy(oldest_entry->request_id, header->id, sizeof(oldest_entry->request_id));
    oldest_entry->request_type = header->type;
    oldest_entry->updated_at = now;
    oldest_entry->deadline = monotime_add(now, header->timeout_ms * NS_PER_MS);
    return oldest_entry;
}

/*
 * Stores the reply in the cache entry. The entry is dropped if the reply is too long or memory runs
 * out.
 */
static void request_cache_store_reply(struct request_cache_entry *entry, int32_t result,
                                      const uint8_t *body, size_t body_bytes, struct monotime now)
{
    uint8_t *body_copy = NULL;

    if (body_bytes > 0 && body_bytes <= REQUEST_CACHE_MAX_REPLY_BYTES)
        body_copy = malloc(body_bytes);
    if (body_bytes > 0 && !body_copy) {
        clear_cache_entry(entry);
        return;
    }
    if (body_copy)
        memcpy(body_copy, body, body_bytes);
    entry->is_answered = true;
    /*
     * Restart the entry's age when the reply is stored. The oldest entry is evicted first, so the
     * reply to a slow request would otherwise be evicted too early.
     */
    entry->updated_at = now;
    entry->result = result;
    entry->reply_body = body_copy;
    entry->reply_body_bytes = body_bytes;
}

#define LISTEN_BACKLOG            64
#define LISTEN_RETRY_DELAY_NS     (1 * NS_PER_S)
#define REJECTION_LOG_INTERVAL_NS (60 * NS_PER_S)
/*
 * The server waits this much longer than the request's deadline, so that the client times out first
 * and reports the right error.
 */
#define WAIT_AFTER_REQUEST_DEADLINE_NS (1 * NS_PER_S)

/* One incoming connection. */
struct request_connection {
    struct request_server *server;
    struct request_link link;
    struct loop_io io;
    struct loop_timer timer;
    struct monotime accepted_at;
    /* Number that identifies the request on this server; 0 until the request is fully received. */
    uint64_t call_id;
    uint8_t *reply_body; /* The reply body being sent. */
};

static void count_outcome(struct request_server *server, uint8_t type, enum request_outcome outcome)
{
    server->context->counters.incoming_counts[MIN(type, REQUEST_TYPE_COUNT)][outcome]++;
}

/* Closing incoming connections, and counting the rejected ones. */

static void connection_free(struct request_connection *connection)
{
    struct request_server *server = connection->server;

    for (size_t i = 0; i < REQUEST_SERVER_CONNECTIONS_MAX; i++)
        if (server->connections[i] == connection)
            server->connections[i] = NULL;
    loop_timer_cancel(server->context->loop, &connection->timer);
    loop_io_stop(server->context->loop, &connection->io);
    request_crypto_wipe_and_free(connection->reply_body, connection->link.output.header.body_bytes);
    request_link_fini(&connection->link);
    free(connection);
}

static void record_rejected_connection(struct request_server *server,
                                       enum request_frame_drop_reason drop_reason,
                                       const struct address *source)
{
    char address_text[ADDRESS_TEXT_BYTES];

    server->context->counters.rejected_connection_counts[drop_reason]++;
    log_limited(LOG_LEVEL_WARNING, &server->rejection_log_limits[drop_reason],
                REJECTION_LOG_INTERVAL_NS, monotime_now(),
                "rejected a request on the cluster port" LOG_ID("a request was rejected"),
                "reason=%s source=%s", request_frame_drop_reason_name(drop_reason),
                address_format_host(source, address_text));
}

/*
 * Closes a connection after an error. It is counted as a rejected connection if no request was
 * accepted on it, and otherwise as a failed request.
 */
static void drop_connection(struct request_connection *connection,
                            enum request_frame_drop_reason drop_reason)
{
    struct request_server *server = connection->server;

    if (connection->call_id == 0)
        record_rejected_connection(server, drop_reason, &connection->link.endpoints.client);
    else
        count_outcome(server, connection->link.input.header.type, REQUEST_OUTCOME_FAILED);
    connection_free(connection);
}

/* Cannot fail, because the timer runs from the start of the connection. */
static void set_deadline(struct request_connection *connection, struct monotime deadline)
{
    (void)loop_timer_set(connection->server->context->loop, &connection->timer, deadline);
}

/* Sending replies to other nodes' requests. */

/* Starts sending the reply. Returns whether the connection is still open. */
static bool send_reply(struct request_connection *connection, int32_t result, const uint8_t *body,
                       size_t body_bytes)
{
    struct request_frame_header header = connection->link.input.header;

    if (body_bytes > 0) {
        connection->reply_body = malloc(body_bytes);
        if (!connection->reply_body) {
            drop_connection(connection, REQUEST_FRAME_SERVER_BUSY);
            return false;
        }
        memcpy(connection->reply_body, body, body_bytes);
    }
    header.kind = REQUEST_FRAME_KIND_REPLY;
    header.result = result;
    header.body_bytes = (uint32_t)body_bytes;
    header.timeout_ms = 0;
    request_link_send(&connection->link, &header, connection->reply_body);
    set_deadline(connection, monotime_add(monotime_now(), REQUEST_SERVER_BODY_TIMEOUT_NS));
    if (loop_io_start(connection->server->context->loop, &connection->io,
                      request_link_get_poll_events(&connection->link)) == 0)
        return true;
    drop_connection(connection, REQUEST_FRAME_SERVER_BUSY);
    return false;
}

static struct request_connection *find_connection(const struct request_server *server,
                                                  uint64_t call_id)
{
    for (size_t i = 0; i < REQUEST_SERVER_CONNECTIONS_MAX; i++)
        if (server->connections[i] && server->connections[i]->call_id == call_id)
            return server->connections[i];
    return NULL;
}

void request_server_send_reply(struct request_server *server, uint64_t call_id, int32_t result,
                               const uint8_t *body, size_t body_bytes)
{
    struct request_cache_entry *entry = request_cache_find_by_call_id(&server->cache, call_id);
    struct request_connection *connection = find_connection(server, call_id);

    if (!entry || entry->is_answered)
        return;
    count_outcome(server, entry->request_type,
                  result < 0 ? REQUEST_OUTCOME_REFUSED : REQUEST_OUTCOME_SUCCEEDED);
    request_cache_store_reply(entry, result, body, body_bytes, monotime_now());
    if (connection)
        (void)send_reply(connection, result, body, body_bytes);
}

/* Passing received requests to their handler or answering them from the cache. */

/*
 * Makes this connection the one that gets the reply to request `call_id`, and closes the client's
 * earlier connection for that request.
 */
static void replace_previous_connection(struct request_connection *connection, uint64_t call_id)
{
    struct request_connection *previous_connection = find_connection(connection->server, call_id);

    if (previous_connection)
        connection_free(previous_connection);
    connection->call_id = call_id;
}

/*
 * Answers a retransmitted request from the reply cache. Returns whether the connection is still
 * open.
 */
static bool handle_retransmitted_request(struct request_connection *connection,
                                         const struct request_cache_entry *entry)
{
    replace_previous_connection(connection, entry->call_id);
    set_deadline(connection, monotime_add(entry->deadline, WAIT_AFTER_REQUEST_DEADLINE_NS));
    if (!entry->is_answered)
        return true; /* The reply is still pending. */
    count_outcome(connection->server, entry->request_type, REQUEST_OUTCOME_ANSWERED_FROM_CACHE);
    return send_reply(connection, entry->result, entry->reply_body, entry->reply_body_bytes);
}

static void dispatch_request(struct request_server *server, const struct incoming_request *request,
                             struct monotime now)
{
    if (request->type == REQUEST_TYPE_ECHO)
        request_server_send_reply(server, request->call_id, 0, request->body, request->body_bytes);
    else if (request->type >= REQUEST_TYPE_COUNT)
        request_server_send_reply(server, request->call_id, -EOPNOTSUPP, NULL, 0);
    else
        server->handler(server->owner, request, now);
}

/* Passes a new request to its handler. Returns whether the connection is still open. */
static bool start_new_request(struct request_connection *connection,
                              const struct request_cache_entry *entry, size_t node,
                              struct monotime now)
{
    struct request_server *server = connection->server;
    struct request_link_input *input = &connection->link.input;
    /*
     * Take ownership of the body, because the handler may reply at once, which can free the
     * connection.
     */
    uint8_t *body = input->body;
    struct incoming_request request = {
        .call_id = entry->call_id,
        .node = node,
        .uid = input->header.uid,
        .type = (enum request_type)input->header.type,
        .body = body,
        .body_bytes = input->body_received_bytes,
    };

    memcpy(request.id, input->header.id, sizeof(request.id));
    input->body = NULL;
    connection->call_id = entry->call_id;
    set_deadline(connection, monotime_add(entry->deadline, WAIT_AFTER_REQUEST_DEADLINE_NS));
    dispatch_request(server, &request, now);
    request_crypto_wipe_and_free(body, request.body_bytes);
    return find_connection(server, request.call_id) == connection;
}

static bool is_unlisted(const struct request_server *server, const struct address *address)
{
    return request_context_find_node(server->context, address) == server->context->node_count;
}

static bool is_empty_echo(const struct request_frame_header *header)
{
    return header->type == REQUEST_TYPE_ECHO && header->body_bytes == 0;
}

/* Before the last step of a rotation, the key that was retired last is valid for other requests. */
static bool has_retired_key(const struct request_link *link)
{
    const struct retired *retired = link->retired;

    if (link->key_index >= link->keys.count)
        return true;
    return link->key_index > 0 && is_empty_echo(&link->input.header) && retired &&
           retired->key_count > 0 &&
           memcmp(&link->keys.keys[link->key_index], &retired->keys[retired->key_count - 1],
                  sizeof(retired->keys[0])) == 0;
}

/* A reload may also have removed the client's node from the configuration since it connected. */
static bool is_from_former_member(const struct request_connection *connection)
{
    return has_retired_key(&connection->link) ||
           is_unlisted(connection->server, &connection->link.endpoints.client);
}

/* Never passes the request to the handler. Returns whether the connection is still open. */
static bool handle_former_member(struct request_connection *connection, struct monotime now)
{
    const struct request_server *server = connection->server;
    const struct request_link *link = &connection->link;
    const bool is_echo = is_empty_echo(&link->input.header);
    uint8_t body[REQUEST_FORMER_REPLY_BYTES] = {0};
    const int32_t result =
        server->retired
            ? server->on_former_member(server->owner, &link->endpoints.client,
                                       has_retired_key(link), is_echo ? body : NULL, now)
            : 0;

    if (is_echo && result > 0)
        return send_reply(connection, result, body, sizeof(body));
    drop_connection(connection, is_unlisted(server, &link->endpoints.client)
                                    ? REQUEST_FRAME_UNKNOWN_SENDER
                                    : REQUEST_FRAME_AUTH_FAILED);
    return false;
}

/* Handles a complete request. Returns whether the connection is still open. */
static bool handle_request(struct request_connection *connection, struct monotime now)
{
    struct request_server *server = connection->server;
    const struct request_frame_header *header = &connection->link.input.header;
    const struct address *client_address = &connection->link.endpoints.client;
    const size_t node = request_context_find_node(server->context, client_address);
    struct request_cache_entry *entry =
        request_cache_find(&server->cache, client_address, header->id, now);

    if (is_from_former_member(connection))
        return handle_former_member(connection, now);
    if (entry)
        return handle_retransmitted_request(connection, entry);
    entry = request_cache_add(&server->cache, client_address, header, now);
    if (entry)
        return start_new_request(connection, entry, node, now);
    drop_connection(connection, REQUEST_FRAME_SERVER_BUSY);
    return false;
}

static size_t sum_incoming_body_bytes(const struct request_server *server)
{
    size_t bytes = 0;

    for (size_t i = 0; i < REQUEST_SERVER_CONNECTIONS_MAX; i++)
        if (server->connections[i] && server->connections[i]->link.input.has_header &&
            server->connections[i]->call_id == 0)
            bytes += server->connections[i]->link.input.header.body_bytes;
    return bytes;
}

/* Handles an authenticated header. Returns whether the connection is still open. */
static bool handle_request_header(struct request_connection *connection, struct monotime now)
{
    struct request_frame_header *header = &connection->link.input.header;

    if (is_from_former_member(connection) && !is_empty_echo(header))
        return handle_former_member(connection, now);
    if (sum_incoming_body_bytes(connection->server) > REQUEST_SERVER_MAX_TOTAL_BODY_BYTES) {
        drop_connection(connection, REQUEST_FRAME_SERVER_BUSY);
        return false;
    }
    header->timeout_ms = MIN(header->timeout_ms, REQUEST_SERVER_MAX_REQUEST_TIMEOUT_MS);
    set_deadline(connection, monotime_add(now, REQUEST_SERVER_BODY_TIMEOUT_NS));
    return true;
}

/* A node that is listed but has not joined yet sends a join request instead of a hello. */
static void handle_link_failure(struct request_connection *connection, struct monotime now)
{
    struct request_link *link = &connection->link;
    struct join_frame_request request;

    if (link->drop_reason != REQUEST_FRAME_BAD_HELLO ||
        !join_frame_parse_request(link->input.bytes, &request)) {
        drop_connection(connection, link->drop_reason);
        return;
    }
    loop_io_stop(connection->server->context->loop, &connection->io);
    join_server_accept(&connection->server->join_server, cleanup_take_fd(&link->fd),
                       &link->endpoints.client, link->input.bytes, now);
    connection_free(connection);
}

static void process_connection_io(struct request_connection *connection, struct monotime now)
{
    for (;;) {
        const enum request_link_event event = request_link_process_io(&connection->link);

        if (event == REQUEST_LINK_FAILED) {
            handle_link_failure(connection, now);
            return;
        }
        if (event == REQUEST_LINK_MESSAGE_SENT) {
            connection_free(connection);
            return;
        }
        if ((event == REQUEST_LINK_HEADER_RECEIVED && !handle_request_header(connection, now)) ||
            (event == REQUEST_LINK_MESSAGE_RECEIVED && !handle_request(connection, now)))
            return;
        if (event == REQUEST_LINK_WOULD_BLOCK)
            break;
    }
    if (loop_io_start(connection->server->context->loop, &connection->io,
                      request_link_get_poll_events(&connection->link)) < 0)
        drop_connection(connection, REQUEST_FRAME_SERVER_BUSY);
}

static void handle_connection_io(struct loop_io *io, unsigned events, struct monotime now)
{
    (void)events;
    process_connection_io(io->owner, now);
}

static void handle_connection_timeout(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    drop_connection(timer->owner, REQUEST_FRAME_TIMED_OUT);
}

/* The listening socket, and accepting connections from other nodes. */

/*
 * Returns whether there is a slot for a new connection from `source`. If the limit is reached, the
 * oldest unauthenticated connection from `source` is evicted. All removed nodes count as one source.
 */
static bool reserve_connection_slot(struct request_server *server, const struct address *source)
{
    struct request_connection *eviction_candidate = NULL;
    size_t node_connection_count = 0, connection_count = 0;

    for (size_t i = 0; i < REQUEST_SERVER_CONNECTIONS_MAX; i++) {
        struct request_connection *connection = server->connections[i];

        if (!connection)
            continue;
        connection_count++;
        if (request_context_find_node(server->context, &connection->link.endpoints.client) !=
            request_context_find_node(server->context, source))
            continue;
        node_connection_count++;
        if (!connection->link.input.has_header &&
            (!eviction_candidate ||
             connection->accepted_at.ns < eviction_candidate->accepted_at.ns))
            eviction_candidate = connection;
    }
    if (node_connection_count < REQUEST_SERVER_MAX_CONNECTIONS_PER_NODE &&
        connection_count < REQUEST_SERVER_CONNECTIONS_MAX)
        return true;
    if (!eviction_candidate)
        return false;
    drop_connection(eviction_candidate, REQUEST_FRAME_SERVER_BUSY);
    return true;
}

static struct request_connection *connection_new(struct request_server *server, int fd,
                                                 const struct address *source, struct monotime now)
{
    const struct request_context *context = server->context;
    const struct request_crypto_handshake endpoints = {
        .client = *source, .server = context->node_addresses[context->self_index]};
    struct request_connection *connection = calloc(1, sizeof(*connection));
    size_t i = 0;

    if (!connection)
        return NULL;
    while (server->connections[i])
        i++;
    connection->server = server;
    connection->accepted_at = now;
    connection->io = (struct loop_io){.name = "request of a node",
                                      .fd = fd,
                                      .handler = handle_connection_io,
                                      .owner = connection};
    loop_timer_init(&connection->timer, "request of a node", handle_connection_timeout, connection);
    if (loop_timer_set(context->loop, &connection->timer,
                       monotime_add(now, server->handshake_timeout_ns)) < 0) {
        free(connection);
        return NULL;
    }
    request_link_init(&connection->link, fd, false, &context->keys, &endpoints);
    connection->link.max_body_bytes = REQUEST_BODY_BYTES_MAX;
    connection->link.retired = server->retired;
    server->connections[i] = connection;
    return connection;
}

static void accept_connection(void *owner, int fd, const struct sockaddr_storage *peer_address,
                              struct monotime now)
{
    struct request_server *server = owner;
    const struct address source = address_from_sockaddr(peer_address);
    const size_t node = request_context_find_node(server->context, &source);
    struct request_connection *connection = NULL;

    if (node == server->context->self_index ||
        (is_unlisted(server, &source) &&
         !(server->retired && retired_find_node(server->retired, &source)))) {
        join_server_accept(&server->join_server, fd, &source, NULL, now);
        return;
    }
    if (reserve_connection_slot(server, &source))
        connection = connection_new(server, fd, &source, now);
    if (!connection) {
        record_rejected_connection(server, REQUEST_FRAME_SERVER_BUSY, &source);
        close(fd);
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    process_connection_io(connection, now);
}

void request_server_reopen_listener(struct request_server *server, struct monotime now)
{
    const struct request_context *context = server->context;

    listener_stop(&server->listener);
    loop_timer_cancel(context->loop, &server->listen_retry_timer);
    if (context->keys.count == 0)
        return;
    const int fd = listener_open_tcp(&context->node_addresses[context->self_index], context->port,
                                     LISTEN_BACKLOG);
    const int r = fd < 0 ? fd : listener_start(&server->listener, fd);
    if (r < 0 && !server->listen_error_logged)
        log_err("cannot accept requests from other nodes",
                "reason=\"cannot listen on cluster port %u: %s\"", context->port, strerror(-r));
    server->listen_error_logged = r < 0;
    if (r < 0)
        (void)loop_timer_set(context->loop, &server->listen_retry_timer,
                             monotime_add(now, LISTEN_RETRY_DELAY_NS));
}

static void handle_listen_retry_timer(struct loop_timer *timer, struct monotime now)
{
    request_server_reopen_listener(timer->owner, now);
}

static void record_unknown_sender(void *owner, const struct address *source)
{
    record_rejected_connection(owner, REQUEST_FRAME_UNKNOWN_SENDER, source);
}

void request_server_init(struct request_server *server, struct request_context *context,
                         request_handler_fn *handler, void *owner)
{
    *server = (struct request_server){.context = context,
                                      .handler = handler,
                                      .owner = owner,
                                      .handshake_timeout_ns = REQUEST_SERVER_HANDSHAKE_TIMEOUT_NS};
    server->listener =
        (struct listener){context->loop, "requests", accept_connection, .owner = server};
    loop_timer_init(&server->listen_retry_timer, "requests", handle_listen_retry_timer, server);
    join_server_init(&server->join_server, context->loop, record_unknown_sender, server);
}

void request_server_fini(struct request_server *server)
{
    for (size_t i = 0; i < REQUEST_SERVER_CONNECTIONS_MAX; i++)
        if (server->connections[i])
            connection_free(server->connections[i]);
    listener_stop(&server->listener);
    loop_timer_cancel(server->context->loop, &server->listen_retry_timer);
    for (size_t i = 0; i < REQUEST_CACHE_MAX_ENTRIES; i++)
        clear_cache_entry(&server->cache.entries[i]);
    join_server_fini(&server->join_server);
}
