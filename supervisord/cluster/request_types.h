/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_types - the types for requests between nodes, their replies and their counters.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_TYPES_H
#define SUPERVISORD_CLUSTER_REQUEST_TYPES_H

#include <sys/types.h>

#include "base/monotime.h"
#include "supervisord/cluster/request_frame.h"

#define REQUESTS_BODY_BYTES_MAX (4 * 1024 * 1024)
#define REQUESTS_ID_BYTES       REQUEST_FRAME_ID_BYTES
#define REQUESTS_KEYS_MAX       2

enum requests_type {
    REQUESTS_ECHO,    /* Answered by the requests module itself. */
    REQUESTS_COMMAND, /* A command line; the reply is the command's output. */
    REQUESTS_BUNDLE_STATE,
    REQUESTS_BUNDLE_OFFER,
    REQUESTS_BUNDLE_FETCH,
    REQUESTS_BUNDLE_COMMIT,
    REQUESTS_GC, /* A request from a garbage collector; a refusal carries the reason. */
    REQUESTS_TYPE_COUNT,
};

/* An incoming request as passed to the handler. `call_id` identifies it until it is answered. */
struct requests_call {
    uint64_t call_id;
    uint8_t id[REQUESTS_ID_BYTES];
    size_t node; /* The sender, as an index in settings->nodes. */
    uid_t uid;   /* User who issued the request on the sending node. */
    enum requests_type type;
    const uint8_t *body; /* Valid only until the handler returns. */
    size_t body_bytes;
};

/*
 * Handles an incoming request. The handler must call requests_send_reply() exactly once for it,
 * immediately or later.
 */
typedef void requests_handler(void *owner, const struct requests_call *call, struct monotime now);

/*
 * Outcome of an outgoing request. A `result` of 0 or more comes from the other node (an enum
 * world_result for a command). A negative `result` explains why there is no reply:
 * - -ETIMEDOUT, -ECONNREFUSED, -EHOSTUNREACH, -EOPNOTSUPP
 * - -EPROTO: closed without a reply; the peer does not list this node, or has another cluster key
 * - -EPROTONOSUPPORT: the peer uses another major version
 * - -ECANCELED: the node was removed from the settings, or the module is being freed
 */
struct requests_reply {
    size_t node;
    int32_t result;
    const uint8_t *body; /* Valid only until the callback returns. */
    size_t body_bytes;
};

typedef void requests_reply_handler(void *owner, const struct requests_reply *reply,
                                    struct monotime now);

/* An outgoing request. */
struct requests_outgoing {
    size_t node; /* Index of the destination node. */
    enum requests_type type;
    uid_t uid;           /* User who issued the request. */
    const uint8_t *body; /* Copied when the request is sent. */
    size_t body_bytes;
    struct monotime deadline;
    requests_reply_handler *on_reply;
    void *owner; /* Passed to on_reply(). */
};

/* Outcomes of requests. They are counted per type; index REQUESTS_TYPE_COUNT counts unknown types. */
enum requests_outcome {
    REQUESTS_DONE,     /* Answered with a result of 0 or more. */
    REQUESTS_REFUSED,  /* Answered with a negative result. */
    REQUESTS_REPEATED, /* Answered again from the cache. */
    REQUESTS_FAILED,   /* No reply was produced or delivered. */
    REQUESTS_OUTCOME_COUNT,
};

struct requests_counters {
    uint64_t rejected[REQUEST_FRAME_DROP_REASON_COUNT];
    uint64_t served[REQUESTS_TYPE_COUNT + 1][REQUESTS_OUTCOME_COUNT];
    uint64_t sent[REQUESTS_TYPE_COUNT + 1][REQUESTS_OUTCOME_COUNT];
};

#endif
