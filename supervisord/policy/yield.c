/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/yield.h"

#include "base/macro.h"

#define FAILURES_UNTIL_BLOCKED 3
/* A few load-balanced handshakes in a row can go to the same faulty node by chance. */
#define LOAD_BALANCED_FAILURES_UNTIL_BLOCKED 8
/* One is not enough: a node that takes over the VIP accepts its own pending handshake. */
#define ACCEPTS_UNTIL_OPEN_TO_NODES 3

/* Longer than one failed handshake stays in the reports, so that it counts once. */
#define VIP_FAILURE_SPACING_NS (3 * NS_PER_S)
#define VIP_RECOVERY_NS        (30 * NS_PER_S)
/* For this long after a node's port was open, a failure at the VIP is attributed to its closing. */
#define RECENTLY_OPEN_NS (15 * NS_PER_S)

#define RETURN_DELAY_NS            (10 * NS_PER_S)
#define UNVERIFIED_RETURN_DELAY_NS (60 * NS_PER_S)
/* The delay doubles, up to this many times, if the node yields again within the window. */
#define DOUBLINGS_MAX    4u
#define REPEAT_WINDOW_NS (1200 * NS_PER_S)

/*
 * Missed heartbeats void the results of port checks. A decision outlasts that for this long, so
 * that a stall does not give the VIPs back to a blocked node.
 */
#define EVIDENCE_LIFETIME_NS (10 * NS_PER_S)

/* Time that a blocked Active node gets to yield by itself. */
#define OUTRANK_DELAY_NS (2 * NS_PER_S)

/*
 * A reset normally shows that packets pass and nothing listens, as on a standby node. It comes from
 * a firewall only if a listener is known to be there.
 */
static bool has_failed(const struct yield_port_check *check, enum yield_handshake handshake)
{
    if (handshake == YIELD_HANDSHAKE_RESET)
        return check->expects_listener && check->has_been_accepted;
    return handshake == YIELD_HANDSHAKE_FILTERED;
}

void yield_record_handshake(struct yield_port_check *check, enum yield_handshake handshake)
{
    const unsigned limit =
        check->is_load_balanced ? LOAD_BALANCED_FAILURES_UNTIL_BLOCKED : FAILURES_UNTIL_BLOCKED;

    check->accepted_count = handshake == YIELD_HANDSHAKE_ACCEPTED ? check->accepted_count + 1 : 0;
    check->is_open_to_nodes |= check->accepted_count >= ACCEPTS_UNTIL_OPEN_TO_NODES;
    if (has_failed(check, handshake)) {
        if (check->may_be_closed_to_nodes && !check->is_open_to_nodes) {
            check->state = YIELD_PORT_UNKNOWN;
            return;
        }
        check->failure_count = MIN(check->failure_count + 1, limit);
        check->state = check->failure_count == limit ? YIELD_PORT_BLOCKED : YIELD_PORT_FAILING;
        return;
    }
    check->has_been_accepted |= handshake == YIELD_HANDSHAKE_ACCEPTED;
    check->failure_count = 0;
    check->state = handshake == YIELD_HANDSHAKE_NOT_SENT ? YIELD_PORT_UNKNOWN : YIELD_PORT_OPEN;
}

void yield_restart_port_check(struct yield_port_check *check)
{
    *check = (struct yield_port_check){.is_open_to_nodes = check->is_open_to_nodes};
}

enum yield_port_state yield_combine_results(enum yield_port_state a, enum yield_port_state b)
{
    if (a == YIELD_PORT_UNKNOWN)
        return b;
    return b == YIELD_PORT_UNKNOWN ? a : MIN(a, b);
}

struct peer_summary {
    bool has_successor;     /* A peer has shown that it can serve. */
    bool has_eligible_peer; /* An eligible peer is not known to be blocked. */
    bool has_active_peer;
    bool has_blocked_active_peer;
    bool has_other_active_peer; /* An Active peer is not known to be blocked. */
    bool has_paused_active_peer;
};

static bool can_serve(const struct yield_node *node)
{
    return node->is_eligible && node->address == YIELD_PORT_OPEN;
}

static struct peer_summary summarize_peers(const struct yield_inputs *inputs)
{
    struct peer_summary summary = {0};

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct yield_node *peer = &inputs->peers[i];
        const bool is_blocked = peer->address == YIELD_PORT_BLOCKED;

        summary.has_successor |= can_serve(peer);
        summary.has_eligible_peer |= peer->is_eligible && !is_blocked;
        summary.has_active_peer |= peer->is_active;
        summary.has_blocked_active_peer |= peer->is_active && is_blocked;
        summary.has_other_active_peer |= peer->is_active && !is_blocked;
        summary.has_paused_active_peer |= peer->is_active && peer->is_paused;
    }
    return summary;
}

/* Tracks in `since` when the condition began to hold, and returns whether it has lasted. */
static bool has_lasted(bool condition, struct monotime *since, int64_t duration_ns,
                       struct monotime now)
{
    if (!condition)
        *since = (struct monotime){0};
    else if (since->ns == 0)
        *since = now;
    return condition && monotime_since(*since, now) >= duration_ns;
}

static bool is_recent(struct monotime event, int64_t window_ns, struct monotime now)
{
    return event.ns != 0 && monotime_since(event, now) < window_ns;
}

static void track_vip_failures(const struct yield_inputs *inputs, struct yield_state *state,
                               struct monotime now)
{
    if (has_lasted(!inputs->is_vip_failing, &state->vip_working_since, VIP_RECOVERY_NS, now)) {
        state->vip_failure_count = 0;
        state->has_yielded_in_vain = false;
    }
    if (inputs->is_vip_failing &&
        !is_recent(state->vip_failure_counted_at, VIP_FAILURE_SPACING_NS, now)) {
        state->vip_failure_count++;
        state->vip_failure_counted_at = now;
    }
    state->has_yielded_in_vain |= state->is_yielding && inputs->is_vip_blocked_at_peer;
}

/* The failures need not be in a row, because a load-balanced VIP also leads to working nodes. */
static bool is_vip_failing_repeatedly(const struct yield_inputs *inputs,
                                      const struct yield_state *state)
{
    return inputs->is_vip_failing && state->vip_failure_count >= FAILURES_UNTIL_BLOCKED;
}

static bool should_yield(const struct yield_inputs *inputs, const struct peer_summary *peers,
                         const struct yield_state *state, struct monotime now)
{
    const struct yield_node *self = &inputs->self;
    const bool was_recently_open = is_recent(state->last_open_at, RECENTLY_OPEN_NS, now);

    if (self->is_paused || !peers->has_successor)
        return false;
    if (self->address == YIELD_PORT_BLOCKED)
        return state->is_missing_adverts || is_vip_failing_repeatedly(inputs, state) ||
               (was_recently_open && inputs->is_vip_failing);
    /* In a split brain, the failed handshakes may have gone to the other Active node. */
    return inputs->is_vip_blocked_here && self->is_active && self->is_eligible &&
           !peers->has_active_peer && !state->has_yielded_in_vain;
}

static void begin_yielding(const struct yield_inputs *inputs, struct yield_state *state,
                           struct monotime now)
{
    const bool is_repeated = is_recent(state->last_yielding_at, REPEAT_WINDOW_NS, now);
    const int64_t delay_ns =
        inputs->self.address >= YIELD_PORT_FAILING ? RETURN_DELAY_NS : UNVERIFIED_RETURN_DELAY_NS;

    state->is_yielding = true;
    state->repeat_count = is_repeated ? MIN(state->repeat_count + 1, DOUBLINGS_MAX) : 0;
    state->return_delay_ns = delay_ns << state->repeat_count;
    state->last_blocked_at = state->trial_delay_started_at = now;
}

static void continue_yielding(const struct yield_inputs *inputs, const struct peer_summary *peers,
                              struct yield_state *state, struct monotime now)
{
    const bool is_blocked = inputs->self.address >= YIELD_PORT_FAILING || state->is_missing_adverts;
    /* Even an unhealthy Active node serves better than a blocked one. */
    const bool has_better_peer =
        peers->has_eligible_peer || (is_blocked && peers->has_other_active_peer);
    const int64_t trial_delay_ns = UNVERIFIED_RETURN_DELAY_NS << state->repeat_count;

    if (state->is_missing_adverts)
        state->trial_delay_started_at = now;
    if (is_blocked)
        state->last_blocked_at = now;
    state->last_yielding_at = now;
    if (has_better_peer)
        state->last_resort_at = is_blocked ? monotime_add(now, EVIDENCE_LIFETIME_NS) : now;
    else if (monotime_is_deadline_reached(state->last_resort_at, now))
        state->is_yielding = false;
    if (monotime_since(state->last_blocked_at, now) >= state->return_delay_ns ||
        monotime_since(state->trial_delay_started_at, now) >= trial_delay_ns)
        state->is_yielding = false;
}

/* The high priority must stay for as long as the blocked node sends adverts. */
static void update_outranking(const struct yield_inputs *inputs, const struct peer_summary *peers,
                              struct yield_state *state, struct monotime now)
{
    const bool is_overdue = has_lasted(peers->has_blocked_active_peer,
                                       &state->active_peer_blocked_since, OUTRANK_DELAY_NS, now);
    const bool is_paused = inputs->self.is_paused || peers->has_paused_active_peer;
    const bool affects_clients =
        inputs->is_vip_blocked_at_peer || is_vip_failing_repeatedly(inputs, state);

    if (is_overdue && affects_clients && can_serve(&inputs->self) && !is_paused)
        state->outranks_peer = true;
    if (peers->has_blocked_active_peer)
        state->outranking_ends_at = monotime_add(now, EVIDENCE_LIFETIME_NS);
    else if (monotime_is_deadline_reached(state->outranking_ends_at, now))
        state->outranks_peer = false;
    state->preempts_peer =
        state->outranks_peer && peers->has_blocked_active_peer && !peers->has_other_active_peer;
}

void yield_evaluate(const struct yield_inputs *inputs, struct yield_state *state,
                    struct monotime now)
{
    const struct peer_summary peers = summarize_peers(inputs);

    state->is_missing_adverts =
        has_lasted(peers.has_active_peer && !inputs->receives_adverts,
                   &state->adverts_missing_since, inputs->state_lag_ns, now);
    if (inputs->self.address == YIELD_PORT_OPEN)
        state->last_open_at = now;
    track_vip_failures(inputs, state, now);
    if (state->is_yielding)
        continue_yielding(inputs, &peers, state, now);
    else if (should_yield(inputs, &peers, state, now))
        begin_yielding(inputs, state, now);
    update_outranking(inputs, &peers, state, now);
}

#define CONTESTED_ANNOUNCE_INTERVAL_NS (2 * NS_PER_S)

int64_t yield_choose_announce_interval_ns(int64_t configured_ns, size_t reachable_count,
                                          size_t node_count)
{
    const size_t silent_count = node_count - reachable_count;

    if (silent_count == 0 || silent_count == reachable_count)
        return configured_ns;
    return silent_count < reachable_count ? MIN(configured_ns, CONTESTED_ANNOUNCE_INTERVAL_NS) : 0;
}

void yield_clear(struct yield_state *state)
{
    state->is_yielding = state->has_yielded_in_vain = false;
    state->last_yielding_at = (struct monotime){0};
}
