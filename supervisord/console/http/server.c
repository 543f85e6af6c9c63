/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/http/server.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <microhttpd.h>

#include "base/log.h"
#include "base/net/listener.h"
#include "supervisord/console/http/page.h"

/* Length of the accept queue of the HTTP server's listening socket. */

#define LISTEN_BACKLOG 128

int http_server_listen(const struct address *address, uint16_t port, struct err *err)
{
    const int fd = listener_open_tcp(address, port, LISTEN_BACKLOG);
    char text[ADDRESS_TEXT_BYTES];

    if (fd < 0)
        return err_set(err, -fd, "cannot bind the metrics listener to %s port %u: %s",
                       address_format_host(address, text), port, strerror(-fd));
    return fd;
}

/* Handling of connections and requests with libmicrohttpd. */

#define LISTENER_COUNT 2 /* One listener for the node's address and one for loopback. */

/*
 * One connection. libmicrohttpd's timeout covers only idle time; `deadline` covers the whole
 * request.
 */
struct client {
    int fd; /* -1 if the slot is free. */
    struct monotime deadline;
};

struct http_listener {
    struct http_server *server;
    struct address address;
    uint16_t port;
    struct MHD_Daemon *daemon; /* The libmicrohttpd instance; NULL if not started. */
    struct loop_io io;         /* Watches libmicrohttpd's epoll descriptor. */
    struct loop_timer timer;
    struct client clients[HTTP_SERVER_MAX_CONNECTIONS];
};

struct http_server {
    struct loop *loop;
    const struct world *world;
    int64_t request_timeout_ns;
    /* Current time, saved before libmicrohttpd runs so that its callbacks can use it. */
    struct monotime now;
    struct http_listener *listeners[LISTENER_COUNT];
};

static void add_header(struct MHD_Response *response, const char *name, const char *value)
{
    /* If out of memory, the header is omitted. */
    (void)MHD_add_response_header(response, name, value);
}

static struct MHD_Response *make_microhttpd_response(const struct http_page_response *page_response)
{
    struct MHD_Response *response = MHD_create_response_from_buffer(
        page_response->body_bytes, page_response->body, MHD_RESPMEM_MUST_FREE);

    if (!response)
        return NULL;
    add_header(response, "Content-Type", page_response->content_type);
    add_header(response, "Cache-Control", "no-store");
    add_header(response, "X-Content-Type-Options", "nosniff");
    add_header(response, "Referrer-Policy", "no-referrer");
    add_header(response, "Content-Security-Policy",
               "default-src 'none'; style-src 'unsafe-inline'; script-src 'self'; "
               "connect-src 'self'; base-uri 'none'; "
               "form-action 'none'; frame-ancestors 'none'");
    if (page_response->allowed_methods)
        add_header(response, "Allow", page_response->allowed_methods);
    /*
     * Close the connection after an error response. Status 503 is exempt, because it is a normal
     * result of a health check.
     */
    if (page_response->status >= 400 && page_response->status != 503)
        add_header(response, "Connection", "close");
    return response;
}

static bool has_body(struct MHD_Connection *connection)
{
    const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");

    return (length && strcmp(length, "0") != 0) ||
           MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Transfer-Encoding");
}

/* Handles one HTTP request; libmicrohttpd calls this as its MHD_AccessHandlerCallback. */
static enum MHD_Result handle_request(void *owner, struct MHD_Connection *connection,
                                      const char *url, const char *method, const char *http_version,
                                      const char *upload_data, size_t *upload_bytes, void **state)
{
    struct http_listener *listener = owner;
    const struct http_page_request request = {
        .method = method,
        .path = url,
        .accept_header = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Accept"),
        .router_name = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "vrouter"),
        .has_body = has_body(connection),
    };
    struct http_page_response page_response;
    struct MHD_Response *response;
    enum MHD_Result result;
    struct timespec wall_time;

    (void)http_version;
    (void)upload_data;
    (void)upload_bytes;
    /*
     * libmicrohttpd calls this function twice per request, and keeps the connection alive only if
     * the response is queued in the second call. A request with a body is rejected in the first
     * call, before the body is read.
     */
    if (!*state && !request.has_body) {
        *state = listener;
        return MHD_YES;
    }
    clock_gettime(CLOCK_REALTIME, &wall_time);
    page_response = http_page_response(listener->server->world, &request, listener->server->now,
                                       wall_time.tv_sec * NS_PER_S + wall_time.tv_nsec);
    if (!page_response.body)
        return MHD_NO;
    response = make_microhttpd_response(&page_response);
    if (!response) {
        free(page_response.body);
        return MHD_NO;
    }
    result = MHD_queue_response(connection, page_response.status, response);
    MHD_destroy_response(response);
    return result;
}

static int get_connection_fd(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);

    return info ? info->connect_fd : -1;
}

/* Called when a connection is opened or closed. */
static void handle_connection_event(void *owner, struct MHD_Connection *connection, void **context,
                                    enum MHD_ConnectionNotificationCode event)
{
    struct http_listener *listener = owner;
    struct client *client = *context;

    if (event == MHD_CONNECTION_NOTIFY_CLOSED) {
        if (client)
            client->fd = -1;
        return;
    }
    for (int i = 0; i < HTTP_SERVER_MAX_CONNECTIONS; i++) {
        client = &listener->clients[i];
        if (client->fd >= 0)
            continue;
        client->fd = get_connection_fd(connection);
        client->deadline =
            monotime_add(listener->server->now, listener->server->request_timeout_ns);
        *context = client;
        return;
    }
}

/* Restarts the timeout for the next request on the connection. */
static void handle_request_completed(void *owner, struct MHD_Connection *connection, void **state,
                                     enum MHD_RequestTerminationCode termination_code)
{
    struct http_listener *listener = owner;
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct client *client = info ? info->socket_context : NULL;

    (void)state;
    (void)termination_code;
    if (client)
        client->deadline =
            monotime_add(listener->server->now, listener->server->request_timeout_ns);
}

__attribute__((format(printf, 2, 0))) static void
log_microhttpd_message(void *owner, const char *format, va_list args)
{
    char text[256], quoted_text[512];

    (void)owner;
    vsnprintf(text, sizeof(text), format, args);
    log_debug("message from libmicrohttpd" LOG_ID("the HTTP library says"), "text=\"%s\"",
              log_quote(text, quoted_text, sizeof(quoted_text)));
}

/* Shuts down the connections that have timed out. Returns the next deadline. */
static struct monotime shut_down_expired_connections(struct http_listener *listener,
                                                     struct monotime now)
{
    struct monotime next_deadline = MONOTIME_NEVER;

    for (int i = 0; i < HTTP_SERVER_MAX_CONNECTIONS; i++) {
        struct client *client = &listener->clients[i];

        if (client->fd < 0)
            continue;
        if (monotime_is_deadline_reached(client->deadline, now)) {
            /*
             * Only shut the socket down, because libmicrohttpd owns it. The library sees EOF and
             * closes it.
             */
            (void)shutdown(client->fd, SHUT_RDWR);
            client->deadline = MONOTIME_NEVER;
        }
        next_deadline = monotime_min(next_deadline, client->deadline);
    }
    return next_deadline;
}

/* Lets libmicrohttpd process its pending work, and schedules the next timeout. */
static void run_microhttpd(struct http_listener *listener, struct monotime now)
{
    struct monotime next_deadline;
    MHD_UNSIGNED_LONG_LONG timeout_ms;

    listener->server->now = now;
    next_deadline = shut_down_expired_connections(listener, now);
    /* MHD_run() fails only if libmicrohttpd runs its own threads, which it does not here. */
    (void)MHD_run(listener->daemon);
    /*
     * Check again, so that the next deadline includes the connections that MHD_run() just accepted.
     */
    next_deadline = monotime_min(next_deadline, shut_down_expired_connections(listener, now));
    if (MHD_get_timeout(listener->daemon, &timeout_ms) == MHD_YES)
        next_deadline =
            monotime_min(next_deadline, monotime_add(now, (int64_t)timeout_ms * NS_PER_MS));
    /* If the timer cannot be allocated, the next I/O event sets it again. */
    (void)loop_timer_set(listener->server->loop, &listener->timer, next_deadline);
}

static void handle_microhttpd_io(struct loop_io *io, unsigned events, struct monotime now)
{
    (void)events;
    run_microhttpd(io->owner, now);
}

static void handle_microhttpd_timer(struct loop_timer *timer, struct monotime now)
{
    run_microhttpd(timer->owner, now);
}

static void listener_free(struct http_listener *listener)
{
    if (!listener)
        return;
    loop_timer_cancel(listener->server->loop, &listener->timer);
    loop_io_stop(listener->server->loop, &listener->io);
    if (listener->daemon)
        MHD_stop_daemon(listener->daemon); /* Also closes the listening socket. */
    free(listener);
}

static struct MHD_Daemon *start_microhttpd(struct http_listener *listener, int fd)
{
    const unsigned flags = MHD_USE_EPOLL | MHD_USE_ERROR_LOG |
                           (listener->address.family == AF_INET6 ? (unsigned)MHD_USE_IPv6 : 0);

    /* clang-format off: pairs */
    return MHD_start_daemon(
        flags, listener->port, NULL, NULL, handle_request, listener, MHD_OPTION_EXTERNAL_LOGGER,
        log_microhttpd_message, NULL, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT,
        (unsigned)HTTP_SERVER_MAX_CONNECTIONS, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
        (unsigned)HTTP_SERVER_MAX_CONNECTIONS_PER_CLIENT, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)HTTP_SERVER_CONNECTION_MEMORY_BYTES, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)(HTTP_SERVER_REQUEST_TIMEOUT_NS / NS_PER_S), MHD_OPTION_NOTIFY_CONNECTION,
        handle_connection_event, listener, MHD_OPTION_NOTIFY_COMPLETED, handle_request_completed,
        listener, MHD_OPTION_END);
    /* clang-format on */
}

static int watch_microhttpd_epoll_fd(struct http_listener *listener, struct err *err)
{
    const union MHD_DaemonInfo *info =
        MHD_get_daemon_info(listener->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    int result;

    if (!info)
        return err_set(err, ENOSYS,
                       "cannot start the HTTP server: libmicrohttpd was built without epoll");
    listener->io = (struct loop_io){
        .name = "http",
        .fd = info->epoll_fd,
        .handler = handle_microhttpd_io,
        .owner = listener,
    };
    result = loop_io_start(listener->server->loop, &listener->io, LOOP_READ);
    return result < 0 ? err_set(err, -result, "cannot add the HTTP server to the event loop") : 0;
}

static int listener_new(struct http_server *server, const struct address *address, uint16_t port,
                        struct http_listener **ret_listener, struct err *err)
{
    struct http_listener *listener = calloc(1, sizeof(*listener));
    int fd, result;

    if (!listener)
        return err_set(err, ENOMEM, "cannot start the HTTP server: out of memory");
    listener->server = server;
    listener->address = *address;
    listener->port = port;
    loop_timer_init(&listener->timer, "http", handle_microhttpd_timer, listener);
    for (int i = 0; i < HTTP_SERVER_MAX_CONNECTIONS; i++)
        listener->clients[i].fd = -1;
    fd = http_server_listen(address, port, err);
    if (fd < 0) {
        free(listener);
        return fd;
    }
    listener->daemon = start_microhttpd(listener, fd);
    if (!listener->daemon)
        close(fd);
    result = listener->daemon ? watch_microhttpd_epoll_fd(listener, err)
                              : err_set(err, EMFILE, "cannot start the HTTP server");
    if (result < 0) {
        listener_free(listener);
        return result;
    }
    *ret_listener = listener;
    return 0;
}

/* Determines the addresses to listen on. Returns their number. */
static size_t get_listen_addresses(const struct settings *settings,
                                   struct address desired_addresses[LISTENER_COUNT])
{
    const struct in_addr loopback = {htonl(INADDR_LOOPBACK)};
    size_t count = 0;

    if (settings->metrics.port == 0)
        return 0;
    desired_addresses[count++] = address_from_ipv4(loopback);
    if (settings->self_index == SETTINGS_NO_NODE)
        return count;
    desired_addresses[count] = settings->nodes[settings->self_index].address;
    return count + !address_is_same(&desired_addresses[0], &desired_addresses[1]);
}

/*
 * Removes an existing listener with this address and port from the server and returns it, or NULL.
 */
static struct http_listener *detach_matching_listener(struct http_server *server,
                                                      const struct address *address, uint16_t port)
{
    for (size_t i = 0; i < LISTENER_COUNT; i++) {
        struct http_listener *listener = server->listeners[i];

        if (!listener || listener->port != port || !address_is_same(&listener->address, address))
            continue;
        server->listeners[i] = NULL;
        return listener;
    }
    return NULL;
}

/* Rolls back a failed update: restores the reused listeners and closes the new ones. */
static void roll_back_listeners(struct http_server *server,
                                struct http_listener *reused_listeners[LISTENER_COUNT],
                                struct http_listener *new_listeners[LISTENER_COUNT])
{
    for (size_t i = 0; i < LISTENER_COUNT; i++) {
        size_t slot = 0;

        listener_free(new_listeners[i]);
        if (!reused_listeners[i])
            continue;
        while (server->listeners[slot])
            slot++;
        server->listeners[slot] = reused_listeners[i];
    }
}

int http_server_apply_settings(struct http_server *server, const struct settings *settings,
                               struct err *err)
{
    const uint16_t port = (uint16_t)settings->metrics.port;
    struct http_listener *new_listeners[LISTENER_COUNT] = {NULL},
                         *reused_listeners[LISTENER_COUNT] = {NULL};
    struct address desired_addresses[LISTENER_COUNT];
    const size_t count = get_listen_addresses(settings, desired_addresses);

    for (size_t i = 0; i < count; i++) {
        int result = 0;

        reused_listeners[i] = detach_matching_listener(server, &desired_addresses[i], port);
        if (!reused_listeners[i])
            result = listener_new(server, &desired_addresses[i], port, &new_listeners[i], err);
        if (result < 0) {
            roll_back_listeners(server, reused_listeners, new_listeners);
            return result;
        }
    }
    for (size_t i = 0; i < LISTENER_COUNT; i++) {
        listener_free(server->listeners[i]);
        server->listeners[i] = reused_listeners[i] ? reused_listeners[i] : new_listeners[i];
    }
    return 0;
}

int http_server_open(struct loop *loop, const struct world *world, const struct settings *settings,
                     struct http_server **ret_server, struct err *err)
{
    struct http_server *server = calloc(1, sizeof(*server));
    int result;

    if (!server)
        return err_set(err, ENOMEM, "cannot start the HTTP server: out of memory");
    server->loop = loop;
    server->world = world;
    server->request_timeout_ns = HTTP_SERVER_REQUEST_TIMEOUT_NS;
    result = http_server_apply_settings(server, settings, err);
    if (result < 0) {
        http_server_close(server);
        return result;
    }
    *ret_server = server;
    return 0;
}

void http_server_close(struct http_server *server)
{
    if (!server)
        return;
    for (size_t i = 0; i < LISTENER_COUNT; i++)
        listener_free(server->listeners[i]);
    free(server);
}

void http_server_set_timeout(struct http_server *server, int64_t request_timeout_ns)
{
    server->request_timeout_ns = request_timeout_ns;
}
