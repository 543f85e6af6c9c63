/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/http_listener.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"
#include "base/strbuf.h"

#define TLS_PRIORITIES "NORMAL:-VERS-TLS1.1:-VERS-TLS1.0"
/* See get_run_delay_ns(). The steps of an ordinary request need fewer runs. */
#define IMMEDIATE_RUNS_MAX 16
#define HANDSHAKE_POLL_NS  (100 * NS_PER_MS)

/*
 * One connection. libmicrohttpd's timeout covers only idle time; `deadline` covers the whole
 * request.
 */
struct client {
    struct http_listener *listener;
    int fd; /* -1 if the slot is free. */
    struct address address;
    struct monotime deadline;
};

struct http_listener {
    struct loop *loop;
    struct http_listener_params params;
    struct MHD_Daemon *daemon; /* The libmicrohttpd instance; NULL if not started. */
    struct loop_io io;         /* Watches libmicrohttpd's epoll descriptor. */
    struct loop_timer timer;
    /* Current time, saved before libmicrohttpd runs so that its callbacks can use it. */
    struct monotime now;
    unsigned immediate_run_count; /* Since the last I/O event, or resumed or completed request. */
    unsigned slot_count; /* The later slots have never been used, and take no memory yet. */
    struct client clients[];
};

static int get_connection_fd(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);

    return info ? info->connect_fd : -1;
}

static struct client *get_client(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);

    return info ? info->socket_context : NULL;
}

static struct address get_peer_address(const struct sockaddr *peer)
{
    struct sockaddr_in6 ipv6;
    struct sockaddr_in ipv4;

    if (peer->sa_family == AF_INET) {
        memcpy(&ipv4, peer, sizeof(ipv4));
        return address_from_ipv4(ipv4.sin_addr);
    }
    memcpy(&ipv6, peer, sizeof(ipv6));
    const uint8_t *bytes = ipv6.sin6_addr.s6_addr;
    return IN6_IS_ADDR_V4MAPPED(&ipv6.sin6_addr)
               ? address_from_bytes(AF_INET, bytes + ADDRESS_IPV6_BYTES - ADDRESS_IPV4_BYTES)
               : address_from_bytes(AF_INET6, bytes);
}

struct address http_listener_get_client_address(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);

    return get_peer_address(info->client_addr);
}

static void report_limit(const struct http_listener *listener, enum http_listener_limit limit,
                         const struct address *address)
{
    if (listener->params.on_limit)
        listener->params.on_limit(listener->params.owner, limit, address);
}

/* libmicrohttpd has a limit per address too, but does not report when it applies. */
static enum MHD_Result admit_connection(void *owner, const struct sockaddr *peer,
                                        socklen_t peer_bytes)
{
    const struct http_listener *listener = owner;
    const struct address address = get_peer_address(peer);
    unsigned total_count = 0, own_count = 0;

    (void)peer_bytes;
    for (unsigned i = 0; i < listener->slot_count; i++) {
        if (listener->clients[i].fd < 0)
            continue;
        total_count++;
        own_count += address_is_same(&listener->clients[i].address, &address);
    }
    if (own_count >= listener->params.connections_per_client_max) {
        report_limit(listener, HTTP_LISTENER_LIMIT_CLIENT_CONNECTIONS, &address);
        return MHD_NO;
    }
    if (total_count + 1 == listener->params.connections_max)
        report_limit(listener, HTTP_LISTENER_LIMIT_CONNECTIONS, &address);
    return MHD_YES;
}

static struct client *take_free_slot(struct http_listener *listener)
{
    for (unsigned i = 0; i < listener->slot_count; i++)
        if (listener->clients[i].fd < 0)
            return &listener->clients[i];
    if (listener->slot_count == listener->params.connections_max)
        return NULL;
    return &listener->clients[listener->slot_count++];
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
    client = take_free_slot(listener);
    if (client)
        *client = (struct client){
            .listener = listener,
            .fd = get_connection_fd(connection),
            .address = http_listener_get_client_address(connection),
            .deadline = monotime_add(listener->now, listener->params.request_timeout_ns)};
    *context = client;
}

/* Restarts the timeout for the next request on the connection. */
static void handle_request_completed(void *owner, struct MHD_Connection *connection, void **state,
                                     enum MHD_RequestTerminationCode termination_code)
{
    struct http_listener *listener = owner;
    struct client *client = get_client(connection);

    (void)termination_code;
    listener->immediate_run_count = 0;
    if (*state && listener->params.free_request)
        listener->params.free_request(*state);
    if (client)
        client->deadline = monotime_add(listener->now, listener->params.request_timeout_ns);
}

__attribute__((format(printf, 2, 0))) static void
log_microhttpd_message(void *owner, const char *format, va_list args)
{
    char text[256], quoted_text[512];

    (void)owner;
    strbuf_vformat_message(text, sizeof(text), format, args);
    log_debug("message from libmicrohttpd", "text=\"%s\"",
              log_quote(text, quoted_text, sizeof(quoted_text)));
}

/* libmicrohttpd owns the socket, and closes it when it sees the EOF. */
static void shut_down(struct client *client, enum http_listener_limit limit)
{
    (void)shutdown(client->fd, SHUT_RDWR);
    client->deadline = MONOTIME_NEVER;
    report_limit(client->listener, limit, &client->address);
}

/*
 * libmicrohttpd 0.9.75 never answers if the arguments exhaust the connection's memory, and no
 * response can be queued this early. Returns the initial state of the request.
 */
static void *check_url(void *owner, const char *url, struct MHD_Connection *connection)
{
    const struct http_listener_params *params = &((const struct http_listener *)owner)->params;
    struct client *client = get_client(connection);
    size_t argument_count = 1;

    if (!client || !url || params->url_length_max == 0)
        return NULL;
    for (const char *p = url; *p != '\0'; p++)
        argument_count += *p == '&';
    if (strlen(url) > params->url_length_max || argument_count > params->query_arguments_max)
        shut_down(client, HTTP_LISTENER_LIMIT_URL);
    return NULL;
}

/* Shuts down the connections that have timed out. Returns the next deadline. */
static struct monotime shut_down_expired_connections(struct http_listener *listener,
                                                     struct monotime now)
{
    struct monotime next_deadline = MONOTIME_NEVER;

    for (unsigned i = 0; i < listener->slot_count; i++) {
        struct client *client = &listener->clients[i];

        if (client->fd < 0)
            continue;
        if (monotime_is_deadline_reached(client->deadline, now))
            shut_down(client, HTTP_LISTENER_LIMIT_TIME);
        next_deadline = monotime_min(next_deadline, client->deadline);
    }
    return next_deadline;
}

/*
 * While a TLS handshake waits for its client, libmicrohttpd 0.9.75 always asks to run again at once, which
 * would occupy a CPU. The delay does not slow the handshake, because new data causes an I/O event.
 */
static int64_t get_run_delay_ns(struct http_listener *listener, MHD_UNSIGNED_LONG_LONG timeout_ms)
{
    if (timeout_ms > 0 || !listener->params.certificate)
        return (int64_t)timeout_ms * NS_PER_MS;
    return ++listener->immediate_run_count > IMMEDIATE_RUNS_MAX ? HANDSHAKE_POLL_NS : 0;
}

/* Lets libmicrohttpd process its pending work, and schedules the next timeout. */
static void run_microhttpd(struct http_listener *listener, struct monotime now)
{
    struct monotime next_deadline;
    MHD_UNSIGNED_LONG_LONG timeout_ms;

    listener->now = now;
    next_deadline = shut_down_expired_connections(listener, now);
    /* MHD_run() fails only if libmicrohttpd runs its own threads, which it does not here. */
    (void)MHD_run(listener->daemon);
    /*
     * Check again, so that the next deadline includes the connections that MHD_run() just accepted.
     */
    next_deadline = monotime_min(next_deadline, shut_down_expired_connections(listener, now));
    if (MHD_get_timeout(listener->daemon, &timeout_ms) == MHD_YES)
        next_deadline =
            monotime_min(next_deadline, monotime_add(now, get_run_delay_ns(listener, timeout_ms)));
    /* If the timer cannot be allocated, the next I/O event sets it again. */
    (void)loop_timer_set(listener->loop, &listener->timer, next_deadline);
}

static void handle_microhttpd_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct http_listener *listener = io->owner;

    (void)events;
    listener->immediate_run_count = 0;
    run_microhttpd(listener, now);
}

static void handle_microhttpd_timer(struct loop_timer *timer, struct monotime now)
{
    run_microhttpd(timer->owner, now);
}

static struct MHD_Daemon *start_microhttpd(struct http_listener *listener, int fd)
{
    const struct http_listener_params *params = &listener->params;
    const unsigned flags = MHD_USE_EPOLL | MHD_USE_ERROR_LOG |
                           (params->certificate ? (unsigned)MHD_USE_TLS : 0) |
                           (params->free_request ? (unsigned)MHD_ALLOW_SUSPEND_RESUME : 0);

    /* clang-format off */
    return MHD_start_daemon(flags, 0, admit_connection, listener,
        params->handle_request, params->owner,
        MHD_OPTION_EXTERNAL_LOGGER, log_microhttpd_message, NULL,
        MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, params->connections_max,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, params->connection_memory_bytes,
        /* Later than the deadline of the request, whose expiry is reported. */
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)(params->request_timeout_ns / NS_PER_S) + 1,
        MHD_OPTION_NOTIFY_CONNECTION, handle_connection_event, listener,
        MHD_OPTION_URI_LOG_CALLBACK, check_url, listener,
        MHD_OPTION_NOTIFY_COMPLETED, handle_request_completed, listener,
        /* Without TLS, the list ends here. */
        params->certificate ? MHD_OPTION_HTTPS_MEM_CERT : MHD_OPTION_END, params->certificate,
        MHD_OPTION_HTTPS_MEM_KEY, params->key,
        MHD_OPTION_HTTPS_PRIORITIES, TLS_PRIORITIES,
        MHD_OPTION_END);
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
    result = loop_io_start(listener->loop, &listener->io, LOOP_READ);
    return result < 0 ? err_set(err, -result, "cannot add the HTTP server to the event loop") : 0;
}

int http_listener_new(struct loop *loop, const struct http_listener_params *params, int fd,
                      struct http_listener **ret_listener, struct err *err)
{
    struct http_listener *listener =
        calloc(1, sizeof(*listener) + params->connections_max * sizeof(struct client));

    if (!listener) {
        close(fd);
        return err_set(err, ENOMEM, "cannot start the HTTP server: out of memory");
    }
    listener->loop = loop;
    listener->params = *params;
    loop_timer_init(&listener->timer, "http", handle_microhttpd_timer, listener);
    listener->daemon = start_microhttpd(listener, fd);
    if (!listener->daemon)
        close(fd);
    const int r = listener->daemon ? watch_microhttpd_epoll_fd(listener, err)
                                   : err_set(err, EMFILE, "cannot start the HTTP server%s",
                                             params->certificate ? " with this certificate" : "");
    if (r < 0) {
        http_listener_free(listener);
        return r;
    }
    *ret_listener = listener;
    return 0;
}

void http_listener_free(struct http_listener *listener)
{
    if (!listener)
        return;
    loop_timer_cancel(listener->loop, &listener->timer);
    loop_io_stop(listener->loop, &listener->io);
    if (listener->daemon)
        MHD_stop_daemon(listener->daemon); /* Also closes the listening socket. */
    free(listener);
}

void http_listener_stop_accepting(struct http_listener *listener)
{
    const int fd = MHD_quiesce_daemon(listener->daemon);

    if (fd >= 0)
        close(fd);
}

bool http_listener_has_connections(const struct http_listener *listener)
{
    for (unsigned i = 0; listener && i < listener->slot_count; i++)
        if (listener->clients[i].fd >= 0)
            return true;
    return false;
}

void http_listener_suspend(struct MHD_Connection *connection)
{
    struct client *client = get_client(connection);

    MHD_suspend_connection(connection);
    if (client)
        client->deadline = MONOTIME_NEVER;
}

void http_listener_resume(struct MHD_Connection *connection)
{
    struct client *client = get_client(connection);
    const struct monotime now = monotime_now();

    MHD_resume_connection(connection);
    if (!client)
        return;
    client->deadline = monotime_add(now, client->listener->params.request_timeout_ns);
    client->listener->immediate_run_count = 0;
    (void)loop_timer_set(client->listener->loop, &client->listener->timer, now);
}

void http_listener_set_timeout(struct http_listener *listener, int64_t request_timeout_ns)
{
    listener->params.request_timeout_ns = request_timeout_ns;
}
