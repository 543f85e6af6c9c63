/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Property test of policy/bundle_step on four nodes with partitions, restarts and lost frames. With
 * a majority, no registry runs a bundle other than the current one (P5). A new bundle that fails is
 * rolled back to the previous one, once (P9).
 *
 * policy/bundle_step decides for each node, and the model executes its decisions. A stream is a
 * list of steps generated from its number. The model treats as current the bundle that a majority
 * has on disk. Nodes see each other's state one tick late, so a registry gets a few ticks to
 * follow.
 *
 * A stream that violates a property is shrunk to the necessary steps and printed. The states
 * reached are counted. An optional argument sets the number of streams.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/policy/bundle_step.h"

#define NODES      4
#define STEPS      24
#define WAIT_TICKS 5 /* bundle_wait, in ticks. */
/*
 * Ticks with a stable majority within which a registry must run the current bundle; includes one
 * retry delay.
 */
#define FOLLOW_TICKS (4 + BUNDLE_STEP_RETRY_DELAY_NS / NS_PER_S)
#define TRIAL_TICKS  6 /* Ticks (of one second) until a failing bundle is detected. */
#define VERSIONS     256
#ifdef __SANITIZE_ADDRESS__
#define STREAMS 5000
#else
#define STREAMS 20000
#endif

enum action {
    PASS,
    PARTITION,
    STOP,
    START,
    CHANGE_FILES,
    PUBLISH,
    ROLL_OUT,
    SET_LOSSY,
    BREAK_BUNDLES,
    ACTION_COUNT
};

static const char *const action_names[ACTION_COUNT] = {
    "pass", "cut", "stop", "start", "files", "publish", "roll-out", "losses", "break"};

struct step {
    enum action action;
    unsigned node, value;
};

struct stream {
    uint64_t seed;
    size_t count;
    struct step steps[STEPS];
};

struct node {
    struct bundle_step_state state; /* The node's own report in state.order represents its disk. */
    bool is_up, publish_requested;
    char files[2];
    /* Digest of the running registry's bundle; "" if it does not run. */
    char running[DIGEST_TEXT_BYTES];
    unsigned uptime_ticks; /* Ticks since the node started. */
    unsigned stable_ticks; /* Ticks since the set of reachable nodes changed. */
    unsigned reachable;    /* Bitmask of the reachable nodes. */
};

enum coverage_case {
    CASE_CONFIRMED,
    CASE_UNCONFIRMED,
    CASE_OWN_FILES,
    CASE_WAITS,
    CASE_UNDECIDED,
    CASE_WON,
    CASE_LOST,
    CASE_FOLLOWED,
    CASE_RESTARTED, /* Restarted with a different bundle. */
    CASE_BACK,
    CASE_RETURNED,
    CASE_NEITHER,
    CASE_COUNT,
};

struct model {
    uint64_t random_state;
    struct node nodes[NODES];
    /* Network partition, one bit per node: only nodes on the same side can communicate. */
    unsigned partition;
    bool is_lossy;
    /* The committed version, now and two ticks ago. */
    struct bundle_consensus_version committed, committed_two_ticks_ago;
    struct bundle_consensus_version committed_last_tick;
    unsigned committed_age;  /* Ticks since the committed version changed. */
    unsigned broken_bundles; /* Bitmask of the bundles with which a registry fails. */
    /* Ticks since the last step other than PASS, and rollbacks in that time. */
    unsigned quiet_ticks, rollbacks;
    int64_t ticks;
    uint64_t *coverage;
    const char *violation;
};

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

static struct stream make_stream(uint64_t number)
{
    uint64_t state = number * 2654435761U + 1;
    struct stream stream = {.seed = next_random(&state)};

    stream.count = 4 + random_below(&state, STEPS - 3);
    for (size_t i = 0; i < stream.count; i++)
        stream.steps[i] =
            (struct step){.action = random_below(&state, 3) == 0
                                        ? PASS
                                        : (enum action)random_below(&state, ACTION_COUNT),
                          .node = random_below(&state, NODES),
                          .value = random_below(&state, 16)};
    return stream;
}

static void check_property(struct model *model, bool holds, const char *text)
{
    if (!holds && !model->violation)
        model->violation = text;
}

static struct bundle_consensus_node_report *disk(struct model *model, size_t node)
{
    return &model->nodes[node].state.consensus.reports[node];
}

static struct monotime now_of(const struct model *model)
{
    return (struct monotime){(1000 + model->ticks) * NS_PER_S};
}

static void record_committed(struct model *model, const struct bundle_consensus_version *version)
{
    if (version->generation == 0 || version->generation < model->committed.generation)
        return;
    check_property(model,
                   version->generation > model->committed.generation ||
                       bundle_consensus_is_same_version(version, &model->committed),
                   "a generation has one bundle");
    if (!bundle_consensus_is_same_version(version, &model->committed))
        model->committed_age = 0;
    model->committed = *version;
}

/*
 * Determines the committed version: the one on a majority of the disks (including those of stopped
 * nodes), or one that a node has recorded as current. A version that had a majority only briefly
 * and unnoticed was never run.
 */
static void update_committed(struct model *model)
{
    for (size_t i = 0; i < NODES; i++) {
        const struct bundle_consensus_version *version = &disk(model, i)->last_voted_version;
        size_t votes = 0;

        for (size_t other = 0; other < NODES; other++)
            votes +=
                bundle_consensus_is_same_version(version, &disk(model, other)->last_voted_version);
        if (votes > NODES / 2)
            record_committed(model, version);
        record_committed(model, &disk(model, i)->current_version);
    }
}

static bool can_deliver(struct model *model, size_t from, size_t to)
{
    return model->nodes[from].is_up && model->nodes[to].is_up &&
           ((model->partition >> from) & 1) == ((model->partition >> to) & 1) &&
           (!model->is_lossy || random_below(&model->random_state, 4) != 0);
}

/* Each node's report reaches the others one tick later. */
static void exchange_reports(struct model *model)
{
    struct bundle_consensus_node_report reports[NODES];

    for (size_t i = 0; i < NODES; i++)
        reports[i] = *disk(model, i);
    for (size_t i = 0; i < NODES; i++) {
        struct node *node = &model->nodes[i];
        unsigned reachable = 1u << i;

        for (size_t other = 0; other < NODES; other++) {
            if (other == i)
                continue;
            node->state.consensus.reports[other].is_reachable = can_deliver(model, other, i);
            if (!node->state.consensus.reports[other].is_reachable)
                continue;
            node->state.consensus.reports[other] = reports[other];
            node->state.consensus.reports[other].is_reachable = true;
            reachable |= 1u << other;
        }
        node->stable_ticks = reachable == node->reachable ? node->stable_ticks + 1 : 0;
        node->reachable = reachable;
    }
}

/* Saves the whole state atomically. */
static void save_state(struct model *model, size_t node_index)
{
    *disk(model, node_index) = model->nodes[node_index].state.own_report;
}

static void commit(struct model *model, size_t node_index,
                   const struct bundle_consensus_version *version)
{
    struct bundle_step_state *state = &model->nodes[node_index].state;

    if (version->generation <= state->own_report.current_version.generation)
        return;
    state->own_report.current_version = *version;
    state->own_report.config_trial =
        bundle_consensus_is_same_version(&state->proposal_ballot.version, version)
            ? state->proposed_trial
            : bundle_trial_guess_state(&state->own_report, version);
    if (version->generation > state->own_report.last_voted_version.generation)
        state->own_report.last_voted_version = *version;
}

static bool vote(struct model *model, size_t node_index,
                 const struct bundle_consensus_version *version)
{
    struct bundle_step_state *state = &model->nodes[node_index].state;
    const enum bundle_consensus_vote answer = bundle_step_check_offer(state, version);

    if (answer == BUNDLE_CONSENSUS_VOTE_YES)
        state->own_report.last_voted_version = *version;
    save_state(model, node_index);
    return answer == BUNDLE_CONSENSUS_VOTE_YES || answer == BUNDLE_CONSENSUS_VOTE_DUPLICATE;
}

/* An offer or its reply may be lost; a vote already on disk stays there. */
static void send_offers(struct model *model, size_t node_index)
{
    struct bundle_step_state *state = &model->nodes[node_index].state;

    state->is_offer_sent = true;
    bundle_consensus_record_vote(&state->proposal_ballot, node_index, true);
    for (size_t to = 0; to < NODES; to++) {
        if (to == node_index || !can_deliver(model, node_index, to))
            continue;
        const bool acknowledged = vote(model, to, &state->proposal_ballot.version);
        if (can_deliver(model, to, node_index))
            bundle_consensus_record_vote(&state->proposal_ballot, to, acknowledged);
    }
    /* Immediately, because the next offer may come within the same tick. */
    if (bundle_consensus_ballot_outcome(&state->proposal_ballot) == BUNDLE_CONSENSUS_BALLOT_WON)
        update_committed(model);
}

static void begin_attempt(struct model *model, size_t node_index,
                          const struct bundle_consensus_version *version,
                          enum bundle_publish_cause by)
{
    struct bundle_step_state *state = &model->nodes[node_index].state;

    if (version->generation >= VERSIONS)
        return;
    state->proposed_trial = bundle_trial_begin(&state->own_report, version, by);
    model->coverage[CASE_BACK] += state->proposed_trial.state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK;
    model->coverage[CASE_NEITHER] +=
        state->proposed_trial.state == BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED;
    model->coverage[CASE_UNDECIDED] +=
        bundle_consensus_undecided_version(&state->consensus).generation > 0;
    bundle_consensus_begin_ballot(&state->proposal_ballot, NODES, version);
    state->is_proposing_version = true;
    state->is_offer_sent = false;
    state->proposal_deadline = monotime_add(now_of(model), NS_PER_S);
    if (bundle_step_check_offer(state, version) == BUNDLE_CONSENSUS_VOTE_YES)
        state->own_report.last_voted_version = *version;
}

/* Simulates an operator's publish command, with the preconditions of bundle/publish. */
static void publish(struct model *model, size_t node_index)
{
    struct node *node = &model->nodes[node_index];
    const struct bundle_consensus *order = &node->state.consensus;
    struct bundle_consensus_version version = {bundle_consensus_next_generation(order), ""};

    if (!node->publish_requested || node->state.is_proposing_version ||
        !bundle_consensus_has_majority(order) ||
        bundle_consensus_undecided_version(order).generation > 0)
        return;
    node->publish_requested = false;
    memcpy(version.digest, node->files, sizeof(node->files));
    begin_attempt(model, node_index, &version, BUNDLE_PUBLISH_CAUSE_MANUAL);
}

static bool is_broken(const struct model *model, const char *digest)
{
    return digest[0] != '\0' && ((model->broken_bundles >> (digest[0] - 'a')) & 1) != 0;
}

/* On each side of a partition, the first running node is Active. */
static bool is_active(const struct model *model, size_t node_index)
{
    for (size_t other = 0; other < node_index; other++)
        if (model->nodes[other].is_up &&
            ((model->partition >> other) & 1) == ((model->partition >> node_index) & 1))
            return false;
    return true;
}

static struct bundle_step_inputs gather_inputs(const struct model *model, size_t node_index)
{
    const struct node *node = &model->nodes[node_index];
    const bool fails = is_broken(model, node->running);

    return (struct bundle_step_inputs){
        .majority_wait_expired = node->uptime_ticks >= WAIT_TICKS,
        .has_files_of_last_vote = true,
        .is_auto_publish_enabled = true,
        .should_run_registry = is_active(model, node_index),
        .running_bundle_digest = node->running,
        .trial_inputs = {.is_registry_state_known = true,
                         .has_registry_become_ready = node->running[0] != '\0' && !fails,
                         .has_probe_error = fails,
                         .is_probe_down = fails,
                         .start_timeout_ns = 10 * NS_PER_S},
    };
}

/* The registry runs on the Active node and starts with the current bundle. */
static void run_registry(struct model *model, size_t node_index)
{
    struct node *node = &model->nodes[node_index];

    if (!is_active(model, node_index))
        memset(node->running, 0, sizeof(node->running));
    else if (node->running[0] == '\0' && node->state.is_active_version_known)
        memcpy(node->running, node->state.active_version.digest, sizeof(node->running));
}

static void end_attempt(struct model *model, size_t node_index, bool has_won)
{
    struct bundle_step_state *state = &model->nodes[node_index].state;

    model->coverage[has_won ? CASE_WON : CASE_LOST]++;
    if (has_won)
        commit(model, node_index, &state->proposal_ballot.version);
    state->is_proposing_version = false;
    state->next_retry_at = monotime_add(now_of(model), has_won ? 0 : BUNDLE_STEP_RETRY_DELAY_NS);
}

static void execute_step(struct model *model, size_t node_index, enum bundle_step step)
{
    struct node *node = &model->nodes[node_index];
    const struct bundle_consensus_version current =
        bundle_consensus_current_version(&node->state.consensus);
    const struct bundle_consensus_version version = bundle_step_version_to_propose(&node->state);

    switch (step) {
    case BUNDLE_STEP_SAVE_STATE:
        save_state(model, node_index);
        break;
    case BUNDLE_STEP_SEND_OFFER:
        send_offers(model, node_index);
        break;
    case BUNDLE_STEP_COMMIT_PROPOSAL:
    case BUNDLE_STEP_ABORT_PROPOSAL:
        end_attempt(model, node_index, step == BUNDLE_STEP_COMMIT_PROPOSAL);
        break;
    case BUNDLE_STEP_ADOPT_CLUSTER_VERSION:
        model->coverage[CASE_FOLLOWED]++;
        commit(model, node_index, &current);
        break;
    case BUNDLE_STEP_PROPOSE_VERSION:
        model->rollbacks += bundle_step_needs_rollback(&node->state);
        begin_attempt(model, node_index, &version, BUNDLE_PUBLISH_CAUSE_AUTOMATIC);
        break;
    case BUNDLE_STEP_RESTART_REGISTRY:
        model->coverage[CASE_RESTARTED]++;
        node->state.last_restart_version = node->state.active_version;
        memcpy(node->running, node->state.active_version.digest, sizeof(node->running));
        break;
    case BUNDLE_STEP_REPLY_TO_OFFER: /* Votes are cast and saved synchronously in this model. */
    case BUNDLE_STEP_RESUME_VOTING:  /* This model loses no disks; see bundle_consensus_test. */
    case BUNDLE_STEP_NONE:
        break;
    }
}

static void evaluate_node(struct model *model, size_t node_index)
{
    struct bundle_step_state *state = &model->nodes[node_index].state;
    enum bundle_step step = BUNDLE_STEP_SAVE_STATE;
    unsigned done = 0;

    publish(model, node_index);
    while (step != BUNDLE_STEP_NONE) {
        const struct bundle_step_inputs inputs = gather_inputs(model, node_index);
        const bool was_ready = state->is_active_version_known;

        step = bundle_step_choose_next(state, &inputs, done, now_of(model));
        check_property(model,
                       was_ready || !state->is_confirmed_by_majority ||
                           bundle_consensus_undecided_version(&state->consensus).generation == 0,
                       "P5: a start is not confirmed while another bundle may be current");
        execute_step(model, node_index, step);
        /* Saving may be repeated; the other steps run once. */
        done |= step == BUNDLE_STEP_SAVE_STATE ? 0 : 1u << step;
    }
    run_registry(model, node_index);
    model->coverage[!state->is_active_version_known         ? CASE_WAITS
                    : state->active_version.generation == 0 ? CASE_OWN_FILES
                    : state->is_confirmed_by_majority       ? CASE_CONFIRMED
                                                            : CASE_UNCONFIRMED]++;
    model->coverage[CASE_RETURNED] +=
        bundle_trial_state(&state->own_report) == BUNDLE_CONFIG_TRIAL_ROLLED_BACK;
}

static void check_node(struct model *model, size_t node_index)
{
    const struct node *node = &model->nodes[node_index];
    const struct bundle_step_state *state = &node->state;
    const bool has_majority = bundle_consensus_has_majority(&state->consensus);

    if (!node->is_up || !state->is_active_version_known)
        return;
    if (state->is_confirmed_by_majority && has_majority && node->stable_ticks > 1 &&
        !model->is_lossy)
        check_property(
            model, state->active_version.generation >= model->committed_two_ticks_ago.generation,
            "P5: what a majority confirms is what is current");
    if (has_majority && node->stable_ticks >= FOLLOW_TICKS &&
        model->committed_age >= FOLLOW_TICKS && !model->is_lossy)
        check_property(model,
                       bundle_consensus_is_same_version(&state->active_version, &model->committed),
                       "P5: with a majority a registry runs with the current bundle");
    if (has_majority && node->stable_ticks >= FOLLOW_TICKS &&
        model->committed_age >= FOLLOW_TICKS + TRIAL_TICKS &&
        model->quiet_ticks >= FOLLOW_TICKS + TRIAL_TICKS && is_active(model, node_index) &&
        !model->is_lossy)
        check_property(model,
                       !is_broken(model, node->running) ||
                           !bundle_trial_is_in_progress(&state->own_report),
                       "P9: a bundle on trial that does not serve gives way");
}

static void tick(struct model *model)
{
    model->committed_two_ticks_ago = model->committed_last_tick;
    model->committed_last_tick = model->committed;
    model->committed_age++;
    model->quiet_ticks++;
    model->ticks++;
    exchange_reports(model);
    for (size_t i = 0; i < NODES; i++) {
        if (!model->nodes[i].is_up)
            continue;
        evaluate_node(model, i);
        model->nodes[i].uptime_ticks++;
    }
    update_committed(model);
    for (size_t i = 0; i < NODES; i++)
        check_node(model, i);
    check_property(model, model->rollbacks <= 2 || model->is_lossy, "P9: nothing alternates");
}

/* A starting node has its disk but no information about the others. */
static void start_node(struct model *model, size_t node_index)
{
    struct node *node = &model->nodes[node_index];
    struct bundle_consensus_node_report own = *disk(model, node_index);

    if (node->is_up)
        return;
    own.is_reachable = own.has_config_files = true;
    memset(&node->state, 0, sizeof(node->state));
    node->state.consensus.node_count = NODES;
    node->state.consensus.self_index = node_index;
    for (size_t other = 0; other < NODES; other++)
        node->state.consensus.reports[other].has_config_files = true;
    node->state.consensus.reports[node_index] = node->state.own_report = own;
    memset(node->running, 0, sizeof(node->running));
    node->is_up = true;
    node->publish_requested = false;
    node->uptime_ticks = node->stable_ticks = 0;
}

static void set_files(struct model *model, size_t node_index, unsigned value)
{
    struct node *node = &model->nodes[node_index];

    node->files[0] = (char)('a' + value % 4);
    memcpy(node->state.own_report.config_files_digest, node->files, sizeof(node->files));
    memcpy(disk(model, node_index)->config_files_digest, node->files, sizeof(node->files));
}

/* One PASS in sixteen is long enough to reveal a rollback loop. */
static unsigned ticks_of(const struct step *step)
{
    return step->value == 15 ? 8 * TRIAL_TICKS : step->value;
}

static void apply_step(struct model *model, const struct step *step)
{
    struct node *node = &model->nodes[step->node];

    if (step->action != PASS)
        model->quiet_ticks = model->rollbacks = 0;
    switch (step->action) {
    case PARTITION:
        model->partition = step->value;
        break;
    case STOP:
        node->is_up = false;
        break;
    case START:
        start_node(model, step->node);
        break;
    case CHANGE_FILES:
        set_files(model, step->node, step->value);
        break;
    case PUBLISH:
        node->publish_requested = node->is_up;
        break;
    case ROLL_OUT:
        for (size_t i = 0; i < NODES; i++)
            set_files(model, i, step->value);
        break;
    case SET_LOSSY:
        model->is_lossy = step->value % 2;
        break;
    case BREAK_BUNDLES:
        model->broken_bundles = step->value;
        break;
    case PASS:
        for (unsigned i = 0; i < ticks_of(step) && !model->violation; i++)
            tick(model);
        break;
    case ACTION_COUNT:
        break;
    }
}

static const char *run_stream(const struct stream *stream, uint64_t *coverage)
{
    static struct model model;

    memset(&model, 0, sizeof(model));
    model.random_state = stream->seed;
    model.coverage = coverage;
    for (size_t i = 0; i < NODES; i++) {
        start_node(&model, i);
        set_files(&model, i, 0);
    }
    for (size_t i = 0; i < stream->count && !model.violation; i++) {
        apply_step(&model, &stream->steps[i]);
        tick(&model);
    }
    return model.violation;
}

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
    printf("stream %llu: %s\n", (unsigned long long)number, violation);
    for (size_t i = 0; i < stream->count; i++)
        printf("  %s node=%u value=%u\n", action_names[stream->steps[i].action],
               stream->steps[i].node + 1, stream->steps[i].value);
}

static int check_coverage(const uint64_t *coverage)
{
    static const char *const names[CASE_COUNT] = {"confirmed",
                                                  "unconfirmed",
                                                  "own files",
                                                  "waits",
                                                  "undecided",
                                                  "won",
                                                  "lost",
                                                  "followed",
                                                  "restarted with another",
                                                  "the former one comes back",
                                                  "it serves",
                                                  "nor does that one serve"};
    int missed = 0;

    for (size_t coverage_case = 0; coverage_case < CASE_COUNT; coverage_case++) {
        printf("  %10llu %s\n", (unsigned long long)coverage[coverage_case], names[coverage_case]);
        missed += coverage[coverage_case] == 0;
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

        if (violation) {
            uint64_t unused[CASE_COUNT];
            shrink(&stream);
            print_stream(&stream, number, run_stream(&stream, unused));
            return 1;
        }
    }
    printf("%llu streams\n", (unsigned long long)count);
    return count >= STREAMS && check_coverage(coverage) > 0;
}
