/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/server - serves /metrics, the status page and the health endpoints for load balancers.
 *
 * reghad owns one server and calls http_server_apply_settings() after each reload. The server
 * listens on the node's address and on loopback, each with its own base/net/http_listener. Each
 * response is built completely in memory and then sent by libmicrohttpd.
 */
#ifndef SUPERVISORD_CONSOLE_HTTP_SERVER_H
#define SUPERVISORD_CONSOLE_HTTP_SERVER_H

#include "base/err.h"
#include "base/loop.h"
#include "base/net/address.h"
#include "supervisord/world/world.h"

#define HTTP_SERVER_MAX_CONNECTIONS 64 /* Maximum number of connections per listening address. */
/* Maximum number of connections per client address, so that one host cannot use them all. */
#define HTTP_SERVER_MAX_CONNECTIONS_PER_CLIENT 16
/*
 * Memory limit per connection, which holds the request line, the headers and libmicrohttpd's
 * overhead.
 */
#define HTTP_SERVER_CONNECTION_MEMORY_BYTES 16384
/* Timeout of each request, from its first byte. */
#define HTTP_SERVER_REQUEST_TIMEOUT_NS (10 * NS_PER_S)

struct http_server;

/*
 * Starts the HTTP server on `settings->metrics.port`; port 0 disables it. The node's address is
 * bound even if no interface has it yet. `world` must outlive the server. Returns 0 or a negative
 * errno.
 */
int http_server_open(struct loop *loop, const struct world *world, const struct settings *settings,
                     struct http_server **ret_server, struct err *err);
void http_server_close(struct http_server *server); /* Accepts NULL. */

/*
 * Updates the listeners after a reload. Unchanged listeners keep their connections. On failure
 * nothing changes.
 */
int http_server_apply_settings(struct http_server *server, const struct settings *settings,
                               struct err *err);

/* Overrides HTTP_SERVER_REQUEST_TIMEOUT_NS; for tests. */
void http_server_set_timeout(struct http_server *server, int64_t request_timeout_ns);

/* Returns a non-blocking listening socket, or a negative errno. */
int http_server_listen(const struct address *address, uint16_t port, struct err *err);

#endif
