/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/join_server.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/wall_clock.h"

#define REQUEST_TIMEOUT_NS (2 * NS_PER_S)
#define SEND_TIMEOUT_NS    (30 * NS_PER_S)
#define LOG_INTERVAL_NS    (1 * NS_PER_S)
#define CHUNK_BYTES        16384 /* Sent per wakeup, so that a ticket delays no other handler. */

void join_server_format_ticket_path(const char *ticket_dir, const struct join_frame_id *id,
                                    char ret_path[PATH_MAX])
{
    char name[2 * JOIN_FRAME_ID_BYTES + 1];

    snprintf(ret_path, PATH_MAX, "%s/%s", ticket_dir,
             sodium_bin2hex(name, sizeof(name), id->bytes, sizeof(id->bytes)));
}

int join_server_open_ticket(const char *path, struct join_frame_header *ret_header)
{
    uint8_t bytes[JOIN_FRAME_HEADER_BYTES_MAX];
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
    const ssize_t length = fd < 0 ? -1 : read(fd, bytes, sizeof(bytes));

    if (length < 0)
        return -errno;
    const int r = join_frame_parse_header(bytes, (size_t)length, ret_header);
    return r < 0 ? r : cleanup_take_fd(&fd);
}

static void close_connection(struct join_connection *connection)
{
    if (connection->io.fd < 0)
        return;
    loop_timer_cancel(connection->server->loop, &connection->timer);
    loop_io_close(connection->server->loop, &connection->io);
    cleanup_close_and_reset(&connection->ticket_fd);
}

static void abort_connection(struct join_connection *connection)
{
    if (connection->ticket_fd < 0)
        connection->server->on_reject(connection->server->owner, &connection->source);
    close_connection(connection);
}

static void log_request(struct join_connection *connection, enum join_frame_status status,
                        struct monotime now)
{
    static const char *const reasons[] = {
        [JOIN_FRAME_UNKNOWN_TICKET] = "unknown-token",
        [JOIN_FRAME_EXPIRED] = "expired",
        [JOIN_FRAME_WRONG_ADDRESS] = "wrong-address",
    };
    char source[ADDRESS_TEXT_BYTES];
    uint64_t suppressed_count;

    if (!log_limit_allows(&connection->server->log_limits[status], LOG_INTERVAL_NS, now,
                          &suppressed_count))
        return;
    address_format_host(&connection->source, source);
    if (status == JOIN_FRAME_GRANTED)
        log_info("a join request was granted", "source=%s suppressed=%llu", source,
                 (unsigned long long)suppressed_count);
    else
        log_warning("a join request was refused", "reason=%s source=%s suppressed=%llu",
                    reasons[status], source, (unsigned long long)suppressed_count);
}

static void refuse_request(struct join_connection *connection, struct join_frame_header *header)
{
    uint8_t bytes[JOIN_FRAME_HEADER_BYTES_MAX];

    header->ciphertext_bytes = 0;
    /* The send buffer of a new connection has room for a header. */
    (void)send(connection->io.fd, bytes, join_frame_encode_header(header, bytes), MSG_NOSIGNAL);
    close_connection(connection);
}

/* A host gets one transfer at a time, so that it cannot occupy all slots. */
static void close_other_transfers(const struct join_connection *connection)
{
    for (size_t i = 0; i < JOIN_SERVER_CONNECTIONS_MAX; i++) {
        struct join_connection *other = &connection->server->connections[i];

        if (other->ticket_fd >= 0 && address_is_same(&other->source, &connection->source))
            close_connection(other);
    }
}

static void handle_request(struct join_connection *connection, struct monotime now)
{
    struct join_server *server = connection->server;
    struct join_frame_header header = {0};
    struct join_frame_id id;
    char path[PATH_MAX];

    if (!join_frame_parse_request(connection->request, &id)) {
        abort_connection(connection);
        return;
    }
    join_server_format_ticket_path(server->ticket_dir, &id, path);
    CLEANUP(cleanup_close)
    int fd = join_server_open_ticket(path, &header);
    header.status =
        fd < 0 ? JOIN_FRAME_UNKNOWN_TICKET
               : join_frame_authorize(&header, &connection->source, wall_clock_ns() / NS_PER_S);
    log_request(connection, header.status, now);
    if (header.status != JOIN_FRAME_GRANTED) {
        refuse_request(connection, &header);
        return;
    }
    close_other_transfers(connection);
    connection->ticket_fd = cleanup_take_fd(&fd);
    if (loop_timer_set(server->loop, &connection->timer, monotime_add(now, SEND_TIMEOUT_NS)) < 0 ||
        loop_io_start(server->loop, &connection->io, LOOP_WRITE) < 0)
        close_connection(connection);
}

static void receive_request(struct join_connection *connection, struct monotime now)
{
    const ssize_t length = recv(connection->io.fd, connection->request + connection->request_bytes,
                                sizeof(connection->request) - connection->request_bytes, 0);

    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (length <= 0) {
        abort_connection(connection);
        return;
    }
    connection->request_bytes += (size_t)length;
    if (connection->request_bytes == sizeof(connection->request))
        handle_request(connection, now);
}

static void send_ticket_chunk(struct join_connection *connection)
{
    uint8_t chunk[CHUNK_BYTES];
    ssize_t length = pread(connection->ticket_fd, chunk, sizeof(chunk), connection->sent_bytes);

    if (length > 0)
        length = send(connection->io.fd, chunk, (size_t)length, MSG_NOSIGNAL);
    if (length > 0)
        connection->sent_bytes += length;
    else if (length == 0 || (errno != EAGAIN && errno != EINTR))
        close_connection(connection);
}

static void handle_connection_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct join_connection *connection = io->owner;

    (void)events;
    if (connection->ticket_fd < 0)
        receive_request(connection, now);
    else
        send_ticket_chunk(connection);
}

static void handle_connection_timeout(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    abort_connection(timer->owner);
}

/* Returns a free slot, after evicting the oldest connection without a request if necessary. */
static struct join_connection *reserve_slot(struct join_server *server)
{
    struct join_connection *oldest = NULL;

    for (size_t i = 0; i < JOIN_SERVER_CONNECTIONS_MAX; i++) {
        struct join_connection *connection = &server->connections[i];

        if (connection->io.fd < 0)
            return connection;
        if (connection->ticket_fd < 0 &&
            (!oldest || connection->accepted_at.ns < oldest->accepted_at.ns))
            oldest = connection;
    }
    if (oldest)
        abort_connection(oldest);
    return oldest;
}

void join_server_accept(struct join_server *server, int fd, const struct address *source,
                        const uint8_t *request, struct monotime now)
{
    /* Until root issues the first token, no byte from a host outside the cluster is read. */
    struct join_connection *connection =
        request || access(server->ticket_dir, F_OK) == 0 ? reserve_slot(server) : NULL;

    if (!connection) {
        server->on_reject(server->owner, source);
        close(fd);
        return;
    }
    *connection = (struct join_connection){
        .server = server,
        .io = {.name = "join request",
               .fd = fd,
               .handler = handle_connection_io,
               .owner = connection},
        .source = *source,
        .accepted_at = now,
        .ticket_fd = -1,
    };
    loop_timer_init(&connection->timer, "join request", handle_connection_timeout, connection);
    const struct monotime deadline = monotime_add(now, REQUEST_TIMEOUT_NS);
    if (loop_timer_set(server->loop, &connection->timer, deadline) < 0 ||
        loop_io_start(server->loop, &connection->io, LOOP_READ) < 0) {
        abort_connection(connection);
    } else if (request) {
        memcpy(connection->request, request, sizeof(connection->request));
        handle_request(connection, now);
    }
}

void join_server_init(struct join_server *server, struct loop *loop,
                      join_server_reject_fn *on_reject, void *owner)
{
    *server = (struct join_server){
        .loop = loop, .ticket_dir = JOIN_SERVER_TICKET_DIR, .on_reject = on_reject, .owner = owner};
    for (size_t i = 0; i < JOIN_SERVER_CONNECTIONS_MAX; i++)
        server->connections[i].io.fd = server->connections[i].ticket_fd = -1;
}

void join_server_fini(struct join_server *server)
{
    for (size_t i = 0; i < JOIN_SERVER_CONNECTIONS_MAX; i++)
        close_connection(&server->connections[i]);
}
