/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/handover.h"

#include <string.h>

#include "base/macro.h"

#define PRIORITIES 256

static const char no_other[] = "no other node is Active";

static const struct handover_peer *find(const struct handover_evidence *evidence, int node)
{
    for (size_t at = 0; at < evidence->peer_count; at++)
        if (evidence->peers[at].node == node)
            return &evidence->peers[at];
    return NULL;
}

static uint32_t bit_of(int node)
{
    return UINT32_C(1) << node;
}

static bool may_take(const struct handover *handover, const struct handover_peer *peer)
{
    return peer && (handover->is_forced ? peer->is_heard : peer->could_take);
}

/* A node with which the last hand-over failed comes behind all others. */
static int rank(const struct handover *handover, const struct handover_peer *peer)
{
    return handover->avoided & bit_of(peer->node) ? peer->priority - PRIORITIES : peer->priority;
}

static int choose(const struct handover *handover, const struct handover_evidence *evidence)
{
    const struct handover_peer *best = NULL;

    for (size_t at = 0; at < evidence->peer_count; at++) {
        const struct handover_peer *peer = &evidence->peers[at];

        if ((handover->asked != HANDOVER_ANYBODY && peer->node != handover->asked) ||
            !may_take(handover, peer) || (handover->failed & bit_of(peer->node)))
            continue;
        if (!best || rank(handover, peer) > rank(handover, best))
            best = peer;
    }
    return best ? best->node : -1;
}

int handover_choose(const struct handover_evidence *evidence, int asked)
{
    const struct handover handover = {.asked = asked};

    return choose(&handover, evidence);
}

static void enter(struct handover *handover, enum handover_phase phase, struct monotime now)
{
    handover->phase = phase;
    handover->since = now;
    if (phase == HANDOVER_FAILED && handover->successor >= 0)
        handover->failed |= bit_of(handover->successor);
    /* Given up, or taken back: it serves on. */
    handover->ends_here = handover->ends_here && phase == HANDOVER_GIVES;
}

static void fail(struct handover *handover, const char *why, struct monotime now)
{
    memcpy(handover->why, why, strlen(why) + 1);
    enter(handover, HANDOVER_FAILED, now);
}

static void fail_because(struct handover *handover, const char *what, const char *why,
                         struct monotime now)
{
    char sentence[HANDOVER_WHY_BYTES] = "";
    size_t used = strlen(what);

    memcpy(sentence, what, used);
    for (const char *at = why; at && *at && used < sizeof(sentence) - 1; at++)
        sentence[used++] = *at;
    fail(handover, sentence, now);
}

int handover_to(const struct handover *handover)
{
    return handover->successor >= 0 ? handover->successor : handover->asked;
}

/* The successor cannot take over, and no other node could. */
static void fail_unwilling(struct handover *handover, const struct handover_evidence *evidence,
                           struct monotime now)
{
    const struct handover_peer *peer = find(evidence, handover_to(handover));

    if (peer && peer->objection)
        fail_because(handover, "the successor cannot take over: ", peer->objection, now);
    else
        fail(handover, "no other node could take over", now);
}

void handover_begin(struct handover *handover, int asked, int64_t prepare_ns, int64_t drain_ns,
                    struct monotime now)
{
    const struct handover before = *handover;

    *handover = (struct handover){
        .asked = asked,
        .successor = -1,
        .begun = now,
        .prepare_ns = prepare_ns,
        .drain_ns = drain_ns,
    };
    if (before.phase == HANDOVER_FAILED) {
        handover->setbacks = before.setbacks;
        handover->avoided = before.failed != 0 ? before.failed : before.avoided;
    }
    enter(handover, HANDOVER_PREPARES, now);
}

static bool has_lasted(const struct handover *handover, int64_t span_ns, struct monotime now)
{
    return monotime_reached(monotime_add(handover->since, span_ns), now);
}

/* The successor had its time. Name the next one, which has its own; false: there is none. */
static bool name_next(struct handover *handover, const struct handover_evidence *evidence,
                      struct monotime now)
{
    if (handover->successor >= 0)
        handover->failed |= bit_of(handover->successor);
    const int next = choose(handover, evidence);
    if (next < 0)
        return false;
    handover->successor = next;
    handover->since = now;
    return true;
}

static void prepare(struct handover *handover, const struct handover_evidence *evidence,
                    struct monotime now)
{
    const struct handover_peer *peer = find(evidence, handover->successor);

    if (!evidence->is_active) {
        enter(handover, HANDOVER_VERIFIES, now);
        return;
    }
    handover->was_read = handover->was_read || evidence->read == HANDOVER_READ_GOOD;
    if (!may_take(handover, peer)) { /* none yet, or it is not what it was */
        if (!name_next(handover, evidence, now))
            fail_unwilling(handover, evidence, now);
    } else if ((peer->is_ready || handover->is_forced) &&
               has_lasted(handover, HANDOVER_NAMED_NS, now)) {
        enter(handover, handover->hold_ns > 0 ? HANDOVER_EMPTIES : HANDOVER_GIVES, now);
    } else if (has_lasted(handover, handover->prepare_ns, now) &&
               !name_next(handover, evidence, now)) {
        fail(handover, "the successor did not get ready in time", now);
    }
}

/* When the hand-over goes on although requests are still under way. */
static struct monotime patience(const struct handover *handover)
{
    return handover->held.ns == 0 ? monotime_add(handover->since, HANDOVER_HOLD_SET_NS)
                                  : monotime_add(handover->held, handover->hold_ns);
}

/* No request is under way here any more, and clients have got all answers. */
static bool has_emptied(const struct handover *handover, const struct handover_hold *hold,
                        struct monotime now)
{
    const struct monotime paused = monotime_add(handover->held, HANDOVER_PAUSE_NS);

    if (!hold->is_held || hold->is_unsent)
        return false;
    if (!hold->can_end)
        return monotime_reached(paused, now);
    /* Only a question to the kernel after the registry's end tells of its last answers. */
    return handover->emptied.ns != 0 && hold->asked.ns > handover->emptied.ns;
}

static void empty(struct handover *handover, const struct handover_evidence *evidence,
                  struct monotime now)
{
    const struct handover_hold *hold = &evidence->hold;

    if (!evidence->is_active) {
        enter(handover, HANDOVER_VERIFIES, now);
        return;
    }
    if (!may_take(handover, find(evidence, handover->successor))) {
        fail_unwilling(handover, evidence, now);
        return;
    }
    if (hold->is_held && handover->held.ns == 0)
        handover->held = now;
    if (handover->held.ns != 0 && hold->can_end &&
        monotime_reached(monotime_add(handover->held, HANDOVER_ACCEPT_NS), now))
        handover->ends_here = true;
    if (handover->ends_here && evidence->is_drained && handover->emptied.ns == 0)
        handover->emptied = now;
    if (has_emptied(handover, hold, now)) {
        enter(handover, HANDOVER_GIVES, now);
    } else if (monotime_reached(patience(handover), now)) {
        handover->is_cut = true;
        enter(handover, HANDOVER_GIVES, now);
    }
}

static void give(struct handover *handover, const struct handover_evidence *evidence,
                 struct monotime now)
{
    const struct handover_peer *peer = find(evidence, handover->successor);

    if (!evidence->is_active)
        enter(handover, HANDOVER_VERIFIES, now);
    else if (!may_take(handover, peer))
        fail_unwilling(handover, evidence, now);
    else if (has_lasted(handover, HANDOVER_GIVE_NS, now))
        fail(handover, "the successor did not take over", now);
}

static void fail_given_back(struct handover *handover, struct monotime now)
{
    handover->setbacks++;
    fail(handover, "the successor gave it back", now);
}

/*
 * If no read was answered before the hand-over, one that fails now shows nothing: it is enough that
 * another node is Active.
 */
static bool serves_there(const struct handover *handover, const struct handover_evidence *evidence)
{
    return evidence->is_other_active &&
           (!handover->was_read || evidence->read == HANDOVER_READ_GOOD);
}

/* A forced hand-over needs no read that is answered. */
static void verify(struct handover *handover, const struct handover_evidence *evidence,
                   struct monotime now)
{
    handover->is_verified = handover->was_read && serves_there(handover, evidence);
    if (evidence->is_active) {
        fail_given_back(handover, now);
    } else if (serves_there(handover, evidence) || handover->is_forced) {
        enter(handover, HANDOVER_DRAINS, now);
    } else if (has_lasted(handover, HANDOVER_VERIFY_NS, now)) {
        handover->setbacks++;
        if (evidence->is_other_active)
            fail_because(handover, "no read through the address worked: ", evidence->read_text,
                         now);
        else
            fail(handover, no_other, now);
        enter(handover, HANDOVER_RETURNS, now);
    }
}

/* This node asks for the router back, until it holds it or the successor serves after all. */
static void take_back(struct handover *handover, const struct handover_evidence *evidence,
                      struct monotime now)
{
    handover->asks_back = evidence->is_ready_here;
    if (serves_there(handover, evidence)) { /* after all, and rather than this node */
        handover->asks_back = false;
        handover->why[0] = '\0';
        enter(handover, HANDOVER_DRAINS, now);
    } else if (evidence->is_active || has_lasted(handover, handover->prepare_ns, now)) {
        handover->asks_back = false;
        enter(handover, HANDOVER_FAILED, now);
    }
}

static void drain(struct handover *handover, const struct handover_evidence *evidence,
                  struct monotime now)
{
    if (evidence->is_active)
        fail_given_back(handover, now);
    else if (evidence->is_other_active && evidence->is_drained)
        enter(handover, HANDOVER_DONE, now);
    else if (has_lasted(handover, handover->drain_ns, now))
        fail(handover,
             evidence->is_other_active ? "what served here did not end in time" : no_other, now);
}

bool handover_step(struct handover *handover, const struct handover_evidence *evidence,
                   struct monotime now)
{
    const enum handover_phase before = handover->phase;

    switch (handover->phase) {
    case HANDOVER_PREPARES:
        prepare(handover, evidence, now);
        break;
    case HANDOVER_EMPTIES:
        empty(handover, evidence, now);
        break;
    case HANDOVER_GIVES:
        give(handover, evidence, now);
        break;
    case HANDOVER_VERIFIES:
        verify(handover, evidence, now);
        break;
    case HANDOVER_RETURNS:
        take_back(handover, evidence, now);
        break;
    case HANDOVER_DRAINS:
        drain(handover, evidence, now);
        break;
    case HANDOVER_NONE:
    case HANDOVER_DONE:
    case HANDOVER_FAILED:
    case HANDOVER_PHASES:
        break;
    }
    return handover->phase != before;
}

static struct monotime next_look_at_empty(const struct handover *handover, struct monotime now)
{
    const int64_t steps[] = {HANDOVER_ACCEPT_NS, HANDOVER_PAUSE_NS};
    struct monotime next = patience(handover);

    for (size_t at = 0; at < ARRAY_SIZE(steps) && handover->held.ns != 0; at++) {
        const struct monotime due = monotime_add(handover->held, steps[at]);

        if (!monotime_reached(due, now))
            next = monotime_earlier(next, due);
    }
    return next;
}

struct monotime handover_again(const struct handover *handover, struct monotime now)
{
    const struct monotime named = monotime_add(handover->since, HANDOVER_NAMED_NS);
    const struct monotime ready = monotime_add(handover->since, handover->prepare_ns);

    switch (handover->phase) {
    case HANDOVER_PREPARES:
        return monotime_reached(named, now) ? ready : monotime_earlier(named, ready);
    case HANDOVER_EMPTIES:
        return next_look_at_empty(handover, now);
    case HANDOVER_GIVES:
        return monotime_add(handover->since, HANDOVER_GIVE_NS);
    case HANDOVER_RETURNS:
        return ready;
    case HANDOVER_VERIFIES:
        return monotime_add(handover->since, HANDOVER_VERIFY_NS);
    case HANDOVER_DRAINS:
        return monotime_add(handover->since, handover->drain_ns);
    case HANDOVER_NONE:
    case HANDOVER_DONE:
    case HANDOVER_FAILED:
    case HANDOVER_PHASES:
        break;
    }
    return MONOTIME_NEVER;
}

struct monotime handover_retry(const struct handover *handover)
{
    int64_t wait_ns = HANDOVER_RETRY_NS;

    for (unsigned at = 0; at < handover->setbacks && wait_ns < HANDOVER_RETRY_MAX_NS; at++)
        wait_ns *= 2;
    return monotime_add(handover->since, wait_ns);
}

bool handover_is_under_way(const struct handover *handover)
{
    return handover->phase > HANDOVER_NONE && handover->phase < HANDOVER_DONE;
}

const char *handover_phase_name(enum handover_phase phase)
{
    static const char *const names[HANDOVER_PHASES] = {
        "none", "prepares", "empties", "gives", "verifies", "returns", "drains", "done", "failed"};

    return names[phase];
}
