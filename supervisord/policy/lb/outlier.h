/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/outlier - decides which nodes serve their clients clearly worse than the other nodes do.
 *
 * Pure: no I/O, clock or global state. Once a second every node passes a sample of all nodes to
 * lb_outlier_observe(). Only the Active node, which distributes the connections, then calls
 * lb_outlier_decide(). The others adopt its verdicts and so continue them after a failover.
 *
 *     healthy --outlier--> ejected --backoff--> on trial --no longer an outlier--> healthy
 *                             ^----------outlier---'
 *
 * Every test is a comparison between nodes. The hash spreads each client's connections evenly, so
 * slow, banned or impatient clients affect all nodes alike and eject none. A node that reports no
 * counters adds no evidence, either against itself or against others.
 *
 * At most half of the nodes are ejected. If that is not enough, or if connections succeed only when
 * they bypass the rules, the result is to suspend load balancing.
 */
#ifndef SUPERVISORD_POLICY_LB_OUTLIER_H
#define SUPERVISORD_POLICY_LB_OUTLIER_H

#include "base/monotime.h"
#include "supervisord/policy/lb/evidence.h"
#include "vrrp/net/message.h"

/* The values of both enums are sent in heartbeats and must not change. */
enum lb_outlier_cause {
    LB_OUTLIER_NONE,
    LB_OUTLIER_NO_SYN_ACK, /* The node sends no SYN-ACK at all. */
    LB_OUTLIER_HANDSHAKES, /* Its handshakes fail or need retransmissions. */
    LB_OUTLIER_SLOW,
    LB_OUTLIER_RETRANSMISSIONS,
    LB_OUTLIER_PACKET_LOSS, /* It loses the test packets between the nodes. */
    LB_OUTLIER_CAUSE_COUNT,
};

enum lb_suspension_cause {
    LB_SUSPENSION_NONE,
    LB_SUSPENSION_TTL_REWRITTEN,
    LB_SUSPENSION_MOST_NODES_FAIL,
    LB_SUSPENSION_RULES_FAIL,
    LB_SUSPENSION_CAUSE_COUNT,
};

#define LB_OUTLIER_BACKOFF_MIN_NS       (10 * NS_PER_S)
#define LB_OUTLIER_BACKOFF_MAX_NS       (60 * NS_PER_S)
#define LB_OUTLIER_HANDOVER_INTERVAL_NS (600 * NS_PER_S)

struct lb_outlier_verdict {
    enum lb_outlier_cause cause; /* LB_OUTLIER_NONE for a healthy node. */
    bool is_on_trial;
};

/* What happened on one node since the previous sample. Unknown counters are 0. */
struct lb_outlier_node_sample {
    bool is_member; /* The node is in the ring and ready, whether or not it is ejected. */
    bool gets_connections;
    bool is_delaying_connections; /* It drops SYNs on purpose, so its counters prove nothing. */
    struct net_lb_handshakes handshakes; /* Known only on the Active node. */
    bool has_answered_syn;
    struct net_lb_transfers transfers;
    uint64_t bytes; /* Traffic on the node's link. */
    bool is_test_loss_known;
    uint8_t test_loss_percent;
};

struct lb_outlier_sample {
    size_t node_count, self_index;
    struct lb_outlier_node_sample nodes[NET_LB_NODES_MAX];
    struct net_lb_handshakes control_group;
};

enum lb_outlier_signal {
    LB_OUTLIER_SIGNAL_HANDSHAKES,
    LB_OUTLIER_SIGNAL_SILENCE, /* Handshakes since the first one of a run without any answer. */
    /* The same two against the Active node alone, in case most nodes fail. */
    LB_OUTLIER_SIGNAL_HANDSHAKES_VERSUS_ACTIVE,
    LB_OUTLIER_SIGNAL_SILENCE_VERSUS_ACTIVE,
    LB_OUTLIER_SIGNAL_SLOW,
    LB_OUTLIER_SIGNAL_RETRANSMISSIONS,
    LB_OUTLIER_SIGNAL_COUNT,
};

struct lb_outlier_node {
    struct lb_outlier_verdict verdict;
    struct monotime verdict_changed_at;
    int64_t backoff_ns;
    struct lb_evidence evidence[LB_OUTLIER_SIGNAL_COUNT];
    double bytes_per_sample; /* A moving average. */
    enum lb_outlier_cause suspected_cause;
    unsigned suspected_sample_count;
};

/* All zero is the initial state. */
struct lb_outlier_detector {
    struct lb_outlier_node nodes[NET_LB_NODES_MAX];
    struct lb_tally recent_handshakes; /* Of all nodes together. */
    bool has_control_group;
    /* This node with the rules against this node without them. */
    struct lb_evidence versus_control_group;
};

void lb_outlier_observe(struct lb_outlier_detector *detector,
                        const struct lb_outlier_sample *sample);

/* Updates the verdicts. Returns why load balancing must be suspended, or LB_SUSPENSION_NONE. */
enum lb_suspension_cause lb_outlier_decide(struct lb_outlier_detector *detector,
                                           const struct lb_outlier_sample *sample,
                                           struct monotime now);

/* Sets a node's verdict. If it changes, the evidence is cleared and an ejection doubles the backoff. */
void lb_outlier_set_verdict(struct lb_outlier_node *node, struct lb_outlier_verdict verdict,
                            struct monotime now);

static inline bool lb_outlier_is_ejected(struct lb_outlier_verdict verdict)
{
    return verdict.cause != LB_OUTLIER_NONE && !verdict.is_on_trial;
}

/* A period in which this node has removed its rules for a port. */
struct lb_suspension {
    enum lb_suspension_cause cause;
    struct monotime ends_at;
    int64_t duration_ns;
};

/* Begins a suspension of 30 s. One that follows soon after another lasts twice as long, up to 4 min. */
void lb_outlier_suspend(struct lb_suspension *suspension, enum lb_suspension_cause cause,
                        struct monotime now);

/* Return a phrase for logs and health; "" for a healthy node or port. */
const char *lb_outlier_cause_text(enum lb_outlier_cause cause);
const char *lb_outlier_suspension_text(enum lb_suspension_cause cause);

#endif
