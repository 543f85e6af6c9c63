/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/probes/server.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/macro.h"

#define DRIP_NS (5 * NS_PER_MS)

static void close_connection(struct connection *connection)
{
    loop_io_stop(connection->server->loop, &connection->io);
    close(connection->io.fd);
    connection->io.fd = -1;
    connection->server->open_count--;
}

static void send_text(struct connection *connection, const char *text, size_t bytes)
{
    const ssize_t sent = send(connection->io.fd, text, bytes, MSG_NOSIGNAL | MSG_DONTWAIT);

    if (sent > 0)
        connection->sent_bytes += (size_t)sent;
    else if (errno != EAGAIN)
        close_connection(connection);
}

static void reset_connection(struct connection *connection)
{
    const struct linger linger = {.l_onoff = 1, .l_linger = 0};

    (void)setsockopt(connection->io.fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
    close_connection(connection);
}

static const char *find_response(const struct connection *connection)
{
    const struct page *page = connection->server->pages;
    const char *const path = strchr(connection->request, ' ');

    while (page->path[0] != '\0' &&
           (path == NULL || strncmp(path + 1, page->path, strlen(page->path)) != 0))
        page++;
    return page->response;
}

static void send_response(struct connection *connection)
{
    const char *const page = find_response(connection);

    send_text(connection, page, strlen(page));
    connection->request_bytes = 0;
    if (connection->server->behavior == BEHAVIOR_RESPOND_ONCE && connection->io.fd >= 0)
        close_connection(connection);
}

/*
 * Returns the text that an endless or dripping behavior repeats. `ret_first` is sent once before
 * it.
 */
static const char *get_stream_pattern(enum behavior behavior, const char **ret_first)
{
    *ret_first = "HTTP/1.1 200 OK\r\n";
    switch (behavior) {
    case BEHAVIOR_ENDLESS_HEADERS:
    case BEHAVIOR_DRIP_HEADERS:
        return "X-More: and more and more and more and more\r\n";
    case BEHAVIOR_ENDLESS_LINE:
        *ret_first = "HTTP/1.1 200 OK\r\nX-Line: ";
        return "................................................................";
    case BEHAVIOR_ENDLESS_1XX:
        *ret_first = "HTTP/1.1 103 Early Hints\r\n\r\n";
        return *ret_first;
    case BEHAVIOR_ENDLESS_BODY:
    case BEHAVIOR_DRIP_BODY:
        *ret_first = "HTTP/1.1 200 OK\r\nDocker-Distribution-Api-Version: registry/2.0\r\n\r\n";
        return "body body body body body body body body body body body body body";
    case BEHAVIOR_RESPOND:
    case BEHAVIOR_RESPOND_ONCE:
    case BEHAVIOR_SILENCE:
    case BEHAVIOR_NO_ACCEPT:
    case BEHAVIOR_RESET:
    case BEHAVIOR_TRUNCATE:
    case BEHAVIOR_SSH_BANNER:
    case BEHAVIOR_GARBAGE:
        break;
    }
    *ret_first = "";
    return "garbage in place of a TLS record\r\n";
}

static void send_stream(struct connection *connection, size_t max_bytes)
{
    char block[16384];
    const char *first;
    const char *const pattern = get_stream_pattern(connection->server->behavior, &first);
    const size_t first_bytes = strlen(first), pattern_bytes = strlen(pattern);

    /* Continue the stream at the offset where the previous send stopped. */
    for (size_t i = 0; i < sizeof(block); i++) {
        const size_t offset = connection->sent_bytes + i;

        block[i] =
            offset < first_bytes ? first[offset] : pattern[(offset - first_bytes) % pattern_bytes];
    }
    send_text(connection, block, MIN(max_bytes, sizeof(block)));
}

static void start_response(struct connection *connection)
{
    struct server *const server = connection->server;

    server->requests++;
    switch (server->behavior) {
    case BEHAVIOR_RESPOND:
    case BEHAVIOR_RESPOND_ONCE:
        send_response(connection);
        break;
    case BEHAVIOR_RESET:
        reset_connection(connection);
        break;
    case BEHAVIOR_TRUNCATE:
        send_text(connection, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf", 44);
        close_connection(connection);
        break;
    case BEHAVIOR_SILENCE:
    case BEHAVIOR_NO_ACCEPT:
    case BEHAVIOR_SSH_BANNER:
        break;
    case BEHAVIOR_GARBAGE:
        send_stream(connection, 4096);
        break;
    case BEHAVIOR_DRIP_HEADERS:
    case BEHAVIOR_DRIP_BODY:
        send_stream(connection, 90); /* Send the first lines at once. */
        connection->is_streaming = true;
        break;
    case BEHAVIOR_ENDLESS_HEADERS:
    case BEHAVIOR_ENDLESS_LINE:
    case BEHAVIOR_ENDLESS_1XX:
    case BEHAVIOR_ENDLESS_BODY:
        connection->is_streaming = true;
        loop_io_start(server->loop, &connection->io, LOOP_READ | LOOP_WRITE);
        break;
    }
}

static void read_request(struct connection *connection)
{
    const size_t capacity = sizeof(connection->request) - 1 - connection->request_bytes;
    const ssize_t got =
        recv(connection->io.fd, connection->request + connection->request_bytes, capacity, 0);

    if (got <= 0) {
        close_connection(connection);
        return;
    }
    connection->request_bytes += (size_t)got;
    connection->request[connection->request_bytes] = '\0';
    if (connection->is_streaming)
        return;
    if (strstr(connection->request, "\r\n\r\n") != NULL ||
        connection->server->behavior == BEHAVIOR_GARBAGE)
        start_response(connection);
}

static void handle_connection(struct loop_io *io, unsigned events, struct monotime now)
{
    struct connection *const connection = io->owner;

    (void)now;
    if (events & LOOP_READ)
        read_request(connection);
    if ((events & LOOP_WRITE) && connection->io.fd >= 0 && connection->is_streaming)
        send_stream(connection, SIZE_MAX);
}

static void handle_drip(struct loop_timer *timer, struct monotime now)
{
    struct server *const server = timer->owner;

    for (size_t i = 0; i < SERVER_CONNECTIONS; i++)
        if (server->connections[i].io.fd >= 0 && server->connections[i].is_streaming)
            send_stream(&server->connections[i], 1);
    loop_timer_set(server->loop, timer, monotime_add(now, DRIP_NS));
}

static void handle_listener(struct loop_io *io, unsigned events, struct monotime now)
{
    struct server *const server = io->owner;
    const int fd = accept4(io->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    struct connection *connection = server->connections;

    (void)events;
    (void)now;
    if (fd < 0)
        return;
    while (connection->io.fd >= 0)
        assert(++connection < server->connections + SERVER_CONNECTIONS);
    *connection = (struct connection){
        .server = server,
        .io = {.name = "server", .fd = fd, .handler = handle_connection, .owner = connection},
    };
    server->accepted++;
    if (++server->open_count > server->max_open)
        server->max_open = server->open_count;
    loop_io_start(server->loop, &connection->io, LOOP_READ);
    if (server->behavior == BEHAVIOR_SSH_BANNER)
        send_text(connection, "SSH-2.0-OpenSSH_9.2\r\n", 21);
}

void server_open(struct server *server, struct loop *loop, enum behavior behavior,
                 const struct page *pages)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    memset(server, 0, sizeof(*server));
    server->loop = loop;
    server->behavior = behavior;
    server->pages = pages;
    for (size_t i = 0; i < SERVER_CONNECTIONS; i++)
        server->connections[i].io.fd = -1;
    assert(bind(fd, (struct sockaddr *)&address, bytes) == 0 && listen(fd, 16) == 0);
    assert(getsockname(fd, (struct sockaddr *)&address, &bytes) == 0);
    server->port = ntohs(address.sin_port);
    server->listener =
        (struct loop_io){.name = "listener", .fd = fd, .handler = handle_listener, .owner = server};
    loop_timer_init(&server->drip_timer, "drip", handle_drip, server);
    if (behavior != BEHAVIOR_NO_ACCEPT)
        loop_io_start(loop, &server->listener, LOOP_READ);
    if (behavior == BEHAVIOR_DRIP_HEADERS || behavior == BEHAVIOR_DRIP_BODY)
        loop_timer_set(loop, &server->drip_timer, monotime_add(monotime_now(), DRIP_NS));
}

void server_drop_connections(struct server *server)
{
    for (size_t i = 0; i < SERVER_CONNECTIONS; i++)
        if (server->connections[i].io.fd >= 0)
            close_connection(&server->connections[i]);
}

void server_close(struct server *server)
{
    server_drop_connections(server);
    loop_timer_cancel(server->loop, &server->drip_timer);
    loop_io_stop(server->loop, &server->listener);
    close(server->listener.fd);
    server->listener.fd = -1;
}
