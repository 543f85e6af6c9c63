/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover - state machine that moves a virtual router from this node to a prepared successor.
 *
 * Pure. The steps are:
 * - A successor is chosen and announced to all nodes. It starts the registries that follow the
 *   router, and the other nodes step aside.
 * - Once the successor is ready, new connections are held and requests in flight here finish.
 * - This node releases the addresses, and the successor takes over.
 * - A test read through the virtual addresses verifies that the successor serves.
 * - The local registries stop.
 *
 * Clients therefore wait only while the addresses move; all slow work happens before or after.
 *
 * Each phase has a deadline, after which the handover is aborted or reverted and this node
 * continues as before. A successor that is not ready in time is replaced by the next candidate. A
 * node that is being drained retries after 10 s, preferably with another successor, and doubles the
 * delay each time the addresses came back.
 */
#ifndef SUPERVISORD_HANDOVER_H
#define SUPERVISORD_HANDOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"

#define HANDOVER_PEERS_MAX    32 /* Limited by the width of the node bit masks. */
#define HANDOVER_ANY_NODE     (-1)
#define HANDOVER_REASON_BYTES 96

/*
 * Minimum time between announcing the successor and moving anything, so that all nodes receive the
 * announcement.
 */
#define HANDOVER_ANNOUNCE_DELAY_NS (400 * NS_PER_MS)
/*
 * Time allowed for the kernel to start holding new connections. After that, requests in flight are
 * interrupted.
 */
#define HANDOVER_SYN_HOLD_SETUP_NS NS_PER_S
/*
 * Delay between starting the hold and stopping the registry, so that it can accept established
 * connections.
 */
#define HANDOVER_ACCEPT_DELAY_NS (20 * NS_PER_MS)
/* Time that a registry which keeps running gets to finish its requests in flight. */
#define HANDOVER_IN_FLIGHT_GRACE_NS (200 * NS_PER_MS)
/* Timeout from the goal to release the addresses until the successor's first advert. */
#define HANDOVER_RELEASE_TIMEOUT_NS (5 * NS_PER_S)
/*
 * Timeout from the release until another node has the addresses and a test read that worked before
 * succeeds again.
 */
#define HANDOVER_VERIFY_TIMEOUT_NS (5 * NS_PER_S)
/* Delay after a failure. It doubles each time the addresses moved and came back. */
#define HANDOVER_RETRY_DELAY_NS (10 * NS_PER_S)
#define HANDOVER_RETRY_MAX_NS   (640 * NS_PER_S)

enum handover_phase {
    HANDOVER_NONE,
    HANDOVER_PREPARING, /* The successor is getting ready. */
    /* The successor is ready: new connections are held while requests in flight finish. */
    HANDOVER_QUIESCING,
    HANDOVER_RELEASING, /* This node releases the addresses and then resigns. */
    HANDOVER_VERIFYING, /* This node is no longer Active and checks that the successor serves. */
    HANDOVER_REVERTING, /* Verification failed: this node requests the router back. */
    HANDOVER_DRAINING,  /* Another node is Active; the local registries stop. */
    HANDOVER_DONE,
    HANDOVER_FAILED, /* Aborted; see failure_reason. */
    HANDOVER_PHASE_COUNT,
};

struct handover {
    enum handover_phase phase;
    int target;                     /* The requested target node, or HANDOVER_ANY_NODE. */
    int successor;                  /* The chosen node; -1 if none. */
    bool is_forced;                 /* Hand over to `target` even if it is not healthy and ready. */
    int64_t syn_hold_ns;            /* How long new connections may be held; 0 disables holding. */
    struct monotime syn_hold_since; /* When the hold began; 0 if it has not yet. */
    /* When the local registries stopped serving; 0 while they serve. */
    struct monotime quiesced_since;
    bool must_stop_registries; /* The local registries must stop now, before the addresses move. */
    bool was_interrupted;      /* Draining timed out, and responses in flight were interrupted. */
    bool was_readable;         /* A test read through the addresses succeeded before the move. */
    bool is_verified;          /* A test read succeeded after the move. */
    bool is_requesting_return; /* This node is ready to take the router back and announces that. */
    /* Consecutive times the router moved and came back; reset after HANDOVER_DONE. */
    unsigned revert_count;
    uint32_t failed_nodes; /* Bit mask of the nodes already tried without success. */
    /* Bit mask of the nodes that failed in the previous handover; others are preferred. */
    uint32_t avoided_nodes;
    struct monotime phase_started_at; /* Start of the current phase. */
    struct monotime started_at;       /* Start of the handover. */
    /* Time allowed for a successor to get ready, or for this node to get ready again. */
    int64_t prepare_timeout_ns;
    int64_t drain_timeout_ns;                   /* Time allowed for the local registries to stop. */
    char failure_reason[HANDOVER_REASON_BYTES]; /* Why the handover failed; empty otherwise. */
};

/* Another node's state, as reported by that node. */
struct handover_peer {
    int node; /* Index in the node list. */
    int priority;
    bool can_take_over; /* Reachable, eligible, and neither drained nor in maintenance. */
    /* Reachable and neither drained nor in maintenance; enough for a forced handover. */
    bool is_available;
    bool is_ready; /* Every registry that follows the router already serves on that node. */
    const char *blocked_reason; /* Why the node cannot take over; NULL if it can. */
};

/* State of the kernel's hold on new connections to the addresses. */
struct handover_syn_hold {
    bool is_held;         /* New connections are being held. */
    bool has_unsent_data; /* Some client has not yet received all data written to its socket. */
    struct monotime queried_at; /* When the unsent data was queried. */
    /* The local registry finishes its requests in flight when it is stopped. */
    bool stops_gracefully;
};

/* Result of a test read from this node through the virtual addresses, on a new connection. */
enum handover_read_result {
    HANDOVER_READ_NONE, /* There is nothing to read, or no known way to read it. */
    HANDOVER_READ_PENDING,
    HANDOVER_READ_SUCCEEDED,
    HANDOVER_READ_FAILED,
};

struct handover_inputs {
    bool is_active;       /* This node is Active for the router. */
    bool is_other_active; /* Another node advertises as Active. */
    bool is_drained;      /* No registry that should run only on the Active node still runs here. */
    bool is_ready_here;   /* Every registry that follows the router serves on this node. */
    struct handover_syn_hold syn_hold;
    enum handover_read_result test_read;
    const char *test_read_text; /* Description of the test read's result. */
    size_t peer_count;
    struct handover_peer peers[HANDOVER_PEERS_MAX];
};

/* Returns the node that would take over: `target` or the best candidate; -1 if none can. */
int handover_choose_successor(const struct handover_inputs *inputs, int target);

/*
 * Starts a handover. After a failed one, the nodes that failed are remembered. `handover` must be
 * zeroed before its first use.
 */
void handover_begin(struct handover *handover, int target, int64_t prepare_timeout_ns,
                    int64_t drain_timeout_ns, struct monotime now);

/* Advances the state machine by one step. Returns whether the phase changed. */
bool handover_step(struct handover *handover, const struct handover_inputs *inputs,
                   struct monotime now);

/* Returns when to step again if no event occurs. Always after `now`, to avoid a busy loop. */
struct monotime handover_next_check(const struct handover *handover, struct monotime now);

/* Returns when a failed handover may be retried automatically. */
struct monotime handover_retry_time(const struct handover *handover);

/* Returns the last announced successor, or else the requested target; -1 if there is neither. */
int handover_destination(const struct handover *handover);

bool handover_is_in_progress(const struct handover *handover);

const char *handover_phase_name(enum handover_phase phase); /* For example "prepares". */

#endif
