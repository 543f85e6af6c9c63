/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * requests - request/reply messaging between nodes, for configuration bundles and remote commands.
 *
 * Requests use TCP on the cluster port. request_client opens one connection per request. After a
 * hello from each end (request_link), it sends one encrypted record for the header and further
 * records for the body (request_frame, request_crypto).
 *
 * On the other node, request_server checks that the source address belongs to a node and that the
 * records authenticate with the cluster key. A new request goes to the handler, and the reply
 * returns on the same connection. A repeated request ID is answered from a cache instead of being
 * executed twice.
 *
 * Nothing here blocks, and a hung peer costs a bounded number of descriptors and bytes. For
 * compatibility between versions, an unknown type is answered with -EOPNOTSUPP.
 */
#ifndef SUPERVISORD_REQUESTS_H
#define SUPERVISORD_REQUESTS_H

#include "base/loop.h"
#include "supervisord/cluster/request_types.h"
#include "supervisord/settings/settings.h"
#include "vrrp/params.h"

struct requests;

int requests_new(struct loop *loop, requests_handler *handle, void *owner,
                 struct requests **ret_requests, struct err *err);
void requests_free(struct requests *requests); /* Accepts NULL. */

/*
 * Applies a new node list, port and cluster keys. The first of `keys` is used for sending. Without
 * a key, no request is accepted or sent.
 */
void requests_apply_settings(struct requests *requests, const struct settings *settings,
                             const uint8_t (*keys)[32], size_t key_count);

/*
 * Sends a request. Returns 0 or a negative errno. On success, on_reply() is called exactly once,
 * never from within this function.
 */
int requests_send(struct requests *requests, const struct requests_outgoing *request);

/* Replies to an incoming request. The reply is dropped if the client no longer waits for it. */
void requests_send_reply(struct requests *requests, uint64_t call, int32_t result,
                         const uint8_t *body, size_t body_bytes);

/* Sets the time that a connection has to authenticate. For tests. */
void requests_set_handshake_timeout(struct requests *requests, int64_t handshake_ns);

const struct requests_counters *requests_counters(const struct requests *requests);

const char *requests_outcome_name(enum requests_outcome outcome); /* For example "repeated". */

/* Returns the type's name for the journal and metrics, for example "bundle-offer". */
const char *requests_type_name(enum requests_type type);

#endif
