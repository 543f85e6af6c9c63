/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/breaker.h"

#include <string.h>

#include "base/macro.h"

/*
 * how long a storage peer whose host is heard may take to answer.
 *
 * Pure. A frozen process and a busy one look the same for a while: connections are made, and nobody
 * answers. Where any peer has been slow of late all of them are likely to be, and get several times
 * as long as the slowest took; where all answer at once answer_timeout is long enough.
 */

#define WINDOW_NS (10 * NS_PER_S)
/* So many times what the slowest took, but no more than so many times answer_timeout. */
#define SLOW_FACTOR  8
#define PATIENCE_MAX 6

void breaker_patience_note(struct breaker_patience *patience, int64_t answer_ns,
                           struct monotime now)
{
    const int64_t age_ns = monotime_since(patience->window, now);

    if (age_ns >= WINDOW_NS) {
        patience->slow_before_ns = age_ns >= 2 * WINDOW_NS ? 0 : patience->slow_ns;
        patience->slow_ns = 0;
        patience->window = now;
    }
    patience->slow_ns = MAX(patience->slow_ns, answer_ns);
}

int64_t breaker_patience_slow_ns(const struct breaker_patience *patience)
{
    return MAX(patience->slow_ns, patience->slow_before_ns);
}

/* After how long without answer a peer is cut off although its host is heard. */
static int64_t breaker_patience_ns(const struct breaker_evidence *evidence)
{
    const int64_t least_ns = evidence->params.answer_timeout_ns;
    int64_t slow_ns = 0;

    for (size_t at = 0; at < evidence->peer_count; at++)
        if (!evidence->peers[at].is_excluded)
            slow_ns = MAX(slow_ns, evidence->peers[at].slow_ns);
    if (slow_ns >= least_ns * PATIENCE_MAX / SLOW_FACTOR)
        return least_ns * PATIENCE_MAX;
    return MAX(least_ns, slow_ns * SLOW_FACTOR);
}

/* The circuit breaker. */

/* Judged so often while all is quiet, so that standing still is seen. */
#define PULSE_NS       (250 * NS_PER_MS)
#define PULSE_DOUBT_NS (25 * NS_PER_MS)
/*
 * A link that is back when the silence is long enough answers within that. Asked twice, for clocks
 * differ: half of it later a link is back that was away for that much longer.
 */
#define LAST_NS   (10 * NS_PER_MS)
#define URGENT_NS (5 * NS_PER_S)
/* A second connection, begun so soon after the first, tells loss from silence. */
#define TRIES_MIN 2
/* Answers of that many intervals forbid to open. */
#define VETO_INTERVALS  2
#define BARRED_FIRST_NS (1 * NS_PER_S)
#define BARRED_MAX_NS   (60 * NS_PER_S)
/* A peer that has been closed for so long begins with the first wait again. */
#define FORGET_NS (120 * NS_PER_S)
/* It answers for so long before it is trusted as before. */
#define TRUST_INTERVALS 1

static const char *const state_names[BREAKER_STATES] = {
    [BREAKER_CLOSED] = "closed",
    [BREAKER_OPEN] = "open",
    [BREAKER_HALF_OPEN] = "half-open",
};

static const char *const reason_names[BREAKER_REASONS] = {
    [BREAKER_REASON_NONE] = "none",          [BREAKER_REASON_HOST] = "host-silent",
    [BREAKER_REASON_FROZEN] = "host-frozen", [BREAKER_REASON_NO_ANSWER] = "no-answer",
    [BREAKER_REASON_EARLY] = "early",        [BREAKER_REASON_EXCLUDED] = "this-host",
    [BREAKER_REASON_ALONE] = "alone",        [BREAKER_REASON_LIMIT] = "limit",
    [BREAKER_REASON_BACKOFF] = "backoff",    [BREAKER_REASON_OFF] = "off",
};

const char *breaker_state_name(enum breaker_state state)
{
    return state < BREAKER_STATES ? state_names[state] : "unknown";
}

const char *breaker_reason_name(enum breaker_reason reason)
{
    return reason < BREAKER_REASONS ? reason_names[reason] : "unknown";
}

unsigned breaker_limit(const struct breaker_params *params)
{
    if (params->drives_per_node == 0 || params->drives_per_set == 0 || params->read_quorum == 0)
        return MIN(params->max_open, 1);
    if (params->drives_per_set <= params->read_quorum)
        return 0;
    const unsigned spare = (params->drives_per_set - params->read_quorum) / params->drives_per_node;
    return MIN(spare, params->max_open);
}

/*
 * How long the peer has not answered; 0: it answered the last probe. Time in which this process
 * stood still is left out, for it could not have heard an answer.
 */
static int64_t waited_ns(const struct breaker *breaker, const struct breaker_evidence *evidence,
                         size_t at, struct monotime now)
{
    const struct breaker_memory *memory = &breaker->peers[at];
    const struct monotime asked = evidence->peers[at].asked;

    if (asked.ns == 0)
        return 0;
    const int64_t waited =
        monotime_since(asked, now) - (asked.ns == memory->asked.ns ? memory->missing_ns : 0);
    return waited > 0 ? waited : 0;
}

static bool is_refusing(const struct breaker_peer *peer)
{
    return peer->refused.ns > peer->answered.ns;
}

static bool is_silent(const struct breaker *breaker, const struct breaker_evidence *evidence,
                      size_t at, struct monotime now)
{
    return waited_ns(breaker, evidence, at, now) >= evidence->params.connect_timeout_ns;
}

/* Not even a connection is made. A busy peer makes them, and answers late. */
static bool is_dark(const struct breaker *breaker, const struct breaker_evidence *evidence,
                    size_t at, struct monotime now)
{
    return evidence->peers[at].connected.ns == 0 && is_silent(breaker, evidence, at, now);
}

/* Whether the peer has just now said anything to a probe begun no earlier than `since`. */
static bool has_spoken(const struct breaker_peer *peer, struct monotime since)
{
    return (peer->answered.ns != 0 && peer->answered_begun.ns >= since.ns) ||
           (peer->refused.ns != 0 && peer->refused_begun.ns >= since.ns);
}

static struct monotime spoken_at(const struct breaker_peer *peer)
{
    return monotime_later(peer->answered, peer->refused);
}

/*
 * Another peer has answered a probe that was begun after the silence, so network and node work. If
 * this node's own link is cut, all peers fall silent together, though not all are missed at once.
 */
static bool is_witnessed(const struct breaker_evidence *evidence, size_t at, struct monotime now)
{
    const struct breaker_peer *peer = &evidence->peers[at];
    struct monotime since = peer->asked;

    if (peer->host == BREAKER_HOST_SILENT && peer->missed.ns > since.ns)
        since = peer->missed;
    for (size_t other = 0; other < evidence->peer_count; other++)
        if (other != at && !evidence->peers[other].is_excluded &&
            has_spoken(&evidence->peers[other], since) &&
            monotime_since(spoken_at(&evidence->peers[other]), now) <
                VETO_INTERVALS * evidence->params.interval_ns)
            return true;
    return false;
}

/*
 * Until when neither its host nor a probe of ours must have got through; NEVER: the host is not
 * silent. One whose regha is gone was missed long ago, and says nothing about the network of today.
 *
 * A link that went away at `cut` for `silence_ns` at most opens nothing. All that was due before
 * `cut` has come, and what is missing first was due at `missed`: so cut <= missed. The link is back
 * at cut + silence_ns <= missed + silence_ns = end, and connections begun at the end, and half of
 * LAST_NS later, are made if the host lives. They decide, LAST_NS after the end. So a dead host is
 * cut off silence_ns + LAST_NS after the first of its frames and adverts that was due and did not
 * come; nothing earlier would be safe. An Active has one due every half advert interval.
 */
static struct monotime silence_end(const struct breaker_params *params,
                                   const struct breaker_peer *peer, int64_t waited,
                                   struct monotime now)
{
    const int64_t missed = monotime_since(peer->missed, now);

    if (peer->host != BREAKER_HOST_SILENT || peer->missed.ns == 0)
        return MONOTIME_NEVER;
    return monotime_add(now, params->silence_ns -
                                 (missed - waited <= params->doubt_interval_ns ? missed : waited));
}

static int64_t shorter(int64_t span_ns, struct monotime since, struct monotime now)
{
    const int64_t other_ns = monotime_since(since, now);

    return since.ns != 0 && span_ns > other_ns ? other_ns : span_ns;
}

/* While all peers were silent this node may have been cut off: silence counts after that. */
static int64_t counted_ns(const struct breaker *breaker, const struct breaker_evidence *evidence,
                          size_t at, struct monotime now)
{
    return shorter(waited_ns(breaker, evidence, at, now), breaker->blind, now);
}

/* Connections begun at the end of the silence, and LAST_NS / 2 later, have had their time. */
static bool is_last_asked(const struct breaker *breaker, const struct breaker_peer *peer,
                          struct monotime end, struct monotime now)
{
    return monotime_reached(monotime_add(end, LAST_NS / 2), peer->begun) &&
           monotime_reached(breaker->fence, peer->begun) &&
           monotime_since(peer->begun, now) >= LAST_NS / 2;
}

/*
 * The same where its host is silent as well. If this process stood still, regha-vrrp may have, too,
 * and not have read frames that came: silence counts from then on only.
 */
static int64_t counted_fast_ns(const struct breaker *breaker,
                               const struct breaker_evidence *evidence, size_t at,
                               struct monotime now)
{
    return shorter(counted_ns(breaker, evidence, at, now), breaker->fence, now);
}

/* Its host is silent, and so is it. */
static bool is_dead(const struct breaker *breaker, const struct breaker_evidence *evidence,
                    size_t at, struct monotime now)
{
    const struct breaker_params *params = &evidence->params;
    const struct breaker_peer *peer = &evidence->peers[at];
    const int64_t waited = counted_fast_ns(breaker, evidence, at, now);

    if (waited < params->connect_timeout_ns ||
        !is_last_asked(breaker, peer, silence_end(params, peer, waited, now), now))
        return false;
    /* One that has come back this moment connects at once, and answers a little later. */
    return peer->connected.ns == 0 || shorter(monotime_since(peer->connected, now), breaker->fence,
                                              now) >= 2 * params->connect_timeout_ns;
}

/* Why the peer counts as silent, REASON_EARLY as long as it does not, or NONE: it answers. */
static enum breaker_reason weigh(const struct breaker *breaker,
                                 const struct breaker_evidence *evidence, size_t at,
                                 struct monotime now)
{
    const struct breaker_params *params = &evidence->params;
    const struct breaker_peer *peer = &evidence->peers[at];
    const int64_t waited = counted_ns(breaker, evidence, at, now);
    const int64_t answered = monotime_since(peer->answered, now);
    const bool is_known = peer->answered.ns != 0;

    if (!is_silent(breaker, evidence, at, now))
        return BREAKER_REASON_NONE;
    if (waited < params->connect_timeout_ns)
        return BREAKER_REASON_EARLY;
    if (peer->asked_count < TRIES_MIN ||
        monotime_since(peer->asked_two, now) < params->connect_timeout_ns / 2)
        return BREAKER_REASON_EARLY;
    if ((!is_known || answered >= VETO_INTERVALS * params->doubt_interval_ns) &&
        is_dead(breaker, evidence, at, now))
        return peer->connected.ns == 0 ? BREAKER_REASON_HOST : BREAKER_REASON_FROZEN;
    if (waited >= breaker_patience_ns(evidence) &&
        (!is_known || answered >= VETO_INTERVALS * params->interval_ns))
        return BREAKER_REASON_NO_ANSWER;
    return BREAKER_REASON_EARLY;
}

static bool is_hung(const struct breaker *breaker, const struct breaker_evidence *evidence,
                    size_t at, struct monotime now)
{
    return waited_ns(breaker, evidence, at, now) >= evidence->params.answer_timeout_ns;
}

/* Others that the store has to do without, or may have to. */
static unsigned count_lost(const struct breaker *breaker, const struct breaker_evidence *evidence,
                           size_t at, struct monotime now)
{
    unsigned lost = 0;

    for (size_t other = 0; other < evidence->peer_count; other++) {
        const struct breaker_peer *peer = &evidence->peers[other];
        if (other == at || peer->is_excluded)
            continue;
        lost += breaker->peers[other].state == BREAKER_OPEN || is_refusing(peer) ||
                is_dark(breaker, evidence, other, now) || is_hung(breaker, evidence, other, now) ||
                (peer->host == BREAKER_HOST_SILENT && is_silent(breaker, evidence, other, now));
    }
    return lost;
}

/* The same for one that is open already: what is only slow to answer does not close it. */
static unsigned count_gone(const struct breaker *breaker, const struct breaker_evidence *evidence,
                           size_t at, struct monotime now)
{
    unsigned gone = 0;

    for (size_t other = 0; other < evidence->peer_count; other++)
        gone += other != at && !evidence->peers[other].is_excluded &&
                (breaker->peers[other].state == BREAKER_OPEN ||
                 is_refusing(&evidence->peers[other]) || is_hung(breaker, evidence, other, now));
    return gone;
}

static enum breaker_reason allow(const struct breaker *breaker,
                                 const struct breaker_evidence *evidence, size_t at,
                                 struct monotime now)
{
    const enum breaker_reason why = weigh(breaker, evidence, at, now);
    const struct breaker_memory *memory = &breaker->peers[at];

    if (why == BREAKER_REASON_NONE || why == BREAKER_REASON_EARLY)
        return why;
    if (evidence->peers[at].is_excluded)
        return BREAKER_REASON_EXCLUDED;
    if (evidence->is_off)
        return BREAKER_REASON_OFF;
    if (!is_witnessed(evidence, at, now))
        return BREAKER_REASON_ALONE;
    if (evidence->peers[at].asked.ns < memory->renewed.ns || !monotime_reached(memory->barred, now))
        return BREAKER_REASON_BACKOFF;
    if (count_lost(breaker, evidence, at, now) + 1 > breaker_limit(&evidence->params))
        return BREAKER_REASON_LIMIT;
    return why;
}

static void become(struct breaker_memory *memory, enum breaker_state state, struct monotime now)
{
    memory->state = state;
    memory->since = now;
}

static void become_open(struct breaker_memory *memory, enum breaker_reason reason,
                        struct monotime now)
{
    if (monotime_since(memory->since, now) >= FORGET_NS)
        memory->streak = 0;
    memory->streak++;
    memory->opened[reason]++;
    become(memory, BREAKER_OPEN, now);
}

/* 1, 2, 4 ... 60 s. */
static int64_t barred_ns(unsigned streak)
{
    int64_t span_ns = BARRED_FIRST_NS;

    for (unsigned count = 1; count < streak && span_ns < BARRED_MAX_NS; count++)
        span_ns *= 2;
    return MIN(span_ns, BARRED_MAX_NS);
}

/* The peer is no longer cut off, and a failure that began before this does not open it again. */
static void let_go(struct breaker_memory *memory, enum breaker_state state, struct monotime now)
{
    become(memory, state, now);
    memory->renewed = now;
    memory->barred = monotime_add(now, barred_ns(memory->streak));
}

static enum breaker_reason judge_closed(struct breaker *breaker,
                                        const struct breaker_evidence *evidence, size_t at,
                                        struct monotime now)
{
    struct breaker_memory *memory = &breaker->peers[at];
    const enum breaker_reason why = allow(breaker, evidence, at, now);

    if (why >= BREAKER_REASON_HOST && why <= BREAKER_REASON_NO_ANSWER)
        become_open(memory, why, now);
    else if (memory->state == BREAKER_HALF_OPEN && why == BREAKER_REASON_NONE &&
             monotime_since(memory->since, now) >= TRUST_INTERVALS * evidence->params.interval_ns &&
             evidence->peers[at].asked.ns == 0)
        become(memory, BREAKER_CLOSED, now);
    return why;
}

static enum breaker_reason judge_open(struct breaker *breaker,
                                      const struct breaker_evidence *evidence, size_t at,
                                      struct monotime now)
{
    struct breaker_memory *memory = &breaker->peers[at];
    const struct breaker_peer *peer = &evidence->peers[at];

    if (peer->is_excluded || evidence->is_off) {
        let_go(memory, BREAKER_CLOSED, now);
        return peer->is_excluded ? BREAKER_REASON_EXCLUDED : BREAKER_REASON_OFF;
    }
    if (has_spoken(peer, memory->since)) {
        let_go(memory, BREAKER_HALF_OPEN, now);
        return BREAKER_REASON_NONE;
    }
    if (count_gone(breaker, evidence, at, now) + 1 > breaker_limit(&evidence->params)) {
        let_go(memory, BREAKER_CLOSED, now);
        return BREAKER_REASON_LIMIT;
    }
    return weigh(breaker, evidence, at, now);
}

static bool is_blind(const struct breaker *breaker, const struct breaker_evidence *evidence,
                     struct monotime now)
{
    bool is_any_dark = false;

    for (size_t at = 0; at < evidence->peer_count; at++) {
        if (evidence->peers[at].is_excluded)
            continue;
        if (!is_dark(breaker, evidence, at, now))
            return false;
        is_any_dark = true;
    }
    return is_any_dark;
}

/* Count the time since the first open question in which no answer could have been heard. */
static void count_missing(struct breaker_memory *memory, struct monotime asked, int64_t span_ns)
{
    if (memory->asked.ns != asked.ns)
        memory->missing_ns = 0;
    memory->asked = asked;
    memory->missing_ns += span_ns;
}

/*
 * This process stood still, so silence in that time may be its own. If it took long enough, the
 * kernel has ended the rules of the open peers.
 */
static bool notice_standstill(struct breaker *breaker, const struct breaker_evidence *evidence,
                              size_t count, struct monotime now)
{
    const bool has_stood_still =
        breaker->judged.ns != 0 && monotime_since(breaker->again, now) >= BREAKER_LATE_NS;
    const int64_t span_ns = has_stood_still ? monotime_since(breaker->judged, now) : 0;

    if (has_stood_still)
        breaker->fence = now;
    for (size_t at = 0; at < count; at++) {
        count_missing(&breaker->peers[at], evidence->peers[at].asked, span_ns);
        if (span_ns >= BREAKER_LIFE_NS && breaker->peers[at].state == BREAKER_OPEN)
            become(&breaker->peers[at], BREAKER_CLOSED, now);
    }
    return has_stood_still;
}

static struct monotime next_of(struct monotime next, struct monotime at, struct monotime now)
{
    return monotime_reached(at, now) ? next : monotime_earlier(next, at);
}

/* The pulse may miss the instants that decide: returns when to judge again. */
static struct monotime plan(const struct breaker *breaker, const struct breaker_evidence *evidence,
                            size_t at, struct breaker_peer_verdict *verdict, struct monotime now)
{
    const struct breaker_params *params = &evidence->params;
    const struct breaker_peer *peer = &evidence->peers[at];
    const int64_t waited = counted_ns(breaker, evidence, at, now);
    const struct monotime end =
        silence_end(params, peer, counted_fast_ns(breaker, evidence, at, now), now);
    struct monotime next = next_of(MONOTIME_NEVER, end, now);

    if (verdict->state == BREAKER_OPEN || verdict->reason != BREAKER_REASON_EARLY)
        return next;
    next = next_of(next, monotime_add(now, breaker_patience_ns(evidence) - waited), now);
    if (!monotime_reached(end, now))
        return next;
    const struct monotime last = monotime_add(end, LAST_NS / 2);
    verdict->ask_now = !monotime_reached(monotime_reached(last, now) ? last : end, peer->begun);
    const struct monotime asked = verdict->ask_now ? now : peer->begun;
    next =
        next_of(next, monotime_reached(last, asked) ? monotime_add(asked, LAST_NS / 2) : last, now);
    return peer->connected.ns == 0
               ? next
               : next_of(next, monotime_add(peer->connected, 2 * params->connect_timeout_ns), now);
}

static void judge_peer(struct breaker *breaker, const struct breaker_evidence *evidence, size_t at,
                       struct breaker_verdict *verdict, struct monotime now)
{
    struct breaker_memory *memory = &breaker->peers[at];
    struct breaker_peer_verdict *peer = &verdict->peers[at];

    peer->reason = memory->state == BREAKER_OPEN ? judge_open(breaker, evidence, at, now)
                                                 : judge_closed(breaker, evidence, at, now);
    peer->state = memory->state;
    peer->is_doubted = memory->state != BREAKER_CLOSED || peer->reason != BREAKER_REASON_NONE ||
                       (evidence->peers[at].missed.ns != 0 &&
                        evidence->peers[at].answered.ns < evidence->peers[at].missed.ns);
    verdict->open_count += memory->state == BREAKER_OPEN;
    verdict->is_urgent |= memory->state != BREAKER_OPEN && peer->is_doubted &&
                          monotime_since(evidence->peers[at].asked, now) < URGENT_NS;
    verdict->is_doubted |= peer->is_doubted && !evidence->peers[at].is_excluded;
    verdict->again = monotime_earlier(verdict->again, plan(breaker, evidence, at, peer, now));
}

struct breaker_verdict breaker_judge(struct breaker *breaker,
                                     const struct breaker_evidence *evidence, struct monotime now)
{
    const size_t count = MIN(evidence->peer_count, BREAKER_PEERS);
    enum breaker_state before[BREAKER_PEERS];
    struct breaker_verdict verdict;

    memset(&verdict, 0, sizeof(verdict));
    for (size_t at = 0; at < count; at++)
        before[at] = breaker->peers[at].state;
    verdict.has_stood_still = notice_standstill(breaker, evidence, count, now);
    if (is_blind(breaker, evidence, now))
        breaker->blind = now;
    verdict.limit = breaker_limit(&evidence->params);
    verdict.again = MONOTIME_NEVER;
    /* The open ones first: one that is closed makes room for another one to be opened. */
    for (size_t at = 0; at < count; at++)
        if (breaker->peers[at].state == BREAKER_OPEN)
            judge_peer(breaker, evidence, at, &verdict, now);
        else
            verdict.peers[at].state = BREAKER_STATES; /* its turn comes */
    for (size_t at = 0; at < count; at++)
        if (verdict.peers[at].state == BREAKER_STATES)
            judge_peer(breaker, evidence, at, &verdict, now);
    for (size_t at = 0; at < count; at++)
        verdict.peers[at].has_changed = before[at] != breaker->peers[at].state;
    breaker->judged = now;
    breaker->again = monotime_earlier(
        verdict.again, monotime_add(now, verdict.is_urgent ? PULSE_DOUBT_NS : PULSE_NS));
    verdict.again = breaker->again;
    return verdict;
}

void breaker_move(struct breaker *breaker, const size_t *former, size_t count)
{
    struct breaker_memory moved[BREAKER_PEERS];

    memset(moved, 0, sizeof(moved));
    for (size_t at = 0; at < count && at < BREAKER_PEERS; at++)
        if (former[at] < BREAKER_PEERS)
            moved[at] = breaker->peers[former[at]];
    memcpy(breaker->peers, moved, sizeof(moved));
}
