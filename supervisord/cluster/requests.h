/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * requests - questions from node to node, and their answers: bundles and remote verbs.
 *
 * TCP on the cluster's port. request_asker makes a connection for each question: after a hello from
 * each end (request_link) it sends a sealed record for the head and some for the body
 * (request_frame, request_seal). On the other node request_server asks whether the address is a
 * node's, whether the seal proves the cluster's key, and whether it has answered this id already
 * (request_cache). If not, the handler of the type gets the question. The answer goes back over the
 * same connection. So nothing is done twice for one id.
 *
 * Nothing here blocks, and a peer that stands still costs a bounded number of descriptors and
 * bytes. Between versions: an unknown type is answered with -EOPNOTSUPP.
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
void requests_free(struct requests *requests); /* NULL is fine */

/*
 * Nodes, port and keys (the cluster's key itself; subkeys are derived here, the first is the one
 * to send with) from now on. Without a key nothing is listened to and nothing sent.
 */
void requests_apply(struct requests *requests, const struct settings *settings,
                    const uint8_t (*keys)[32], size_t key_count);

/* Ask. Returns 0, and answered() is called once, never from in here; or a negative errno. */
int requests_send(struct requests *requests, const struct requests_outgoing *request);

/* The answer to a call; one that is no longer waited for is dropped. */
void requests_send_reply(struct requests *requests, uint64_t call, int32_t result,
                         const uint8_t *body, size_t body_bytes);

/* How long a connection may take to prove who it is. For tests. */
void requests_set_handshake_timeout(struct requests *requests, int64_t handshake_ns);

const struct requests_counters *requests_counters(const struct requests *requests);

const char *requests_outcome_name(enum requests_outcome outcome); /* "repeated" */

/* The name of a type in the journal and metrics: "bundle-offer". */
const char *requests_type_name(enum requests_type type);

#endif
