/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker_ask - fresh connections to one storage peer, and whether anything comes back.
 *
 * Each question is a connection of its own: the one that is made is told from the one that is
 * answered. Any byte, an end, or a reset is an answer; what a store says does not matter here. The
 * questions pass the rules that cut the peer off, for those let reghad's user through. Never waits.
 */
#ifndef SUPERVISORD_CORE_BREAKER_PROBE_H
#define SUPERVISORD_CORE_BREAKER_PROBE_H

#include "base/loop.h"
#include "base/net/address.h"

#define BREAKER_PROBE_MAX 8 /* connections at a time; one more ends the second oldest */

struct breaker_probe;

struct breaker_probe_attempt {
    struct loop_io io; /* fd -1: free */
    struct breaker_probe *probe;
    struct monotime started_at;
    bool is_connected;
};

/* See struct breaker_peer of breaker.h; instants are 0 for never. */
struct breaker_probe_results {
    struct monotime unanswered_since, second_attempt_at, connected_at;
    unsigned attempt_count;
    struct monotime answered_probe_start, answered_at;
    int64_t response_ns; /* from the first question without answer to that one */
    struct monotime refused_probe_start, refused_at;
};

struct breaker_probe {
    struct loop *loop;
    struct address address;
    uint16_t port;
    void (*on_response)(void *owner, struct monotime now); /* it answered, or refused */
    void *owner;
    struct breaker_probe_results results;
    struct monotime last_attempt_at; /* the newest one; 0: none yet */
    struct breaker_probe_attempt attempts[BREAKER_PROBE_MAX];
};

/* All but the tries is set by the caller. It must not move from here on. */
void breaker_probe_init(struct breaker_probe *probe);
void breaker_probe_fini(struct breaker_probe *probe);

/* One more connection. */
void breaker_probe_start(struct breaker_probe *probe, struct monotime now);

/* Forget those on their way, and begin anew. */
void breaker_probe_restart(struct breaker_probe *probe, struct monotime now);

#endif
