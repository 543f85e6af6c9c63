/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_types - the types for requests between nodes, their replies and their counters.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_TYPES_H
#define SUPERVISORD_CLUSTER_REQUEST_TYPES_H

#include <sys/types.h>

#include "base/monotime.h"
#include "base/net/address.h"
#include "supervisord/cluster/request_frame.h"

#define REQUEST_BODY_BYTES_MAX   (4 * 1024 * 1024)
#define REQUEST_ID_BYTES         REQUEST_FRAME_REQUEST_ID_BYTES
#define REQUEST_CLUSTER_KEYS_MAX 2

enum request_type {
    /* The reply repeats the request's body. The server answers without calling the handler. */
    REQUEST_TYPE_ECHO,
    REQUEST_TYPE_COMMAND, /* A command line; the reply is the command's output. */
    REQUEST_TYPE_BUNDLE_STATE,
    REQUEST_TYPE_BUNDLE_OFFER,
    REQUEST_TYPE_BUNDLE_FETCH,
    REQUEST_TYPE_BUNDLE_COMMIT,
    /*
     * A request from the garbage collector of another node. If it is refused, the reply's body
     * gives the reason.
     */
    REQUEST_TYPE_GARBAGE_COLLECTION,
    REQUEST_TYPE_COUNT,
};

/*
 * An incoming request from another node, as passed to the handler. Pass `call_id` to
 * request_transport_send_reply() to answer it.
 */
struct incoming_request {
    uint64_t call_id;
    uint8_t id[REQUEST_ID_BYTES];
    size_t node; /* The sender, as an index in settings->nodes. */
    uid_t uid;   /* User who issued the request on the sending node. */
    enum request_type type;
    const uint8_t *body; /* Valid only until the handler returns. */
    size_t body_bytes;
};

/*
 * Handles an incoming request. The handler must call request_transport_send_reply() exactly once
 * for it, immediately or later.
 */
typedef void request_handler_fn(void *owner, const struct incoming_request *call,
                                struct monotime now);

/*
 * Called instead of the handler for a request with a retired key or from a removed node. Only an
 * empty echo request is answered, with a positive result and REQUEST_FORMER_REPLY_BYTES in
 * `ret_body`. For other requests `ret_body` is NULL.
 */
#define REQUEST_FORMER_REPLY_BYTES 256
typedef int32_t request_former_member_fn(void *owner, const struct address *source,
                                         bool has_retired_key, uint8_t *ret_body,
                                         struct monotime now);

/*
 * Outcome of an outgoing request. A `result` of 0 or more comes from the other node (an enum
 * world_command_result for a command). A negative `result` explains why there is no reply:
 * - -ETIMEDOUT, -ECONNREFUSED, -EHOSTUNREACH, -EOPNOTSUPP
 * - -EPROTO: closed without a reply; the peer does not list this node, or has another cluster key
 * - -EPROTONOSUPPORT: the peer uses another major version
 * - -ECANCELED: the node was removed from the settings, or the module is being freed
 */
struct request_reply {
    size_t node;
    int32_t result;
    const uint8_t *body; /* Valid only until the callback returns. */
    size_t body_bytes;
};

typedef void request_reply_handler_fn(void *owner, const struct request_reply *reply,
                                      struct monotime now);

/* An outgoing request. */
struct outgoing_request {
    size_t node; /* Index of the destination node. */
    enum request_type type;
    uid_t uid;           /* User who issued the request. */
    const uint8_t *body; /* Copied when the request is sent. */
    size_t body_bytes;
    struct monotime deadline;
    request_reply_handler_fn *on_reply;
    void *owner; /* Passed to on_reply(). */
};

/*
 * Outcomes of requests. They are counted per request type; index REQUEST_TYPE_COUNT counts unknown
 * types.
 */
enum request_outcome {
    REQUEST_OUTCOME_SUCCEEDED,           /* Answered with a result of 0 or more. */
    REQUEST_OUTCOME_REFUSED,             /* Answered with a negative result. */
    REQUEST_OUTCOME_ANSWERED_FROM_CACHE, /* A retransmitted request, answered from the reply cache. */
    REQUEST_OUTCOME_FAILED,              /* No reply was produced or delivered. */
    REQUEST_OUTCOME_COUNT,
};

struct request_counters {
    uint64_t rejected_connection_counts[REQUEST_FRAME_DROP_REASON_COUNT];
    uint64_t incoming_counts[REQUEST_TYPE_COUNT + 1][REQUEST_OUTCOME_COUNT];
    uint64_t outgoing_counts[REQUEST_TYPE_COUNT + 1][REQUEST_OUTCOME_COUNT];
};

#endif
