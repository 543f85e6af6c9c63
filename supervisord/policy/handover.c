/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/handover.h"

#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define VRRP_PRIORITY_RANGE 256

static const char no_active_node_message[] = "no other node is Active";

static const struct handover_peer *find_peer(const struct handover_inputs *inputs, int node)
{
    for (size_t i = 0; i < inputs->peer_count; i++)
        if (inputs->peers[i].node == node)
            return &inputs->peers[i];
    return NULL;
}

static uint32_t node_bit(int node)
{
    return UINT32_C(1) << node;
}

static bool is_eligible_successor(const struct handover *handover, const struct handover_peer *peer)
{
    return peer && (handover->is_forced ? peer->allows_forced_takeover : peer->can_take_over);
}

/*
 * Ranks a candidate by priority. A node that failed in the previous handover ranks below all
 * others.
 */
static int compute_successor_rank(const struct handover *handover, const struct handover_peer *peer)
{
    return handover->previously_failed_node_mask & node_bit(peer->node)
               ? peer->priority - VRRP_PRIORITY_RANGE
               : peer->priority;
}

static int choose_successor(const struct handover *handover, const struct handover_inputs *inputs)
{
    const struct handover_peer *best_peer = NULL;

    for (size_t i = 0; i < inputs->peer_count; i++) {
        const struct handover_peer *peer = &inputs->peers[i];

        if ((handover->target_node != HANDOVER_ANY_NODE && peer->node != handover->target_node) ||
            !is_eligible_successor(handover, peer) ||
            (handover->failed_node_mask & node_bit(peer->node)))
            continue;
        if (!best_peer ||
            compute_successor_rank(handover, peer) > compute_successor_rank(handover, best_peer))
            best_peer = peer;
    }
    return best_peer ? best_peer->node : -1;
}

int handover_choose_successor(const struct handover_inputs *inputs, int target_node)
{
    const struct handover handover = {.target_node = target_node};

    return choose_successor(&handover, inputs);
}

static void enter_phase(struct handover *handover, enum handover_phase phase, struct monotime now)
{
    handover->phase = phase;
    handover->phase_started_at = now;
    if (phase == HANDOVER_FAILED && handover->successor_node >= 0)
        handover->failed_node_mask |= node_bit(handover->successor_node);
    /* If the handover is aborted or reverted, the local registries keep serving. */
    handover->must_stop_registries =
        handover->must_stop_registries && phase == HANDOVER_RELEASING_VIPS;
}

static void fail_handover(struct handover *handover, const char *reason, struct monotime now)
{
    memcpy(handover->failure_reason, reason, strlen(reason) + 1);
    enter_phase(handover, HANDOVER_FAILED, now);
}

static void fail_with_detail(struct handover *handover, const char *prefix, const char *detail,
                             struct monotime now)
{
    strbuf_format_message(handover->failure_reason, sizeof(handover->failure_reason), "%s%s",
                          prefix, detail ? detail : "");
    enter_phase(handover, HANDOVER_FAILED, now);
}

int handover_destination_node(const struct handover *handover)
{
    return handover->successor_node >= 0 ? handover->successor_node : handover->target_node;
}

/* Fails the handover because neither the successor nor any other node can take over. */
static void fail_no_candidate(struct handover *handover, const struct handover_inputs *inputs,
                              struct monotime now)
{
    const struct handover_peer *peer = find_peer(inputs, handover_destination_node(handover));

    if (peer && peer->ineligible_reason)
        fail_with_detail(handover, "the target cannot take over: ", peer->ineligible_reason, now);
    else
        fail_handover(handover, "no other node can take over", now);
}

void handover_begin(struct handover *handover, int target_node, int64_t prepare_timeout_ns,
                    int64_t drain_timeout_ns, struct monotime now)
{
    const struct handover previous_handover = *handover;

    *handover = (struct handover){
        .target_node = target_node,
        .successor_node = -1,
        .started_at = now,
        .prepare_timeout_ns = prepare_timeout_ns,
        .drain_timeout_ns = drain_timeout_ns,
    };
    if (previous_handover.phase == HANDOVER_FAILED) {
        handover->revert_count = previous_handover.revert_count;
        handover->previously_failed_node_mask = previous_handover.failed_node_mask != 0
                                                    ? previous_handover.failed_node_mask
                                                    : previous_handover.previously_failed_node_mask;
    }
    enter_phase(handover, HANDOVER_PREPARING, now);
}

static bool has_phase_lasted(const struct handover *handover, int64_t duration_ns,
                             struct monotime now)
{
    return monotime_is_deadline_reached(monotime_add(handover->phase_started_at, duration_ns), now);
}

/*
 * Marks the current successor as failed and chooses the next candidate, with a new timeout. Returns
 * false if no candidate is left.
 */
static bool try_next_successor(struct handover *handover, const struct handover_inputs *inputs,
                               struct monotime now)
{
    if (handover->successor_node >= 0)
        handover->failed_node_mask |= node_bit(handover->successor_node);
    const int next_node = choose_successor(handover, inputs);
    if (next_node < 0)
        return false;
    handover->successor_node = next_node;
    handover->phase_started_at = now;
    return true;
}

static void handle_preparing_phase(struct handover *handover, const struct handover_inputs *inputs,
                                   struct monotime now)
{
    const struct handover_peer *peer = find_peer(inputs, handover->successor_node);

    if (!inputs->is_active) {
        enter_phase(handover, HANDOVER_VERIFYING, now);
        return;
    }
    handover->was_vip_reachable =
        handover->was_vip_reachable || inputs->vip_probe_result == HANDOVER_VIP_PROBE_SUCCEEDED;
    if (!is_eligible_successor(handover,
                               peer)) { /* No successor chosen yet, or it is no longer eligible. */
        if (!try_next_successor(handover, inputs, now))
            fail_no_candidate(handover, inputs, now);
    } else if ((peer->is_ready || handover->is_forced) &&
               has_phase_lasted(handover, HANDOVER_MIN_ANNOUNCEMENT_NS, now)) {
        enter_phase(handover,
                    handover->max_syn_drop_ns > 0 ? HANDOVER_FINISHING_REQUESTS
                                                  : HANDOVER_RELEASING_VIPS,
                    now);
    } else if (has_phase_lasted(handover, handover->prepare_timeout_ns, now) &&
               !try_next_successor(handover, inputs, now)) {
        fail_handover(handover, "the target node did not become ready in time", now);
    }
}

/* Returns the time at which the handover proceeds even if requests are still in flight. */
static struct monotime in_flight_requests_deadline(const struct handover *handover)
{
    return handover->syn_drop_since.ns == 0
               ? monotime_add(handover->phase_started_at, HANDOVER_SYN_DROP_SETUP_TIMEOUT_NS)
               : monotime_add(handover->syn_drop_since, handover->max_syn_drop_ns);
}

/* Whether all local requests have finished and clients have received all responses. */
static bool have_requests_finished(const struct handover *handover,
                                   const struct handover_syn_drop_state *syn_drop,
                                   struct monotime now)
{
    const struct monotime grace_end =
        monotime_add(handover->syn_drop_since, HANDOVER_IN_FLIGHT_GRACE_NS);

    if (!syn_drop->is_dropping_syns || syn_drop->has_unsent_data)
        return false;
    if (!syn_drop->registry_stops_gracefully)
        return monotime_is_deadline_reached(grace_end, now);
    /*
     * The check for unsent data must be newer than the registry's exit, or it could miss the last
     * responses.
     */
    return handover->registries_stopped_at.ns != 0 &&
           syn_drop->unsent_data_checked_at.ns > handover->registries_stopped_at.ns;
}

static void handle_finishing_requests_phase(struct handover *handover,
                                            const struct handover_inputs *inputs,
                                            struct monotime now)
{
    const struct handover_syn_drop_state *syn_drop = &inputs->syn_drop;

    if (!inputs->is_active) {
        enter_phase(handover, HANDOVER_VERIFYING, now);
        return;
    }
    if (!is_eligible_successor(handover, find_peer(inputs, handover->successor_node))) {
        fail_no_candidate(handover, inputs, now);
        return;
    }
    if (syn_drop->is_dropping_syns && handover->syn_drop_since.ns == 0)
        handover->syn_drop_since = now;
    if (handover->syn_drop_since.ns != 0 && syn_drop->registry_stops_gracefully &&
        monotime_is_deadline_reached(
            monotime_add(handover->syn_drop_since, HANDOVER_REGISTRY_STOP_DELAY_NS), now))
        handover->must_stop_registries = true;
    if (handover->must_stop_registries && inputs->are_registries_stopped &&
        handover->registries_stopped_at.ns == 0)
        handover->registries_stopped_at = now;
    if (have_requests_finished(handover, syn_drop, now)) {
        enter_phase(handover, HANDOVER_RELEASING_VIPS, now);
    } else if (monotime_is_deadline_reached(in_flight_requests_deadline(handover), now)) {
        handover->were_requests_interrupted = true;
        enter_phase(handover, HANDOVER_RELEASING_VIPS, now);
    }
}

static void handle_releasing_phase(struct handover *handover, const struct handover_inputs *inputs,
                                   struct monotime now)
{
    const struct handover_peer *peer = find_peer(inputs, handover->successor_node);

    if (!inputs->is_active)
        enter_phase(handover, HANDOVER_VERIFYING, now);
    else if (!is_eligible_successor(handover, peer))
        fail_no_candidate(handover, inputs, now);
    else if (has_phase_lasted(handover, HANDOVER_RELEASE_TIMEOUT_NS, now))
        fail_handover(handover, "the target node did not take over the VIP", now);
}

static void fail_because_vips_returned(struct handover *handover, struct monotime now)
{
    handover->revert_count++;
    fail_handover(handover, "the target node released the VIP again", now);
}

/*
 * Whether the successor is Active and answers at the VIP. If the VIP probe never succeeded before
 * the handover, its failure proves nothing, so it suffices that another node is Active.
 */
static bool is_successor_working(const struct handover *handover,
                                 const struct handover_inputs *inputs)
{
    return inputs->is_other_node_active &&
           (!handover->was_vip_reachable ||
            inputs->vip_probe_result == HANDOVER_VIP_PROBE_SUCCEEDED);
}

/* A forced handover does not wait for a successful probe through the VIP. */
static void handle_verifying_phase(struct handover *handover, const struct handover_inputs *inputs,
                                   struct monotime now)
{
    handover->is_successor_verified =
        handover->was_vip_reachable && is_successor_working(handover, inputs);
    if (inputs->is_active) {
        fail_because_vips_returned(handover, now);
    } else if (is_successor_working(handover, inputs) || handover->is_forced) {
        enter_phase(handover, HANDOVER_DRAINING, now);
    } else if (has_phase_lasted(handover, HANDOVER_VERIFY_TIMEOUT_NS, now)) {
        handover->revert_count++;
        if (inputs->is_other_node_active)
            fail_with_detail(handover, "the test read through the VIP failed: ",
                             inputs->vip_probe_result_text, now);
        else
            fail_handover(handover, no_active_node_message, now);
        enter_phase(handover, HANDOVER_REVERTING, now);
    }
}

/*
 * Tries to get the virtual router back, until this node is Active again or the successor starts to
 * answer at the VIP.
 */
static void handle_reverting_phase(struct handover *handover, const struct handover_inputs *inputs,
                                   struct monotime now)
{
    handover->is_requesting_failback = inputs->are_local_registries_ready;
    /* The successor now answers at the VIP, so it keeps the virtual router. */
    if (is_successor_working(handover, inputs)) {
        handover->is_requesting_failback = false;
        handover->failure_reason[0] = '\0';
        enter_phase(handover, HANDOVER_DRAINING, now);
    } else if (inputs->is_active || has_phase_lasted(handover, handover->prepare_timeout_ns, now)) {
        handover->is_requesting_failback = false;
        enter_phase(handover, HANDOVER_FAILED, now);
    }
}

static void handle_draining_phase(struct handover *handover, const struct handover_inputs *inputs,
                                  struct monotime now)
{
    if (inputs->is_active)
        fail_because_vips_returned(handover, now);
    else if (inputs->is_other_node_active && inputs->are_registries_stopped)
        enter_phase(handover, HANDOVER_DONE, now);
    else if (has_phase_lasted(handover, handover->drain_timeout_ns, now))
        fail_handover(handover,
                      inputs->is_other_node_active
                          ? "the registry on this node did not stop in time"
                          : no_active_node_message,
                      now);
}

bool handover_advance(struct handover *handover, const struct handover_inputs *inputs,
                      struct monotime now)
{
    const enum handover_phase previous_phase = handover->phase;

    switch (handover->phase) {
    case HANDOVER_PREPARING:
        handle_preparing_phase(handover, inputs, now);
        break;
    case HANDOVER_FINISHING_REQUESTS:
        handle_finishing_requests_phase(handover, inputs, now);
        break;
    case HANDOVER_RELEASING_VIPS:
        handle_releasing_phase(handover, inputs, now);
        break;
    case HANDOVER_VERIFYING:
        handle_verifying_phase(handover, inputs, now);
        break;
    case HANDOVER_REVERTING:
        handle_reverting_phase(handover, inputs, now);
        break;
    case HANDOVER_DRAINING:
        handle_draining_phase(handover, inputs, now);
        break;
    case HANDOVER_NONE:
    case HANDOVER_DONE:
    case HANDOVER_FAILED:
    case HANDOVER_PHASE_COUNT:
        break;
    }
    return handover->phase != previous_phase;
}

static struct monotime next_in_flight_check_time(const struct handover *handover,
                                                 struct monotime now)
{
    const int64_t delays_ns[] = {HANDOVER_REGISTRY_STOP_DELAY_NS, HANDOVER_IN_FLIGHT_GRACE_NS};
    struct monotime next_check_at = in_flight_requests_deadline(handover);

    for (size_t i = 0; i < ARRAY_SIZE(delays_ns) && handover->syn_drop_since.ns != 0; i++) {
        const struct monotime due_at = monotime_add(handover->syn_drop_since, delays_ns[i]);

        if (!monotime_is_deadline_reached(due_at, now))
            next_check_at = monotime_min(next_check_at, due_at);
    }
    return next_check_at;
}

struct monotime handover_next_check_time(const struct handover *handover, struct monotime now)
{
    const struct monotime announcement_ends_at =
        monotime_add(handover->phase_started_at, HANDOVER_MIN_ANNOUNCEMENT_NS);
    const struct monotime prepare_deadline =
        monotime_add(handover->phase_started_at, handover->prepare_timeout_ns);

    switch (handover->phase) {
    case HANDOVER_PREPARING:
        return monotime_is_deadline_reached(announcement_ends_at, now)
                   ? prepare_deadline
                   : monotime_min(announcement_ends_at, prepare_deadline);
    case HANDOVER_FINISHING_REQUESTS:
        return next_in_flight_check_time(handover, now);
    case HANDOVER_RELEASING_VIPS:
        return monotime_add(handover->phase_started_at, HANDOVER_RELEASE_TIMEOUT_NS);
    case HANDOVER_REVERTING:
        return prepare_deadline;
    case HANDOVER_VERIFYING:
        return monotime_add(handover->phase_started_at, HANDOVER_VERIFY_TIMEOUT_NS);
    case HANDOVER_DRAINING:
        return monotime_add(handover->phase_started_at, handover->drain_timeout_ns);
    case HANDOVER_NONE:
    case HANDOVER_DONE:
    case HANDOVER_FAILED:
    case HANDOVER_PHASE_COUNT:
        break;
    }
    return MONOTIME_NEVER;
}

struct monotime handover_retry_time(const struct handover *handover)
{
    const int64_t wait_ns = duration_nth_backoff_ns(handover->revert_count, HANDOVER_RETRY_DELAY_NS,
                                                    HANDOVER_RETRY_DELAY_MAX_NS);

    return monotime_add(handover->phase_started_at, wait_ns);
}

bool handover_is_in_progress(const struct handover *handover)
{
    return handover->phase > HANDOVER_NONE && handover->phase < HANDOVER_DONE;
}

const char *handover_phase_name(enum handover_phase phase)
{
    static const char *const names[HANDOVER_PHASE_COUNT] = {
        "none", "prepares", "empties", "gives", "verifies", "returns", "drains", "done", "failed"};

    return names[phase];
}
