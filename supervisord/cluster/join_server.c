/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/join_server.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/wall_clock.h"

#define REQUEST_TIMEOUT_NS (2 * NS_PER_S)
#define SEND_TIMEOUT_NS    (30 * NS_PER_S)
#define LOG_INTERVAL_NS    (1 * NS_PER_S)
#define TICKET_BYTES_MAX   (JOIN_FRAME_CIPHERTEXT_BYTES_MAX - crypto_box_SEALBYTES)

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

static bool read_next_id(DIR *dir, struct join_frame_id *ret_id)
{
    size_t length;

    for (const struct dirent *entry; dir && (entry = readdir(dir));)
        if (sodium_hex2bin(ret_id->bytes, sizeof(ret_id->bytes), entry->d_name,
                           strlen(entry->d_name), NULL, &length, NULL) == 0 &&
            length == sizeof(ret_id->bytes))
            return true;
    return false;
}

/* Returns `ret_path`. The inode number distinguishes a ticket from a later file of the same name. */
static const char *format_revocation_path(const char *dir, const char *ticket_path,
                                          const struct address *address, bool is_used,
                                          char ret_path[PATH_MAX])
{
    char host[ADDRESS_TEXT_BYTES];
    struct stat status = {.st_ino = 0};

    (void)stat(ticket_path, &status);
    snprintf(ret_path, PATH_MAX, "%s/%s-%.16s-%llu-%s", dir, is_used ? "used" : "revoked",
             basename(ticket_path), (unsigned long long)status.st_ino,
             address_format_host(address, host));
    return ret_path;
}

void join_server_revoke(const struct join_server_dirs *dirs, const struct address *address,
                        bool is_used)
{
    DIR *dir = opendir(dirs->tickets);

    for (struct join_frame_id id; read_next_id(dir, &id);) {
        char path[PATH_MAX], record[PATH_MAX];
        struct join_frame_header header;

        join_server_format_ticket_path(dirs->tickets, &id, path);
        CLEANUP(cleanup_close) int fd = join_server_open_ticket(path, &header);
        if (fd < 0 || join_frame_authorize(&header, address, 0) != JOIN_FRAME_GRANTED)
            continue;
        format_revocation_path(dirs->revocations, path, address, is_used, record);
        CLEANUP(cleanup_close) int record_fd = open(record, O_CREAT | O_EXCL | O_CLOEXEC, 0644);
        /* Before reghad's first start the directory may be missing, and only root gets here. */
        if (record_fd < 0 && errno != EEXIST && unlink(path) < 0)
            log_warning("cannot revoke a join token", "path=%s", record);
    }
    if (dir)
        closedir(dir);
}

static void close_connection(struct join_connection *connection)
{
    if (connection->io.fd < 0)
        return;
    loop_timer_cancel(connection->server->loop, &connection->timer);
    loop_io_close(connection->server->loop, &connection->io);
    file_free(&connection->reply);
}

static void abort_connection(struct join_connection *connection)
{
    if (!connection->reply.bytes)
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

        if (other->reply.bytes && address_is_same(&other->source, &connection->source))
            close_connection(other);
    }
}

/* Replaces the MAC of a sealed request with the ID that is its key, or with zeros. */
static void find_sealed_id(const struct join_connection *connection, struct join_frame_id *id)
{
    DIR *dir = opendir(connection->server->dirs.tickets);
    const struct join_frame_id mac = *id;

    *id = (struct join_frame_id){{0}};
    for (struct join_frame_id each; read_next_id(dir, &each);)
        if (crypto_auth_verify(mac.bytes, connection->request + JOIN_FRAME_REQUEST_BYTES,
                               crypto_box_PUBLICKEYBYTES, each.bytes) == 0)
            *id = each;
    if (dir)
        closedir(dir);
}

static struct join_frame_header authorize(const struct join_connection *connection,
                                          const char *path)
{
    const char *dir = connection->server->dirs.revocations;
    struct join_frame_header header;
    char record[PATH_MAX];
    CLEANUP(cleanup_close) int fd = join_server_open_ticket(path, &header);

    if (fd < 0 ||
        access(format_revocation_path(dir, path, &connection->source, false, record), F_OK) == 0)
        return (struct join_frame_header){.status = JOIN_FRAME_UNKNOWN_TICKET};
    header.status = join_frame_authorize(&header, &connection->source, wall_clock_ns() / NS_PER_S);
    if (access(format_revocation_path(dir, path, &connection->source, true, record), F_OK) == 0)
        return (struct join_frame_header){.status = JOIN_FRAME_UNKNOWN_TICKET, .is_used = true};
    return header;
}

static int seal_reply(struct join_connection *connection)
{
    CLEANUP(file_free) struct file ticket = connection->reply;
    const struct join_frame_header header = {
        .ciphertext_bytes = (uint32_t)(ticket.length_bytes + crypto_box_SEALBYTES)};
    uint8_t *bytes = malloc(JOIN_FRAME_HEADER_BYTES_MAX + header.ciphertext_bytes);

    connection->reply.bytes = (char *)bytes;
    if (!bytes)
        return -ENOMEM;
    const size_t header_bytes = join_frame_encode_header(&header, bytes);
    connection->reply.length_bytes = header_bytes + header.ciphertext_bytes;
    return crypto_box_seal(bytes + header_bytes, (const uint8_t *)ticket.bytes, ticket.length_bytes,
                           connection->request + JOIN_FRAME_REQUEST_BYTES);
}

static void handle_fetch(struct join_connection *connection, struct join_frame_request *request,
                         struct monotime now)
{
    struct join_server *server = connection->server;
    char path[PATH_MAX];
    struct err ignored_err;

    find_sealed_id(connection, &request->id);
    join_server_format_ticket_path(server->dirs.tickets, &request->id, path);
    struct join_frame_header header = authorize(connection, path);
    log_request(connection, header.status, now);
    if (header.status != JOIN_FRAME_GRANTED) {
        refuse_request(connection, &header);
        return;
    }
    close_other_transfers(connection);
    if (file_read(path, TICKET_BYTES_MAX, &connection->reply, &ignored_err) < 0 ||
        seal_reply(connection) < 0 ||
        loop_timer_set(server->loop, &connection->timer, monotime_add(now, SEND_TIMEOUT_NS)) < 0 ||
        loop_io_start(server->loop, &connection->io, LOOP_WRITE) < 0)
        close_connection(connection);
}

/* Does nothing while the request is incomplete. */
static void handle_request(struct join_connection *connection, struct monotime now)
{
    struct join_frame_request request;

    if (connection->request_bytes < JOIN_FRAME_REQUEST_BYTES)
        return;
    if (!join_frame_parse_request(connection->request, &request)) {
        abort_connection(connection);
    } else if (request.kind == JOIN_FRAME_REVOCATION) {
        const bool is_own = address_is_same(&request.address, &connection->source);

        if (is_own || connection->is_from_peer)
            join_server_revoke(&connection->server->dirs, &request.address, is_own);
        refuse_request(connection,
                       &(struct join_frame_header){.status = JOIN_FRAME_UNKNOWN_TICKET});
    } else if (connection->request_bytes == JOIN_FRAME_SEALED_REQUEST_BYTES) {
        handle_fetch(connection, &request, now);
    }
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
    handle_request(connection, now);
}

static void send_reply(struct join_connection *connection)
{
    const struct file *reply = &connection->reply;
    const ssize_t length = send(connection->io.fd, reply->bytes + connection->sent_bytes,
                                reply->length_bytes - connection->sent_bytes, MSG_NOSIGNAL);

    if (length > 0)
        connection->sent_bytes += (size_t)length;
    if (connection->sent_bytes == reply->length_bytes ||
        (length < 0 && errno != EAGAIN && errno != EINTR))
        close_connection(connection);
}

static void handle_connection_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct join_connection *connection = io->owner;

    (void)events;
    if (connection->reply.bytes)
        send_reply(connection);
    else
        receive_request(connection, now);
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
        if (!connection->reply.bytes &&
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
        request || access(server->dirs.tickets, F_OK) == 0 ? reserve_slot(server) : NULL;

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
        .is_from_peer = request != NULL,
    };
    loop_timer_init(&connection->timer, "join request", handle_connection_timeout, connection);
    const struct monotime deadline = monotime_add(now, REQUEST_TIMEOUT_NS);
    if (loop_timer_set(server->loop, &connection->timer, deadline) < 0 ||
        loop_io_start(server->loop, &connection->io, LOOP_READ) < 0) {
        abort_connection(connection);
    } else if (request) {
        memcpy(connection->request, request, JOIN_FRAME_REQUEST_BYTES);
        connection->request_bytes = JOIN_FRAME_REQUEST_BYTES;
        handle_request(connection, now);
    }
}

void join_server_init(struct join_server *server, struct loop *loop,
                      join_server_reject_fn *on_reject, void *owner)
{
    *server = (struct join_server){.loop = loop,
                                   .dirs = {JOIN_SERVER_TICKET_DIR, JOIN_SERVER_REVOCATION_DIR},
                                   .on_reject = on_reject,
                                   .owner = owner};
    for (size_t i = 0; i < JOIN_SERVER_CONNECTIONS_MAX; i++)
        server->connections[i].io.fd = -1;
}

void join_server_fini(struct join_server *server)
{
    for (size_t i = 0; i < JOIN_SERVER_CONNECTIONS_MAX; i++)
        close_connection(&server->connections[i]);
}
