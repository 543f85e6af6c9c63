/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/http_listener - runs libmicrohttpd on one listening socket, in the event loop.
 *
 * The library has no threads here: the loop watches its epoll descriptor and runs its timeouts. The
 * number of connections and the size and duration of a request are limited, so that no client can
 * block another.
 */
#ifndef SUPERVISORD_BASE_NET_HTTP_LISTENER_H
#define SUPERVISORD_BASE_NET_HTTP_LISTENER_H

#include <microhttpd.h>

#include "base/err.h"
#include "base/loop.h"
#include "base/net/address.h"

enum http_listener_limit {
    HTTP_LISTENER_LIMIT_CONNECTIONS,        /* Further connections wait in the socket's backlog. */
    HTTP_LISTENER_LIMIT_CLIENT_CONNECTIONS, /* The connection was closed. */
    HTTP_LISTENER_LIMIT_TIME,               /* The connection was closed. */
    HTTP_LISTENER_LIMIT_URL,                /* The connection was closed. */
};

struct http_listener_params {
    unsigned connections_max, connections_per_client_max;
    size_t connection_memory_bytes; /* For the request line, the headers and the library's use. */
    size_t url_length_max, query_arguments_max; /* Both 0 if only the memory limits them. */
    int64_t request_timeout_ns;
    const char *certificate, *key; /* PEM, read only at the start; NULL for plain HTTP. */
    /* If set, it releases the `state` of each request, and the handler may suspend connections. */
    void (*free_request)(void *state);
    MHD_AccessHandlerCallback handle_request;
    /* Optional. Called when a connection of `client` has reached a limit. */
    void (*on_limit)(void *owner, enum http_listener_limit limit, const struct address *client);
    void *owner;
};

struct http_listener;

/* Takes ownership of the listening socket `fd`, also on failure. */
int http_listener_new(struct loop *loop, const struct http_listener_params *params, int fd,
                      struct http_listener **ret_listener, struct err *err);

/* Accepts NULL. No connection may be suspended. */
void http_listener_free(struct http_listener *listener);

/* Closes the listening socket. The open connections are still served. */
void http_listener_stop_accepting(struct http_listener *listener);

bool http_listener_has_connections(const struct http_listener *listener); /* Accepts NULL. */

/* Returns an IPv4 address for an IPv4 client of an IPv6 socket. */
struct address http_listener_get_client_address(struct MHD_Connection *connection);

/* Also suspends the request's timeout, so the caller needs a deadline of its own. */
void http_listener_suspend(struct MHD_Connection *connection);

/* Resumes a suspended connection. MHD_resume_connection() alone would not wake the event loop. */
void http_listener_resume(struct MHD_Connection *connection);

void http_listener_set_timeout(struct http_listener *listener, int64_t request_timeout_ns);

#endif
