/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker/probe - probes one storage node (peer) with new connections to see whether it responds at
 * all.
 *
 * Each attempt uses its own connection, so that connecting and replying can be distinguished. Any
 * byte, EOF or reset counts as a response; the content does not matter. The circuit breaker's
 * kernel rules exempt reghad's user, so the attempts also reach a peer that is cut off. Never
 * blocks.
 *
 * The S3 port is probed even if the store uses other ports between nodes, because Garage logs an
 * error for each foreign connection to its RPC port. The other ports are tried only if the S3 port
 * refuses the connection, for example because it listens on loopback, or keeps accepting connections without answering.
 */
#ifndef SUPERVISORD_CORE_BREAKER_PROBE_H
#define SUPERVISORD_CORE_BREAKER_PROBE_H

#include "base/loop.h"
#include "base/net/address.h"
#include "base/store_kind.h"

/*
 * Maximum number of concurrent connection attempts. A further attempt replaces the second oldest.
 */
#define BREAKER_PROBE_ATTEMPTS_MAX 8

struct breaker_probe;

struct breaker_probe_attempt {
    struct loop_io io; /* An fd of -1 marks a free slot. */
    struct breaker_probe *probe;
    struct monotime started_at;
    size_t other_ports_tried;
    bool is_connected;
};

/*
 * Results of the connection attempts. The fields are documented in struct breaker_peer_probe_status
 * (policy/breaker.h). A timestamp of 0 means never.
 */
struct breaker_probe_results {
    struct monotime unanswered_since, second_attempt_at, connected_at;
    unsigned unanswered_attempt_count;
    struct monotime answered_attempt_started_at, answered_at;
    int64_t response_time_ns; /* Time from the first unanswered attempt to the reply. */
    struct monotime refused_attempt_started_at, refused_at;
};

struct breaker_probe {
    struct loop *loop;
    struct address address;
    uint16_t port;
    uint16_t other_ports[STORE_KIND_PEER_PORTS_MAX]; /* Unused entries are 0. */
    enum store_kind store_kind;
    bool ignores_refusals; /* The resets come from a firewall, so they are no response. */
    /* Called when the storage peer replies or refuses the connection. */
    void (*on_response)(void *owner, struct monotime now);
    void *owner;
    struct breaker_probe_results results;
    struct monotime last_attempt_at; /* Start of the latest attempt; 0 if there was none yet. */
    struct breaker_probe_attempt attempts[BREAKER_PROBE_ATTEMPTS_MAX];
};

/*
 * Initializes `attempts`; the caller must set the other fields first. The struct must not move
 * afterwards.
 */
void breaker_probe_init(struct breaker_probe *probe);
void breaker_probe_fini(struct breaker_probe *probe);

/* Starts another connection attempt. */
void breaker_probe_start_attempt(struct breaker_probe *probe, struct monotime now);

/* Abandons the pending attempts and starts a new one. */
void breaker_probe_restart(struct breaker_probe *probe, struct monotime now);

#endif
