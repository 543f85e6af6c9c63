/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Property test of the role policy on three nodes with random evidence.
 *
 * A stream is a list of steps, generated reproducibly from its number. The election is a simplified
 * model of vrrp/protocol/fsm. A stream that violates a property is shrunk to the necessary steps
 * and printed. The test counts which cases were reached, because it proves nothing about a case
 * that the generator misses. An optional argument sets the number of streams.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/policy/breaker.h"
#include "supervisord/policy/failover.h"
#include "supervisord/policy/storage_policy.h"

#define NODES 3
#define STEPS 24
#ifdef __SANITIZE_ADDRESS__
#define STREAMS 10000 /* Streams run five times slower under ASan. */
#else
#define STREAMS 100000
#endif
#define FORGET_NS        (60 * NS_PER_S)
#define STARTUP_HOLD_NS  (2 * NS_PER_S)
#define READONLY_HOLD_NS (10 * NS_PER_S)
#define INTERVAL_NS      (15 * NS_PER_S) /* Interval of the storage probes. */
#define TIMEOUT_NS       (12 * NS_PER_S)
#define RECOVER_NS       (7 * NS_PER_S)
#define START_TIMEOUT_NS (10 * NS_PER_S)
#define TICK_NS          (1 * NS_PER_S)
/*
 * All nodes recover within this time, which is shorter than storage_probe_status waits before it
 * blames a single node.
 */
#define RECOVERY_TICKS 4
#define START_NS       (1000 * NS_PER_S)

/* Generation of streams. */

enum action {
    /* Events that affect all nodes. */
    PASS,   /* Time passes. */
    WRITES, /* Storage writes start or stop failing. */
    READS,
    STALL, /* A storage peer is silent: reads stall, and the storage probes are inconclusive. */
    SHARED_ACTION_COUNT,
    /* Events that affect one node. */
    STORAGE_CUT_OFF = SHARED_ACTION_COUNT, /* Only this node cannot reach the storage. */
    OTHER_PROBE,                           /* A required probe that belongs to no registry. */
    DISK_PROBE,                            /* A required probe of the node's own storage server. */
    BROKEN,                                /* The node's registry starts but does not serve. */
    CRASH, /* The node's registry crashes until the launcher gives up. */
    MODE,
    FORCE,
    PAUSE,
    ISOLATE, /* The node is isolated from all others. */
    GATEWAY,
    HANDOVER,
    LAUNCHER,
    UNREADABLE,
    OPERATOR_STOP, /* An operator keeps the node's registry stopped. */
    NO_FILTER,
    ACTION_COUNT,
};

static const char *const action_names[ACTION_COUNT] = {
    "pass",     "writes",   "reads",      "stall", "cut",      "other",  "disk",
    "broken",   "crash",    "mode",       "force", "pause",    "silent", "gateway",
    "handover", "launcher", "unreadable", "told",  "no filter"};

struct step {
    enum action action;
    unsigned node, value;
};

struct stream {
    uint64_t seed;
    bool is_shared; /* Only events that affect all nodes occur, so there must be no failover. */
    struct failover_policy policy;
    size_t count;
    struct step steps[STEPS];
};

/* The splitmix64 generator. */
static uint64_t next_random(uint64_t *state)
{
    uint64_t z = (*state += UINT64_C(0x9e3779b97f4a7c15));

    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

static unsigned random_below(uint64_t *state, unsigned limit)
{
    return (unsigned)(next_random(state) % limit);
}

/*
 * Half of the steps let time pass. Streams of shared events favor read failures and recoveries,
 * which are the hardest case.
 */
static struct step make_step(uint64_t *state, bool is_shared)
{
    const unsigned action_count = is_shared ? SHARED_ACTION_COUNT + 3 : ACTION_COUNT;
    const unsigned action = random_below(state, 2) == 0 ? PASS : random_below(state, action_count);

    return (struct step){
        .action = is_shared && action >= SHARED_ACTION_COUNT ? READS : (enum action)action,
        .node = random_below(state, NODES),
        .value = random_below(state, 8),
    };
}

static struct stream make_stream(uint64_t number)
{
    uint64_t state = number * 2654435761U + 1;
    struct stream stream = {.seed = next_random(&state), .is_shared = random_below(&state, 2) == 0};

    stream.policy = (struct failover_policy){
        .startup_wait_ns = STARTUP_HOLD_NS,
        .failure_expiry_ns = FORGET_NS,
        .readonly_delay_ns = READONLY_HOLD_NS,
        .on_storage_readonly = random_below(&state, 3),
        .on_storage_down = 1 + random_below(&state, 2),
        .on_isolated = random_below(&state, 3),
    };
    stream.count = 4 + random_below(&state, STEPS - 3);
    for (size_t i = 0; i < stream.count; i++)
        stream.steps[i] = make_step(&state, stream.is_shared);
    return stream;
}

/* Model of the nodes. */

struct probe {
    enum probe_health health;
    struct monotime changed, success_started, failure_started;
    struct monotime failed;
    unsigned streak; /* Consecutive results that contradict the current health. */
};

struct node {
    struct registry_recovery_attempts past;
    struct failover_history memory;
    struct failover_decision verdict;
    enum vrrp_state state;
    struct probe write, read, registry_probe, other, disk;
    struct monotime started; /* When the registry started. */
    struct monotime failed, store_failed;
    enum registry_state registry;
    /* Since when each peer succeeds while this node fails, for writes [0] and reads [1]. */
    struct monotime proved[2][NODES];
    /* When the node's own storage server recovers, slightly after the outage ends. */
    struct monotime recovers_at;
    bool is_cut, other_fails, disk_fails, is_broken, crashes, is_silent, launcher_is_down,
        is_unreadable, stopped_by_operator, is_paused, is_forced, is_imposed, lacks_filter;
    enum failover_node_mode mode;
    enum probe_health gateway;
    enum handover_involvement handover;
    /* State for the property checks. */
    struct monotime yielded;
    bool was_readonly, was_yielding;
    bool has_stalled_while_readonly;
    struct failover_decision previous_verdict;
};

enum coverage_case {
    CASE_RESTART = FAILOVER_REASON_COUNT,
    CASE_RETRY,
    CASE_DOUBT,              /* A failing read that is not blamed on the node. */
    CASE_UNSETTLED,          /* A failing read that is excused by a silent storage peer. */
    CASE_YIELD_RATE_LIMITED, /* The node may not yield again yet. */
    /* The node would yield, but another node's probe may still be in progress. */
    CASE_YIELD_PENDING,
    CASE_READONLY,
    CASE_READWRITE,  /* Back from read-only. */
    CASE_STORE_STOP, /* Registries are stopped because of the storage. */
    CASE_STORE_RUN,
    CASE_PAUSED,
    CASE_UNKNOWN,      /* An inconclusive probe on the Active node. */
    CASE_JUST_STARTED, /* A registry fails within its start_timeout. */
    CASE_ALONE_HOLDS,  /* An isolated node stays Active. */
    CASE_SUCCESSOR,
    CASE_FORCED,
    CASE_IMPOSED,       /* An unhealthy node stays Active after a forced failover. */
    CASE_NONE_ELIGIBLE, /* No node is eligible, so the Active node stays. */
    CASE_FAILOVER,      /* A failover between two nodes. */
    CASE_SPARES_NONE,   /* The storage cannot spare any peer. */
    CASE_SPARES_MORE,   /* The storage can spare more than one peer. */
    CASE_SEVERAL_OPEN,  /* More than one breaker is open. */
    CASE_HOSTS_OFF,     /* More than one is open without the drive counts. */
    CASE_BREAKER,       /* First of the breaker's states and reasons. */
    CASE_COUNT = CASE_BREAKER + (int)BREAKER_STATE_COUNT + BREAKER_REASON_COUNT,
};

struct model {
    const struct stream *stream;
    uint64_t random_state;
    struct monotime now;
    struct node nodes[NODES];
    bool writes_fail, reads_fail, stalls;
    bool failed[3]; /* Whether reads failed or stalled in each of the last seconds. */
    unsigned failovers;
    uint64_t *coverage;
    const char *violation; /* The violated property, or NULL. */
};

static void check_property(struct model *model, bool holds, const char *text)
{
    if (!holds && !model->violation)
        model->violation = text;
}

/* Records a probe result with the default thresholds: rise 2, fall 3. */
static void record_probe_result(struct probe *probe, enum probe_outcome outcome,
                                struct monotime now)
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
    if (probe->health == (good ? PROBE_HEALTH_UP : PROBE_HEALTH_DOWN)) {
        probe->streak = 0;
        return;
    }
    if (++probe->streak < (good ? 2 : 3) && probe->health != PROBE_HEALTH_UNKNOWN)
        return;
    probe->health = good ? PROBE_HEALTH_UP : PROBE_HEALTH_DOWN;
    probe->changed = now;
    probe->streak = 0;
}

static enum probe_outcome outcome_of(bool fails)
{
    return fails ? PROBE_OUTCOME_FAILURE : PROBE_OUTCOME_SUCCESS;
}

/* Whether storage reads fail for this node. */
static bool cannot_read(const struct model *model, const struct node *node)
{
    return model->reads_fail || node->is_cut ||
           !monotime_is_deadline_reached(node->recovers_at, model->now);
}

static void probe_store(struct model *model, struct node *node)
{
    const bool hinted = node->read.streak > 0 || node->write.streak > 0 ||
                        node->registry_probe.failure_started.ns != 0;
    const bool due = monotime_since(node->read.success_started, model->now) >= INTERVAL_NS ||
                     node->read.health != PROBE_HEALTH_UP || node->write.health != PROBE_HEALTH_UP;

    if (!due && !hinted && random_below(&model->random_state, 2) == 0)
        return;
    if (model->stalls && !node->is_cut)
        return; /* The probe hangs, which is not a failure. */
    if (cannot_read(model, node))
        node->store_failed = model->now;
    record_probe_result(&node->read, outcome_of(cannot_read(model, node)), model->now);
    record_probe_result(&node->write, outcome_of(model->writes_fail || cannot_read(model, node)),
                        model->now);
}

static bool registry_runs(const struct node *node)
{
    return node->registry == REGISTRY_RUNNING;
}

static void probe_registry(struct model *model, struct node *node)
{
    /* A probe may take up to its timeout, so it reflects the storage's state when it began. */
    const bool failed_at_start = model->failed[random_below(&model->random_state, 3)];
    const bool fails =
        node->is_broken || failed_at_start || cannot_read(model, node) || model->stalls;

    if (!registry_runs(node)) {
        node->registry_probe = (struct probe){.health = PROBE_HEALTH_NOT_APPLICABLE};
        return;
    }
    if (node->registry_probe.health == PROBE_HEALTH_NOT_APPLICABLE)
        node->registry_probe = (struct probe){.health = PROBE_HEALTH_UNKNOWN};
    record_probe_result(&node->registry_probe, outcome_of(fails), model->now);
}

/* Tracks since when each other node succeeds while this node fails. */
static void track_peer_successes(struct model *model, size_t self, enum storage_operation use)
{
    struct node *node = &model->nodes[self];
    const struct probe *ours = use == STORAGE_OPERATION_READ ? &node->read : &node->write;

    for (size_t i = 0; i < NODES; i++) {
        const struct node *other = &model->nodes[i];
        const struct probe *theirs = use == STORAGE_OPERATION_READ ? &other->read : &other->write;
        struct monotime *since = &node->proved[use == STORAGE_OPERATION_READ][i];
        const bool proves =
            i != self && !other->is_silent && !node->is_silent &&
            theirs->health == PROBE_HEALTH_UP && theirs->failure_started.ns == 0 &&
            storage_policy_is_peer_success_newer(theirs->success_started, ours->failure_started);

        if (!proves)
            *since = (struct monotime){0};
        else if (since->ns == 0)
            *since = model->now;
    }
}

static struct monotime proved_elsewhere(const struct node *node, enum storage_operation use)
{
    struct monotime first = {0};

    for (size_t i = 0; i < NODES; i++) {
        const struct monotime since = node->proved[use == STORAGE_OPERATION_READ][i];
        if (since.ns != 0 && (first.ns == 0 || since.ns < first.ns))
            first = since;
    }
    return first;
}

static struct storage_probe_status store_of(const struct model *model, size_t self,
                                            enum storage_operation use)
{
    const struct node *node = &model->nodes[self];
    const struct probe *probe = use == STORAGE_OPERATION_READ ? &node->read : &node->write;

    return (struct storage_probe_status){use,
                                         {.health = probe->health,
                                          .changed_at = probe->changed,
                                          .failing_since = probe->failure_started,
                                          .failed_attempt_start = probe->failed,
                                          .peer_success_seen_at = proved_elsewhere(node, use),
                                          .interval_ns = INTERVAL_NS,
                                          .timeout_ns = TIMEOUT_NS,
                                          .was_connection_refused = model->stream->seed % 2 == 0}};
}

static bool is_out(const struct node *node)
{
    return node->mode != FAILOVER_NODE_READY && node->state != VRRP_ACTIVE;
}

static void add_peers(const struct model *model, size_t self, struct failover_inputs *inputs)
{
    for (size_t i = 0; i < NODES; i++) {
        const struct node *node = &model->nodes[i];

        if (i == self)
            continue;
        inputs->peers[inputs->peer_count++] = (struct failover_peer_status){
            .is_reachable = !node->is_silent && !model->nodes[self].is_silent,
            .is_active = node->state == VRRP_ACTIVE,
            .stopped_registry_mask = node->stopped_by_operator,
            .is_out_of_service = is_out(node),
            .failed_registry_mask =
                node->failed.ns != 0 && monotime_since(node->failed, model->now) < FORGET_NS,
        };
    }
}

static struct failover_inputs make_inputs(struct model *model, size_t self)
{
    struct node *node = &model->nodes[self];
    const struct storage_read_probe_state storage_probe = {
        node->read.health, node->read.changed, node->read.success_started, node->store_failed};
    struct failover_inputs inputs = {
        .required_probe_count = 4,
        .required_probes = {{.health = node->other.health, .registry_index = FAILOVER_NO_REGISTRY},
                            {.health = node->registry_probe.health,
                             .reads_storage = true,
                             .may_be_storage_failure = storage_policy_may_be_storage_fault(
                                 &storage_probe, node->registry_probe.failure_started, RECOVER_NS,
                                 model->now),
                             .registry_index = 0},
                            {.health = node->disk.health,
                             .is_storage_probe = true,
                             .registry_index = FAILOVER_NO_REGISTRY},
                            {.health = node->read.health,
                             .scope = PROBE_FAILURE_SCOPE_SHARED,
                             .registry_index = FAILOVER_NO_REGISTRY,
                             .cluster_wide_state =
                                 store_of(model, self, STORAGE_OPERATION_READ).cluster_wide_state}},
        .registry_count = 1,
        .registries = {{.recovery_attempts = &node->past,
                        .is_state_known = !node->launcher_is_down,
                        .is_config_unreadable = node->is_unreadable,
                        .lacks_filter = node->lacks_filter,
                        .state = node->registry,
                        .started_at = node->started,
                        .start_timeout_ns = START_TIMEOUT_NS,
                        .is_stopped_by_operator = node->stopped_by_operator}},
        .storage_probe_count = 2,
        .storage_probes = {store_of(model, self, STORAGE_OPERATION_READ),
                           store_of(model, self, STORAGE_OPERATION_WRITE)},
        .is_storage_unstable = model->stalls,
        .are_all_peers_lost = node->is_silent,
        .gateway_health = node->gateway,
        .state = node->state,
        .priority = (uint8_t)(150 - 10 * self),
        .higher_priority_node_count = self,
        .mode = node->mode,
        .is_drain_forced = node->is_forced,
        .is_paused = node->is_paused,
        .handover = node->handover,
        .is_forced_active = node->is_imposed,
        .probes_started_at = {START_NS},
        .policy = model->stream->policy,
    };

    add_peers(model, self, &inputs);
    return inputs;
}

/* Property checks for one verdict. */

static bool is_degraded(const struct failover_decision *verdict)
{
    return verdict->priority <= VRRP_PRIORITY_DEGRADED_MAX;
}

static bool may_refuse(enum failover_reason cause)
{
    return cause == FAILOVER_REASON_STARTING || cause == FAILOVER_REASON_ISOLATED ||
           cause == FAILOVER_REASON_DRAINED || cause == FAILOVER_REASON_MAINTENANCE ||
           cause == FAILOVER_REASON_HANDING_OVER;
}

static void check_yield(struct model *model, struct node *node)
{
    const bool yields = node->memory.is_storage_failover_pending;

    if (yields && !node->was_yielding) {
        check_property(
            model, node->yielded.ns == 0 || monotime_since(node->yielded, model->now) >= FORGET_NS,
            "a node yields at most once per forget");
        check_property(model, cannot_read(model, node) || model->writes_fail || model->stalls,
                       "a node yields only while something fails");
        node->yielded = model->now;
    }
    node->was_yielding = yields;
}

static void check_readonly(struct model *model, struct node *node)
{
    const bool is_readonly = node->verdict.is_readonly;
    const struct monotime failing = node->write.failure_started.ns != 0
                                        ? node->write.failure_started
                                        : node->write.changed; /* The probe has succeeded once. */
    const struct monotime since = failing.ns > node->read.changed.ns ? failing : node->read.changed;

    if (is_readonly && !node->was_readonly)
        check_property(model,
                       node->write.health == PROBE_HEALTH_DOWN &&
                           node->read.health != PROBE_HEALTH_DOWN &&
                           monotime_since(since, model->now) >= READONLY_HOLD_NS,
                       "read-only only when for readonly_hold writes have failed and reads worked");
    if (!is_readonly && node->was_readonly)
        check_property(model,
                       model->stream->policy.on_storage_readonly !=
                               ON_STORAGE_FAILURE_GO_READONLY ||
                           (node->write.health == PROBE_HEALTH_UP &&
                            (node->has_stalled_while_readonly ||
                             monotime_since(node->write.changed, model->now) >= READONLY_HOLD_NS)),
                       "back only when writes have worked for readonly_hold, or servers returned");
    node->has_stalled_while_readonly =
        is_readonly && (node->has_stalled_while_readonly || model->stalls);
    /*
     * The switch must also happen in time: at most one tick late, because the model evaluates once
     * per tick.
     */
    const bool waits = model->stalls && node->registry == REGISTRY_RUNNING &&
                       node->registry_probe.health ==
                           PROBE_HEALTH_DOWN; /* A restart would interrupt waiting requests. */
    if (!node->is_paused && node->memory.is_startup_wait_over && !waits &&
        model->stream->policy.on_storage_readonly == ON_STORAGE_FAILURE_GO_READONLY &&
        node->write.health == PROBE_HEALTH_DOWN && node->read.health == PROBE_HEALTH_UP)
        check_property(
            model, is_readonly || monotime_since(since, model->now) < READONLY_HOLD_NS + TICK_NS,
            "read-only in time");
    model->coverage[CASE_READONLY] += is_readonly && !node->was_readonly;
    model->coverage[CASE_READWRITE] += !is_readonly && node->was_readonly;
    node->was_readonly = is_readonly;
}

static bool may_run_elsewhere(const struct model *model, size_t self)
{
    size_t available = 0, silent = 0, reachable = 0;

    for (size_t i = 0; i < NODES; i++) {
        const struct node *node = &model->nodes[i];
        const bool is_reachable = !node->is_silent && !model->nodes[self].is_silent;

        if (i == self || is_out(node))
            continue;
        reachable += is_reachable;
        available += (is_reachable || node->state == VRRP_ACTIVE) && !node->stopped_by_operator;
        silent += !is_reachable && !node->stopped_by_operator;
    }
    return available > 0 || (reachable == 0 && silent > 0);
}

static void check_verdict(struct model *model, size_t self)
{
    struct node *node = &model->nodes[self];
    const struct failover_decision *verdict = &node->verdict;

    check_property(model, is_degraded(verdict) || verdict->priority == 150 - 10 * self,
                   "the priority is the configured one, or in the degraded band");
    check_property(model, verdict->may_become_active || may_refuse(verdict->cause),
                   "health alone takes no candidacy: the Active stays where nobody is better");
    check_property(model,
                   !verdict->should_run_registries || node->state == VRRP_ACTIVE ||
                       verdict->is_successor,
                   "a service runs where its router is Active, or is about to be");
    check_property(model, !(verdict->should_run_registries && verdict->is_stopped_for_storage),
                   "what is stopped does not run");
    if (node->is_paused)
        check_property(model,
                       verdict->restart_registry_mask == 0 && verdict->retry_registry_mask == 0,
                       "while paused nothing is restarted");
    if (node->mode != FAILOVER_NODE_READY && node->state != VRRP_ACTIVE &&
        verdict->cause != FAILOVER_REASON_STARTING && node->handover != HANDOVER_BACK_TO_THIS_NODE)
        check_property(model, !verdict->may_become_active,
                       "who is drained or in maintenance is no candidate");
    if (node->stopped_by_operator && may_run_elsewhere(model, self) && verdict->may_become_active &&
        !node->is_imposed)
        check_property(model, is_degraded(verdict),
                       "who was told not to serve ranks behind all that do");
    check_yield(model, node);
    check_readonly(model, node);
}

/* Counts the cases that this evaluation covered. */
static void count_coverage(struct model *model, const struct node *node,
                           const struct failover_inputs *inputs)
{
    const struct failover_decision *verdict = &node->verdict;
    const bool active = node->state == VRRP_ACTIVE;
    const bool read_fails = active && node->registry_probe.health == PROBE_HEALTH_DOWN;
    struct monotime again = MONOTIME_NEVER;
    uint64_t *coverage = model->coverage;

    coverage[verdict->cause]++;
    coverage[CASE_RESTART] += verdict->restart_registry_mask != 0;
    coverage[CASE_RETRY] += verdict->retry_registry_mask != 0;
    coverage[CASE_DOUBT] += read_fails && inputs->required_probes[1].may_be_storage_failure;
    coverage[CASE_UNSETTLED] += read_fails && inputs->is_storage_unstable;
    const int lost = storage_policy_find_local_failure(inputs, model->now, &again);
    coverage[CASE_YIELD_RATE_LIMITED] +=
        active && lost >= 0 && verdict->cause == FAILOVER_REASON_HEALTHY;
    coverage[CASE_YIELD_PENDING] += active && lost < 0 && again.ns != MONOTIME_NEVER.ns;
    coverage[CASE_STORE_STOP] +=
        verdict->is_stopped_for_storage && !node->previous_verdict.is_stopped_for_storage;
    coverage[CASE_STORE_RUN] +=
        !verdict->is_stopped_for_storage && node->previous_verdict.is_stopped_for_storage;
    coverage[CASE_PAUSED] += node->is_paused && node->memory.has_last_verdict;
    coverage[CASE_UNKNOWN] += active && node->other.health == PROBE_HEALTH_UNKNOWN;
    coverage[CASE_JUST_STARTED] += read_fails && node->is_broken &&
                                   monotime_since(node->started, model->now) < START_TIMEOUT_NS;
    coverage[CASE_ALONE_HOLDS] +=
        active && inputs->are_all_peers_lost && verdict->may_become_active;
    coverage[CASE_SUCCESSOR] += verdict->is_successor;
    coverage[CASE_IMPOSED] += active && node->is_imposed &&
                              verdict->cause != FAILOVER_REASON_HEALTHY &&
                              verdict->may_become_active && !is_degraded(verdict);
    coverage[CASE_FORCED] += active && node->is_forced && node->mode != FAILOVER_NODE_READY;
}

/*
 * Simulates the launcher, which applies desired states immediately and gives up on a crashing
 * registry.
 */
static void simulate_launcher(struct model *model, struct node *node)
{
    const bool was_running = registry_runs(node);
    const bool restarts =
        (node->verdict.restart_registry_mask | node->verdict.retry_registry_mask) != 0;

    if (!node->verdict.should_run_registries || node->launcher_is_down || node->stopped_by_operator)
        node->registry = node->launcher_is_down ? node->registry : REGISTRY_STOPPED;
    else if (node->crashes)
        node->registry = REGISTRY_FAILED;
    else if (node->registry != REGISTRY_FAILED || restarts)
        node->registry = REGISTRY_RUNNING;
    if (registry_runs(node) && (!was_running || restarts))
        node->started = model->now;
    if (node->verdict.failed_registry_mask != 0)
        node->failed = model->now;
}

static void evaluate_node(struct model *model, size_t self)
{
    struct node *node = &model->nodes[self];
    const struct failover_inputs inputs = make_inputs(model, self);

    node->previous_verdict = node->verdict;
    node->verdict = failover_evaluate(&inputs, &node->memory, model->now);
    check_verdict(model, self);
    count_coverage(model, node, &inputs);
    simulate_launcher(model, node);
}

/* The election works like vrrp/protocol/fsm without timers. Isolated nodes do not take part. */

static int find_active(const struct model *model)
{
    for (int i = 0; i < NODES; i++)
        if (model->nodes[i].state == VRRP_ACTIVE && !model->nodes[i].is_silent)
            return i;
    return -1;
}

static int find_best(const struct model *model, bool healthy)
{
    int best = -1;

    for (int i = 0; i < NODES; i++) {
        const struct node *node = &model->nodes[i];

        if (node->is_silent || !node->verdict.may_become_active || node->state == VRRP_ACTIVE ||
            (healthy && is_degraded(&node->verdict)))
            continue;
        if (best < 0 || node->verdict.priority > model->nodes[best].verdict.priority)
            best = i;
    }
    return best;
}

static void elect(struct model *model)
{
    const int active = find_active(model);
    const struct failover_decision *verdict = active >= 0 ? &model->nodes[active].verdict : NULL;
    const bool resigns = verdict && !verdict->may_become_active;
    const bool wants_takeover = verdict && verdict->may_become_active && is_degraded(verdict);
    const int next = !verdict || resigns ? find_best(model, false)
                     : wants_takeover    ? find_best(model, true)
                                         : -1;

    model->coverage[CASE_NONE_ELIGIBLE] += wants_takeover && next < 0;
    if (resigns)
        model->nodes[active].state = VRRP_BACKUP;
    for (int i = 0; i < NODES; i++) /* An isolated node that is not a candidate also steps down. */
        if (model->nodes[i].is_silent && !model->nodes[i].verdict.may_become_active)
            model->nodes[i].state = VRRP_BACKUP;
    if (next < 0)
        return;
    if (active >= 0)
        model->nodes[active].state = VRRP_BACKUP;
    model->nodes[next].state = VRRP_ACTIVE;
    model->failovers += active >= 0;
    model->coverage[CASE_FAILOVER] += active >= 0;
}

/* Execution of steps. */

static void tick(struct model *model)
{
    model->now = monotime_add(model->now, TICK_NS);
    for (size_t i = 0; i < NODES; i++) {
        struct node *node = &model->nodes[i];

        probe_store(model, node);
        probe_registry(model, node);
        if (node->other.health != PROBE_HEALTH_UNKNOWN || next_random(&model->random_state) % 2)
            record_probe_result(&node->other, outcome_of(node->other_fails), model->now);
        record_probe_result(&node->disk, outcome_of(node->disk_fails), model->now);
    }
    for (size_t i = 0; i < NODES; i++) {
        track_peer_successes(model, i, STORAGE_OPERATION_READ);
        track_peer_successes(model, i, STORAGE_OPERATION_WRITE);
    }
    for (size_t i = 0; i < NODES; i++)
        evaluate_node(model, i);
    elect(model);
    memmove(&model->failed[1], &model->failed[0], 2 * sizeof(model->failed[0]));
    model->failed[0] = model->reads_fail || model->stalls;
}

static void pass_time(struct model *model, unsigned value)
{
    static const unsigned ticks[] = {1, 1, 2, 4, 8, 12, 30, 65};

    for (unsigned i = 0; i < ticks[value] && !model->violation; i++)
        tick(model);
}

/*
 * Waits until all nodes have recovered before the next fault. The property is that one outage
 * causes no failover; two outages within seconds may look like a local fault to a node that did not
 * recover in between.
 */
static void wait_for_recovery(struct model *model)
{
    for (size_t i = 0; i < NODES; i++) {
        const struct node *node = &model->nodes[i];

        for (unsigned tries = 0; tries < 2 * RECOVERY_TICKS && node->recovers_at.ns != 0 &&
                                 node->read.failure_started.ns != 0 && !node->is_cut;
             tries++)
            tick(model);
    }
}

static void apply_step(struct model *model, struct node *node, const struct step *step)
{
    const bool enable = step->value % 2;

    switch (step->action) {
    case WRITES:
        wait_for_recovery(model);
        model->writes_fail = enable;
        break;
    case READS:
        wait_for_recovery(model);
        for (size_t i = 0; model->reads_fail && !enable && i < NODES; i++)
            model->nodes[i].recovers_at = monotime_add(
                model->now, (int64_t)random_below(&model->random_state, RECOVERY_TICKS) * TICK_NS);
        model->reads_fail = enable;
        break;
    case STALL:
        model->stalls = enable;
        break;
    case STORAGE_CUT_OFF:
        node->is_cut = enable;
        break;
    case OTHER_PROBE:
        node->other_fails = enable;
        node->other.health = step->value == 6 ? PROBE_HEALTH_UNKNOWN : node->other.health;
        break;
    case DISK_PROBE:
        node->disk_fails = enable;
        break;
    case BROKEN:
        for (size_t i = 0; i < NODES; i++)
            if (step->value > 5 || node == &model->nodes[i])
                model->nodes[i].is_broken = enable;
        break;
    case CRASH:
        for (size_t i = 0; i < NODES; i++)
            if (step->value > 3 || node == &model->nodes[i])
                model->nodes[i].crashes = enable;
        break;
    case MODE:
        node->mode = (enum failover_node_mode)(step->value % 3);
        break;
    case FORCE:
        node->is_forced = enable;
        node->is_imposed = step->value > 5;
        break;
    case PAUSE:
        node->is_paused = enable;
        break;
    case ISOLATE:
        node->is_silent = enable;
        break;
    case GATEWAY:
        node->gateway = (enum probe_health)(step->value % 3);
        break;
    case HANDOVER:
        node->handover = (enum handover_involvement)(step->value % 5);
        break;
    case LAUNCHER:
        node->launcher_is_down = enable;
        break;
    case UNREADABLE:
        node->is_unreadable = enable;
        break;
    case NO_FILTER:
        node->lacks_filter = enable;
        break;
    case OPERATOR_STOP:
        node->stopped_by_operator = enable;
        break;
    case PASS:
    case ACTION_COUNT:
        break;
    }
}

static void model_init(struct model *model, const struct stream *stream, uint64_t *coverage)
{
    *model = (struct model){
        .stream = stream, .random_state = stream->seed, .now = {START_NS}, .coverage = coverage};
    for (size_t i = 0; i < NODES; i++)
        model->nodes[i].other.health = PROBE_HEALTH_UNKNOWN;
    model->nodes[stream->seed % NODES].other_fails = !stream->is_shared && stream->seed % 5 == 0;
    for (int i = 0; i < 6; i++)
        tick(model); /* Until a node is Active and its registry serves. */
}

/* Runs a stream and returns the violated property, or NULL. */
static const char *run_stream(const struct stream *stream, uint64_t *coverage)
{
    struct model model;

    model_init(&model, stream, coverage);
    model.failovers = 0;
    for (size_t i = 0; i < stream->count && !model.violation; i++) {
        const struct step *step = &stream->steps[i];

        if (step->action == PASS)
            pass_time(&model, step->value);
        else
            apply_step(&model, &model.nodes[step->node], step);
        if (stream->is_shared)
            check_property(&model, model.failovers == 0, "P6: what all share moves nothing");
    }
    return model.violation;
}

/* Removes the steps that are not needed to violate a property. */
static void shrink(struct stream *stream)
{
    uint64_t coverage[CASE_COUNT];
    size_t i = 0;

    while (i < stream->count) {
        struct stream shorter = *stream;

        shorter.count--;
        memmove(&shorter.steps[i], &shorter.steps[i + 1],
                (shorter.count - i) * sizeof(shorter.steps[0]));
        if (run_stream(&shorter, coverage))
            *stream = shorter;
        else
            i++;
    }
}

static void print_stream(const struct stream *stream, uint64_t number, const char *violation)
{
    printf("stream %llu: %s\n  %s, on_store_readonly=%d on_store_down=%d on_isolated=%d\n",
           (unsigned long long)number, violation, stream->is_shared ? "all shared" : "of all kinds",
           stream->policy.on_storage_readonly, stream->policy.on_storage_down,
           stream->policy.on_isolated);
    for (size_t i = 0; i < stream->count; i++)
        printf("  %s node=%u value=%u\n", action_names[stream->steps[i].action],
               stream->steps[i].node + 1, stream->steps[i].value);
}

/* Model of the breaker. Property P8: the breaker never makes things worse. */

#define PEERS 4

enum behavior {
    ANSWERS,
    DEAD,   /* The whole host is down. */
    FROZEN, /* The host is silent, but its kernel still accepts connections. */
    HANGS,  /* Only the storage server hangs. */
    BEHAVIOR_COUNT,
};

struct breaker_model {
    struct breaker breaker;
    struct breaker_inputs inputs;
    enum behavior behaviors[PEERS];
    struct monotime now;
    uint64_t random_state;
    const char *violation;
};

static void simulate_answer(struct breaker_peer_probe_status *peer, struct monotime now)
{
    peer->unanswered_since = peer->second_connect_attempt_at = peer->connected_at =
        peer->heartbeat_missed_at = (struct monotime){0};
    peer->connect_attempt_count = 0;
    peer->host_reachability = BREAKER_HOST_REACHABLE;
    peer->answered_probe_started_at = monotime_add(now, -5 * NS_PER_MS);
    peer->answered_at = now;
}

static void simulate_silence(struct breaker_peer_probe_status *peer, enum behavior behavior,
                             struct monotime now)
{
    peer->host_reachability =
        behavior == HANGS ? BREAKER_HOST_REACHABLE : BREAKER_HOST_HEARTBEATS_MISSING;
    if (behavior != HANGS && peer->heartbeat_missed_at.ns == 0)
        peer->heartbeat_missed_at = now;
    if (peer->unanswered_since.ns == 0)
        peer->unanswered_since = now;
    peer->last_connect_attempt_at =
        peer->connect_attempt_count == 0 ? now : monotime_add(now, -15 * NS_PER_MS);
    if (++peer->connect_attempt_count == 2)
        peer->second_connect_attempt_at = now;
    if (behavior != DEAD && peer->connected_at.ns == 0)
        peer->connected_at = now;
}

/* Simulates each peer's behavior, and occasionally changes it. */
static void advance_peers(struct breaker_model *breaker_model)
{
    for (size_t i = 0; i < PEERS; i++) {
        enum behavior *behavior = &breaker_model->behaviors[i];

        if (random_below(&breaker_model->random_state, i == 1 ? 8 : 32) == 0)
            *behavior =
                random_below(&breaker_model->random_state, 2)
                    ? ANSWERS
                    : (enum behavior)random_below(&breaker_model->random_state, BEHAVIOR_COUNT);
        if (*behavior == ANSWERS)
            simulate_answer(&breaker_model->inputs.peers[i], breaker_model->now);
        else
            simulate_silence(&breaker_model->inputs.peers[i], *behavior, breaker_model->now);
    }
}

/*
 * Whether another peer answered a probe that began no earlier, which rules out a local or total
 * failure.
 */
static bool other_peer_answered(const struct breaker_inputs *inputs, size_t opened)
{
    for (size_t i = 0; i < PEERS; i++)
        if (i != opened && inputs->peers[i].answered_probe_started_at.ns >=
                               inputs->peers[opened].unanswered_since.ns)
            return true;
    return false;
}

/*
 * Whether each erasure set keeps its read quorum without the peers whose breaker is open. If the
 * drive layout is unknown, one breaker may be open.
 */
static bool stays_readable(const struct breaker_params *params, unsigned open)
{
    if (params->drives_per_node == 0 || params->drives_per_erasure_set == 0 ||
        params->read_quorum == 0)
        return open <= 1;
    return open == 0 ||
           params->read_quorum + open * params->drives_per_node <= params->drives_per_erasure_set;
}

/* Without the drive counts, several hosts that are off may be blocked if the rest are a quorum. */
static bool has_quorum_of_hosts(const struct breaker_inputs *inputs, unsigned open)
{
    const struct breaker_params *params = &inputs->params;
    const unsigned host_count = PEERS + !inputs->peers[0].is_local_host;

    return params->drives_per_node == 0 && params->drives_per_erasure_set == 0 &&
           params->read_quorum != 0 && params->read_quorum + open <= host_count;
}

static unsigned count_hosts_without_heartbeats(const struct breaker_inputs *inputs)
{
    unsigned count = 0;

    for (size_t i = 0; i < PEERS; i++)
        count += inputs->peers[i].host_reachability == BREAKER_HOST_HEARTBEATS_MISSING;
    return count;
}

static void check_breaker_properties(struct breaker_model *breaker_model,
                                     const struct breaker_decision *verdict)
{
    const struct breaker_inputs *inputs = &breaker_model->inputs;
    unsigned open = 0;

    for (size_t i = 0; i < PEERS; i++) {
        const struct breaker_peer_probe_status *peer = &inputs->peers[i];
        const struct breaker_peer_decision *peer_verdict = &verdict->peers[i];

        open += peer_verdict->state == BREAKER_OPEN;
        if (peer_verdict->state != BREAKER_OPEN || !peer_verdict->has_state_changed)
            continue;
        if (peer->is_local_host || inputs->is_disabled || peer->unanswered_since.ns == 0)
            breaker_model->violation =
                "P8: nothing is cut off that answers, is here, or while it is off";
        if (verdict->has_reghad_stalled)
            breaker_model->violation = "P8: nothing is cut off because we stood still";
        if (!other_peer_answered(inputs, i))
            breaker_model->violation = "P8: nothing is cut off when nobody answers";
    }
    if (open > 1 && has_quorum_of_hosts(inputs, open)) {
        if (open > count_hosts_without_heartbeats(inputs))
            breaker_model->violation = "P8: only hosts that are off raise the limit";
        return;
    }
    if (!stays_readable(&inputs->params, open))
        breaker_model->violation = "P8: what is cut off never makes a readable store unreadable";
    if (open > inputs->params.max_open_breakers)
        breaker_model->violation = "P8: never more than max_open";
}

/*
 * Generates a MinIO layout whose parity is at most half of a set. Sometimes a value is unknown, as
 * before the storage's first answer, or the set is configured too small.
 */
static void random_drive_layout(uint64_t *random_state, struct breaker_params *params)
{
    params->drives_per_node = 1 + random_below(random_state, 4);
    params->drives_per_erasure_set = PEERS * params->drives_per_node;
    params->read_quorum = params->drives_per_erasure_set -
                          random_below(random_state, params->drives_per_erasure_set / 2 + 1);
    switch (random_below(random_state, 12)) {
    case 0:
        params->drives_per_node = 0;
        break;
    case 1:
        params->drives_per_erasure_set = 0;
        break;
    case 2:
        params->read_quorum = 0;
        break;
    case 3:
        params->drives_per_erasure_set = params->read_quorum - 1;
        break;
    case 4:
    case 5:
        params->drives_per_node = params->drives_per_erasure_set = 0;
        params->read_quorum = 2 + random_below(random_state, 2);
        break;
    }
}

static void count_breaker_coverage(const struct breaker_params *params,
                                   const struct breaker_decision *verdict, uint64_t *coverage)
{
    coverage[CASE_SPARES_NONE] += verdict->max_unavailable_peers == 0;
    coverage[CASE_SPARES_MORE] += verdict->max_unavailable_peers > 1;
    coverage[CASE_SEVERAL_OPEN] += verdict->open_breaker_count > 1;
    coverage[CASE_HOSTS_OFF] += verdict->open_breaker_count > 1 && params->drives_per_node == 0;
    for (size_t i = 0; i < PEERS; i++) {
        coverage[CASE_BREAKER + (int)verdict->peers[i].state]++;
        coverage[CASE_BREAKER + (int)BREAKER_STATE_COUNT + (int)verdict->peers[i].reason]++;
    }
}

static const char *run_breaker(uint64_t number, uint64_t *coverage)
{
    struct breaker_model breaker_model = {.now = {START_NS}, .random_state = number * 7919 + 3};

    breaker_model.inputs.params = (struct breaker_params){
        .probe_interval_ns = NS_PER_S,
        .suspect_probe_interval_ns = 100 * NS_PER_MS,
        .connect_timeout_ns = 150 * NS_PER_MS,
        .answer_timeout_ns = 1500 * NS_PER_MS,
        .host_silence_timeout_ns = 200 * NS_PER_MS,
        .max_open_breakers = 1 + random_below(&breaker_model.random_state, 3),
    };
    random_drive_layout(&breaker_model.random_state, &breaker_model.inputs.params);
    breaker_model.inputs.is_disabled = random_below(&breaker_model.random_state, 10) == 0;
    breaker_model.inputs.peer_count = PEERS;
    breaker_model.inputs.peers[0].is_local_host = random_below(&breaker_model.random_state, 2);
    for (int step = 0; step < 32 && !breaker_model.violation; step++) {
        const bool is_stalled = random_below(&breaker_model.random_state, 40) == 0;
        breaker_model.now = monotime_add(breaker_model.now, (is_stalled ? 2000 : 50) * NS_PER_MS);
        advance_peers(&breaker_model);
        const struct breaker_decision verdict =
            breaker_evaluate(&breaker_model.breaker, &breaker_model.inputs, breaker_model.now);
        check_breaker_properties(&breaker_model, &verdict);
        count_breaker_coverage(&breaker_model.inputs.params, &verdict, coverage);
    }
    return breaker_model.violation;
}

static void coverage_case_name(size_t coverage_case, char text[64])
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
                                        "more than one cut off",
                                        "several hosts off"};

    if (coverage_case < FAILOVER_REASON_COUNT)
        snprintf(text, 64, "%s", failover_reason_text((enum failover_reason)coverage_case));
    else if (coverage_case < CASE_BREAKER)
        snprintf(text, 64, "%s", names[coverage_case - FAILOVER_REASON_COUNT]);
    else if (coverage_case < CASE_BREAKER + (int)BREAKER_STATE_COUNT)
        snprintf(text, 64, "breaker %s",
                 breaker_state_name((enum breaker_state)(coverage_case - CASE_BREAKER)));
    else
        snprintf(text, 64, "breaker reason %s",
                 breaker_reason_name(
                     (enum breaker_reason)(coverage_case - CASE_BREAKER - BREAKER_STATE_COUNT)));
}

/*
 * Causes for witnesses, other VRRP daemons and nodes outside the addresses' network are covered by
 * failover_test. The simulated registries do not report why they fail; failover_dependency_test
 * covers that.
 */
static int check_coverage(const uint64_t *coverage)
{
    int missed = 0;
    char name[64];

    for (size_t coverage_case = 0; coverage_case < CASE_COUNT; coverage_case++) {
        coverage_case_name(coverage_case, name);
        printf("  %10llu %s\n", (unsigned long long)coverage[coverage_case], name);
        if (coverage[coverage_case] == 0 && coverage_case != FAILOVER_REASON_WITNESS &&
            coverage_case != FAILOVER_REASON_VRID_IN_USE &&
            coverage_case != FAILOVER_REASON_WRONG_NETWORK &&
            coverage_case != FAILOVER_REASON_OUTDATED &&
            coverage_case != FAILOVER_REASON_CLIENTS_BLOCKED &&
            coverage_case != FAILOVER_REASON_DEPENDENCY_FAILED) {
            printf("  ^ never reached: the generator proves nothing of it\n");
            missed++;
        }
    }
    return missed;
}

int main(int argc, char **argv)
{
    const uint64_t count = argc > 1 ? strtoull(argv[1], NULL, 10) : STREAMS;
    uint64_t coverage[CASE_COUNT] = {0};

    for (uint64_t number = 1; number <= count; number++) {
        struct stream stream = make_stream(number);
        const char *violation = run_stream(&stream, coverage);
        const char *breaker_violation = run_breaker(number, coverage);

        if (violation) {
            uint64_t unused[CASE_COUNT];
            shrink(&stream);
            print_stream(&stream, number, run_stream(&stream, unused));
        }
        if (breaker_violation)
            printf("breaker stream %llu: %s\n", (unsigned long long)number, breaker_violation);
        if (violation || breaker_violation)
            return 1;
    }
    printf("%llu streams\n", (unsigned long long)count);
    return count >= STREAMS && check_coverage(coverage) > 0;
}
