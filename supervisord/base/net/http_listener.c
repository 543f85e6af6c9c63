/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/http_listener.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"
#include "base/strbuf.h"

#define TLS_PRIORITIES "NORMAL:-VERS-TLS1.1:-VERS-TLS1.0"

/*
 * One connection. libmicrohttpd's timeout covers only idle time; `deadline` covers the whole
 * request.
 */
struct client {
    struct http_listener *listener;
    int fd; /* -1 if the slot is free. */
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
    struct client clients[];
};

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
    for (unsigned i = 0; i < listener->params.connections_max; i++) {
        client = &listener->clients[i];
        if (client->fd >= 0)
            continue;
        client->fd = get_connection_fd(connection);
        client->deadline = monotime_add(listener->now, listener->params.request_timeout_ns);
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

    (void)termination_code;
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
    log_debug("message from libmicrohttpd" LOG_ID("the HTTP library says"), "text=\"%s\"",
              log_quote(text, quoted_text, sizeof(quoted_text)));
}

/* Shuts down the connections that have timed out. Returns the next deadline. */
static struct monotime shut_down_expired_connections(struct http_listener *listener,
                                                     struct monotime now)
{
    struct monotime next_deadline = MONOTIME_NEVER;

    for (unsigned i = 0; i < listener->params.connections_max; i++) {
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
            monotime_min(next_deadline, monotime_add(now, (int64_t)timeout_ms * NS_PER_MS));
    /* If the timer cannot be allocated, the next I/O event sets it again. */
    (void)loop_timer_set(listener->loop, &listener->timer, next_deadline);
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

static struct MHD_Daemon *start_microhttpd(struct http_listener *listener, int fd)
{
    const struct http_listener_params *params = &listener->params;
    const unsigned flags = MHD_USE_EPOLL | MHD_USE_ERROR_LOG |
                           (params->certificate ? (unsigned)MHD_USE_TLS : 0) |
                           (params->free_request ? (unsigned)MHD_ALLOW_SUSPEND_RESUME : 0);

    /* clang-format off */
    return MHD_start_daemon(flags, 0, NULL, NULL, params->handle_request, params->owner,
        MHD_OPTION_EXTERNAL_LOGGER, log_microhttpd_message, NULL,
        MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, params->connections_max,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, params->connections_per_client_max,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, params->connection_memory_bytes,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)(params->request_timeout_ns / NS_PER_S),
        MHD_OPTION_NOTIFY_CONNECTION, handle_connection_event, listener,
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
    for (unsigned i = 0; i < params->connections_max; i++)
        listener->clients[i] = (struct client){.listener = listener, .fd = -1};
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

void http_listener_resume(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    const struct client *client = info ? info->socket_context : NULL;

    MHD_resume_connection(connection);
    if (client)
        (void)loop_timer_set(client->listener->loop, &client->listener->timer, monotime_now());
}

void http_listener_set_timeout(struct http_listener *listener, int64_t request_timeout_ns)
{
    listener->params.request_timeout_ns = request_timeout_ns;
}
