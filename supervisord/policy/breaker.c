/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/breaker.h"

#include <string.h>

#include "base/duration.h"
#include "base/macro.h"

/*
 * Length of one window of the response time history, from which the reply timeout is computed.
 *
 * A frozen process and a busy process look alike for a while: connections succeed, but no reply
 * arrives. If any peer was slow recently, all peers are likely to be slow, so the timeout is a
 * multiple of the slowest response. If all peers respond quickly, the configured answer_timeout
 * applies.
 */

#define LATENCY_WINDOW_NS (10 * NS_PER_S)
/*
 * The reply timeout is 8 times the slowest recent response, but at most 6 times the configured
 * answer_timeout.
 */
#define REPLY_TIMEOUT_LATENCY_FACTOR 8
#define REPLY_TIMEOUT_MAX_FACTOR     6

void breaker_record_latency(struct breaker_latency_history *history, int64_t response_time_ns,
                            struct monotime now)
{
    const int64_t age_ns = monotime_since(history->window_start, now);

    if (age_ns >= LATENCY_WINDOW_NS) {
        history->previous_window_max_latency_ns =
            age_ns >= 2 * LATENCY_WINDOW_NS ? 0 : history->window_max_latency_ns;
        history->window_max_latency_ns = 0;
        history->window_start = now;
    }
    history->window_max_latency_ns = MAX(history->window_max_latency_ns, response_time_ns);
}

int64_t breaker_max_recent_latency_ns(const struct breaker_latency_history *history)
{
    return MAX(history->window_max_latency_ns, history->previous_window_max_latency_ns);
}

static int64_t get_adaptive_timeout_ns(const struct breaker_inputs *inputs)
{
    const int64_t min_timeout_ns = inputs->params.answer_timeout_ns;
    int64_t slowest_ns = 0;

    for (size_t i = 0; i < inputs->peer_count; i++)
        if (!inputs->peers[i].is_local_host)
            slowest_ns = MAX(slowest_ns, inputs->peers[i].slowest_response_ns);
    if (slowest_ns >= min_timeout_ns * REPLY_TIMEOUT_MAX_FACTOR / REPLY_TIMEOUT_LATENCY_FACTOR)
        return min_timeout_ns * REPLY_TIMEOUT_MAX_FACTOR;
    return MAX(min_timeout_ns, slowest_ns * REPLY_TIMEOUT_LATENCY_FACTOR);
}

/* A server that is busy with a scan still accepts connections. */
static int64_t get_scan_pause_ns(const struct breaker_inputs *inputs, size_t i)
{
    return inputs->peers[i].connected_at.ns != 0 ? inputs->params.scan_pause_ns : 0;
}

/* Returns how long a peer with a reachable host may fail to reply before it is cut off. */
static int64_t get_reply_timeout_ns(const struct breaker_inputs *inputs, size_t i)
{
    return MAX(get_adaptive_timeout_ns(inputs), get_scan_pause_ns(inputs, i));
}

/*
 * Evaluation interval while all peers answer. A late evaluation reveals that reghad stalled, so the
 * interval must be short.
 */
#define EVALUATION_INTERVAL_NS      (250 * NS_PER_MS)
#define FAST_EVALUATION_INTERVAL_NS (25 * NS_PER_MS)
/*
 * Before a peer whose heartbeats are missing is cut off, two confirmation probes are sent within
 * this time. The first succeeds if the link has just recovered. The second starts after half of
 * this time, to allow for clock differences.
 */
#define CONFIRMATION_PROBES_DURATION_NS (10 * NS_PER_MS)
#define FAST_EVALUATION_DURATION_NS     (5 * NS_PER_S)
/*
 * Require two failed connection attempts, so that a single lost packet does not open the breaker.
 */
#define CONNECT_ATTEMPTS_MIN 2
/* A peer that replied within this many probe intervals counts as responsive. */
#define REPLY_MAX_AGE_IN_PROBE_INTERVALS 2
#define BACKOFF_INITIAL_NS               (1 * NS_PER_S)
#define BACKOFF_MAX_NS                   (60 * NS_PER_S)
/* The backoff is reset once the breaker has been closed for this long. */
#define BACKOFF_RESET_AFTER_NS (120 * NS_PER_S)
/* Probe intervals for which a half-open peer must answer before its breaker closes. */
#define PROBE_INTERVALS_IN_HALF_OPEN_STATE 1

static const char *const state_names[BREAKER_STATE_COUNT] = {
    [BREAKER_CLOSED] = "closed",
    [BREAKER_OPEN] = "open",
    [BREAKER_HALF_OPEN] = "half-open",
};

static const char *const reason_names[BREAKER_REASON_COUNT] = {
    [BREAKER_REASON_NONE] = "none",
    [BREAKER_REASON_HOST_SILENT] = "host-silent",
    [BREAKER_REASON_HOST_FROZEN] = "host-frozen",
    [BREAKER_REASON_NO_ANSWER] = "no-answer",
    [BREAKER_REASON_TIMEOUT_NOT_EXPIRED] = "early",
    [BREAKER_REASON_PEER_IS_LOCAL_HOST] = "this-host",
    [BREAKER_REASON_NO_PEER_ANSWERS] = "alone",
    [BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE] = "limit",
    [BREAKER_REASON_BACKOFF] = "backoff",
    [BREAKER_REASON_DISABLED] = "off",
};

const char *breaker_state_name(enum breaker_state state)
{
    return state < BREAKER_STATE_COUNT ? state_names[state] : "unknown";
}

const char *breaker_reason_name(enum breaker_reason reason)
{
    return reason < BREAKER_REASON_COUNT ? reason_names[reason] : "unknown";
}

unsigned breaker_max_unavailable_peers(const struct breaker_params *params)
{
    if (params->drives_per_node == 0 || params->drives_per_erasure_set == 0 ||
        params->read_quorum == 0)
        return MIN(params->max_open_breakers, 1);
    if (params->drives_per_erasure_set <= params->read_quorum)
        return 0;
    const unsigned tolerable_node_losses =
        (params->drives_per_erasure_set - params->read_quorum) / params->drives_per_node;
    return MIN(tolerable_node_losses, params->max_open_breakers);
}

/*
 * Returns how long the peer has not answered; 0 if it answered the last probe. Time in which reghad
 * stalled is excluded, because no reply could be received during a stall.
 */
static int64_t get_unanswered_duration_ns(const struct breaker *breaker,
                                          const struct breaker_inputs *inputs, size_t i,
                                          struct monotime now)
{
    const struct breaker_peer_state *peer_state = &breaker->peers[i];
    const struct monotime unanswered_since = inputs->peers[i].unanswered_since;

    if (unanswered_since.ns == 0)
        return 0;
    const int64_t elapsed_ns =
        monotime_since(unanswered_since, now) -
        (unanswered_since.ns == peer_state->unanswered_since.ns ? peer_state->local_stall_ns : 0);
    return elapsed_ns > 0 ? elapsed_ns : 0;
}

static bool is_refusing_connections(const struct breaker_peer_probe_status *peer)
{
    return peer->refused_at.ns > peer->answered_at.ns;
}

static bool has_probe_timed_out(const struct breaker *breaker, const struct breaker_inputs *inputs,
                                size_t i, struct monotime now)
{
    return get_unanswered_duration_ns(breaker, inputs, i, now) >= inputs->params.connect_timeout_ns;
}

/*
 * Whether the peer does not even accept TCP connections. A peer that is merely busy accepts them
 * but replies late.
 */
static bool is_peer_unreachable(const struct breaker *breaker, const struct breaker_inputs *inputs,
                                size_t i, struct monotime now)
{
    return inputs->peers[i].connected_at.ns == 0 && has_probe_timed_out(breaker, inputs, i, now);
}

/* Whether the peer has answered or refused a probe that started at or after `since`. */
static bool has_peer_responded_since(const struct breaker_peer_probe_status *peer,
                                     struct monotime since)
{
    return (peer->answered_at.ns != 0 && peer->answered_probe_started_at.ns >= since.ns) ||
           (peer->refused_at.ns != 0 && peer->refused_probe_started_at.ns >= since.ns);
}

static struct monotime get_last_response_time(const struct breaker_peer_probe_status *peer)
{
    return monotime_max(peer->answered_at, peer->refused_at);
}

/*
 * Whether another peer has answered a probe that started after peer `i` stopped answering. This
 * proves that the local node and its network work. If the local link fails, all peers stop
 * answering together, but their timeouts expire at different times.
 */
static bool is_other_peer_responding(const struct breaker_inputs *inputs, size_t i,
                                     struct monotime now)
{
    const struct breaker_peer_probe_status *peer = &inputs->peers[i];
    struct monotime since = peer->unanswered_since;

    if (peer->host_reachability == BREAKER_HOST_HEARTBEATS_MISSING &&
        peer->heartbeat_missed_at.ns > since.ns)
        since = peer->heartbeat_missed_at;
    for (size_t other = 0; other < inputs->peer_count; other++)
        if (other != i && !inputs->peers[other].is_local_host &&
            has_peer_responded_since(&inputs->peers[other], since) &&
            monotime_since(get_last_response_time(&inputs->peers[other]), now) <
                REPLY_MAX_AGE_IN_PROBE_INTERVALS * inputs->params.probe_interval_ns)
            return true;
    return false;
}

/*
 * Returns the time at which the peer's host counts as failed because its heartbeats and VRRP
 * adverts are missing, or MONOTIME_NEVER if they still arrive. The timeout starts when the first
 * missing message was due. If regha stopped on that host long ago, it starts with the first
 * unanswered probe instead.
 *
 * A link outage that is no longer than the timeout must not open the breaker. Such an outage began
 * no later than the first missing message was due, so it is over when the timeout expires. After
 * that, two more probes are sent, and the peer is cut off only if both fail. An Active node sends a
 * heartbeat or an advert every half advert interval.
 */
static struct monotime get_heartbeat_timeout_deadline(const struct breaker_params *params,
                                                      const struct breaker_peer_probe_status *peer,
                                                      int64_t elapsed_ns, struct monotime now)
{
    const int64_t heartbeat_overdue_ns = monotime_since(peer->heartbeat_missed_at, now);

    if (peer->host_reachability != BREAKER_HOST_HEARTBEATS_MISSING ||
        peer->heartbeat_missed_at.ns == 0)
        return MONOTIME_NEVER;
    return monotime_add(now,
                        params->host_silence_timeout_ns -
                            (heartbeat_overdue_ns - elapsed_ns <= params->suspect_probe_interval_ns
                                 ? heartbeat_overdue_ns
                                 : elapsed_ns));
}

static int64_t cap_duration_at_time_since(int64_t duration_ns, struct monotime since,
                                          struct monotime now)
{
    const int64_t elapsed_ns = monotime_since(since, now);

    return since.ns != 0 && duration_ns > elapsed_ns ? elapsed_ns : duration_ns;
}

/*
 * Returns how long the peer has not answered, counting only the time since this node was last
 * isolated (all peers were unreachable at once). Before that time, this node's own network may have
 * been at fault.
 */
static int64_t get_unanswered_since_isolation_ns(const struct breaker *breaker,
                                                 const struct breaker_inputs *inputs, size_t i,
                                                 struct monotime now)
{
    return cap_duration_at_time_since(get_unanswered_duration_ns(breaker, inputs, i, now),
                                      breaker->all_peers_unreachable_at, now);
}

/*
 * Whether the two confirmation probes that precede cutting off a peer have had time to complete.
 * They start at `heartbeat_deadline` and CONFIRMATION_PROBES_DURATION_NS / 2 later.
 */
static bool are_confirmation_probes_done(const struct breaker *breaker,
                                         const struct breaker_peer_probe_status *peer,
                                         struct monotime heartbeat_deadline, struct monotime now)
{
    return monotime_is_deadline_reached(
               monotime_add(heartbeat_deadline, CONFIRMATION_PROBES_DURATION_NS / 2),
               peer->last_connect_attempt_at) &&
           monotime_is_deadline_reached(breaker->last_local_stall_at,
                                        peer->last_connect_attempt_at) &&
           monotime_since(peer->last_connect_attempt_at, now) >=
               CONFIRMATION_PROBES_DURATION_NS / 2;
}

/*
 * Returns how long the peer has not answered, counting only the time since reghad last stalled and
 * since all peers were last unreachable at once. Used for a host whose heartbeats are missing:
 * during a stall, regha-vrrp may have stalled too and not read the heartbeats.
 */
static int64_t get_unanswered_since_local_stall_ns(const struct breaker *breaker,
                                                   const struct breaker_inputs *inputs, size_t i,
                                                   struct monotime now)
{
    return cap_duration_at_time_since(get_unanswered_since_isolation_ns(breaker, inputs, i, now),
                                      breaker->last_local_stall_at, now);
}

/*
 * Whether both the host's heartbeats and the peer's storage port have been silent long enough to
 * open the breaker.
 */
static bool is_host_dead(const struct breaker *breaker, const struct breaker_inputs *inputs,
                         size_t i, struct monotime now)
{
    const struct breaker_params *params = &inputs->params;
    const struct breaker_peer_probe_status *peer = &inputs->peers[i];
    const int64_t unanswered_ns = get_unanswered_since_local_stall_ns(breaker, inputs, i, now);

    if (unanswered_ns < params->connect_timeout_ns ||
        !are_confirmation_probes_done(
            breaker, peer, get_heartbeat_timeout_deadline(params, peer, unanswered_ns, now), now))
        return false;
    /*
     * If the peer has just accepted a connection, it may be recovering, so give it more time to
     * reply.
     */
    return peer->connected_at.ns == 0 ||
           cap_duration_at_time_since(monotime_since(peer->connected_at, now),
                                      breaker->last_local_stall_at,
                                      now) >= 2 * params->connect_timeout_ns;
}

/*
 * Returns how the peer has failed: host silent, host frozen or no answer. Returns
 * BREAKER_REASON_TIMEOUT_NOT_EXPIRED if that is not certain yet, or BREAKER_REASON_NONE if the peer
 * answers.
 */
static enum breaker_reason classify_peer_failure(const struct breaker *breaker,
                                                 const struct breaker_inputs *inputs, size_t i,
                                                 struct monotime now)
{
    const struct breaker_params *params = &inputs->params;
    const struct breaker_peer_probe_status *peer = &inputs->peers[i];
    const int64_t unanswered_ns = get_unanswered_since_isolation_ns(breaker, inputs, i, now);
    const int64_t reply_age_ns = monotime_since(peer->answered_at, now);
    const bool has_ever_answered = peer->answered_at.ns != 0;

    if (!has_probe_timed_out(breaker, inputs, i, now))
        return BREAKER_REASON_NONE;
    if (unanswered_ns < params->connect_timeout_ns)
        return BREAKER_REASON_TIMEOUT_NOT_EXPIRED;
    if (peer->connect_attempt_count < CONNECT_ATTEMPTS_MIN ||
        monotime_since(peer->second_connect_attempt_at, now) < params->connect_timeout_ns / 2)
        return BREAKER_REASON_TIMEOUT_NOT_EXPIRED;
    if ((!has_ever_answered ||
         reply_age_ns >= REPLY_MAX_AGE_IN_PROBE_INTERVALS * params->suspect_probe_interval_ns) &&
        is_host_dead(breaker, inputs, i, now))
        return peer->connected_at.ns == 0 ? BREAKER_REASON_HOST_SILENT : BREAKER_REASON_HOST_FROZEN;
    if (unanswered_ns >= get_reply_timeout_ns(inputs, i) &&
        (!has_ever_answered ||
         reply_age_ns >= REPLY_MAX_AGE_IN_PROBE_INTERVALS * params->probe_interval_ns))
        return BREAKER_REASON_NO_ANSWER;
    return BREAKER_REASON_TIMEOUT_NOT_EXPIRED;
}

static bool has_reply_timed_out(const struct breaker *breaker, const struct breaker_inputs *inputs,
                                size_t i, struct monotime now)
{
    return get_unanswered_duration_ns(breaker, inputs, i, now) >=
           MAX(inputs->params.answer_timeout_ns, get_scan_pause_ns(inputs, i));
}

static bool is_same_host(const struct breaker_inputs *inputs, size_t a, size_t b)
{
    return a == b ||
           (inputs->peers[a].host_id != 0 && inputs->peers[a].host_id == inputs->peers[b].host_id);
}

/* Counts the remote hosts on which a peer is marked. */
static unsigned count_hosts(const struct breaker_inputs *inputs,
                            const bool is_marked[BREAKER_PEERS_MAX])
{
    unsigned count = 0;

    for (size_t other = 0; other < inputs->peer_count; other++) {
        bool is_new_host = is_marked[other] && !inputs->peers[other].is_local_host;

        for (size_t earlier = 0; earlier < other && is_new_host; earlier++)
            is_new_host = !is_marked[earlier] || !is_same_host(inputs, earlier, other);
        count += is_new_host;
    }
    return count;
}

/* Counts the remote hosts, other than that of peer `i`, on which a peer is marked. */
static unsigned count_other_hosts(const struct breaker_inputs *inputs, size_t i,
                                  const bool is_marked[BREAKER_PEERS_MAX])
{
    bool is_counted[BREAKER_PEERS_MAX] = {false};

    for (size_t other = 0; other < inputs->peer_count; other++)
        is_counted[other] = is_marked[other] && !is_same_host(inputs, i, other);
    return count_hosts(inputs, is_counted);
}

/* Counts the hosts other than that of `i` that are, or may soon be, unavailable to the storage. */
static unsigned count_possibly_unavailable_peers(const struct breaker *breaker,
                                                 const struct breaker_inputs *inputs, size_t i,
                                                 struct monotime now)
{
    bool is_unavailable[BREAKER_PEERS_MAX] = {false};

    for (size_t other = 0; other < inputs->peer_count; other++) {
        const struct breaker_peer_probe_status *peer = &inputs->peers[other];

        is_unavailable[other] = breaker->peers[other].state == BREAKER_OPEN ||
                                is_refusing_connections(peer) ||
                                is_peer_unreachable(breaker, inputs, other, now) ||
                                has_reply_timed_out(breaker, inputs, other, now) ||
                                (peer->host_reachability == BREAKER_HOST_HEARTBEATS_MISSING &&
                                 has_probe_timed_out(breaker, inputs, other, now));
    }
    return count_other_hosts(inputs, i, is_unavailable);
}

/*
 * Counts the hosts other than that of `i` that are certainly unavailable. If there are too many,
 * the open breaker of `i` is closed to preserve the read quorum. Peers that are merely slow must
 * not cause that.
 */
static unsigned count_certainly_unavailable_peers(const struct breaker *breaker,
                                                  const struct breaker_inputs *inputs, size_t i,
                                                  struct monotime now)
{
    bool is_unavailable[BREAKER_PEERS_MAX] = {false};

    for (size_t other = 0; other < inputs->peer_count; other++)
        is_unavailable[other] = breaker->peers[other].state == BREAKER_OPEN ||
                                is_refusing_connections(&inputs->peers[other]) ||
                                has_reply_timed_out(breaker, inputs, other, now);
    return count_other_hosts(inputs, i, is_unavailable);
}

/*
 * Returns how many hosts may be unavailable. Without the drive counts, hosts that are off can raise
 * the limit. This node cannot reach them anyway, and each remaining server has at least one drive
 * for the read quorum.
 */
static unsigned get_loss_limit(const struct breaker *breaker, const struct breaker_inputs *inputs,
                               struct monotime now)
{
    const struct breaker_params *params = &inputs->params;
    const unsigned limit = breaker_max_unavailable_peers(params);
    bool is_off[BREAKER_PEERS_MAX] = {false}, is_on[BREAKER_PEERS_MAX] = {false};

    if (limit == 0 || params->read_quorum == 0 || params->drives_per_node != 0 ||
        params->drives_per_erasure_set != 0)
        return limit;
    for (size_t i = 0; i < inputs->peer_count; i++) {
        is_off[i] = inputs->peers[i].host_reachability == BREAKER_HOST_HEARTBEATS_MISSING &&
                    is_peer_unreachable(breaker, inputs, i, now);
        is_on[i] = !is_off[i];
    }
    const unsigned remaining_count = count_hosts(inputs, is_on) + 1; /* With this node. */
    const unsigned off_count = count_hosts(inputs, is_off);

    return remaining_count >= params->read_quorum ? MAX(limit, off_count) : limit;
}

static enum breaker_reason decide_whether_to_open_breaker(const struct breaker *breaker,
                                                          const struct breaker_inputs *inputs,
                                                          size_t i, struct monotime now)
{
    const enum breaker_reason reason = classify_peer_failure(breaker, inputs, i, now);
    const struct breaker_peer_state *peer_state = &breaker->peers[i];
    /* The timeouts do not run while all peers are unreachable, so they are not the reason. */
    const bool is_isolated = breaker->all_peers_unreachable_at.ns == now.ns;

    if (reason == BREAKER_REASON_NONE)
        return reason;
    if (reason == BREAKER_REASON_TIMEOUT_NOT_EXPIRED)
        return is_isolated && !inputs->peers[i].is_local_host ? BREAKER_REASON_NO_PEER_ANSWERS
                                                              : reason;
    if (inputs->peers[i].is_local_host)
        return BREAKER_REASON_PEER_IS_LOCAL_HOST;
    if (inputs->is_disabled)
        return BREAKER_REASON_DISABLED;
    if (!is_other_peer_responding(inputs, i, now))
        return BREAKER_REASON_NO_PEER_ANSWERS;
    if (inputs->peers[i].unanswered_since.ns < peer_state->ignore_failures_before.ns ||
        !monotime_is_deadline_reached(peer_state->backoff_until, now))
        return BREAKER_REASON_BACKOFF;
    if (count_possibly_unavailable_peers(breaker, inputs, i, now) + 1 >
        get_loss_limit(breaker, inputs, now))
        return BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE;
    return reason;
}

static void set_breaker_state(struct breaker_peer_state *peer_state, enum breaker_state state,
                              struct monotime now)
{
    peer_state->state = state;
    peer_state->state_entered_at = now;
}

static void open_breaker(struct breaker_peer_state *peer_state, enum breaker_reason reason,
                         struct monotime now)
{
    if (monotime_since(peer_state->state_entered_at, now) >= BACKOFF_RESET_AFTER_NS)
        peer_state->consecutive_open_count = 0;
    peer_state->consecutive_open_count++;
    peer_state->open_counts_by_reason[reason]++;
    set_breaker_state(peer_state, BREAKER_OPEN, now);
}

/* Exponential backoff: 1, 2, 4 ... 60 s. */
static int64_t get_backoff_ns(unsigned consecutive_open_count)
{
    return duration_nth_backoff_ns(MAX(consecutive_open_count, 1) - 1, BACKOFF_INITIAL_NS,
                                   BACKOFF_MAX_NS);
}

/* Stops cutting off the peer. A failure that began before now cannot reopen the breaker. */
static void leave_open_state(struct breaker_peer_state *peer_state, enum breaker_state state,
                             struct monotime now)
{
    set_breaker_state(peer_state, state, now);
    peer_state->ignore_failures_before = now;
    peer_state->backoff_until =
        monotime_add(now, get_backoff_ns(peer_state->consecutive_open_count));
}

static enum breaker_reason evaluate_closed_breaker(struct breaker *breaker,
                                                   const struct breaker_inputs *inputs, size_t i,
                                                   struct monotime now)
{
    struct breaker_peer_state *peer_state = &breaker->peers[i];
    const enum breaker_reason reason = decide_whether_to_open_breaker(breaker, inputs, i, now);

    if (reason >= BREAKER_REASON_HOST_SILENT && reason <= BREAKER_REASON_NO_ANSWER)
        open_breaker(peer_state, reason, now);
    else if (peer_state->state == BREAKER_HALF_OPEN && reason == BREAKER_REASON_NONE &&
             monotime_since(peer_state->state_entered_at, now) >=
                 PROBE_INTERVALS_IN_HALF_OPEN_STATE * inputs->params.probe_interval_ns &&
             inputs->peers[i].unanswered_since.ns == 0)
        set_breaker_state(peer_state, BREAKER_CLOSED, now);
    return reason;
}

static enum breaker_reason evaluate_open_breaker(struct breaker *breaker,
                                                 const struct breaker_inputs *inputs, size_t i,
                                                 struct monotime now)
{
    struct breaker_peer_state *peer_state = &breaker->peers[i];
    const struct breaker_peer_probe_status *peer = &inputs->peers[i];

    if (peer->is_local_host || inputs->is_disabled) {
        leave_open_state(peer_state, BREAKER_CLOSED, now);
        return peer->is_local_host ? BREAKER_REASON_PEER_IS_LOCAL_HOST : BREAKER_REASON_DISABLED;
    }
    if (has_peer_responded_since(peer, peer_state->state_entered_at)) {
        leave_open_state(peer_state, BREAKER_HALF_OPEN, now);
        return BREAKER_REASON_NONE;
    }
    if (count_certainly_unavailable_peers(breaker, inputs, i, now) + 1 >
        get_loss_limit(breaker, inputs, now)) {
        leave_open_state(peer_state, BREAKER_CLOSED, now);
        return BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE;
    }
    return classify_peer_failure(breaker, inputs, i, now);
}

static bool are_all_peers_unreachable(const struct breaker *breaker,
                                      const struct breaker_inputs *inputs, struct monotime now)
{
    bool is_any_unreachable = false;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        if (inputs->peers[i].is_local_host)
            continue;
        if (!is_peer_unreachable(breaker, inputs, i, now))
            return false;
        is_any_unreachable = true;
    }
    return is_any_unreachable;
}

/*
 * Adds `duration_ns` to the time that reghad has stalled since the peer's first unanswered probe.
 */
static void add_local_stall_time(struct breaker_peer_state *peer_state,
                                 struct monotime unanswered_since, int64_t duration_ns)
{
    if (peer_state->unanswered_since.ns != unanswered_since.ns)
        peer_state->local_stall_ns = 0;
    peer_state->unanswered_since = unanswered_since;
    peer_state->local_stall_ns += duration_ns;
}

/*
 * Returns whether reghad stalled since the last evaluation, in which case missing replies may not
 * be the peers' fault. A long stall also closes the open breakers, because their kernel rules have
 * expired.
 */
static bool detect_local_stall(struct breaker *breaker, const struct breaker_inputs *inputs,
                               size_t count, struct monotime now)
{
    const bool has_stalled =
        breaker->evaluated_at.ns != 0 &&
        monotime_since(breaker->next_evaluation_at, now) >= BREAKER_LOOP_STALL_THRESHOLD_NS;
    const int64_t duration_ns = has_stalled ? monotime_since(breaker->evaluated_at, now) : 0;

    if (has_stalled)
        breaker->last_local_stall_at = now;
    for (size_t i = 0; i < count; i++) {
        add_local_stall_time(&breaker->peers[i], inputs->peers[i].unanswered_since, duration_ns);
        if (duration_ns >= BREAKER_BLOCK_RULE_LIFETIME_NS &&
            breaker->peers[i].state == BREAKER_OPEN)
            set_breaker_state(&breaker->peers[i], BREAKER_CLOSED, now);
    }
    return has_stalled;
}

static struct monotime pick_earlier_future_time(struct monotime next_check_at,
                                                struct monotime candidate_time, struct monotime now)
{
    return monotime_is_deadline_reached(candidate_time, now)
               ? next_check_at
               : monotime_min(next_check_at, candidate_time);
}

/*
 * Returns the time at which this peer must be evaluated next. The periodic evaluation is too
 * infrequent to start the confirmation probes and detect timeouts on time.
 */
static struct monotime get_next_evaluation_time(const struct breaker *breaker,
                                                const struct breaker_inputs *inputs, size_t i,
                                                struct breaker_peer_decision *decision,
                                                struct monotime now)
{
    const struct breaker_params *params = &inputs->params;
    const struct breaker_peer_probe_status *peer = &inputs->peers[i];
    const int64_t unanswered_ns = get_unanswered_since_isolation_ns(breaker, inputs, i, now);
    const struct monotime heartbeat_deadline = get_heartbeat_timeout_deadline(
        params, peer, get_unanswered_since_local_stall_ns(breaker, inputs, i, now), now);
    struct monotime next_check_at =
        pick_earlier_future_time(MONOTIME_NEVER, heartbeat_deadline, now);

    if (decision->state == BREAKER_OPEN || decision->reason != BREAKER_REASON_TIMEOUT_NOT_EXPIRED)
        return next_check_at;
    next_check_at = pick_earlier_future_time(
        next_check_at, monotime_add(now, get_reply_timeout_ns(inputs, i) - unanswered_ns), now);
    if (!monotime_is_deadline_reached(heartbeat_deadline, now))
        return next_check_at;
    const struct monotime second_probe_at =
        monotime_add(heartbeat_deadline, CONFIRMATION_PROBES_DURATION_NS / 2);
    decision->should_probe_now = !monotime_is_deadline_reached(
        monotime_is_deadline_reached(second_probe_at, now) ? second_probe_at : heartbeat_deadline,
        peer->last_connect_attempt_at);
    const struct monotime probe_time =
        decision->should_probe_now ? now : peer->last_connect_attempt_at;
    next_check_at =
        pick_earlier_future_time(next_check_at,
                                 monotime_is_deadline_reached(second_probe_at, probe_time)
                                     ? monotime_add(probe_time, CONFIRMATION_PROBES_DURATION_NS / 2)
                                     : second_probe_at,
                                 now);
    return peer->connected_at.ns == 0
               ? next_check_at
               : pick_earlier_future_time(
                     next_check_at,
                     monotime_add(peer->connected_at, 2 * params->connect_timeout_ns), now);
}

static void evaluate_peer(struct breaker *breaker, const struct breaker_inputs *inputs, size_t i,
                          struct breaker_decision *decision, struct monotime now)
{
    struct breaker_peer_state *peer_state = &breaker->peers[i];
    struct breaker_peer_decision *peer = &decision->peers[i];

    peer->reason = peer_state->state == BREAKER_OPEN
                       ? evaluate_open_breaker(breaker, inputs, i, now)
                       : evaluate_closed_breaker(breaker, inputs, i, now);
    peer->state = peer_state->state;
    peer->is_suspect = peer_state->state != BREAKER_CLOSED || peer->reason != BREAKER_REASON_NONE ||
                       (inputs->peers[i].heartbeat_missed_at.ns != 0 &&
                        inputs->peers[i].answered_at.ns < inputs->peers[i].heartbeat_missed_at.ns);
    decision->open_breaker_count += peer_state->state == BREAKER_OPEN;
    decision->may_open_breaker_soon |=
        peer_state->state != BREAKER_OPEN && peer->is_suspect &&
        monotime_since(inputs->peers[i].unanswered_since, now) < FAST_EVALUATION_DURATION_NS;
    decision->has_suspect_peer |= peer->is_suspect && !inputs->peers[i].is_local_host;
    decision->next_evaluation_at = monotime_min(
        decision->next_evaluation_at, get_next_evaluation_time(breaker, inputs, i, peer, now));
}

struct breaker_decision breaker_evaluate(struct breaker *breaker,
                                         const struct breaker_inputs *inputs, struct monotime now)
{
    const size_t count = MIN(inputs->peer_count, BREAKER_PEERS_MAX);
    enum breaker_state previous_states[BREAKER_PEERS_MAX];
    struct breaker_decision decision;

    memset(&decision, 0, sizeof(decision));
    for (size_t i = 0; i < count; i++)
        previous_states[i] = breaker->peers[i].state;
    decision.has_reghad_stalled = detect_local_stall(breaker, inputs, count, now);
    if (are_all_peers_unreachable(breaker, inputs, now))
        breaker->all_peers_unreachable_at = now;
    decision.max_unavailable_peers = get_loss_limit(breaker, inputs, now);
    decision.next_evaluation_at = MONOTIME_NEVER;
    /* Evaluate open breakers first, because closing one breaker may allow another to open. */
    for (size_t i = 0; i < count; i++)
        if (breaker->peers[i].state == BREAKER_OPEN)
            evaluate_peer(breaker, inputs, i, &decision, now);
        /* BREAKER_STATE_COUNT means "not evaluated yet"; the next loop evaluates these peers. */
        else
            decision.peers[i].state = BREAKER_STATE_COUNT;
    for (size_t i = 0; i < count; i++)
        if (decision.peers[i].state == BREAKER_STATE_COUNT)
            evaluate_peer(breaker, inputs, i, &decision, now);
    for (size_t i = 0; i < count; i++)
        decision.peers[i].has_state_changed = previous_states[i] != breaker->peers[i].state;
    breaker->evaluated_at = now;
    breaker->next_evaluation_at =
        monotime_min(decision.next_evaluation_at,
                     monotime_add(now, decision.may_open_breaker_soon ? FAST_EVALUATION_INTERVAL_NS
                                                                      : EVALUATION_INTERVAL_NS));
    decision.next_evaluation_at = breaker->next_evaluation_at;
    return decision;
}

void breaker_remap_peers(struct breaker *breaker, const size_t *old_peer_indexes, size_t count)
{
    struct breaker_peer_state remapped_states[BREAKER_PEERS_MAX];

    memset(remapped_states, 0, sizeof(remapped_states));
    for (size_t i = 0; i < count && i < BREAKER_PEERS_MAX; i++)
        if (old_peer_indexes[i] < BREAKER_PEERS_MAX)
            remapped_states[i] = breaker->peers[old_peer_indexes[i]];
    memcpy(breaker->peers, remapped_states, sizeof(remapped_states));
}
