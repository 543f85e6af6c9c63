/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/handover.h"

#include <string.h>

#include "base/macro.h"

#define PRIORITIES 256

static const char no_active_message[] = "no other node is Active";

static const struct handover_peer *find_peer(const struct handover_evidence *evidence, int node)
{
    for (size_t i = 0; i < evidence->peer_count; i++)
        if (evidence->peers[i].node == node)
            return &evidence->peers[i];
    return NULL;
}

static uint32_t node_bit(int node)
{
    return UINT32_C(1) << node;
}

static bool is_eligible(const struct handover *handover, const struct handover_peer *peer)
{
    return peer && (handover->is_forced ? peer->is_available : peer->can_take_over);
}

/*
 * Ranks a candidate by priority. A node that failed in the previous handover ranks below all
 * others.
 */
static int rank_peer(const struct handover *handover, const struct handover_peer *peer)
{
    return handover->avoided_nodes & node_bit(peer->node) ? peer->priority - PRIORITIES
                                                          : peer->priority;
}

static int choose_successor(const struct handover *handover,
                            const struct handover_evidence *evidence)
{
    const struct handover_peer *best = NULL;

    for (size_t i = 0; i < evidence->peer_count; i++) {
        const struct handover_peer *peer = &evidence->peers[i];

        if ((handover->target != HANDOVER_ANY_NODE && peer->node != handover->target) ||
            !is_eligible(handover, peer) || (handover->failed_nodes & node_bit(peer->node)))
            continue;
        if (!best || rank_peer(handover, peer) > rank_peer(handover, best))
            best = peer;
    }
    return best ? best->node : -1;
}

int handover_choose(const struct handover_evidence *evidence, int target)
{
    const struct handover handover = {.target = target};

    return choose_successor(&handover, evidence);
}

static void enter_phase(struct handover *handover, enum handover_phase phase, struct monotime now)
{
    handover->phase = phase;
    handover->since = now;
    if (phase == HANDOVER_FAILED && handover->successor >= 0)
        handover->failed_nodes |= node_bit(handover->successor);
    /* If the handover is aborted or reverted, the local registries keep serving. */
    handover->stop_local = handover->stop_local && phase == HANDOVER_RELEASING;
}

static void fail_handover(struct handover *handover, const char *reason, struct monotime now)
{
    memcpy(handover->failure_reason, reason, strlen(reason) + 1);
    enter_phase(handover, HANDOVER_FAILED, now);
}

static void fail_with_detail(struct handover *handover, const char *prefix, const char *detail,
                             struct monotime now)
{
    char message[HANDOVER_REASON_BYTES] = "";
    size_t used = strlen(prefix);

    memcpy(message, prefix, used);
    for (const char *next = detail; next && *next && used < sizeof(message) - 1; next++)
        message[used++] = *next;
    fail_handover(handover, message, now);
}

int handover_destination(const struct handover *handover)
{
    return handover->successor >= 0 ? handover->successor : handover->target;
}

/* Fails the handover because neither the successor nor any other node can take over. */
static void fail_no_candidate(struct handover *handover, const struct handover_evidence *evidence,
                              struct monotime now)
{
    const struct handover_peer *peer = find_peer(evidence, handover_destination(handover));

    if (peer && peer->blocked_reason)
        fail_with_detail(handover, "the successor cannot take over: ", peer->blocked_reason, now);
    else
        fail_handover(handover, "no other node could take over", now);
}

void handover_begin(struct handover *handover, int target, int64_t prepare_ns, int64_t drain_ns,
                    struct monotime now)
{
    const struct handover before = *handover;

    *handover = (struct handover){
        .target = target,
        .successor = -1,
        .started_at = now,
        .prepare_ns = prepare_ns,
        .drain_ns = drain_ns,
    };
    if (before.phase == HANDOVER_FAILED) {
        handover->revert_count = before.revert_count;
        handover->avoided_nodes =
            before.failed_nodes != 0 ? before.failed_nodes : before.avoided_nodes;
    }
    enter_phase(handover, HANDOVER_PREPARING, now);
}

static bool phase_has_lasted(const struct handover *handover, int64_t duration_ns,
                             struct monotime now)
{
    return monotime_reached(monotime_add(handover->since, duration_ns), now);
}

/*
 * Gives up on the current successor and announces the next one, with a fresh timeout. Returns false
 * if no candidate is left.
 */
static bool try_next_successor(struct handover *handover, const struct handover_evidence *evidence,
                               struct monotime now)
{
    if (handover->successor >= 0)
        handover->failed_nodes |= node_bit(handover->successor);
    const int next = choose_successor(handover, evidence);
    if (next < 0)
        return false;
    handover->successor = next;
    handover->since = now;
    return true;
}

static void step_preparing(struct handover *handover, const struct handover_evidence *evidence,
                           struct monotime now)
{
    const struct handover_peer *peer = find_peer(evidence, handover->successor);

    if (!evidence->is_active) {
        enter_phase(handover, HANDOVER_VERIFYING, now);
        return;
    }
    handover->was_readable = handover->was_readable || evidence->read == HANDOVER_READ_GOOD;
    if (!is_eligible(handover, peer)) { /* No successor chosen yet, or it is no longer eligible. */
        if (!try_next_successor(handover, evidence, now))
            fail_no_candidate(handover, evidence, now);
    } else if ((peer->is_ready || handover->is_forced) &&
               phase_has_lasted(handover, HANDOVER_ANNOUNCE_NS, now)) {
        enter_phase(handover, handover->hold_ns > 0 ? HANDOVER_QUIESCING : HANDOVER_RELEASING, now);
    } else if (phase_has_lasted(handover, handover->prepare_ns, now) &&
               !try_next_successor(handover, evidence, now)) {
        fail_handover(handover, "the successor did not get ready in time", now);
    }
}

/* Returns when the handover proceeds even if requests are still in flight. */
static struct monotime quiesce_deadline(const struct handover *handover)
{
    return handover->held_since.ns == 0 ? monotime_add(handover->since, HANDOVER_HOLD_SET_NS)
                                        : monotime_add(handover->held_since, handover->hold_ns);
}

/* Whether no request is in flight here any more and clients have received all responses. */
static bool has_quiesced(const struct handover *handover, const struct handover_hold *hold,
                         struct monotime now)
{
    const struct monotime paused = monotime_add(handover->held_since, HANDOVER_PAUSE_NS);

    if (!hold->is_held || hold->has_unsent_data)
        return false;
    if (!hold->stops_gracefully)
        return monotime_reached(paused, now);
    /* Only a kernel query made after the registry exited covers its last responses. */
    return handover->quiesced_since.ns != 0 && hold->queried_at.ns > handover->quiesced_since.ns;
}

static void step_quiescing(struct handover *handover, const struct handover_evidence *evidence,
                           struct monotime now)
{
    const struct handover_hold *hold = &evidence->hold;

    if (!evidence->is_active) {
        enter_phase(handover, HANDOVER_VERIFYING, now);
        return;
    }
    if (!is_eligible(handover, find_peer(evidence, handover->successor))) {
        fail_no_candidate(handover, evidence, now);
        return;
    }
    if (hold->is_held && handover->held_since.ns == 0)
        handover->held_since = now;
    if (handover->held_since.ns != 0 && hold->stops_gracefully &&
        monotime_reached(monotime_add(handover->held_since, HANDOVER_ACCEPT_NS), now))
        handover->stop_local = true;
    if (handover->stop_local && evidence->is_drained && handover->quiesced_since.ns == 0)
        handover->quiesced_since = now;
    if (has_quiesced(handover, hold, now)) {
        enter_phase(handover, HANDOVER_RELEASING, now);
    } else if (monotime_reached(quiesce_deadline(handover), now)) {
        handover->was_interrupted = true;
        enter_phase(handover, HANDOVER_RELEASING, now);
    }
}

static void step_releasing(struct handover *handover, const struct handover_evidence *evidence,
                           struct monotime now)
{
    const struct handover_peer *peer = find_peer(evidence, handover->successor);

    if (!evidence->is_active)
        enter_phase(handover, HANDOVER_VERIFYING, now);
    else if (!is_eligible(handover, peer))
        fail_no_candidate(handover, evidence, now);
    else if (phase_has_lasted(handover, HANDOVER_RELEASE_NS, now))
        fail_handover(handover, "the successor did not take over", now);
}

static void fail_given_back(struct handover *handover, struct monotime now)
{
    handover->revert_count++;
    fail_handover(handover, "the successor gave it back", now);
}

/*
 * Whether the successor serves. If the test read already failed before the handover, a failure now
 * proves nothing, so it suffices that another node is Active.
 */
static bool successor_serves(const struct handover *handover,
                             const struct handover_evidence *evidence)
{
    return evidence->is_other_active &&
           (!handover->was_readable || evidence->read == HANDOVER_READ_GOOD);
}

/* A forced handover does not require a successful test read. */
static void step_verifying(struct handover *handover, const struct handover_evidence *evidence,
                           struct monotime now)
{
    handover->is_verified = handover->was_readable && successor_serves(handover, evidence);
    if (evidence->is_active) {
        fail_given_back(handover, now);
    } else if (successor_serves(handover, evidence) || handover->is_forced) {
        enter_phase(handover, HANDOVER_DRAINING, now);
    } else if (phase_has_lasted(handover, HANDOVER_VERIFY_NS, now)) {
        handover->revert_count++;
        if (evidence->is_other_active)
            fail_with_detail(handover, "no read through the address worked: ", evidence->read_text,
                             now);
        else
            fail_handover(handover, no_active_message, now);
        enter_phase(handover, HANDOVER_REVERTING, now);
    }
}

/* Requests the router back until this node is Active again or the successor starts to serve. */
static void step_reverting(struct handover *handover, const struct handover_evidence *evidence,
                           struct monotime now)
{
    handover->requests_return = evidence->is_ready_here;
    /* The successor serves after all, so leave the router there. */
    if (successor_serves(handover, evidence)) {
        handover->requests_return = false;
        handover->failure_reason[0] = '\0';
        enter_phase(handover, HANDOVER_DRAINING, now);
    } else if (evidence->is_active || phase_has_lasted(handover, handover->prepare_ns, now)) {
        handover->requests_return = false;
        enter_phase(handover, HANDOVER_FAILED, now);
    }
}

static void step_draining(struct handover *handover, const struct handover_evidence *evidence,
                          struct monotime now)
{
    if (evidence->is_active)
        fail_given_back(handover, now);
    else if (evidence->is_other_active && evidence->is_drained)
        enter_phase(handover, HANDOVER_DONE, now);
    else if (phase_has_lasted(handover, handover->drain_ns, now))
        fail_handover(handover,
                      evidence->is_other_active ? "what served here did not end in time"
                                                : no_active_message,
                      now);
}

bool handover_step(struct handover *handover, const struct handover_evidence *evidence,
                   struct monotime now)
{
    const enum handover_phase before = handover->phase;

    switch (handover->phase) {
    case HANDOVER_PREPARING:
        step_preparing(handover, evidence, now);
        break;
    case HANDOVER_QUIESCING:
        step_quiescing(handover, evidence, now);
        break;
    case HANDOVER_RELEASING:
        step_releasing(handover, evidence, now);
        break;
    case HANDOVER_VERIFYING:
        step_verifying(handover, evidence, now);
        break;
    case HANDOVER_REVERTING:
        step_reverting(handover, evidence, now);
        break;
    case HANDOVER_DRAINING:
        step_draining(handover, evidence, now);
        break;
    case HANDOVER_NONE:
    case HANDOVER_DONE:
    case HANDOVER_FAILED:
    case HANDOVER_PHASES:
        break;
    }
    return handover->phase != before;
}

static struct monotime next_quiesce_check(const struct handover *handover, struct monotime now)
{
    const int64_t steps[] = {HANDOVER_ACCEPT_NS, HANDOVER_PAUSE_NS};
    struct monotime next = quiesce_deadline(handover);

    for (size_t i = 0; i < ARRAY_SIZE(steps) && handover->held_since.ns != 0; i++) {
        const struct monotime due = monotime_add(handover->held_since, steps[i]);

        if (!monotime_reached(due, now))
            next = monotime_earlier(next, due);
    }
    return next;
}

struct monotime handover_next_check(const struct handover *handover, struct monotime now)
{
    const struct monotime announced = monotime_add(handover->since, HANDOVER_ANNOUNCE_NS);
    const struct monotime ready = monotime_add(handover->since, handover->prepare_ns);

    switch (handover->phase) {
    case HANDOVER_PREPARING:
        return monotime_reached(announced, now) ? ready : monotime_earlier(announced, ready);
    case HANDOVER_QUIESCING:
        return next_quiesce_check(handover, now);
    case HANDOVER_RELEASING:
        return monotime_add(handover->since, HANDOVER_RELEASE_NS);
    case HANDOVER_REVERTING:
        return ready;
    case HANDOVER_VERIFYING:
        return monotime_add(handover->since, HANDOVER_VERIFY_NS);
    case HANDOVER_DRAINING:
        return monotime_add(handover->since, handover->drain_ns);
    case HANDOVER_NONE:
    case HANDOVER_DONE:
    case HANDOVER_FAILED:
    case HANDOVER_PHASES:
        break;
    }
    return MONOTIME_NEVER;
}

struct monotime handover_retry_time(const struct handover *handover)
{
    int64_t wait_ns = HANDOVER_RETRY_NS;

    for (unsigned i = 0; i < handover->revert_count && wait_ns < HANDOVER_RETRY_MAX_NS; i++)
        wait_ns *= 2;
    return monotime_add(handover->since, wait_ns);
}

bool handover_is_in_progress(const struct handover *handover)
{
    return handover->phase > HANDOVER_NONE && handover->phase < HANDOVER_DONE;
}

const char *handover_phase_name(enum handover_phase phase)
{
    static const char *const names[HANDOVER_PHASES] = {
        "none", "prepares", "empties", "gives", "verifies", "returns", "drains", "done", "failed"};

    return names[phase];
}
