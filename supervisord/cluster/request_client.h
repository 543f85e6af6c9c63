/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_client - the client side of requests between nodes, with one connection per request.
 *
 * If the connection breaks before the reply arrives, the request is retried with the same ID. The
 * request's on_reply() callback is called exactly once, from the event loop.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_CLIENT_H
#define SUPERVISORD_CLUSTER_REQUEST_CLIENT_H

#include "supervisord/cluster/request_context.h"

#define REQUEST_CLIENT_PENDING_REQUESTS_MAX 64
#define REQUEST_CLIENT_ATTEMPTS_MAX         3
#define REQUEST_CLIENT_RETRY_DELAY_NS       (200 * NS_PER_MS)
/* Timeout for connecting and exchanging hellos. */
#define REQUEST_CLIENT_HANDSHAKE_TIMEOUT_NS (3 * NS_PER_S)

struct pending_request;

struct request_client {
    struct request_context *context;
    struct pending_request *pending_requests[REQUEST_CLIENT_PENDING_REQUESTS_MAX];
};

void request_client_init(struct request_client *client, struct request_context *context);
/* Pending requests complete with -ECANCELED. */
void request_client_fini(struct request_client *client);

/*
 * Starts sending a request to another node. Returns 0, -EBUSY if too many requests are pending, or
 * -ENOMEM.
 */
int request_client_send(struct request_client *client, const struct outgoing_request *request);

/*
 * Call before the client's context is replaced by `next_context`. Cancels the requests to nodes
 * that the new context does not list.
 */
void request_client_reconfigure(struct request_client *client,
                                const struct request_context *next_context);

#endif
