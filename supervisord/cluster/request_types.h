/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_types - a question from node to node, its answer, and how many there were.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_TYPES_H
#define SUPERVISORD_CLUSTER_REQUEST_TYPES_H

#include <sys/types.h>

#include "base/monotime.h"
#include "supervisord/cluster/request_frame.h"

#define REQUESTS_BODY_BYTES (4 * 1024 * 1024)
#define REQUESTS_ID_BYTES   REQUEST_FRAME_ID_BYTES
#define REQUESTS_KEYS       2

enum requests_type {
    REQUESTS_ECHO,    /* answered by requests itself */
    REQUESTS_COMMAND, /* a command's line; answered with its text */
    REQUESTS_BUNDLE_STATE,
    REQUESTS_BUNDLE_OFFER,
    REQUESTS_BUNDLE_FETCH,
    REQUESTS_BUNDLE_COMMIT,
    REQUESTS_GC, /* an order of a collector; refused with the reason */
    REQUESTS_TYPES,
};

/* One that came in, as the handler sees it; `call` is good until it is answered. */
struct requests_call {
    uint64_t call;
    uint8_t id[REQUESTS_ID_BYTES];
    size_t node; /* who asks, index in settings->nodes */
    uid_t uid;   /* of the person who asked there */
    enum requests_type type;
    const uint8_t *body; /* gone when the handler returns */
    size_t body_bytes;
};

/* Must lead to one requests_answer() for call->call, at once or later. */
typedef void requests_handler(void *owner, const struct requests_call *call, struct monotime now);

/*
 * How a request of ours ended. `result`: 0 or more is the other node's word (enum world_result of a
 * verb); negative is why there is none: -ETIMEDOUT, -ECONNREFUSED, -EHOSTUNREACH, -EPROTO (cut
 * without an answer: it does not take us for a node, or has another key), -EPROTONOSUPPORT (of another
 * major version), -EOPNOTSUPP, -ECANCELED (the node is gone from the settings, or requests is being
 * freed).
 */
struct requests_reply {
    size_t node;
    int32_t result;
    const uint8_t *body; /* gone when the handler returns */
    size_t body_bytes;
};

typedef void requests_reply_handler(void *owner, const struct requests_reply *reply,
                                    struct monotime now);

/* One of ours. */
struct requests_outgoing {
    size_t node; /* who is asked */
    enum requests_type type;
    uid_t uid;           /* of the person who wants it */
    const uint8_t *body; /* is copied */
    size_t body_bytes;
    struct monotime deadline;
    requests_reply_handler *on_reply;
    void *owner; /* of answered() */
};

/* How requests ended, by the type's number; REQUESTS_TYPES is one that nobody here knows. */
enum requests_outcome {
    REQUESTS_DONE,     /* answered with 0 or more */
    REQUESTS_REFUSED,  /* answered, with less */
    REQUESTS_REPEATED, /* served again from memory */
    REQUESTS_FAILED,   /* no answer, or none that arrived */
    REQUESTS_OUTCOMES,
};

struct requests_counters {
    uint64_t rejected[REQUEST_FRAME_DROPS];
    uint64_t served[REQUESTS_TYPES + 1][REQUESTS_OUTCOMES];
    uint64_t sent[REQUESTS_TYPES + 1][REQUESTS_OUTCOMES];
};

#endif
