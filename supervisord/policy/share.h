/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share - decides which nodes get connections of a shared port, and when a leaving node is done.
 *
 * Pure. There are two separate decisions, because errors in them differ greatly in cost. A node
 * gets *new* connections only while it appears fully healthy: the first missed heartbeat stops
 * them, which costs nothing if the heartbeat was merely late. A node stays *in the ring*, through
 * which its existing connections reach it, until its kernel no longer answers test packets. After
 * that, its clients' connections are reset.
 */
#ifndef SUPERVISORD_POLICY_SHARE_H
#define SUPERVISORD_POLICY_SHARE_H

#include "base/monotime.h"
#include "vrrp/message.h"

enum share_state {
    /* The node has not announced that it shares the port, for example an older regha. */
    SHARE_ABSENT,
    SHARE_PATH_DOWN, /* Heartbeats arrive, but test packets do not return. */
    SHARE_LOST,      /* Neither heartbeats nor test packets arrive. */
    /* A heartbeat or test packet is late. This and the following states are in the ring. */
    SHARE_SUSPECT,
    SHARE_STANDBY, /* The node is healthy but takes no new connections. */
    SHARE_SERVING,
    SHARE_STATE_COUNT,
};

/* What is known about another node. */
struct share_inputs {
    bool has_address;     /* The node has recently announced an address. */
    bool reports_serving; /* The node's last status reports that it serves. */
    /* The node has different addresses, or is a reserve while a better node serves. */
    bool is_skipped;
    bool is_reachable; /* The node's heartbeats arrive. */
    bool is_late;      /* A heartbeat or advert is missing, or the node's status is stale. */
    bool is_unmanaged; /* The node's reghad has been down for as long as a drain may take. */
    bool has_returned; /* The node has just come back, so its own ring may still be empty. */
    /* This reghad has just started, so an untested node may have connections. */
    bool is_starting_up;
    enum vrrp_ring_path ring_path;
};

enum share_state share_evaluate(const struct share_inputs *inputs);

static inline bool share_is_in_ring(enum share_state state)
{
    return state >= SHARE_SUSPECT;
}

/* State of this node after it has stopped taking new connections. */
struct share_leave {
    struct monotime since;        /* When the node began to leave; 0 if it is not leaving. */
    struct monotime last_busy_at; /* When data was last transferred or queued. */
    int64_t timeout_ns;
};

/* Traffic below this many bytes per second comes from probes and idle clients. */
#define SHARE_BUSY_BYTES_PER_S 16384
/*
 * Idle time after which a leaving node is done. Counters arrive once per second, and a client may
 * pause between requests.
 */
#define SHARE_DRAIN_IDLE_NS (2500 * NS_PER_MS)

/*
 * Returns until when the registry keeps running for its existing connections; 0 if the node is not
 * leaving.
 */
struct monotime share_leave_deadline(const struct share_leave *leave);

/*
 * Backoff for a node whose own firewall may be dropping the connections forwarded to it, which test
 * packets cannot detect. The node takes no new connections for a while, and for twice as long if
 * the next SYNs also go unanswered.
 */
struct share_syn_backoff {
    uint64_t counted_syns; /* Unanswered SYNs already accounted for. */
    struct monotime until;
    int64_t backoff_ns;
};

#define SHARE_SYN_BACKOFF_THRESHOLD 3 /* A single client sends this many SYNs in three seconds. */
#define SHARE_SYN_BACKOFF_NS        (60 * NS_PER_S)
#define SHARE_SYN_BACKOFF_MAX_NS    (64 * SHARE_SYN_BACKOFF_NS)

/*
 * `unanswered` is the number of SYNs since the last answered one. Returns whether a backoff period
 * begins.
 */
bool share_syn_backoff_update(struct share_syn_backoff *backoff, uint64_t unanswered_syns,
                              struct monotime now);

const char *share_state_name(enum share_state state);

#endif
