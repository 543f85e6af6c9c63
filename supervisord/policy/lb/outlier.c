/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/lb/outlier.h"

#include <string.h>

#include "base/duration.h"
#include "base/macro.h"

/* With four nodes and no failures elsewhere, ten failed connections reach this p-value. */
#define P_VALUE_MAX 1e-6
/* Less evidence is needed if a node sends no SYN-ACK, because impatient clients cannot cause that. */
#define SILENCE_P_VALUE_MAX  2e-3
#define SILENCE_FAILURES_MIN 3
#define SILENCE_EXCESS_MIN   0.8

/* The failure rate must exceed the reference's by this much, however certain the difference is. */
#define EXCESS_MIN 0.07
/* The same for a busy node, whose full queue drops some packets, and for a suspension. */
#define LARGE_EXCESS_MIN 0.25

/* A node must be suspected in this many samples in a row, because counters arrive at different times. */
#define SUSPECTED_SAMPLES_MIN 3

#define BUSY_BYTES_PER_SAMPLE 1e6
#define BYTES_SMOOTHING       0.3

/*
 * A node's test loss must reach this minimum, and this multiple of the other nodes' mean. Random
 * loss of 30 % measures as 21 %, and of 5 % as 5 %. Two nodes always measure the same link.
 */
#define TEST_LOSS_PERCENT_MIN 12
#define TEST_LOSS_FACTOR      3
#define TEST_LOSS_OTHERS_MIN  2

/* A trial ends when it has had both minimums, or after the maximum if there are few connections. */
#define TRIAL_DURATION_MIN_NS (15 * NS_PER_S)
#define TRIAL_HANDSHAKES_MIN  15
#define TRIAL_DURATION_MAX_NS (45 * NS_PER_S)

/* A backoff starts from its minimum again after this long without a fault. */
#define BACKOFF_RESET_NS           (300 * NS_PER_S)
#define SUSPENSION_DURATION_MIN_NS (30 * NS_PER_S)
#define SUSPENSION_DURATION_MAX_NS (240 * NS_PER_S)

/* The control group exists while this part of the recent handshakes has failed. */
#define CONTROL_GROUP_FAILURE_RATE 0.75
#define RECENT_HANDSHAKES_MIN      10
#define RECENT_HANDSHAKES_MAX      24

/* Collecting evidence. */

static struct lb_tally tally_handshakes(struct net_lb_handshakes handshakes)
{
    return (struct lb_tally){handshakes.started, (double)handshakes.started - handshakes.completed};
}

static struct lb_tally tally_signal(const struct lb_outlier_node_sample *node,
                                    enum lb_outlier_signal signal)
{
    if (signal == LB_OUTLIER_SIGNAL_SLOW)
        return (struct lb_tally){node->transfers.total, node->transfers.slow};
    if (signal == LB_OUTLIER_SIGNAL_RETRANSMISSIONS)
        return (struct lb_tally){node->transfers.total, node->transfers.retransmitting};
    return tally_handshakes(node->handshakes);
}

static bool is_reference_node(const struct lb_outlier_detector *detector,
                              const struct lb_outlier_sample *sample, size_t index)
{
    return sample->nodes[index].is_member && !sample->nodes[index].is_delaying_connections &&
           detector->nodes[index].verdict.cause == LB_OUTLIER_NONE;
}

/* Sums the reference nodes other than `own_index`. */
static struct lb_tally tally_reference(const struct lb_outlier_detector *detector,
                                       const struct lb_outlier_sample *sample, size_t own_index,
                                       enum lb_outlier_signal signal)
{
    const bool is_versus_active = signal == LB_OUTLIER_SIGNAL_HANDSHAKES_VERSUS_ACTIVE ||
                                  signal == LB_OUTLIER_SIGNAL_SILENCE_VERSUS_ACTIVE;
    struct lb_tally sum = {0, 0};

    for (size_t i = 0; i < sample->node_count; i++) {
        if (i == own_index || !is_reference_node(detector, sample, i) ||
            (is_versus_active && i != sample->self_index))
            continue;
        const struct lb_tally tally = tally_signal(&sample->nodes[i], signal);
        sum.total += tally.total;
        sum.failed += tally.failed;
    }
    return sum;
}

static void observe_node(struct lb_outlier_detector *detector,
                         const struct lb_outlier_sample *sample, size_t index)
{
    const struct lb_outlier_node_sample *own = &sample->nodes[index];
    struct lb_outlier_node *node = &detector->nodes[index];

    node->bytes_per_sample += BYTES_SMOOTHING * ((double)own->bytes - node->bytes_per_sample);
    /* An ejected node gets no new connections, so late counts of its old ones would never fade. */
    if (!own->is_member || own->is_delaying_connections || lb_outlier_is_ejected(node->verdict)) {
        memset(node->evidence, 0, sizeof(node->evidence));
        return;
    }
    if (!own->gets_connections && own->handshakes.started == 0 && own->handshakes.completed == 0)
        return;
    for (unsigned signal = 0; signal < LB_OUTLIER_SIGNAL_COUNT; signal++)
        lb_evidence_add(&node->evidence[signal], tally_signal(own, signal),
                        tally_reference(detector, sample, index, signal));
    if (own->has_answered_syn || own->handshakes.completed > 0 ||
        node->evidence[LB_OUTLIER_SIGNAL_SILENCE].own.total < 1)
        node->evidence[LB_OUTLIER_SIGNAL_SILENCE] =
            node->evidence[LB_OUTLIER_SIGNAL_SILENCE_VERSUS_ACTIVE] =
                (struct lb_evidence){{0, 0}, {0, 0}};
}

static void observe_control_group(struct lb_outlier_detector *detector,
                                  const struct lb_outlier_sample *sample)
{
    struct lb_tally *recent = &detector->recent_handshakes;
    struct lb_tally all = {0, 0};

    for (size_t i = 0; i < sample->node_count; i++) {
        all.total += sample->nodes[i].handshakes.started;
        all.failed += tally_handshakes(sample->nodes[i].handshakes).failed;
    }
    if (detector->has_control_group)
        lb_evidence_add(&detector->versus_control_group,
                        tally_handshakes(sample->nodes[sample->self_index].handshakes),
                        tally_handshakes(sample->control_group));
    else
        detector->versus_control_group = (struct lb_evidence){{0, 0}, {0, 0}};
    const double total = recent->total + all.total;
    const double scale = total > RECENT_HANDSHAKES_MAX ? RECENT_HANDSHAKES_MAX / total : 1;
    *recent = (struct lb_tally){total * scale, (recent->failed + all.failed) * scale};
    /* The control group stays on this node, which must therefore be able to serve it. */
    detector->has_control_group = sample->nodes[sample->self_index].is_member &&
                                  !sample->nodes[sample->self_index].is_delaying_connections &&
                                  recent->total >= RECENT_HANDSHAKES_MIN &&
                                  recent->failed >= CONTROL_GROUP_FAILURE_RATE * recent->total;
}

/* Evaluating the evidence. */

static bool is_significant(const struct lb_evidence *evidence, double excess_min)
{
    return lb_evidence_excess(evidence) >= excess_min &&
           lb_evidence_p_value(evidence) <= P_VALUE_MAX;
}

static bool is_silent(const struct lb_evidence *evidence)
{
    return evidence->own.failed >= SILENCE_FAILURES_MIN &&
           lb_evidence_excess(evidence) >= SILENCE_EXCESS_MIN &&
           lb_evidence_p_value(evidence) <= SILENCE_P_VALUE_MAX;
}

/* Whether the node has at least half the mean traffic of the reference nodes. */
static bool keeps_up(const struct lb_outlier_detector *detector,
                     const struct lb_outlier_sample *sample, size_t index)
{
    double sum = 0, count = 0;

    for (size_t i = 0; i < sample->node_count; i++) {
        if (i == index || !is_reference_node(detector, sample, i))
            continue;
        sum += detector->nodes[i].bytes_per_sample;
        count++;
    }
    return 2 * count * detector->nodes[index].bytes_per_sample >= sum;
}

static bool loses_test_packets(const struct lb_outlier_sample *sample, size_t index)
{
    unsigned sum = 0, count = 0;

    for (size_t i = 0; i < sample->node_count; i++) {
        if (i == index || !sample->nodes[i].is_member || !sample->nodes[i].is_test_loss_known)
            continue;
        sum += sample->nodes[i].test_loss_percent;
        count++;
    }
    return count >= TEST_LOSS_OTHERS_MIN &&
           sample->nodes[index].test_loss_percent >= TEST_LOSS_PERCENT_MIN &&
           count * sample->nodes[index].test_loss_percent > TEST_LOSS_FACTOR * sum;
}

static enum lb_outlier_cause find_cause(const struct lb_outlier_detector *detector,
                                        const struct lb_outlier_sample *sample, size_t index)
{
    const struct lb_evidence *evidence = detector->nodes[index].evidence;
    const bool is_keeping_up = keeps_up(detector, sample, index);
    const bool is_busy =
        is_keeping_up && detector->nodes[index].bytes_per_sample >= BUSY_BYTES_PER_SAMPLE;
    const double excess_min = is_busy ? LARGE_EXCESS_MIN : EXCESS_MIN;

    if (!sample->nodes[index].is_member)
        return LB_OUTLIER_NONE;
    if (is_silent(&evidence[LB_OUTLIER_SIGNAL_SILENCE]) ||
        is_silent(&evidence[LB_OUTLIER_SIGNAL_SILENCE_VERSUS_ACTIVE]))
        return LB_OUTLIER_NO_SYN_ACK;
    if (!is_keeping_up && is_significant(&evidence[LB_OUTLIER_SIGNAL_SLOW], EXCESS_MIN))
        return LB_OUTLIER_SLOW;
    if (!is_busy && loses_test_packets(sample, index))
        return LB_OUTLIER_PACKET_LOSS;
    if (is_significant(&evidence[LB_OUTLIER_SIGNAL_HANDSHAKES], excess_min) ||
        is_significant(&evidence[LB_OUTLIER_SIGNAL_HANDSHAKES_VERSUS_ACTIVE], excess_min))
        return LB_OUTLIER_HANDSHAKES;
    if (!is_busy && is_significant(&evidence[LB_OUTLIER_SIGNAL_RETRANSMISSIONS], EXCESS_MIN))
        return LB_OUTLIER_RETRANSMISSIONS;
    return LB_OUTLIER_NONE;
}

void lb_outlier_observe(struct lb_outlier_detector *detector,
                        const struct lb_outlier_sample *sample)
{
    for (size_t i = 0; i < sample->node_count; i++)
        observe_node(detector, sample, i);
    observe_control_group(detector, sample);
    for (size_t i = 0; i < sample->node_count; i++) {
        struct lb_outlier_node *node = &detector->nodes[i];

        node->suspected_cause = find_cause(detector, sample, i);
        node->suspected_sample_count =
            node->suspected_cause == LB_OUTLIER_NONE ? 0 : node->suspected_sample_count + 1;
    }
}

/* Deciding. */

void lb_outlier_set_verdict(struct lb_outlier_node *node, struct lb_outlier_verdict verdict,
                            struct monotime now)
{
    if (verdict.cause == node->verdict.cause && verdict.is_on_trial == node->verdict.is_on_trial)
        return;
    if (node->verdict.cause == LB_OUTLIER_NONE &&
        monotime_since(node->verdict_changed_at, now) >= BACKOFF_RESET_NS)
        node->backoff_ns = 0;
    if (lb_outlier_is_ejected(verdict))
        node->backoff_ns = duration_next_backoff_ns(node->backoff_ns, LB_OUTLIER_BACKOFF_MIN_NS,
                                                    LB_OUTLIER_BACKOFF_MAX_NS);
    node->verdict = verdict;
    node->verdict_changed_at = now;
    node->suspected_sample_count = 0;
    memset(node->evidence, 0, sizeof(node->evidence));
}

static bool has_passed_trial(const struct lb_outlier_node *node, struct monotime now)
{
    const int64_t duration_ns = monotime_since(node->verdict_changed_at, now);
    bool is_as_good =
        node->evidence[LB_OUTLIER_SIGNAL_HANDSHAKES].own.total >= TRIAL_HANDSHAKES_MIN;

    for (unsigned signal = 0; signal < LB_OUTLIER_SIGNAL_COUNT; signal++)
        is_as_good &= lb_evidence_excess(&node->evidence[signal]) < EXCESS_MIN;
    return node->suspected_cause == LB_OUTLIER_NONE &&
           duration_ns >= (is_as_good ? TRIAL_DURATION_MIN_NS : TRIAL_DURATION_MAX_NS);
}

static void advance_outlier(struct lb_outlier_node *node, struct monotime now)
{
    const struct lb_outlier_verdict trial = {node->verdict.cause, true};

    if (!node->verdict.is_on_trial) {
        /* Packet loss is measured without clients, so no trial begins while it lasts. */
        if (monotime_since(node->verdict_changed_at, now) >= node->backoff_ns &&
            node->suspected_cause == LB_OUTLIER_NONE)
            lb_outlier_set_verdict(node, trial, now);
    } else if (node->suspected_sample_count >= SUSPECTED_SAMPLES_MIN) {
        lb_outlier_set_verdict(node, (struct lb_outlier_verdict){node->suspected_cause, false},
                               now);
    } else if (has_passed_trial(node, now)) {
        lb_outlier_set_verdict(node, (struct lb_outlier_verdict){LB_OUTLIER_NONE, false}, now);
    }
}

/* Returns how many more nodes may be ejected; negative if too many are, because others have left. */
static int count_free_ejections(const struct lb_outlier_detector *detector,
                                const struct lb_outlier_sample *sample)
{
    int member_count = 0, outlier_count = 0;

    for (size_t i = 0; i < sample->node_count; i++) {
        member_count += sample->nodes[i].is_member;
        outlier_count +=
            sample->nodes[i].is_member && detector->nodes[i].verdict.cause != LB_OUTLIER_NONE;
    }
    return member_count / 2 - outlier_count;
}

static bool fails_where_active_node_succeeds(const struct lb_outlier_node *node)
{
    return is_significant(&node->evidence[LB_OUTLIER_SIGNAL_HANDSHAKES_VERSUS_ACTIVE],
                          LARGE_EXCESS_MIN) ||
           is_silent(&node->evidence[LB_OUTLIER_SIGNAL_SILENCE_VERSUS_ACTIVE]);
}

enum lb_suspension_cause lb_outlier_decide(struct lb_outlier_detector *detector,
                                           const struct lb_outlier_sample *sample,
                                           struct monotime now)
{
    for (size_t i = 0; i < sample->node_count; i++) {
        struct lb_outlier_node *node = &detector->nodes[i];

        if (node->verdict.cause == LB_OUTLIER_NONE)
            continue;
        if (sample->nodes[i].is_member && count_free_ejections(detector, sample) < 0)
            lb_outlier_set_verdict(node, (struct lb_outlier_verdict){LB_OUTLIER_NONE, false}, now);
        else
            advance_outlier(node, now);
    }
    for (size_t i = 0; i < sample->node_count; i++) {
        struct lb_outlier_node *node = &detector->nodes[i];

        if (node->verdict.cause != LB_OUTLIER_NONE ||
            node->suspected_sample_count < SUSPECTED_SAMPLES_MIN)
            continue;
        if (count_free_ejections(detector, sample) > 0)
            lb_outlier_set_verdict(node, (struct lb_outlier_verdict){node->suspected_cause, false},
                                   now);
        else if (is_reference_node(detector, sample, sample->self_index) &&
                 fails_where_active_node_succeeds(node))
            return LB_SUSPENSION_MOST_NODES_FAIL;
    }
    return is_significant(&detector->versus_control_group, 2 * LARGE_EXCESS_MIN)
               ? LB_SUSPENSION_RULES_FAIL
               : LB_SUSPENSION_NONE;
}

void lb_outlier_suspend(struct lb_suspension *suspension, enum lb_suspension_cause cause,
                        struct monotime now)
{
    if (monotime_since(suspension->ends_at, now) >= BACKOFF_RESET_NS)
        suspension->duration_ns = 0;
    suspension->duration_ns = MIN(MAX(2 * suspension->duration_ns, SUSPENSION_DURATION_MIN_NS),
                                  SUSPENSION_DURATION_MAX_NS);
    suspension->cause = cause;
    suspension->ends_at = monotime_add(now, suspension->duration_ns);
}

const char *lb_outlier_cause_text(enum lb_outlier_cause cause)
{
    static const char *const texts[LB_OUTLIER_CAUSE_COUNT] = {
        [LB_OUTLIER_NONE] = "",
        [LB_OUTLIER_NO_SYN_ACK] = "the node does not answer the connections forwarded to it",
        [LB_OUTLIER_HANDSHAKES] = "TCP handshakes with clients fail more often than on other nodes",
        [LB_OUTLIER_SLOW] = "the node delivers data more slowly than other nodes",
        [LB_OUTLIER_RETRANSMISSIONS] = "the node retransmits more than other nodes",
        [LB_OUTLIER_PACKET_LOSS] = "the node's link has packet loss",
    };

    return cause < LB_OUTLIER_CAUSE_COUNT
               ? texts[cause]
               : "the node was ejected as an outlier for a reason that only a newer regha "
                 "release knows";
}

const char *lb_outlier_suspension_text(enum lb_suspension_cause cause)
{
    static const char *const texts[LB_SUSPENSION_CAUSE_COUNT] = {
        [LB_SUSPENSION_NONE] = "",
        [LB_SUSPENSION_TTL_REWRITTEN] = "a firewall rule changes the TTL of forwarded packets",
        [LB_SUSPENSION_MOST_NODES_FAIL] =
            "handshakes fail on most nodes but succeed on the Active node",
        [LB_SUSPENSION_RULES_FAIL] = "handshakes succeed only if they bypass load balancing",
    };

    return cause < LB_SUSPENSION_CAUSE_COUNT ? texts[cause]
                                             : "the cause is known only to a newer regha release";
}
