/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_asker - the side that asks: a connection for each request.
 *
 * A connection that breaks before the answer came is tried again with the same id. answered() of
 * the question is called once, from the loop.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_CLIENT_H
#define SUPERVISORD_CLUSTER_REQUEST_CLIENT_H

#include "supervisord/cluster/request_context.h"

#define REQUEST_CLIENT_PENDING_MAX  64
#define REQUEST_CLIENT_TRIES        3
#define REQUEST_CLIENT_RETRY_NS     (200 * NS_PER_MS)
#define REQUEST_CLIENT_HANDSHAKE_NS (3 * NS_PER_S) /* connection and hello */

struct request_pending;

struct request_client {
    struct request_context *context;
    struct request_pending *pending[REQUEST_CLIENT_PENDING_MAX];
};

void request_client_init(struct request_client *client, struct request_context *context);
void request_client_fini(struct request_client *client); /* open questions end with -ECANCELED */

/* 0, -EBUSY: too many, or -ENOMEM. */
int request_client_send(struct request_client *client, const struct requests_outgoing *request);

/* The party is about to change: those for nodes that are no longer in it end. */
void request_client_reconfigure(struct request_client *client, const struct request_context *next);

#endif
