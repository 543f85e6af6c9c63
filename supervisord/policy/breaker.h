/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker - which storage peers to cut off because they are silent, and for how long.
 *
 * Pure. A peer that lost power stalls every read of the whole store until somebody answers for it;
 * cutting it off locally ends that at once. Never on hearsay: it takes fresh connections of our own
 * that nobody answers, while another peer answers ones begun no earlier. Never more than the store
 * can spare, and never because we ourselves stood still.
 *
 * Measured with MinIO on four nodes: where nothing is cut off, every read stands still for 18 to 38 s
 * after one of them lost power; a healthy node that is cut off for 3 s costs its own reads 1 s.
 */
#ifndef SUPERVISORD_BREAKER_H
#define SUPERVISORD_BREAKER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/monotime.h"

/*
 * what is known of the storage peers, as breaker judges it.
 */

#define BREAKER_PEERS 64

/* Standing still for so long makes what was asked before say less. */
#define BREAKER_STALL_NS (100 * NS_PER_MS)
/* After so long the kernel has closed what we held open. */
#define BREAKER_RULE_LIFETIME_NS (900 * NS_PER_MS)

/* Whether the peer's host is heard: by its peer frames, and by its adverts while it is Active. */
enum breaker_host {
    BREAKER_HOST_UNKNOWN,   /* it is no node, or nobody listens for it at the moment */
    BREAKER_HOST_REACHABLE, /* or it said that it leaves, which is not silence */
    BREAKER_HOST_SILENT,
};

struct breaker_params {
    int64_t interval_ns;         /* between probes in quiet times */
    int64_t suspect_interval_ns; /* between probes of one that does not answer */
    int64_t connect_timeout_ns;  /* no connection in that time is one missing */
    int64_t
        answer_timeout_ns; /* the same for an answer, while its host is heard; see breaker_patience */
    int64_t silence_ns;    /* a host that is heard again after less was not silent */
    unsigned max_open;
    unsigned drives_per_node, drives_per_set, read_quorum; /* in drives; 0: not known */
};

/* One peer as our own probes find it. Instants are 0 for never. */
struct breaker_peer {
    bool is_excluded; /* loopback, or an address of this host */
    enum breaker_host host;
    struct monotime
        missed_at; /* when a frame or advert of the host was due first and did not come */
    struct monotime
        unanswered_since;   /* when the first probe began that nobody has answered; none: 0 */
    unsigned attempt_count; /* fresh connections tried since then, with it */
    struct monotime second_attempt_at; /* when the second of them began */
    struct monotime last_attempt_at;   /* when the newest of them began */
    struct monotime connected_at;      /* when one of them was made, if any was */
    struct monotime answered_probe_start,
        answered_at; /* the newest probe that was answered, by anything */
    struct monotime refused_probe_start, refused_at; /* the newest one that was refused */
    int64_t slowest_ns; /* the longest wait for an answer of late, while it was not cut off */
};

struct breaker_evidence {
    struct breaker_params params;
    bool is_off; /* nothing is opened: without a key there is nobody to hear of */
    size_t peer_count;
    struct breaker_peer peers[BREAKER_PEERS];
};

/* The slowest answers of one peer. All zero at first. */
struct breaker_timeout {
    struct monotime window_start; /* when the present one of two began */
    int64_t slowest_ns;           /* in it */
    int64_t previous_slowest_ns;  /* in the one before */
};

/* An answer took `answer_ns`; 0: none has come. */
void breaker_timeout_record(struct breaker_timeout *history, int64_t response_ns,
                            struct monotime now);

/* The slowest of 10 to 20 seconds, for struct breaker_peer. */
int64_t breaker_timeout_slowest_ns(const struct breaker_timeout *history);

/* The circuit breaker. */

enum breaker_state {
    BREAKER_CLOSED,
    BREAKER_OPEN,      /* cut off */
    BREAKER_HALF_OPEN, /* it answers again: no longer cut off, and not trusted yet */
    BREAKER_STATES,
};

/* Why it was opened, or is not though the peer does not answer; a label value each. */
enum breaker_reason {
    BREAKER_REASON_NONE,
    BREAKER_REASON_HOST,      /* its host is silent, and no connection to it is made */
    BREAKER_REASON_FROZEN,    /* its host is silent; connections are made and not answered */
    BREAKER_REASON_NO_ANSWER, /* nothing but its port is silent, for longer */
    /* Nothing is cut off, because: */
    BREAKER_REASON_EARLY,    /* it may still answer */
    BREAKER_REASON_EXCLUDED, /* it is this host */
    BREAKER_REASON_ALONE,    /* no other peer answers: it is us, or everything */
    BREAKER_REASON_LIMIT,    /* the store may not spare one more */
    BREAKER_REASON_BACKOFF,  /* it was cut off a short while ago */
    BREAKER_REASON_OFF,      /* nodes cannot hear of each other */
    BREAKER_REASONS,
};

/* The memory of earlier judgements on a peer. All zero at first. */
struct breaker_peer_state {
    enum breaker_state state;
    struct monotime since;            /* of the state */
    unsigned open_streak;             /* how often it was opened in short order */
    struct monotime backoff_until;    /* not opened again before */
    struct monotime reset_at;         /* what failed before is used up */
    struct monotime unanswered_since; /* as in the evidence last, and of the time since then: */
    int64_t stalled_ns;               /* how much we stood still */
    uint64_t open_counts[BREAKER_REASONS];
};

/* One per cluster of storage peers. Peers are known by their place. */
struct breaker {
    struct breaker_peer_state peers[BREAKER_PEERS];
    struct monotime evaluated_at,
        next_check;                /* last time, and when the next one was due; 0: never */
    struct monotime last_stall;    /* when we last stood still; 0: never */
    struct monotime last_isolated; /* when last nobody answered at all; 0: never */
};

struct breaker_peer_verdict {
    enum breaker_state state;
    enum breaker_reason reason; /* of its being open, or why it is not although it is silent */
    bool is_suspect;            /* it does not answer: ask it often, and the other ones, too */
    bool has_changed;           /* the state, with this judgement */
    bool probe_now;             /* one last question decides */
};

struct breaker_verdict {
    struct breaker_peer_verdict peers[BREAKER_PEERS];
    size_t open_count;
    unsigned limit;             /* how many may be cut off or lost together */
    bool is_suspect;            /* any is */
    bool is_urgent;             /* any may be cut off soon */
    bool has_stalled;           /* ask every peer once more: those on the way say less */
    struct monotime next_check; /* judge again then at the latest */
};

/* Evidence must name the same peers at the same places as the last time, or breaker_move() came between. */
struct breaker_verdict breaker_evaluate(struct breaker *breaker,
                                        const struct breaker_evidence *evidence,
                                        struct monotime now);

/*
 * The peers were listed anew: place `at` was `former[at]` before, or new where that is
 * BREAKER_PEERS. Peers that are gone are forgotten.
 */
void breaker_remap(struct breaker *breaker, const size_t *old_index, size_t count);

/* How many peers may be missing together. */
unsigned breaker_limit(const struct breaker_params *params);

const char *breaker_state_name(enum breaker_state state);    /* "half-open" */
const char *breaker_reason_name(enum breaker_reason reason); /* "host-silent" */

#endif
