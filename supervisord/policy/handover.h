/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover - state machine for the planned move of a virtual router from this node to another node,
 * the successor.
 *
 * Pure: no I/O, clock or global state. The steps are:
 * - A successor is chosen and announced to all nodes. It starts the virtual router's registries,
 *   and the other nodes lower their priority.
 * - Once the successor is ready, new connections are held (their SYNs are dropped) while requests
 *   in flight finish on this node.
 * - This node releases the addresses, and the successor takes over.
 * - A test read through the virtual addresses verifies that the successor serves.
 * - The local registries stop.
 *
 * Clients therefore wait only while the addresses move; all slow work happens before or after.
 *
 * Each phase has a deadline, after which the handover is aborted or reverted and this node
 * continues as before. A successor that is not ready in time is replaced by the next candidate. A
 * node that is being drained retries after 10 s, preferably with another successor. The delay
 * doubles each time a handover is reverted.
 */
#ifndef SUPERVISORD_HANDOVER_H
#define SUPERVISORD_HANDOVER_H

#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"

#define HANDOVER_PEERS_MAX    32 /* Limited by the width of the node bit masks. */
#define HANDOVER_ANY_NODE     (-1)
#define HANDOVER_REASON_BYTES 96

/*
 * Minimum time between announcing the successor and moving the VIPs, so that all nodes receive the
 * announcement.
 */
#define HANDOVER_MIN_ANNOUNCEMENT_NS (400 * NS_PER_MS)
/*
 * Timeout for the kernel to start dropping the SYNs of new connections. If it expires, the handover
 * proceeds and interrupts requests in flight.
 */
#define HANDOVER_SYN_DROP_SETUP_TIMEOUT_NS NS_PER_S
/*
 * Delay between starting to drop new SYNs and stopping the registry, so that the registry can still
 * accept the connections in its listen queue.
 */
#define HANDOVER_REGISTRY_STOP_DELAY_NS (20 * NS_PER_MS)
/*
 * Time allowed for requests in flight to finish if the registry is not stopped before the VIPs
 * move.
 */
#define HANDOVER_IN_FLIGHT_GRACE_NS (200 * NS_PER_MS)
/* Timeout from requesting the release of the VIPs until the successor's first advert. */
#define HANDOVER_RELEASE_TIMEOUT_NS (5 * NS_PER_S)
/*
 * Timeout for verifying a handover: another node must be Active, and a probe through the VIP that
 * succeeded before the move must succeed again.
 */
#define HANDOVER_VERIFY_TIMEOUT_NS (5 * NS_PER_S)
/* Delay before retrying a failed handover. It doubles each time the VIPs moved and came back. */
#define HANDOVER_RETRY_DELAY_NS     (10 * NS_PER_S)
#define HANDOVER_RETRY_DELAY_MAX_NS (640 * NS_PER_S)

enum handover_phase {
    HANDOVER_NONE,
    HANDOVER_PREPARING, /* The successor is starting its registries. */
    /*
     * The successor is ready. SYNs of new connections are dropped while requests in flight finish.
     */
    HANDOVER_FINISHING_REQUESTS,
    HANDOVER_RELEASING_VIPS, /* This node removes the VIPs and then gives up the Active state. */
    /* This node is no longer Active and checks that the successor answers requests at the VIPs. */
    HANDOVER_VERIFYING,
    HANDOVER_REVERTING, /* Verification failed, so this node tries to become Active again. */
    HANDOVER_DRAINING,  /* Another node is Active; the local registries stop. */
    HANDOVER_DONE,
    HANDOVER_FAILED, /* Aborted; see failure_reason. */
    HANDOVER_PHASE_COUNT,
};

struct handover {
    enum handover_phase phase;
    int target_node;    /* The requested target node, or HANDOVER_ANY_NODE. */
    int successor_node; /* The node chosen to take over; -1 if none. */
    bool is_forced;     /* Hand over to `target_node` even if it is not healthy and ready. */
    /* Maximum time for which SYNs are dropped to delay new connections; 0 disables this. */
    int64_t max_syn_drop_ns;
    /* When the kernel began to drop new SYNs; 0 if it has not begun. */
    struct monotime syn_drop_since;
    /* When the local registries stopped serving; 0 while they serve. */
    struct monotime registries_stopped_at;
    bool must_stop_registries; /* The local registries must stop now, before the addresses move. */
    /* Draining timed out, and responses in flight were interrupted. */
    bool were_requests_interrupted;
    bool was_vip_reachable;     /* A probe through the VIP succeeded before the move. */
    bool is_successor_verified; /* A probe through the VIP succeeded after the move. */
    /* This node announces that it is ready to take the virtual router back. */
    bool is_requesting_failback;
    /* Number of consecutive handovers after which the virtual router came back to this node. */
    unsigned revert_count;
    uint32_t failed_node_mask; /* Bit mask of the nodes already tried without success. */
    /* Bit mask of the nodes that failed in the previous handover; others are preferred. */
    uint32_t previously_failed_node_mask;
    struct monotime phase_started_at;
    struct monotime started_at; /* Start of the handover. */
    /*
     * Timeout for the successor to get ready, or for this node to get ready again when reverting.
     */
    int64_t prepare_timeout_ns;
    int64_t drain_timeout_ns;                   /* Time allowed for the local registries to stop. */
    char failure_reason[HANDOVER_REASON_BYTES]; /* Why the handover failed; empty otherwise. */
};

/* Another node's state, as reported by that node. */
struct handover_peer {
    int node; /* Index in the node list. */
    int priority;
    bool can_take_over; /* Reachable, eligible, and neither drained nor in maintenance. */
    /* Reachable and neither drained nor in maintenance, which suffices for a forced handover. */
    bool allows_forced_takeover;
    /* All registries of the virtual router are already running and ready on this peer. */
    bool is_ready;
    const char *ineligible_reason; /* Why the node cannot take over; NULL if it can. */
};

/*
 * State of the SYN hold: the kernel drops the SYNs of new connections to the VIPs, so that clients
 * retransmit them after the move.
 */
struct handover_syn_drop_state {
    bool is_dropping_syns; /* The kernel is dropping the SYNs. */
    bool has_unsent_data;  /* Some client has not yet received all data written to its socket. */
    struct monotime unsent_data_checked_at; /* When the kernel was queried for has_unsent_data. */
    /* The local registry finishes its requests in flight when it is stopped. */
    bool registry_stops_gracefully;
};

/* Result of a probe that this node sends to the VIP on a new connection, as a client would. */
enum handover_vip_probe_result {
    HANDOVER_VIP_PROBE_NONE, /* No probe through the VIP is possible. */
    HANDOVER_VIP_PROBE_PENDING,
    HANDOVER_VIP_PROBE_SUCCEEDED,
    HANDOVER_VIP_PROBE_FAILED,
};

struct handover_inputs {
    bool is_active;            /* This node is Active for the router. */
    bool is_other_node_active; /* Another node advertises as Active. */
    /* All local registries that may run only on the Active node have stopped. */
    bool are_registries_stopped;
    /* All registries of the virtual router are running and ready on this node. */
    bool are_local_registries_ready;
    struct handover_syn_drop_state syn_drop;
    enum handover_vip_probe_result vip_probe_result;
    const char *vip_probe_result_text; /* Description of the VIP probe's result. */
    size_t peer_count;
    struct handover_peer peers[HANDOVER_PEERS_MAX];
};

/* Returns the node that would take over: `target` or the best candidate; -1 if none can. */
int handover_choose_successor(const struct handover_inputs *inputs, int target_node);

/*
 * Starts a handover. If the previous handover failed, the nodes that failed in it are tried last.
 * `handover` must be zeroed before its first use.
 */
void handover_begin(struct handover *handover, int target_node, int64_t prepare_timeout_ns,
                    int64_t drain_timeout_ns, struct monotime now);

/* Advances the state machine by one step. Returns whether the phase changed. */
bool handover_advance(struct handover *handover, const struct handover_inputs *inputs,
                      struct monotime now);

/*
 * Returns the time at which to call handover_advance() again if no event occurs. The result is
 * always after `now`, to avoid a busy loop.
 */
struct monotime handover_next_check_time(const struct handover *handover, struct monotime now);

/* Returns the earliest time at which a failed handover may be retried automatically. */
struct monotime handover_retry_time(const struct handover *handover);

/* Returns the last announced successor, or else the requested target; -1 if there is neither. */
int handover_destination_node(const struct handover *handover);

bool handover_is_in_progress(const struct handover *handover);

/* Returns the phase's name as shown to users. */
const char *handover_phase_name(enum handover_phase phase);

#endif
