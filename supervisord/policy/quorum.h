/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * quorum - decides whether this node's MinIO server lacks a quorum that another server has.
 *
 * Pure: no I/O, clock or global state. A server that is cut off from its peers still passes its
 * liveness check. Its cluster checks query all connected servers, and wait up to 10 s for a silent
 * one (cmd/erasure-server-pool.go, Health). Status 503 is therefore conclusive, but a late answer is
 * not: one silent server delays the checks of all servers, until the circuit breakers block it.
 *
 * A missing quorum is a local fault only if a peer's check has succeeded since. If all servers lack
 * the quorum, no failover helps.
 */
#ifndef SUPERVISORD_POLICY_QUORUM_H
#define SUPERVISORD_POLICY_QUORUM_H

#include <stddef.h>

#include "probes/message.h"

/*
 * After an outage of all servers, how much later one of them may regain the quorum. MinIO pauses up
 * to 4 s between attempts to connect, which take up to 2 s (internal/grid/connection.go).
 */
#define QUORUM_RECONNECT_GRACE_NS (6 * NS_PER_S)

enum quorum_verdict {
    QUORUM_UNKNOWN, /* The cluster check is disabled, or has no conclusive result yet. */
    QUORUM_PRESENT,
    QUORUM_MISSING,            /* No peer is known to have it either. */
    QUORUM_MISSING_LOCALLY,    /* A peer has it. This verdict lasts until the server recovers. */
    QUORUM_MISSING_UNCOMPARED, /* The peers that could serve do not report their results. */
};

/* The same cluster check on the other nodes. */
struct quorum_peers {
    size_t reporting_count, failing_count;
    bool has_unreporting_peer; /* For example, it runs an older release. */
    /* The latest start of a successful check, among the peers that have not failed since. */
    struct monotime success_started_at;
    int64_t status_delay_ns; /* By how much that time can be too late. */
};

struct quorum_inputs {
    enum probe_health health;      /* Of the cluster check. */
    struct monotime failing_since; /* 0 if the last conclusive attempt succeeded. */
    struct monotime succeeded_at;  /* End of the last successful attempt, or an earlier time. */
    int64_t interval_ns;
    int64_t answer_timeout_ns; /* After this time, the peers block a silent server. */
    bool is_liveness_down;
    bool is_cut_off; /* This node gets no answer from enough of the other servers. */
    struct quorum_peers peers;
};

/* All zero is the initial state. */
struct quorum_state {
    enum quorum_verdict verdict;
    struct monotime missing_since;
    struct monotime missing_everywhere_at; /* When all peers last lacked the quorum too. */
};

/* Updates `state`, and returns when time alone can change it, or MONOTIME_NEVER. */
struct monotime quorum_update(struct quorum_state *state, const struct quorum_inputs *inputs,
                              struct monotime now);

/*
 * Whether the verdict makes the node give up the VIPs. A Backup whose server is dead needs no proof
 * from a peer, because lowering its priority moves nothing.
 */
bool quorum_demands_failover(enum quorum_verdict verdict, bool is_liveness_down, bool is_active);

#endif
