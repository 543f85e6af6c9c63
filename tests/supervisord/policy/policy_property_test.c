/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Three nodes under random evidence: what the policy promises holds in each stream of it.
 *
 * A stream is a list of steps, made by a generator from its number, so that each can be had again.
 * The election is what vrrp/fsm does with priorities, in a few lines. A stream that breaks a promise
 * is cut down to the steps that are needed for it, and printed. Which rows of the model were reached
 * is counted: a generator that misses one proves nothing of it. With an argument: so many streams.
 */
#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/policy/breaker.h"
#include "supervisord/policy/role.h"
#include "supervisord/policy/role_store.h"

#define NODES 3
#define STEPS 24
#ifdef __SANITIZE_ADDRESS__
#define STREAMS 10000 /* they take five times as long */
#else
#define STREAMS 100000
#endif
#define FORGET   (60 * NS_PER_S)
#define HOLD     (2 * NS_PER_S)
#define READONLY (10 * NS_PER_S)
#define INTERVAL (15 * NS_PER_S) /* of the probes of the store */
#define TIMEOUT  (12 * NS_PER_S)
#define RECOVER  (7 * NS_PER_S)
#define START    (10 * NS_PER_S)
#define TICK     (1 * NS_PER_S)
/* All are there again within this, less than role_store waits for one that stays away. */
#define HEALS_TICKS 4
#define BEGIN       (1000 * NS_PER_S)

/* Streams. */

enum what {
    /* What all share: */
    PASS,   /* time */
    WRITES, /* the store takes them, or no longer */
    READS,
    STALL, /* a storage peer is silent: reads stall, and the probes of the store say nothing */
    SHARED_WHATS,
    /* And what is one node's: */
    CUT = SHARED_WHATS, /* it alone cannot reach the store */
    OTHER,              /* a required probe that is no service's */
    DISK,               /* a required probe of its own part of the store */
    BROKEN,             /* its registry starts and does not serve */
    CRASH,              /* its registry dies until the launcher gives up */
    MODE,
    FORCE,
    PAUSE,
    SILENT, /* nobody hears it, it hears nobody */
    GATEWAY,
    HANDOVER,
    LAUNCHER,
    UNREADABLE,
    TOLD, /* by people, to keep its registry stopped */
    WHATS,
};

static const char *const what_names[WHATS] = {
    "pass", "writes", "reads", "stall",  "cut",     "other",    "disk",     "broken",     "crash",
    "mode", "force",  "pause", "silent", "gateway", "handover", "launcher", "unreadable", "told"};

struct step {
    enum what what;
    unsigned node, value;
};

struct stream {
    uint64_t seed;
    bool is_shared; /* only what all share happens: nothing may move */
    struct role_policy policy;
    size_t count;
    struct step steps[STEPS];
};

/* splitmix64: small, and good enough for this. */
static uint64_t draw(uint64_t *state)
{
    uint64_t z = (*state += UINT64_C(0x9e3779b97f4a7c15));

    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

static unsigned below(uint64_t *state, unsigned limit)
{
    return (unsigned)(draw(state) % limit);
}

/* Half of them let time pass; where all is shared, reads that fail and heal are what is hardest. */
static struct step make_step(uint64_t *state, bool is_shared)
{
    const unsigned whats = is_shared ? SHARED_WHATS + 3 : WHATS;
    const unsigned what = below(state, 2) == 0 ? PASS : below(state, whats);

    return (struct step){
        .what = is_shared && what >= SHARED_WHATS ? READS : (enum what)what,
        .node = below(state, NODES),
        .value = below(state, 8),
    };
}

static struct stream make_stream(uint64_t number)
{
    uint64_t state = number * 2654435761U + 1;
    struct stream stream = {.seed = draw(&state), .is_shared = below(&state, 2) == 0};

    stream.policy = (struct role_policy){
        .startup_hold_ns = HOLD,
        .forget_ns = FORGET,
        .readonly_hold_ns = READONLY,
        .on_store_readonly = below(&state, 3),
        .on_store_down = 1 + below(&state, 2),
        .on_isolated = below(&state, 3),
    };
    stream.count = 4 + below(&state, STEPS - 3);
    for (size_t at = 0; at < stream.count; at++)
        stream.steps[at] = make_step(&state, stream.is_shared);
    return stream;
}

/* The model of the nodes. */

struct probe {
    enum probe_health health;
    struct monotime changed, success_started, failure_started;
    struct monotime failed;
    unsigned streak; /* of what contradicts its health */
};

struct node {
    struct role_recovery past;
    struct role_memory memory;
    struct role_verdict verdict;
    enum vrrp_state state;
    struct probe write, read, service, other, disk;
    struct monotime started; /* its registry */
    struct monotime failed, store_failed;
    enum registry_state registry;
    struct monotime proved[2][NODES]; /* of writes and reads */
    struct monotime heals; /* its own server of the store is there again a little later */
    bool is_cut, other_fails, disk_fails, is_broken, crashes, is_silent, is_away, is_unreadable,
        is_told, is_paused, is_forced, is_imposed;
    enum role_mode mode;
    enum probe_health gateway;
    enum role_handover handover;
    /* For the promises: */
    struct monotime yielded;
    bool was_readonly, was_yielding;
    struct role_verdict before;
};

enum row {
    ROW_RESTART = ROLE_CAUSES,
    ROW_RETRY,
    ROW_DOUBT,     /* a failing read that is not held against the node */
    ROW_UNSETTLED, /* the same, because a storage peer is silent */
    ROW_NO_SECOND, /* it may not yield again yet */
    ROW_NOT_YET,   /* it would yield, but an attempt elsewhere may still be on its way */
    ROW_READONLY,
    ROW_READWRITE,  /* back */
    ROW_STORE_STOP, /* services do not run because of the store */
    ROW_STORE_RUN,
    ROW_PAUSED,
    ROW_UNKNOWN,     /* a probe that says nothing, on the Active */
    ROW_JUST_BEGUN,  /* a service that fails within its start_timeout */
    ROW_ALONE_HOLDS, /* isolated, and holds */
    ROW_SUCCESSOR,
    ROW_FORCED,
    ROW_IMPOSED,     /* not well, and stays where it was forced */
    ROW_NOBODY,      /* no node is eligible, and the Active stays */
    ROW_MOVE,        /* one node took over from another */
    ROW_SPARES_NONE, /* the store can do without no storage peer, */
    ROW_SPARES_MORE, /* without more than one, */
    ROW_CUTS_MORE,   /* more than one is cut off */
    ROW_BREAKER,     /* and the states and reasons of the breaker */
    ROWS = ROW_BREAKER + BREAKER_STATES + BREAKER_REASONS,
};

struct model {
    const struct stream *stream;
    uint64_t draws;
    struct monotime now;
    struct node nodes[NODES];
    bool writes_fail, reads_fail, stalls;
    bool failed[3]; /* whether reads did, or stalled, in the last seconds */
    unsigned moves;
    uint64_t *rows;
    const char *broken; /* the promise that was not kept; NULL: none */
};

static void promise(struct model *model, bool kept, const char *text)
{
    if (!kept && !model->broken)
        model->broken = text;
}

/* rise 2, fall 3, as configured by default. */
static void attempt(struct probe *probe, enum probe_outcome outcome, struct monotime now)
{
    const bool good = outcome == PROBE_OUTCOME_SUCCESS;

    if (outcome == PROBE_OUTCOME_UNKNOWN)
        return;
    if (good)
        probe->success_started = now;
    probe->failed = good ? (struct monotime){0} : now;
    if (good)
        probe->failure_started = (struct monotime){0};
    else if (probe->failure_started.ns == 0)
        probe->failure_started = now;
    if (probe->health == (good ? PROBE_UP : PROBE_DOWN)) {
        probe->streak = 0;
        return;
    }
    if (++probe->streak < (good ? 2 : 3) && probe->health != PROBE_UNKNOWN)
        return;
    probe->health = good ? PROBE_UP : PROBE_DOWN;
    probe->changed = now;
    probe->streak = 0;
}

static enum probe_outcome outcome_of(bool fails)
{
    return fails ? PROBE_OUTCOME_FAILURE : PROBE_OUTCOME_SUCCESS;
}

/* What is asked each second is; what is asked seldom is asked when something hints at a change. */
static bool cannot_read(const struct model *model, const struct node *node)
{
    return model->reads_fail || node->is_cut || !monotime_reached(node->heals, model->now);
}

static void probe_store(struct model *model, struct node *node)
{
    const bool hinted =
        node->read.streak > 0 || node->write.streak > 0 || node->service.failure_started.ns != 0;
    const bool due = monotime_since(node->read.success_started, model->now) >= INTERVAL ||
                     node->read.health != PROBE_UP || node->write.health != PROBE_UP;

    if (!due && !hinted && below(&model->draws, 2) == 0)
        return;
    if (model->stalls && !node->is_cut)
        return; /* it waits, and that is no failure */
    if (cannot_read(model, node))
        node->store_failed = model->now;
    attempt(&node->read, outcome_of(cannot_read(model, node)), model->now);
    attempt(&node->write, outcome_of(model->writes_fail || cannot_read(model, node)), model->now);
}

static bool runs(const struct node *node)
{
    return node->registry == REGISTRY_RUNNING;
}

static void probe_service(struct model *model, struct node *node)
{
    /* An attempt takes up to its timeout, and says how the store was when it began. */
    const bool then = model->failed[below(&model->draws, 3)];
    const bool fails = node->is_broken || then || cannot_read(model, node) || model->stalls;

    if (!runs(node)) {
        node->service = (struct probe){.health = PROBE_NOT_APPLICABLE};
        return;
    }
    if (node->service.health == PROBE_NOT_APPLICABLE)
        node->service = (struct probe){.health = PROBE_UNKNOWN};
    attempt(&node->service, outcome_of(fails), model->now);
}

/* Since when another node contradicts this one's failure: the model's eye on all of them. */
static void follow_proofs(struct model *model, size_t self, enum role_store_use use)
{
    struct node *node = &model->nodes[self];
    const struct probe *ours = use == ROLE_STORE_READ ? &node->read : &node->write;

    for (size_t at = 0; at < NODES; at++) {
        const struct node *other = &model->nodes[at];
        const struct probe *theirs = use == ROLE_STORE_READ ? &other->read : &other->write;
        struct monotime *since = &node->proved[use == ROLE_STORE_READ][at];
        const bool proves = at != self && !other->is_silent && !node->is_silent &&
                            theirs->health == PROBE_UP && theirs->failure_started.ns == 0 &&
                            role_store_contradicts(theirs->success_started, ours->failure_started);

        if (!proves)
            *since = (struct monotime){0};
        else if (since->ns == 0)
            *since = model->now;
    }
}

static struct monotime proved_elsewhere(const struct node *node, enum role_store_use use)
{
    struct monotime first = {0};

    for (size_t at = 0; at < NODES; at++) {
        const struct monotime since = node->proved[use == ROLE_STORE_READ][at];
        if (since.ns != 0 && (first.ns == 0 || since.ns < first.ns))
            first = since;
    }
    return first;
}

static struct role_store store_of(const struct model *model, size_t self, enum role_store_use use)
{
    const struct node *node = &model->nodes[self];
    const struct probe *probe = use == ROLE_STORE_READ ? &node->read : &node->write;

    return (struct role_store){use,
                               {.health = probe->health,
                                .changed = probe->changed,
                                .failure_started = probe->failure_started,
                                .failed_attempt_start = probe->failed,
                                .contradicted_since = proved_elsewhere(node, use),
                                .interval_ns = INTERVAL,
                                .timeout_ns = TIMEOUT,
                                .is_refused = model->stream->seed % 2 == 0}};
}

static bool is_out(const struct node *node)
{
    return node->mode != ROLE_MODE_READY && node->state != VRRP_ACTIVE;
}

static void add_others(const struct model *model, size_t self, struct role_evidence *evidence)
{
    for (size_t at = 0; at < NODES; at++) {
        const struct node *node = &model->nodes[at];

        if (at == self)
            continue;
        evidence->peers[evidence->peer_count++] = (struct role_peer){
            .is_reachable = !node->is_silent && !model->nodes[self].is_silent,
            .is_active = node->state == VRRP_ACTIVE,
            .stopped_mask = node->is_told,
            .is_out_of_service = is_out(node),
            .failed_mask =
                node->failed.ns != 0 && monotime_since(node->failed, model->now) < FORGET,
        };
    }
}

static struct role_evidence evidence_of(struct model *model, size_t self)
{
    struct node *node = &model->nodes[self];
    const struct role_store_backend behind = {node->read.health, node->read.changed,
                                              node->read.success_started, node->store_failed};
    struct role_evidence evidence = {
        .requirement_count = 4,
        .requirements = {{.health = node->other.health, .registry = ROLE_NO_REGISTRY},
                         {.health = node->service.health,
                          .reads_storage = true,
                          .storage_in_doubt = role_store_in_doubt(
                              &behind, node->service.failure_started, RECOVER, model->now),
                          .registry = 0},
                         {.health = node->disk.health,
                          .is_storage = true,
                          .registry = ROLE_NO_REGISTRY},
                         {.health = node->read.health,
                          .scope = PROBE_SCOPE_SHARED,
                          .registry = ROLE_NO_REGISTRY,
                          .shared = store_of(model, self, ROLE_STORE_READ).shared}},
        .registry_count = 1,
        .registries = {{.recovery = &node->past,
                        .is_known = !node->is_away,
                        .is_unreadable = node->is_unreadable,
                        .state = node->registry,
                        .started = node->started,
                        .start_timeout_ns = START,
                        .is_stopped_by_operator = node->is_told}},
        .store_count = 2,
        .stores = {store_of(model, self, ROLE_STORE_READ), store_of(model, self, ROLE_STORE_WRITE)},
        .store_unsettled = model->stalls,
        .is_alone = node->is_silent,
        .gateway = node->gateway,
        .state = node->state,
        .priority = (uint8_t)(150 - 10 * self),
        .higher_priority_nodes = self,
        .mode = node->mode,
        .is_forced = node->is_forced,
        .is_paused = node->is_paused,
        .handover = node->handover,
        .is_pinned = node->is_imposed,
        .probing_since = {BEGIN},
        .policy = model->stream->policy,
    };

    add_others(model, self, &evidence);
    return evidence;
}

/* The promises of one judgement. */

static bool is_degraded(const struct role_verdict *verdict)
{
    return verdict->priority <= VRRP_PRIORITY_DEGRADED_MAX;
}

static bool may_refuse(enum role_cause cause)
{
    return cause == ROLE_STARTING || cause == ROLE_ISOLATED || cause == ROLE_DRAINED ||
           cause == ROLE_MAINTENANCE || cause == ROLE_HANDING_OVER;
}

static void check_yield(struct model *model, struct node *node)
{
    const bool yields = node->memory.is_yielding;

    if (yields && !node->was_yielding) {
        promise(model, node->yielded.ns == 0 || monotime_since(node->yielded, model->now) >= FORGET,
                "a node yields at most once per forget");
        promise(model, cannot_read(model, node) || model->writes_fail || model->stalls,
                "a node yields only while something fails");
        node->yielded = model->now;
    }
    node->was_yielding = yields;
}

static void check_readonly(struct model *model, struct node *node)
{
    const bool is = node->verdict.readonly;
    const struct monotime failing = node->write.failure_started.ns != 0
                                        ? node->write.failure_started
                                        : node->write.changed; /* it has succeeded once */
    const struct monotime since = failing.ns > node->read.changed.ns ? failing : node->read.changed;

    if (is && !node->was_readonly)
        promise(model,
                node->write.health == PROBE_DOWN && node->read.health != PROBE_DOWN &&
                    monotime_since(since, model->now) >= READONLY,
                "read-only only when for readonly_hold writes have failed and reads worked");
    if (!is && node->was_readonly)
        promise(model,
                model->stream->policy.on_store_readonly != ROLE_ON_STORE_READONLY ||
                    (node->write.health == PROBE_UP &&
                     monotime_since(node->write.changed, model->now) >= READONLY),
                "back only when writes have worked for readonly_hold");
    /* It is not forgotten: a second later than promised at most, for that is how often we look. */
    const bool waits = model->stalls && node->registry == REGISTRY_RUNNING &&
                       node->service.health == PROBE_DOWN; /* a restart would cut who waits */
    if (!node->is_paused && node->memory.startup_hold_over && !waits &&
        model->stream->policy.on_store_readonly == ROLE_ON_STORE_READONLY &&
        node->write.health == PROBE_DOWN && node->read.health == PROBE_UP)
        promise(model, is || monotime_since(since, model->now) < READONLY + TICK,
                "read-only in time");
    model->rows[ROW_READONLY] += is && !node->was_readonly;
    model->rows[ROW_READWRITE] += !is && node->was_readonly;
    node->was_readonly = is;
}

static bool may_run_elsewhere(const struct model *model, size_t self)
{
    size_t heard = 0, silent = 0, heard_all = 0;

    for (size_t at = 0; at < NODES; at++) {
        const struct node *node = &model->nodes[at];
        const bool is_heard = !node->is_silent && !model->nodes[self].is_silent;

        if (at == self || is_out(node))
            continue;
        heard_all += is_heard;
        heard += (is_heard || node->state == VRRP_ACTIVE) && !node->is_told;
        silent += !is_heard && !node->is_told;
    }
    return heard > 0 || (heard_all == 0 && silent > 0);
}

static void check_verdict(struct model *model, size_t self)
{
    struct node *node = &model->nodes[self];
    const struct role_verdict *verdict = &node->verdict;

    promise(model, is_degraded(verdict) || verdict->priority == 150 - 10 * self,
            "the priority is the configured one, or in the degraded band");
    promise(model, verdict->candidate || may_refuse(verdict->cause),
            "health alone takes no candidacy: the Active stays where nobody is better");
    promise(model, !verdict->run || node->state == VRRP_ACTIVE || verdict->successor,
            "a service runs where its router is Active, or is about to be");
    promise(model, !(verdict->run && verdict->store_stop), "what is stopped does not run");
    if (node->is_paused)
        promise(model, verdict->restart_mask == 0 && verdict->retry_mask == 0,
                "while paused nothing is restarted");
    if (node->mode != ROLE_MODE_READY && node->state != VRRP_ACTIVE &&
        verdict->cause != ROLE_STARTING && node->handover != ROLE_HANDOVER_RETURN)
        promise(model, !verdict->candidate, "who is drained or in maintenance is no candidate");
    if (node->is_told && may_run_elsewhere(model, self) && verdict->candidate && !node->is_imposed)
        promise(model, is_degraded(verdict), "who was told not to serve ranks behind all that do");
    check_yield(model, node);
    check_readonly(model, node);
}

/* Which rows of the model this was about. */
static void count_rows(struct model *model, const struct node *node,
                       const struct role_evidence *evidence)
{
    const struct role_verdict *verdict = &node->verdict;
    const bool active = node->state == VRRP_ACTIVE;
    const bool read_fails = active && node->service.health == PROBE_DOWN;
    struct monotime again = MONOTIME_NEVER;
    uint64_t *rows = model->rows;

    rows[verdict->cause]++;
    rows[ROW_RESTART] += verdict->restart_mask != 0;
    rows[ROW_RETRY] += verdict->retry_mask != 0;
    rows[ROW_DOUBT] += read_fails && evidence->requirements[1].storage_in_doubt;
    rows[ROW_UNSETTLED] += read_fails && evidence->store_unsettled;
    const int lost = role_store_find_lost(evidence, model->now, &again);
    rows[ROW_NO_SECOND] += active && lost >= 0 && verdict->cause == ROLE_HEALTHY;
    rows[ROW_NOT_YET] += active && lost < 0 && again.ns != MONOTIME_NEVER.ns;
    rows[ROW_STORE_STOP] += verdict->store_stop && !node->before.store_stop;
    rows[ROW_STORE_RUN] += !verdict->store_stop && node->before.store_stop;
    rows[ROW_PAUSED] += node->is_paused && node->memory.has_last_verdict;
    rows[ROW_UNKNOWN] += active && node->other.health == PROBE_UNKNOWN;
    rows[ROW_JUST_BEGUN] +=
        read_fails && node->is_broken && monotime_since(node->started, model->now) < START;
    rows[ROW_ALONE_HOLDS] += active && evidence->is_alone && verdict->candidate;
    rows[ROW_SUCCESSOR] += verdict->successor;
    rows[ROW_IMPOSED] += active && node->is_imposed && verdict->cause != ROLE_HEALTHY &&
                         verdict->candidate && !is_degraded(verdict);
    rows[ROW_FORCED] += active && node->is_forced && node->mode != ROLE_MODE_READY;
}

/* The launcher does as it is told, at once; one that crashes is given up. */
static void follow(struct model *model, struct node *node)
{
    const bool was = runs(node);
    const bool anew = (node->verdict.restart_mask | node->verdict.retry_mask) != 0;

    if (!node->verdict.run || node->is_away || node->is_told)
        node->registry = node->is_away ? node->registry : REGISTRY_STOPPED;
    else if (node->crashes)
        node->registry = REGISTRY_FAILED;
    else if (node->registry != REGISTRY_FAILED || anew)
        node->registry = REGISTRY_RUNNING;
    if (runs(node) && (!was || anew))
        node->started = model->now;
    if (node->verdict.failed_mask != 0)
        node->failed = model->now;
}

static void judge(struct model *model, size_t self)
{
    struct node *node = &model->nodes[self];
    const struct role_evidence evidence = evidence_of(model, self);

    node->before = node->verdict;
    node->verdict = role_evaluate(&evidence, &node->memory, model->now);
    check_verdict(model, self);
    count_rows(model, node, &evidence);
    follow(model, node);
}

/* As vrrp/fsm elects, without its milliseconds; who is silent takes part in no election. */

static int find_active(const struct model *model)
{
    for (int at = 0; at < NODES; at++)
        if (model->nodes[at].state == VRRP_ACTIVE && !model->nodes[at].is_silent)
            return at;
    return -1;
}

static int find_best(const struct model *model, bool healthy)
{
    int best = -1;

    for (int at = 0; at < NODES; at++) {
        const struct node *node = &model->nodes[at];

        if (node->is_silent || !node->verdict.candidate || node->state == VRRP_ACTIVE ||
            (healthy && is_degraded(&node->verdict)))
            continue;
        if (best < 0 || node->verdict.priority > model->nodes[best].verdict.priority)
            best = at;
    }
    return best;
}

static void elect(struct model *model)
{
    const int active = find_active(model);
    const struct role_verdict *verdict = active >= 0 ? &model->nodes[active].verdict : NULL;
    const bool resigns = verdict && !verdict->candidate;
    const bool asks = verdict && verdict->candidate && is_degraded(verdict);
    const int next = !verdict || resigns ? find_best(model, false)
                     : asks              ? find_best(model, true)
                                         : -1;

    model->rows[ROW_NOBODY] += asks && next < 0;
    if (resigns)
        model->nodes[active].state = VRRP_BACKUP;
    for (int at = 0; at < NODES; at++) /* one that is alone gives up what it may not keep, too */
        if (model->nodes[at].is_silent && !model->nodes[at].verdict.candidate)
            model->nodes[at].state = VRRP_BACKUP;
    if (next < 0)
        return;
    if (active >= 0)
        model->nodes[active].state = VRRP_BACKUP;
    model->nodes[next].state = VRRP_ACTIVE;
    model->moves += active >= 0;
    model->rows[ROW_MOVE] += active >= 0;
}

/* Steps. */

static void tick(struct model *model)
{
    model->now = monotime_add(model->now, TICK);
    for (size_t at = 0; at < NODES; at++) {
        struct node *node = &model->nodes[at];

        probe_store(model, node);
        probe_service(model, node);
        if (node->other.health != PROBE_UNKNOWN || draw(&model->draws) % 2)
            attempt(&node->other, outcome_of(node->other_fails), model->now);
        attempt(&node->disk, outcome_of(node->disk_fails), model->now);
    }
    for (size_t at = 0; at < NODES; at++) {
        follow_proofs(model, at, ROLE_STORE_READ);
        follow_proofs(model, at, ROLE_STORE_WRITE);
    }
    for (size_t at = 0; at < NODES; at++)
        judge(model, at);
    elect(model);
    memmove(&model->failed[1], &model->failed[0], 2 * sizeof(model->failed[0]));
    model->failed[0] = model->reads_fail || model->stalls;
}

static void pass(struct model *model, unsigned value)
{
    static const unsigned ticks[] = {1, 1, 2, 4, 8, 12, 30, 65};

    for (unsigned at = 0; at < ticks[value] && !model->broken; at++)
        tick(model);
}

/*
 * Who heals last is seen to before something else fails: what is promised is that one outage moves
 * nothing, and two within seconds may look, to who has not healed in between, like his own.
 */
static void heal(struct model *model)
{
    for (size_t at = 0; at < NODES; at++) {
        const struct node *node = &model->nodes[at];

        for (unsigned tries = 0; tries < 2 * HEALS_TICKS && node->heals.ns != 0 &&
                                 node->read.failure_started.ns != 0 && !node->is_cut;
             tries++)
            tick(model);
    }
}

static void change(struct model *model, struct node *node, const struct step *step)
{
    const bool set = step->value % 2;

    switch (step->what) {
    case WRITES:
        heal(model);
        model->writes_fail = set;
        break;
    case READS:
        heal(model);
        for (size_t at = 0; model->reads_fail && !set && at < NODES; at++)
            model->nodes[at].heals =
                monotime_add(model->now, (int64_t)below(&model->draws, HEALS_TICKS) * TICK);
        model->reads_fail = set;
        break;
    case STALL:
        model->stalls = set;
        break;
    case CUT:
        node->is_cut = set;
        break;
    case OTHER:
        node->other_fails = set;
        node->other.health = step->value == 6 ? PROBE_UNKNOWN : node->other.health;
        break;
    case DISK:
        node->disk_fails = set;
        break;
    case BROKEN:
        for (size_t at = 0; at < NODES; at++)
            if (step->value > 5 || node == &model->nodes[at])
                model->nodes[at].is_broken = set;
        break;
    case CRASH:
        for (size_t at = 0; at < NODES; at++)
            if (step->value > 3 || node == &model->nodes[at])
                model->nodes[at].crashes = set;
        break;
    case MODE:
        node->mode = (enum role_mode)(step->value % 3);
        break;
    case FORCE:
        node->is_forced = set;
        node->is_imposed = step->value > 5;
        break;
    case PAUSE:
        node->is_paused = set;
        break;
    case SILENT:
        node->is_silent = set;
        break;
    case GATEWAY:
        node->gateway = (enum probe_health)(step->value % 3);
        break;
    case HANDOVER:
        node->handover = (enum role_handover)(step->value % 5);
        break;
    case LAUNCHER:
        node->is_away = set;
        break;
    case UNREADABLE:
        node->is_unreadable = set;
        break;
    case TOLD:
        node->is_told = set;
        break;
    case PASS:
    case WHATS:
        break;
    }
}

static void begin(struct model *model, const struct stream *stream, uint64_t *rows)
{
    *model = (struct model){.stream = stream, .draws = stream->seed, .now = {BEGIN}, .rows = rows};
    for (size_t at = 0; at < NODES; at++)
        model->nodes[at].other.health = PROBE_UNKNOWN;
    model->nodes[stream->seed % NODES].other_fails = !stream->is_shared && stream->seed % 5 == 0;
    for (int at = 0; at < 6; at++)
        tick(model); /* until somebody is Active, and its registry serves */
}

/* The promise that the stream breaks, or NULL. */
static const char *run(const struct stream *stream, uint64_t *rows)
{
    struct model model;

    begin(&model, stream, rows);
    model.moves = 0;
    for (size_t at = 0; at < stream->count && !model.broken; at++) {
        const struct step *step = &stream->steps[at];

        if (step->what == PASS)
            pass(&model, step->value);
        else
            change(&model, &model.nodes[step->node], step);
        if (stream->is_shared)
            promise(&model, model.moves == 0, "P6: what all share moves nothing");
    }
    return model.broken;
}

/* The same promise is broken by fewer steps? Then those are told. */
static void shrink(struct stream *stream)
{
    uint64_t rows[ROWS];
    size_t at = 0;

    while (at < stream->count) {
        struct stream less = *stream;

        less.count--;
        memmove(&less.steps[at], &less.steps[at + 1], (less.count - at) * sizeof(less.steps[0]));
        if (run(&less, rows))
            *stream = less;
        else
            at++;
    }
}

static void print_stream(const struct stream *stream, uint64_t number, const char *broken)
{
    printf("stream %llu: %s\n  %s, on_store_readonly=%d on_store_down=%d on_isolated=%d\n",
           (unsigned long long)number, broken, stream->is_shared ? "all shared" : "of all kinds",
           stream->policy.on_store_readonly, stream->policy.on_store_down,
           stream->policy.on_isolated);
    for (size_t at = 0; at < stream->count; at++)
        printf("  %s node=%u value=%u\n", what_names[stream->steps[at].what],
               stream->steps[at].node + 1, stream->steps[at].value);
}

/* The breaker: P8 says that it makes nothing worse. */

#define PEERS 4

enum manner {
    ANSWERS,
    DEAD,   /* its host, too */
    FROZEN, /* its host is silent, its kernel still takes connections */
    HANGS,  /* only the server */
    MANNERS,
};

struct cutter {
    struct breaker breaker;
    struct breaker_evidence evidence;
    enum manner manners[PEERS];
    struct monotime now;
    uint64_t draws;
    const char *broken;
};

static void answer(struct breaker_peer *peer, struct monotime now)
{
    peer->unanswered_since = peer->second_attempt_at = peer->connected_at = peer->missed_at =
        (struct monotime){0};
    peer->attempt_count = 0;
    peer->host = BREAKER_HOST_REACHABLE;
    peer->answered_probe_start = monotime_add(now, -5 * NS_PER_MS);
    peer->answered_at = now;
}

static void stay_silent(struct breaker_peer *peer, enum manner manner, struct monotime now)
{
    peer->host = manner == HANGS ? BREAKER_HOST_REACHABLE : BREAKER_HOST_SILENT;
    if (manner != HANGS && peer->missed_at.ns == 0)
        peer->missed_at = now;
    if (peer->unanswered_since.ns == 0)
        peer->unanswered_since = now;
    peer->last_attempt_at = peer->attempt_count == 0 ? now : monotime_add(now, -15 * NS_PER_MS);
    if (++peer->attempt_count == 2)
        peer->second_attempt_at = now;
    if (manner != DEAD && peer->connected_at.ns == 0)
        peer->connected_at = now;
}

/* What each of them does, and now and then something else. */
static void go_on(struct cutter *cutter)
{
    for (size_t at = 0; at < PEERS; at++) {
        enum manner *manner = &cutter->manners[at];

        if (below(&cutter->draws, at == 1 ? 8 : 32) == 0)
            *manner =
                below(&cutter->draws, 2) ? ANSWERS : (enum manner)below(&cutter->draws, MANNERS);
        if (*manner == ANSWERS)
            answer(&cutter->evidence.peers[at], cutter->now);
        else
            stay_silent(&cutter->evidence.peers[at], *manner, cutter->now);
    }
}

/* Another one answered what was asked no earlier: so it is not us, and not everything. */
static bool is_vouched(const struct breaker_evidence *evidence, size_t opened)
{
    for (size_t at = 0; at < PEERS; at++)
        if (at != opened && evidence->peers[at].answered_probe_start.ns >=
                                evidence->peers[opened].unanswered_since.ns)
            return true;
    return false;
}

/* Each set has its read quorum without the drives of what is cut off; unknown drives allow one cut. */
static bool stays_readable(const struct breaker_params *params, unsigned open)
{
    if (params->drives_per_node == 0 || params->drives_per_set == 0 || params->read_quorum == 0)
        return open <= 1;
    return open == 0 ||
           params->read_quorum + open * params->drives_per_node <= params->drives_per_set;
}

static void check_cuts(struct cutter *cutter, const struct breaker_verdict *verdict)
{
    const struct breaker_evidence *evidence = &cutter->evidence;
    unsigned open = 0;

    for (size_t at = 0; at < PEERS; at++) {
        const struct breaker_peer *peer = &evidence->peers[at];
        const struct breaker_peer_verdict *judged = &verdict->peers[at];

        open += judged->state == BREAKER_OPEN;
        if (judged->state != BREAKER_OPEN || !judged->has_changed)
            continue;
        if (peer->is_excluded || evidence->is_off || peer->unanswered_since.ns == 0)
            cutter->broken = "P8: nothing is cut off that answers, is here, or while it is off";
        if (verdict->has_stalled)
            cutter->broken = "P8: nothing is cut off because we stood still";
        if (!is_vouched(evidence, at))
            cutter->broken = "P8: nothing is cut off when nobody answers";
    }
    if (!stays_readable(&evidence->params, open))
        cutter->broken = "P8: what is cut off never makes a readable store unreadable";
    if (open > evidence->params.max_open)
        cutter->broken = "P8: never more than max_open";
}

/*
 * A store of MinIO, whose parity is half of a set at most. Now and then one of the figures is not
 * known, as before the first answer of the store, or the set was configured too small.
 */
static void draw_drives(uint64_t *draws, struct breaker_params *params)
{
    params->drives_per_node = 1 + below(draws, 4);
    params->drives_per_set = PEERS * params->drives_per_node;
    params->read_quorum = params->drives_per_set - below(draws, params->drives_per_set / 2 + 1);
    switch (below(draws, 12)) {
    case 0:
        params->drives_per_node = 0;
        break;
    case 1:
        params->drives_per_set = 0;
        break;
    case 2:
        params->read_quorum = 0;
        break;
    case 3:
        params->drives_per_set = params->read_quorum - 1;
        break;
    }
}

static void count_cuts(const struct breaker_verdict *verdict, uint64_t *rows)
{
    rows[ROW_SPARES_NONE] += verdict->limit == 0;
    rows[ROW_SPARES_MORE] += verdict->limit > 1;
    rows[ROW_CUTS_MORE] += verdict->open_count > 1;
    for (size_t at = 0; at < PEERS; at++) {
        rows[ROW_BREAKER + (int)verdict->peers[at].state]++;
        rows[ROW_BREAKER + BREAKER_STATES + (int)verdict->peers[at].reason]++;
    }
}

static const char *run_breaker(uint64_t number, uint64_t *rows)
{
    struct cutter cutter = {.now = {BEGIN}, .draws = number * 7919 + 3};

    cutter.evidence.params = (struct breaker_params){
        .interval_ns = NS_PER_S,
        .suspect_interval_ns = 100 * NS_PER_MS,
        .connect_timeout_ns = 150 * NS_PER_MS,
        .answer_timeout_ns = 1500 * NS_PER_MS,
        .silence_ns = 200 * NS_PER_MS,
        .max_open = 1 + below(&cutter.draws, 3),
    };
    draw_drives(&cutter.draws, &cutter.evidence.params);
    cutter.evidence.is_off = below(&cutter.draws, 10) == 0;
    cutter.evidence.peer_count = PEERS;
    cutter.evidence.peers[0].is_excluded = below(&cutter.draws, 2);
    for (int step = 0; step < 32 && !cutter.broken; step++) {
        const bool stands_still = below(&cutter.draws, 40) == 0;
        cutter.now = monotime_add(cutter.now, (stands_still ? 2000 : 50) * NS_PER_MS);
        go_on(&cutter);
        const struct breaker_verdict verdict =
            breaker_evaluate(&cutter.breaker, &cutter.evidence, cutter.now);
        check_cuts(&cutter, &verdict);
        count_cuts(&verdict, rows);
    }
    return cutter.broken;
}

static void row_name(size_t row, char text[64])
{
    static const char *const names[] = {"restarted",
                                        "tried again",
                                        "a read in doubt",
                                        "the store unsettled",
                                        "no second yield",
                                        "not yet lost",
                                        "read-only",
                                        "read-write again",
                                        "stopped for the store",
                                        "run again",
                                        "paused",
                                        "a probe unknown",
                                        "just begun",
                                        "alone and holds",
                                        "successor",
                                        "forced",
                                        "stays where it was forced",
                                        "nobody eligible",
                                        "a move",
                                        "no storage peer to spare",
                                        "more than one to spare",
                                        "more than one cut off"};

    if (row < ROLE_CAUSES)
        snprintf(text, 64, "%s", role_cause_text((enum role_cause)row));
    else if (row < ROW_BREAKER)
        snprintf(text, 64, "%s", names[row - ROLE_CAUSES]);
    else if (row < ROW_BREAKER + BREAKER_STATES)
        snprintf(text, 64, "breaker %s",
                 breaker_state_name((enum breaker_state)(row - ROW_BREAKER)));
    else
        snprintf(text, 64, "breaker reason %s",
                 breaker_reason_name((enum breaker_reason)(row - ROW_BREAKER - BREAKER_STATES)));
}

/*
 * A witness holds nothing and judges nothing, nor does a node that has a rival or not the network of
 * the addresses: their rows are role_test's. The registries here do not say what is behind a failure:
 * that is role_tried_test's.
 */
static int check_reached(const uint64_t *rows)
{
    int missed = 0;
    char name[64];

    for (size_t row = 0; row < ROWS; row++) {
        row_name(row, name);
        printf("  %10llu %s\n", (unsigned long long)rows[row], name);
        if (rows[row] == 0 && row != ROLE_WITNESS && row != ROLE_VRID_IN_USE &&
            row != ROLE_WRONG_NETWORK && row != ROLE_READS_FAIL) {
            printf("  ^ never reached: the generator proves nothing of it\n");
            missed++;
        }
    }
    return missed;
}

int main(int argc, char **argv)
{
    const uint64_t count = argc > 1 ? strtoull(argv[1], NULL, 10) : STREAMS;
    uint64_t rows[ROWS] = {0};

    for (uint64_t number = 1; number <= count; number++) {
        struct stream stream = make_stream(number);
        const char *broken = run(&stream, rows);
        const char *cut = run_breaker(number, rows);

        if (broken) {
            uint64_t unused[ROWS];
            shrink(&stream);
            print_stream(&stream, number, run(&stream, unused));
        }
        if (cut)
            printf("breaker stream %llu: %s\n", (unsigned long long)number, cut);
        if (broken || cut)
            return 1;
    }
    printf("%llu streams\n", (unsigned long long)count);
    return count >= STREAMS && check_reached(rows) > 0;
}
