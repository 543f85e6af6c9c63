/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_client.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/macro.h"

/* An outgoing request that has not completed yet. */
struct pending_request {
    struct request_client *client;
    struct outgoing_request request;
    struct address destination;
    uint8_t id[REQUEST_FRAME_REQUEST_ID_BYTES];
    uint8_t *body;
    int attempt_count;
    bool is_connected;
    /* The encrypted connection to the other node; valid only while is_connected is set. */
    struct request_link link;
    struct loop_io io;
    struct loop_timer timer;
    int result; /* Error to report when the timer fires; 0 if none yet. */
};

static struct loop *get_loop(const struct pending_request *pending)
{
    return pending->client->context->loop;
}

static void close_connection(struct pending_request *pending)
{
    if (!pending->is_connected)
        return;
    loop_io_stop(get_loop(pending), &pending->io);
    request_link_fini(&pending->link);
    pending->is_connected = false;
}

static void free_pending_request(struct pending_request *pending)
{
    struct request_client *client = pending->client;

    for (size_t i = 0; i < REQUEST_CLIENT_PENDING_REQUESTS_MAX; i++)
        if (client->pending_requests[i] == pending)
            client->pending_requests[i] = NULL;
    close_connection(pending);
    loop_timer_cancel(get_loop(pending), &pending->timer);
    request_crypto_wipe_and_free(pending->body, pending->request.body_bytes);
    free(pending);
}

static void count_request_outcome(const struct pending_request *pending,
                                  enum request_outcome outcome)
{
    const size_t type = MIN(pending->request.type, REQUEST_TYPE_COUNT);

    pending->client->context->counters.outgoing_counts[type][outcome]++;
}

static void complete_with_error(struct pending_request *pending, int result, struct monotime now)
{
    const struct outgoing_request request = pending->request;
    const struct request_reply reply = {.node = request.node, .result = result};

    count_request_outcome(pending, REQUEST_OUTCOME_FAILED);
    free_pending_request(pending);
    request.on_reply(request.owner, &reply, now);
}

static void complete_with_reply(struct pending_request *pending, struct monotime now)
{
    const struct outgoing_request request = pending->request;
    const struct request_link_input *input = &pending->link.input;
    uint8_t *body = input->body;
    const struct request_reply reply = {
        .node = request.node,
        .result = input->header.result,
        .body = body,
        .body_bytes = input->body_received_bytes,
    };

    count_request_outcome(pending,
                          reply.result < 0 ? REQUEST_OUTCOME_REFUSED : REQUEST_OUTCOME_SUCCEEDED);
    pending->link.input.body = NULL;
    free_pending_request(pending);
    request.on_reply(request.owner, &reply, now);
    request_crypto_wipe_and_free(body, reply.body_bytes);
}

/* Connecting to the other node. */

static int open_socket(const struct pending_request *pending)
{
    const struct request_context *context = pending->client->context;
    struct sockaddr_storage local_address, remote_address;
    const socklen_t local_address_bytes =
        address_to_sockaddr(&context->node_addresses[context->self_index], 0, 0, &local_address);
    const socklen_t remote_address_bytes =
        address_to_sockaddr(&pending->destination, context->port, 0, &remote_address);
    const int fd = socket(remote_address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return -errno;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    /*
     * Bind to this node's configured address, because the server identifies the sender by its
     * source address.
     */
    if (bind(fd, (const struct sockaddr *)&local_address, local_address_bytes) == 0 &&
        (connect(fd, (const struct sockaddr *)&remote_address, remote_address_bytes) == 0 ||
         errno == EINPROGRESS))
        return fd;
    const int r = -errno;
    close(fd);
    return r;
}

static struct request_frame_header build_request_header(const struct pending_request *pending,
                                                        struct monotime now)
{
    const int64_t remaining_ns = monotime_since(now, pending->request.deadline);
    struct request_frame_header header = {
        .kind = REQUEST_FRAME_KIND_REQUEST,
        .type = (uint8_t)pending->request.type,
        .uid = pending->request.uid,
        .body_bytes = (uint32_t)pending->request.body_bytes,
        .timeout_ms = (uint32_t)MIN(remaining_ns / NS_PER_MS, UINT32_MAX),
    };

    memcpy(header.id, pending->id, sizeof(header.id));
    return header;
}

static void handle_io(struct loop_io *io, unsigned events, struct monotime now);

/* Starts a connection attempt. Returns 0 or a negative errno. */
static int start_connection_attempt(struct pending_request *pending, struct monotime now)
{
    const struct request_context *context = pending->client->context;
    const struct request_crypto_handshake endpoints = {
        .client = context->node_addresses[context->self_index], .server = pending->destination};
    const struct monotime handshake_deadline =
        monotime_add(now, REQUEST_CLIENT_HANDSHAKE_TIMEOUT_NS);
    const int fd = open_socket(pending);

    if (fd < 0)
        return fd;
    request_link_init(&pending->link, fd, true, &context->keys, &endpoints);
    pending->is_connected = true;
    pending->attempt_count++;
    pending->link.max_body_bytes = REQUEST_BODY_BYTES_MAX;
    const struct request_frame_header header = build_request_header(pending, now);
    request_link_send(&pending->link, &header, pending->body);
    pending->io = (struct loop_io){
        .name = "request to a node", .fd = fd, .handler = handle_io, .owner = pending};
    const int r = loop_io_start(get_loop(pending), &pending->io, LOOP_READ | LOOP_WRITE);
    if (r < 0)
        return r;
    return loop_timer_set(get_loop(pending), &pending->timer,
                          monotime_min(handshake_deadline, pending->request.deadline));
}

static int link_failure_to_errno(const struct request_link *link)
{
    if (link->drop_reason == REQUEST_FRAME_BAD_VERSION)
        return -EPROTONOSUPPORT;
    switch (link->socket_errno) {
    case 0:
    case ECONNRESET:
    case EPIPE:
        return -EPROTO;
    case ENETUNREACH:
    case EADDRNOTAVAIL:
        return -EHOSTUNREACH;
    default:
        return -link->socket_errno;
    }
}

/*
 * Handles a failed connection. A connection that was merely closed is retried, because the other
 * node may have restarted before or after executing the request.
 */
static void handle_connection_failure(struct pending_request *pending, struct monotime now)
{
    const enum request_frame_drop_reason drop_reason = pending->link.drop_reason;
    const int reason = link_failure_to_errno(&pending->link);
    const bool is_retryable = drop_reason == REQUEST_FRAME_TRUNCATED && reason == -EPROTO;
    const struct monotime retry_at = monotime_add(now, REQUEST_CLIENT_RETRY_DELAY_NS);

    if (drop_reason != REQUEST_FRAME_TRUNCATED)
        pending->client->context->counters.rejected_connection_counts[drop_reason]++;
    close_connection(pending);
    if (is_retryable && pending->attempt_count < REQUEST_CLIENT_ATTEMPTS_MAX &&
        !monotime_is_deadline_reached(pending->request.deadline, retry_at) &&
        loop_timer_set(get_loop(pending), &pending->timer, retry_at) == 0)
        return;
    complete_with_error(pending, reason, now);
}

static void handle_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct pending_request *pending = io->owner;
    enum request_link_event event;

    (void)events;
    do
        event = request_link_process_io(&pending->link);
    while (event == REQUEST_LINK_HEADER_RECEIVED || event == REQUEST_LINK_MESSAGE_SENT);
    if (event == REQUEST_LINK_MESSAGE_RECEIVED) {
        complete_with_reply(pending, now);
        return;
    }
    if (event == REQUEST_LINK_FAILED) {
        handle_connection_failure(pending, now);
        return;
    }
    /* Cannot fail: the descriptor is already registered. */
    (void)loop_io_start(get_loop(pending), io, request_link_get_poll_events(&pending->link));
    if (pending->link.input.has_peer_hello)
        (void)loop_timer_set(get_loop(pending), &pending->timer, pending->request.deadline);
}

static void handle_request_timer(struct loop_timer *timer, struct monotime now)
{
    struct pending_request *pending = timer->owner;

    if (pending->result == 0 && !pending->is_connected &&
        !monotime_is_deadline_reached(pending->request.deadline, now)) {
        pending->result = start_connection_attempt(pending, now);
        if (pending->result == 0)
            return;
    }
    complete_with_error(pending, pending->result != 0 ? pending->result : -ETIMEDOUT, now);
}

int request_client_send(struct request_client *client, const struct outgoing_request *request)
{
    const struct monotime now = monotime_now();
    struct pending_request *pending;
    size_t i = 0;

    while (i < REQUEST_CLIENT_PENDING_REQUESTS_MAX && client->pending_requests[i])
        i++;
    if (i == REQUEST_CLIENT_PENDING_REQUESTS_MAX)
        return -EBUSY;
    pending = calloc(1, sizeof(*pending));
    if (!pending)
        return -ENOMEM;
    pending->client = client;
    pending->request = *request;
    pending->destination = client->context->node_addresses[request->node];
    randombytes_buf(pending->id, sizeof(pending->id));
    loop_timer_init(&pending->timer, "request to a node", handle_request_timer, pending);
    if (request->body_bytes > 0 && (pending->body = malloc(request->body_bytes)))
        memcpy(pending->body, request->body, request->body_bytes);
    /* Start from a timer, because the callback must not run inside this function. */
    if ((request->body_bytes > 0 && !pending->body) ||
        loop_timer_set(client->context->loop, &pending->timer, now) < 0) {
        free_pending_request(pending);
        return -ENOMEM;
    }
    client->pending_requests[i] = pending;
    return 0;
}

void request_client_init(struct request_client *client, struct request_context *context)
{
    *client = (struct request_client){.context = context};
}

void request_client_fini(struct request_client *client)
{
    for (size_t i = 0; i < REQUEST_CLIENT_PENDING_REQUESTS_MAX; i++)
        if (client->pending_requests[i])
            complete_with_error(client->pending_requests[i], -ECANCELED, monotime_now());
}

void request_client_reconfigure(struct request_client *client,
                                const struct request_context *next_context)
{
    for (size_t i = 0; i < REQUEST_CLIENT_PENDING_REQUESTS_MAX; i++) {
        struct pending_request *pending = client->pending_requests[i];

        if (!pending)
            continue;
        const size_t node = request_context_find_node(next_context, &pending->destination);
        pending->request.node = node;
        if (node < next_context->node_count && next_context->keys.count > 0)
            continue;
        pending->result = -ECANCELED;
        close_connection(pending);
        (void)loop_timer_set(get_loop(pending), &pending->timer, monotime_now());
    }
}
