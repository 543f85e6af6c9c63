/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover - a virtual router goes from this node to another one that was made ready for it.
 *
 * Pure. In order: a successor is chosen and named to all nodes; it starts the registries that
 * follow, the others step aside; once it is ready new connections wait, and requests under way here
 * end; then this node gives up the addresses and the successor takes over; a read through the
 * addresses shows that it serves; then the registries here end. So clients wait only while the
 * addresses move, and all that takes long is done before or after.
 *
 * Each phase has a deadline, after which the hand-over is given up or taken back, and this node
 * goes on as before. A successor that does not get ready in time makes room for the next one. A
 * node that is to be empty tries again after 10 s, rather with another successor, and waits twice
 * as long each time that the addresses came back.
 */
#ifndef SUPERVISORD_HANDOVER_H
#define SUPERVISORD_HANDOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"

#define HANDOVER_PEERS        32 /* a bit for each */
#define HANDOVER_ANY_NODE     (-1)
#define HANDOVER_REASON_BYTES 96

/* The successor is named for so long before anything moves, so that each node has heard of it. */
#define HANDOVER_ANNOUNCE_NS (400 * NS_PER_MS)
/* The kernel has so long to delay new connections; after that requests under way are cut. */
#define HANDOVER_HOLD_SET_NS NS_PER_S
/* From then on until the registry is told to end: it accepts connections that are made already. */
#define HANDOVER_ACCEPT_NS (20 * NS_PER_MS)
/* A registry that serves on afterwards has so long to answer requests under way. */
#define HANDOVER_PAUSE_NS (200 * NS_PER_MS)
/* From the goal to give up the addresses to the successor's first advert. */
#define HANDOVER_RELEASE_NS (5 * NS_PER_S)
/* From then on until another node holds them, and a read is answered that was answered before. */
#define HANDOVER_VERIFY_NS (5 * NS_PER_S)
/* The wait after a failure; twice as long each time that the addresses went and came back. */
#define HANDOVER_RETRY_NS     (10 * NS_PER_S)
#define HANDOVER_RETRY_MAX_NS (640 * NS_PER_S)

enum handover_phase {
    HANDOVER_NONE,
    HANDOVER_PREPARING, /* the successor is getting ready */
    HANDOVER_QUIESCING, /* it is ready: new connections wait, what has begun here ends */
    HANDOVER_RELEASING, /* this node gives up the addresses, and then resigns */
    HANDOVER_VERIFYING, /* this node is not Active any more; is the other one seen to serve? */
    HANDOVER_REVERTING, /* it is not: this node asks for it back */
    HANDOVER_DRAINING,  /* another node is Active; what served here ends */
    HANDOVER_DONE,
    HANDOVER_FAILED, /* given up; see why */
    HANDOVER_PHASES,
};

struct handover {
    enum handover_phase phase;
    int target;                     /* the node it is to go to, or HANDOVER_ANYBODY */
    int successor;                  /* the one chosen, -1: none */
    bool is_forced;                 /* to `asked`, whether or not it is well and ready */
    int64_t hold_ns;                /* how long new connections may wait; 0: nothing waits */
    struct monotime held_since;     /* since when they do; 0: not yet */
    struct monotime quiesced_since; /* since when nothing serves here; 0: it does */
    bool stop_local;                /* what serves here is to end now, before the addresses go */
    bool was_interrupted;           /* it did not in time: answers under way were cut */
    bool was_readable;              /* a read through the addresses was answered before */
    bool is_verified;               /* and after */
    bool requests_return;           /* this node is ready to take it back, and says so */
    unsigned revert_count;  /* how often in a row it went and came back; begins anew after DONE */
    uint32_t failed_nodes;  /* bit per node: named already, and nothing came of it */
    uint32_t avoided_nodes; /* the same, of the one before: rather another node */
    struct monotime since;  /* of the phase */
    struct monotime started_at; /* of it all */
    int64_t prepare_ns;         /* how long a successor may take to get ready, or this node again */
    int64_t drain_ns;           /* how long what served here may take to end */
    char failure_reason[HANDOVER_REASON_BYTES]; /* it failed; "" */
};

/* Another node, as it says itself. */
struct handover_peer {
    int node; /* index among the nodes */
    int priority;
    bool can_take_over; /* heard, eligible, neither drained nor in maintenance */
    bool is_available;  /* heard, and neither drained nor in maintenance: enough for force */
    bool is_ready;      /* and each service that follows serves there already */
    const char *blocked_reason; /* why it could not, in words; NULL: it could */
};

/* How the kernel has new connections to the addresses. */
struct handover_hold {
    bool is_held;               /* they wait */
    bool has_unsent_data;       /* and some client has not got all that was written for it */
    struct monotime queried_at; /* when that was asked */
    bool stops_gracefully;      /* what serves here ends what it has begun when it is told to end */
};

/* A read from here through the addresses, by a connection of its own. */
enum handover_read {
    HANDOVER_READ_NONE, /* there is nothing to read, or nobody knows how */
    HANDOVER_READ_PENDING,
    HANDOVER_READ_GOOD,
    HANDOVER_READ_BAD,
};

struct handover_evidence {
    bool is_active;       /* this node holds the router */
    bool is_other_active; /* another one is heard as Active */
    bool is_drained;      /* nothing that follows the router only while Active runs here */
    bool is_ready_here;   /* each service that follows serves here */
    struct handover_hold hold;
    enum handover_read read;
    const char *read_text; /* what came of it, in words */
    size_t peer_count;
    struct handover_peer peers[HANDOVER_PEERS];
};

/* The node it would go to, `asked` or the best one; -1: none could. */
int handover_choose(const struct handover_evidence *evidence, int target);

/* One that follows a failed one remembers with whom that failed. `handover` is zeroed at first. */
void handover_begin(struct handover *handover, int target, int64_t prepare_ns, int64_t drain_ns,
                    struct monotime now);

/* One step as the evidence is now. Returns whether the phase changed. */
bool handover_step(struct handover *handover, const struct handover_evidence *evidence,
                   struct monotime now);

/* When to look again although nothing happened; after `now`, or there would be no end of looking. */
struct monotime handover_next_check(const struct handover *handover, struct monotime now);

/* When a failed one may be tried again without being asked to. */
struct monotime handover_retry_time(const struct handover *handover);

/* The node that was named last, or else the one it was asked for; -1: none. */
int handover_destination(const struct handover *handover);

bool handover_is_in_progress(const struct handover *handover);

const char *handover_phase_name(enum handover_phase phase); /* "prepares" */

#endif
