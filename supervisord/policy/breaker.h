/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker - the circuit breaker: decides which unresponsive storage peers to cut off, and for how
 * long.
 *
 * Pure: no I/O, clock or global state. A MinIO peer that loses power stalls all reads of the
 * storage until its connections fail. Opening its circuit breaker cuts the peer off locally, which
 * ends the stall at once. Reports from other nodes never suffice to open a breaker. This node's own
 * new connections to the peer must go unanswered, while another peer answers probes that started no
 * earlier. The breaker never cuts off more peers than the storage can spare, and never opens
 * because reghad itself stalled.
 *
 * A peer's host is "silent" if its heartbeats and adverts have stopped. A peer is "suspect" while
 * it does not answer or its breaker is not closed.
 *
 * Measured with MinIO on four nodes: without the breaker, every read stalls for 18 to 38 s after
 * one node loses power. Cutting off a healthy node for 3 s delays that node's reads by 1 s.
 */
#ifndef SUPERVISORD_BREAKER_H
#define SUPERVISORD_BREAKER_H

#include <stddef.h>

#include "base/monotime.h"

/* Maximum number of storage peers that the circuit breaker monitors. */

#define BREAKER_PEERS_MAX 64

/*
 * If an evaluation runs this much later than scheduled, reghad itself is considered to have
 * stalled, and earlier probe results are unreliable.
 */
#define BREAKER_LOOP_STALL_THRESHOLD_NS (100 * NS_PER_MS)
/*
 * Lifetime of the kernel rule that cuts off a peer. The rule is renewed for as long as the breaker
 * is open.
 */
#define BREAKER_BLOCK_RULE_LIFETIME_NS (900 * NS_PER_MS)

/* Reachability of the host that runs a storage peer, based on its heartbeats and VRRP adverts. */
enum breaker_host_reachability {
    /* The host is not a regha node, or its heartbeats are not being monitored at the moment. */
    BREAKER_HOST_UNKNOWN,
    /*
     * Heartbeats or adverts arrive from the host. A host that announced a clean shutdown also
     * counts, because its silence is expected.
     */
    BREAKER_HOST_REACHABLE,
    BREAKER_HOST_HEARTBEATS_MISSING,
};

struct breaker_params {
    int64_t probe_interval_ns;         /* Probe interval while all peers answer. */
    int64_t suspect_probe_interval_ns; /* Probe interval for a peer that does not answer. */
    int64_t connect_timeout_ns;        /* A connection attempt counts as failed after this time. */
    /* A peer on a reachable host is given at least this long to reply before it is cut off. */
    int64_t answer_timeout_ns;
    /* How long a working server may accept connections without answering. */
    int64_t scan_pause_ns;
    /* How long a host's heartbeats and adverts must be overdue before the host counts as failed. */
    int64_t host_silence_timeout_ns;
    unsigned max_open_breakers;
    /* MinIO's erasure set layout, counted in drives; 0 means unknown. */
    unsigned drives_per_node, drives_per_erasure_set, read_quorum;
};

/* The results of this node's probes of one storage peer. A timestamp of 0 means never. */
struct breaker_peer_probe_status {
    bool is_local_host; /* The peer is a loopback address or an address of this host. */
    /* Peers with the same non-zero ID run on one host, and count as one loss. */
    unsigned host_id;
    enum breaker_host_reachability host_reachability;
    /* When the host's first missing heartbeat or advert was due. */
    struct monotime heartbeat_missed_at;
    struct monotime unanswered_since; /* Start of the first unanswered probe; 0 if there is none. */
    /* Number of connection attempts since `unanswered_since`, including the first. */
    unsigned connect_attempt_count;
    /* Start of the second connection attempt since `unanswered_since`. */
    struct monotime second_connect_attempt_at;
    struct monotime last_connect_attempt_at; /* Start of the latest connection attempt. */
    /* When a TCP connection was established, if that has happened since `unanswered_since`. */
    struct monotime connected_at;
    /* Start and end of the latest probe that got any reply. */
    struct monotime answered_probe_started_at, answered_at;
    /* Start and end of the latest probe whose connection was refused. */
    struct monotime refused_probe_started_at, refused_at;
    int64_t slowest_response_ns; /* Longest recent response time while the peer was not cut off. */
};

struct breaker_inputs {
    struct breaker_params params;
    /*
     * No breaker may open. Set if there is no cluster key, because the nodes then exchange no
     * heartbeats.
     */
    bool is_disabled;
    size_t peer_count;
    struct breaker_peer_probe_status peers[BREAKER_PEERS_MAX];
};

/* The slowest response times of one peer in two consecutive windows. Initially all zero. */
struct breaker_latency_history {
    struct monotime window_start;           /* Start of the current window. */
    int64_t window_max_latency_ns;          /* Slowest response in the current window. */
    int64_t previous_window_max_latency_ns; /* Slowest response in the previous window. */
};

/* Records a storage peer's response time. Pass 0 if no reply has arrived. */
void breaker_record_latency(struct breaker_latency_history *history, int64_t response_time_ns,
                            struct monotime now);

/* Returns the peer's slowest response time in the last 10 to 20 seconds. */
int64_t breaker_max_recent_latency_ns(const struct breaker_latency_history *history);

/* State of the circuit breaker of one storage peer. */

enum breaker_state {
    BREAKER_CLOSED,
    BREAKER_OPEN, /* The peer is cut off. */
    /*
     * The peer answers again and is no longer cut off. The breaker closes if the peer keeps
     * answering.
     */
    BREAKER_HALF_OPEN,
    BREAKER_STATE_COUNT,
};

/*
 * Why the breaker opened, or why it stays closed although the peer does not answer. Each reason is
 * a metric label value.
 */
enum breaker_reason {
    BREAKER_REASON_NONE,
    /* No heartbeats or adverts from the host, and TCP connection attempts time out. */
    BREAKER_REASON_HOST_SILENT,
    /* No heartbeats or adverts from the host; TCP connections succeed but get no reply. */
    BREAKER_REASON_HOST_FROZEN,
    /*
     * The host is not known to be down, but its storage port has not replied within the reply
     * timeout.
     */
    BREAKER_REASON_NO_ANSWER,
    /* Reasons for not opening the breaker: */
    BREAKER_REASON_TIMEOUT_NOT_EXPIRED, /* The timeout has not expired, so the peer may still answer. */
    BREAKER_REASON_PEER_IS_LOCAL_HOST, /* The peer is this host. */
    /* No other peer answers either, so the fault is on this node or affects all peers. */
    BREAKER_REASON_NO_PEER_ANSWERS,
    /*
     * Cutting off one more peer would cost the storage its read quorum, or exceed the configured
     * maximum number of open breakers.
     */
    BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE,
    BREAKER_REASON_BACKOFF,  /* The peer was cut off recently, and its backoff has not expired. */
    BREAKER_REASON_DISABLED, /* Disabled because the nodes cannot exchange heartbeats. */
    BREAKER_REASON_COUNT,
};

/* Per-peer state kept between evaluations. Initially all zero. */
struct breaker_peer_state {
    enum breaker_state state;
    struct monotime state_entered_at; /* When the current state was entered. */
    unsigned consecutive_open_count;  /* Number of times the breaker opened in quick succession. */
    struct monotime backoff_until;    /* The breaker does not open again before this time. */
    /* Probe failures that began before this time no longer count. */
    struct monotime ignore_failures_before;
    /* Start of the first unanswered probe, as of the last evaluation. */
    struct monotime unanswered_since;
    /* Total time for which the event loop of reghad itself was blocked since `unanswered_since`. */
    int64_t local_stall_ns;
    uint64_t open_counts_by_reason[BREAKER_REASON_COUNT];
};

/* Breaker state for one storage cluster. Peers are identified by their array index. */
struct breaker {
    struct breaker_peer_state peers[BREAKER_PEERS_MAX];
    /* Time of the last evaluation, and the time scheduled for the next; 0 means never. */
    struct monotime evaluated_at, next_evaluation_at;
    struct monotime last_local_stall_at; /* When reghad last stalled; 0 means never. */
    /* The last time at which all peers were unreachable at once; 0 means never. */
    struct monotime all_peers_unreachable_at;
};

struct breaker_peer_decision {
    enum breaker_state state;
    /* Why the breaker is open, or why it stays closed although the peer is unresponsive. */
    enum breaker_reason reason;
    /* The peer does not answer or its breaker is not closed, so all peers are probed more often. */
    bool is_suspect;
    bool has_state_changed; /* This evaluation changed the breaker's state. */
    /* Probe the peer immediately; the result decides whether its breaker opens. */
    bool should_probe_now;
};

struct breaker_decision {
    struct breaker_peer_decision peers[BREAKER_PEERS_MAX];
    size_t open_breaker_count;
    /* Maximum number of peers that may be cut off or down at the same time. */
    unsigned max_unavailable_peers;
    /* At least one peer does not answer or has a breaker that is not closed. */
    bool has_suspect_peer;
    /* A peer may have to be cut off soon, so the breakers are evaluated more often. */
    bool may_open_breaker_soon;
    /*
     * reghad itself stalled. All peers must be probed again, because probes in flight are
     * unreliable.
     */
    bool has_reghad_stalled;
    struct monotime next_evaluation_at; /* Latest time for the next evaluation. */
};

/*
 * Updates the circuit breakers of all storage peers. Each peer must have the same index in the
 * inputs as in the previous call, unless breaker_remap_peers() was called in between.
 */
struct breaker_decision breaker_evaluate(struct breaker *breaker,
                                         const struct breaker_inputs *inputs, struct monotime now);

/*
 * Adapts the breaker states to a new peer list. `old_peer_indexes[i]` is the previous index of peer
 * `i`, or BREAKER_PEERS_MAX for a new peer. The state of removed peers is dropped.
 */
void breaker_remap_peers(struct breaker *breaker, const size_t *old_peer_indexes, size_t count);

/* Returns how many peers may be unavailable at the same time. */
unsigned breaker_max_unavailable_peers(const struct breaker_params *params);

/* Returns the name of the state, for example "half-open". */
const char *breaker_state_name(enum breaker_state state);
/* Returns the name of the reason, for example "host-silent". */
const char *breaker_reason_name(enum breaker_reason reason);

#endif
