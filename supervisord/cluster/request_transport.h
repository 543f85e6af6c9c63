/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_transport - request/reply messaging between nodes, for replicating registry
 * configurations and for remote commands.
 *
 * Requests use TCP on the cluster port. The sender (request_client.c) opens one connection per
 * request. After a key exchange (request_link.c), it sends one encrypted record for the header and
 * further records for the body.
 *
 * The receiver (request_server.c) checks that the source address belongs to a node and that the
 * records authenticate with the cluster key. A new request goes to the handler, and the reply
 * returns on the same connection. A repeated request ID is answered from a cache instead of being
 * executed twice.
 *
 * Nothing here blocks, and a hung peer costs a bounded number of descriptors and bytes. For
 * compatibility between versions, an unknown request type is answered with -EOPNOTSUPP.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_TRANSPORT_H
#define SUPERVISORD_CLUSTER_REQUEST_TRANSPORT_H

#include "base/loop.h"
#include "supervisord/cluster/request_types.h"
#include "supervisord/cluster/retired.h"
#include "vrrp/params.h"

struct request_transport;

int request_transport_new(struct loop *loop, request_handler_fn *handler, void *owner,
                          struct request_transport **ret_transport, struct err *err);
void request_transport_free(struct request_transport *transport); /* Accepts NULL. */

/*
 * Applies a new node list, port and cluster keys. The first of `keys` is used for sending. Without
 * a key, no request is accepted or sent.
 */
void request_transport_apply_settings(struct request_transport *transport,
                                      const struct settings *settings, const uint8_t (*keys)[32],
                                      size_t key_count);

/*
 * Sends a request. Returns 0 or a negative errno. On success, on_reply() is called exactly once,
 * never from within this function.
 */
int request_transport_send(struct request_transport *transport,
                           const struct outgoing_request *request);

/* Replies to an incoming request. The reply is dropped if the client no longer waits for it. */
void request_transport_send_reply(struct request_transport *transport, uint64_t call_id,
                                  int32_t result, const uint8_t *body, size_t body_bytes);

/* Accepts echo requests from former members. `retired` is not copied. */
void request_transport_set_retired(struct request_transport *transport,
                                   const struct retired *retired,
                                   request_former_member_fn *handler);

/* Sets the time that a connection has to authenticate. For tests. */
void request_transport_set_handshake_timeout(struct request_transport *transport,
                                             int64_t timeout_ns);

/* Sets the directory of the join tickets; `dir` is not copied. For tests. */
void request_transport_set_ticket_dir(struct request_transport *transport, const char *dir);

const struct request_counters *
request_transport_get_counters(const struct request_transport *transport);

/* Returns the name of a request outcome as used in metrics, for example "done" or "failed". */
const char *request_transport_outcome_name(enum request_outcome outcome);

/* Returns the type's name for the journal and metrics, for example "bundle-offer". */
const char *request_transport_type_name(enum request_type type);

#endif
