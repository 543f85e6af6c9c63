/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker/probe - probes one storage peer with new connections to see whether it responds at all.
 *
 * Each attempt uses its own connection, so that connecting and replying can be distinguished. Any
 * byte, EOF or reset counts as a response; the content does not matter. The attempts bypass the
 * rules that cut the peer off, because those rules exempt reghad's user. Never blocks.
 */
#ifndef SUPERVISORD_CORE_BREAKER_PROBE_H
#define SUPERVISORD_CORE_BREAKER_PROBE_H

#include "base/loop.h"
#include "base/net/address.h"

/* Maximum concurrent connections; a further one replaces the second oldest. */
#define BREAKER_PROBE_ATTEMPTS_MAX 8

struct breaker_probe;

struct breaker_probe_attempt {
    struct loop_io io; /* An fd of -1 marks a free slot. */
    struct breaker_probe *probe;
    struct monotime started_at;
    bool is_connected;
};

/* Probe results; see struct breaker_peer for the fields. A timestamp of 0 means never. */
struct breaker_probe_results {
    struct monotime unanswered_since, second_attempt_at, connected_at;
    unsigned attempt_count;
    struct monotime answered_probe_start, answered_at;
    int64_t response_ns; /* Time from the first unanswered attempt to the reply. */
    struct monotime refused_probe_start, refused_at;
};

struct breaker_probe {
    struct loop *loop;
    struct address address;
    uint16_t port;
    /* Called when the peer replies or refuses. */
    void (*on_response)(void *owner, struct monotime now);
    void *owner;
    struct breaker_probe_results results;
    struct monotime last_attempt_at; /* Start of the latest attempt; 0 if there was none yet. */
    struct breaker_probe_attempt attempts[BREAKER_PROBE_ATTEMPTS_MAX];
};

/* The caller sets all fields except `attempts` first. The struct must not move afterwards. */
void breaker_probe_init(struct breaker_probe *probe);
void breaker_probe_fini(struct breaker_probe *probe);

/* Starts another connection attempt. */
void breaker_probe_start(struct breaker_probe *probe, struct monotime now);

/* Abandons the pending attempts and starts a new one. */
void breaker_probe_restart(struct breaker_probe *probe, struct monotime now);

#endif
