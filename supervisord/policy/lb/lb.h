/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb - decides which nodes get connections of a load-balanced port, and when a leaving node has
 * drained.
 *
 * Pure: no I/O, clock or global state. There are two separate decisions, because errors in them
 * differ greatly in cost.
 *
 * A node gets new connections only while it appears fully healthy. The first missed heartbeat stops
 * them, which costs nothing if the heartbeat was merely late.
 *
 * Packets of existing connections are forwarded from node to node until they reach the node that
 * has the connection; these nodes form the forwarding ring. A node stays in the ring until its
 * kernel no longer answers test packets, because removing it resets its connections.
 */
#ifndef SUPERVISORD_POLICY_LB_H
#define SUPERVISORD_POLICY_LB_H

#include "base/monotime.h"
#include "vrrp/message.h"
#include "vrrp/net/message.h"

enum lb_node_state {
    /*
     * The node has not announced that it takes part in load balancing, for example because it runs
     * an older regha.
     */
    LB_NODE_NOT_PARTICIPATING,
    /*
     * The node's heartbeats arrive, but packets that test the forwarding path to it get no reply.
     */
    LB_NODE_FORWARDING_PATH_DOWN,
    /* Neither heartbeats nor replies to forwarding test packets arrive from the node. */
    LB_NODE_UNREACHABLE,
    /*
     * A heartbeat or a reply to a forwarding test is late. In this and the following states,
     * packets of existing connections are still forwarded to the node.
     */
    LB_NODE_SUSPECT,
    LB_NODE_STANDBY, /* The node is healthy but takes no new connections. */
    LB_NODE_TAKING_CONNECTIONS,
    LB_NODE_STATE_COUNT,
};

/* What is known about another node that takes part in a load-balanced port. */
struct lb_node_inputs {
    /* The node has recently announced its address for forwarded packets. */
    bool has_forwarding_address;
    /* The node's last status reports that it accepts connections on the port. */
    bool is_reported_ready;
    /*
     * The node gets no new connections, because it is configured with different VIPs, because
     * it is an outlier, or because it is only a fallback and a preferred node is available.
     */
    bool is_excluded_from_new_connections;
    bool is_reachable;      /* The node's heartbeats arrive. */
    bool is_heartbeat_late; /* A heartbeat or advert is missing, or the node's status is stale. */
    /* The node's reghad has been down for longer than the drain timeout. */
    bool is_supervisor_down;
    /*
     * The node has just become reachable again, so it may not be ready to forward packets to other
     * nodes yet.
     */
    bool has_just_reconnected;
    /*
     * The local reghad has just started. A node whose forwarding path is still untested may
     * therefore have open connections.
     */
    bool is_local_daemon_starting;
    enum vrrp_lb_path_state forwarding_path_state;
};

enum lb_node_state lb_evaluate_node(const struct lb_node_inputs *inputs);

static inline bool lb_is_forwarding_target(enum lb_node_state state)
{
    return state >= LB_NODE_SUSPECT;
}

/*
 * Drain state of this node after it has stopped accepting new connections on a load-balanced port.
 */
struct lb_drain_state {
    /* When the node stopped taking new connections; 0 if it is not draining. */
    struct monotime started_at;
    struct monotime last_traffic_at; /* When data was last transferred or queued. */
    int64_t timeout_ns;
    int64_t commit_ns; /* How long after the last traffic a client may be waiting for a commit. */
};

/* Adds the time that a slow store needs to commit `received_bytes` to `commit_ns`. */
void lb_drain_record_traffic(struct lb_drain_state *drain, uint64_t received_bytes,
                             struct monotime now);

/* Traffic below this many bytes per second comes from probes and idle clients. */
#define LB_BUSY_THRESHOLD_BYTES_PER_S 16384
/* Only layers cause this much traffic, so it shows that the registry and its storage work. */
#define LB_BULK_THRESHOLD_BYTES_PER_S (UINT64_C(2) << 20)
/*
 * A draining node is done after this long without traffic. The margin is needed because traffic
 * counters arrive once per second, and a client may pause between requests.
 */
#define LB_DRAIN_IDLE_TIMEOUT_NS (2500 * NS_PER_MS)

/*
 * Returns the time until which the registry keeps running for its existing connections; 0 if the
 * node is not draining.
 */
struct monotime lb_drain_deadline(const struct lb_drain_state *drain);

/*
 * Flap damping. A node whose heartbeats or test replies are late again and again stays
 * LB_NODE_SUSPECT for up to four seconds after each delay, instead of changing with every packet.
 */
struct lb_flap_damping {
    bool was_late;
    unsigned flap_count; /* Decreases by one every five seconds. */
    struct monotime decayed_at, held_until;
};

/* Returns whether the node must still be treated as late. */
bool lb_flap_damping_update(struct lb_flap_damping *damping, bool is_late, struct monotime now);

/* The values are sent in heartbeats. */
enum lb_admission_state {
    LB_ADMISSION_OPEN,
    /* The node has dropped SYNs for lack of memory. This spans the pauses between clients' attempts. */
    LB_ADMISSION_DELAYING,
    LB_ADMISSION_FULL,
};

/* What regha-net has reported about the connections that fit into this node's memory. */
struct lb_admission {
    uint32_t limit;
    struct monotime full_until, delaying_until;
    struct monotime clients_wait_until; /* Not set by a full node that has dropped nothing. */
};

void lb_admission_record(struct lb_admission *admission,
                         const struct net_lb_admission_status *status, struct monotime now);
enum lb_admission_state lb_admission_get_state(const struct lb_admission *admission,
                                               struct monotime now);

/* Puts the nodes without room on standby, if one with room takes connections. */
void lb_prefer_nodes_with_room(enum lb_node_state *states, const bool *has_room, size_t count);

const char *lb_node_state_name(enum lb_node_state state);

#endif
