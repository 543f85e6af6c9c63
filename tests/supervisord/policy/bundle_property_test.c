/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Four nodes, cut and joined, stopped and started, with frames that are lost: with a majority no
 * registry runs with a bundle other than the current one (P5), and a new bundle that does not serve
 * gives way to the former one, once (P9).
 *
 * policy/bundle_step decides for each node, and here is done what it says. A stream is a list of
 * steps, made from its number. The current bundle is known here from outside: it is the one that a
 * majority has on its disks. Nodes know of each other what was a tick ago, so a registry has a few
 * ticks to follow. A stream that breaks a promise is cut down to the steps that are needed, and
 * printed. Which states were reached is counted. With an argument: so many streams.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/policy/bundle_step.h"

#define NODES 4
#define STEPS 24
#define WAIT  5 /* ticks of bundle_wait */
/* Ticks with the same majority until a registry runs with what is current; some after an attempt. */
#define FOLLOWS  (4 + BUNDLE_STEP_RETRY_NS / NS_PER_S)
#define TRIAL    6 /* ticks, of a second each, until a bundle that does not serve is known for that */
#define VERSIONS 256
#ifdef __SANITIZE_ADDRESS__
#define STREAMS 5000
#else
#define STREAMS 20000
#endif

enum what { PASS, CUT, STOP, START, FILES, PUBLISH, ROLL_OUT, LOSSES, BREAK, WHATS };

static const char *const what_names[WHATS] = {"pass",    "cut",      "stop",   "start", "files",
                                              "publish", "roll-out", "losses", "break"};

struct step {
    enum what what;
    unsigned node, value;
};

struct stream {
    uint64_t seed;
    size_t count;
    struct step steps[STEPS];
};

struct node {
    struct bundle_step_state state; /* its own report in the order is what is on its disk */
    bool is_up, wants;
    char files[2];
    char running[DIGEST_TEXT_BYTES]; /* by the registry, where it runs; "": it does not */
    unsigned since;                  /* ticks since it was started */
    unsigned steady;                 /* ticks that it has heard the same majority */
    unsigned heard;                  /* bits of nodes */
};

enum row {
    ROW_CONFIRMED,
    ROW_UNCONFIRMED,
    ROW_OWN_FILES,
    ROW_WAITS,
    ROW_UNDECIDED,
    ROW_WON,
    ROW_LOST,
    ROW_FOLLOWED,
    ROW_RESTARTED, /* with another bundle than before */
    ROW_BACK,
    ROW_RETURNED,
    ROW_NEITHER,
    ROWS,
};

struct model {
    uint64_t draws;
    struct node nodes[NODES];
    unsigned side; /* a bit per node: only nodes of one side hear each other */
    bool loses;
    struct bundle_order_version truth, former; /* what is current, now and two ticks ago */
    struct bundle_order_version between;
    unsigned truth_age;            /* ticks since it became another one */
    unsigned useless;              /* a bit per bundle: a registry does not serve with it */
    unsigned undisturbed, returns; /* ticks without a step but PASS, and what came back in them */
    int64_t ticks;
    uint64_t *rows;
    const char *broken;
};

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

static struct stream make_stream(uint64_t number)
{
    uint64_t state = number * 2654435761U + 1;
    struct stream stream = {.seed = draw(&state)};

    stream.count = 4 + below(&state, STEPS - 3);
    for (size_t at = 0; at < stream.count; at++)
        stream.steps[at] =
            (struct step){.what = below(&state, 3) == 0 ? PASS : (enum what)below(&state, WHATS),
                          .node = below(&state, NODES),
                          .value = below(&state, 16)};
    return stream;
}

static void promise(struct model *model, bool kept, const char *text)
{
    if (!kept && !model->broken)
        model->broken = text;
}

static struct bundle_order_report *disk(struct model *model, size_t node)
{
    return &model->nodes[node].state.order.reports[node];
}

static struct monotime now_of(const struct model *model)
{
    return (struct monotime){(1000 + model->ticks) * NS_PER_S};
}

static void take_truth(struct model *model, const struct bundle_order_version *one)
{
    if (one->generation == 0 || one->generation < model->truth.generation)
        return;
    promise(model,
            one->generation > model->truth.generation || bundle_order_is_same(one, &model->truth),
            "a generation has one bundle");
    if (!bundle_order_is_same(one, &model->truth))
        model->truth_age = 0;
    model->truth = *one;
}

/*
 * Whoever runs, or does not: what is on a majority of the disks, or what a node has learned to be so.
 * What was so for a moment only, and no node learned it, nobody ran with.
 */
static void find_truth(struct model *model)
{
    for (size_t at = 0; at < NODES; at++) {
        const struct bundle_order_version *one = &disk(model, at)->acknowledged;
        size_t votes = 0;

        for (size_t other = 0; other < NODES; other++)
            votes += bundle_order_is_same(one, &disk(model, other)->acknowledged);
        if (votes > NODES / 2)
            take_truth(model, one);
        take_truth(model, &disk(model, at)->current);
    }
}

static bool hears(struct model *model, size_t from, size_t to)
{
    return model->nodes[from].is_up && model->nodes[to].is_up &&
           ((model->side >> from) & 1) == ((model->side >> to) & 1) &&
           (!model->loses || below(&model->draws, 4) != 0);
}

/* What each says reaches the others a tick later. */
static void exchange(struct model *model)
{
    struct bundle_order_report said[NODES];

    for (size_t at = 0; at < NODES; at++)
        said[at] = *disk(model, at);
    for (size_t at = 0; at < NODES; at++) {
        struct node *node = &model->nodes[at];
        unsigned heard = 1u << at;

        for (size_t other = 0; other < NODES; other++) {
            if (other == at)
                continue;
            node->state.order.reports[other].is_reachable = hears(model, other, at);
            if (!node->state.order.reports[other].is_reachable)
                continue;
            node->state.order.reports[other] = said[other];
            node->state.order.reports[other].is_reachable = true;
            heard |= 1u << other;
        }
        node->steady = heard == node->heard ? node->steady + 1 : 0;
        node->heard = heard;
    }
}

/* All of it is written at once. */
static void save(struct model *model, size_t at)
{
    *disk(model, at) = model->nodes[at].state.own_report;
}

static void commit(struct model *model, size_t at, const struct bundle_order_version *version)
{
    struct bundle_step_state *state = &model->nodes[at].state;

    if (version->generation <= state->own_report.current.generation)
        return;
    state->own_report.current = *version;
    state->own_report.trial = bundle_order_is_same(&state->ballot.version, version)
                                  ? state->proposed_trial
                                  : bundle_trial_guess(&state->own_report, version);
    if (version->generation > state->own_report.acknowledged.generation)
        state->own_report.acknowledged = *version;
}

static bool vote(struct model *model, size_t at, const struct bundle_order_version *version)
{
    struct bundle_step_state *state = &model->nodes[at].state;
    const enum bundle_order_vote answer = bundle_step_check_offer(state, version);

    if (answer == BUNDLE_ORDER_YES)
        state->own_report.acknowledged = *version;
    save(model, at);
    return answer == BUNDLE_ORDER_YES || answer == BUNDLE_ORDER_DUPLICATE;
}

/* An offer or its answer may be lost; what is on a disk by then stays there. */
static void offer(struct model *model, size_t at)
{
    struct bundle_step_state *state = &model->nodes[at].state;

    state->is_offered = true;
    bundle_order_record_vote(&state->ballot, at, true);
    for (size_t to = 0; to < NODES; to++) {
        if (to == at || !hears(model, at, to))
            continue;
        const bool acknowledged = vote(model, to, &state->ballot.version);
        if (hears(model, to, at))
            bundle_order_record_vote(&state->ballot, to, acknowledged);
    }
    if (bundle_order_outcome(&state->ballot) == BUNDLE_ORDER_WON)
        find_truth(model); /* at once: the next offer may come within the same tick */
}

static void begin(struct model *model, size_t at, const struct bundle_order_version *version,
                  enum bundle_trial_cause by)
{
    struct bundle_step_state *state = &model->nodes[at].state;

    if (version->generation >= VERSIONS)
        return;
    state->proposed_trial = bundle_trial_begin(&state->own_report, version, by);
    model->rows[ROW_BACK] += state->proposed_trial.state == BUNDLE_ORDER_TRIAL_ROLLBACK;
    model->rows[ROW_NEITHER] += state->proposed_trial.state == BUNDLE_ORDER_TRIAL_BOTH_FAILED;
    model->rows[ROW_UNDECIDED] += bundle_order_undecided(&state->order).generation > 0;
    bundle_order_begin_ballot(&state->ballot, NODES, version);
    state->is_proposing = true;
    state->is_offered = false;
    state->deadline = monotime_add(now_of(model), NS_PER_S);
    if (bundle_step_check_offer(state, version) == BUNDLE_ORDER_YES)
        state->own_report.acknowledged = *version;
}

/* A person asks for it, as bundle_publish allows. */
static void publish(struct model *model, size_t at)
{
    struct node *node = &model->nodes[at];
    const struct bundle_order *order = &node->state.order;
    struct bundle_order_version version = {bundle_order_next_generation(order), ""};

    if (!node->wants || node->state.is_proposing || !bundle_order_has_majority(order) ||
        bundle_order_undecided(order).generation > 0)
        return;
    node->wants = false;
    memcpy(version.digest, node->files, sizeof(node->files));
    begin(model, at, &version, BUNDLE_TRIAL_BY_PUBLISH);
}

static bool is_broken(const struct model *model, const char *digest)
{
    return digest[0] != '\0' && ((model->useless >> (digest[0] - 'a')) & 1) != 0;
}

/* The first node that is up of each side has the address. */
static bool is_active(const struct model *model, size_t at)
{
    for (size_t other = 0; other < at; other++)
        if (model->nodes[other].is_up && ((model->side >> other) & 1) == ((model->side >> at) & 1))
            return false;
    return true;
}

static struct bundle_step_evidence gather(const struct model *model, size_t at)
{
    const struct node *node = &model->nodes[at];
    const bool fails = is_broken(model, node->running);

    return (struct bundle_step_evidence){
        .wait_expired = node->since >= WAIT,
        .has_voted_bundle = true,
        .auto_publish = true,
        .should_run = is_active(model, at),
        .running_digest = node->running,
        .trial = {.is_known = true,
                  .serves = node->running[0] != '\0' && !fails,
                  .has_errors = fails,
                  .is_down = fails,
                  .start_timeout_ns = 10 * NS_PER_S},
    };
}

/* The registry runs where the address is, from the start with what is in force. */
static void run(struct model *model, size_t at)
{
    struct node *node = &model->nodes[at];

    if (!is_active(model, at))
        memset(node->running, 0, sizeof(node->running));
    else if (node->running[0] == '\0' && node->state.is_ready)
        memcpy(node->running, node->state.active.digest, sizeof(node->running));
}

static void end(struct model *model, size_t at, bool has_won)
{
    struct bundle_step_state *state = &model->nodes[at].state;

    model->rows[has_won ? ROW_WON : ROW_LOST]++;
    if (has_won)
        commit(model, at, &state->ballot.version);
    state->is_proposing = false;
    state->retry_at = monotime_add(now_of(model), has_won ? 0 : BUNDLE_STEP_RETRY_NS);
}

static void act(struct model *model, size_t at, enum bundle_step step)
{
    struct node *node = &model->nodes[at];
    const struct bundle_order_version current = bundle_order_current(&node->state.order);
    const struct bundle_order_version version = bundle_step_version(&node->state);

    switch (step) {
    case BUNDLE_STEP_SAVE:
        save(model, at);
        break;
    case BUNDLE_STEP_OFFER:
        offer(model, at);
        break;
    case BUNDLE_STEP_COMMIT:
    case BUNDLE_STEP_ABORT:
        end(model, at, step == BUNDLE_STEP_COMMIT);
        break;
    case BUNDLE_STEP_FOLLOW:
        model->rows[ROW_FOLLOWED]++;
        commit(model, at, &current);
        break;
    case BUNDLE_STEP_PROPOSE:
        model->returns += bundle_step_needs_rollback(&node->state);
        begin(model, at, &version, BUNDLE_TRIAL_AUTOMATIC);
        break;
    case BUNDLE_STEP_RESTART:
        model->rows[ROW_RESTARTED]++;
        node->state.restarted_version = node->state.active;
        memcpy(node->running, node->state.active.digest, sizeof(node->running));
        break;
    case BUNDLE_STEP_REPLY:  /* a vote is given and written at once */
    case BUNDLE_STEP_REJOIN: /* no disk is lost here: see bundle_order_test */
    case BUNDLE_STEP_NONE:
        break;
    }
}

static void judge(struct model *model, size_t at)
{
    struct bundle_step_state *state = &model->nodes[at].state;
    enum bundle_step step = BUNDLE_STEP_SAVE;
    unsigned done = 0;

    publish(model, at);
    while (step != BUNDLE_STEP_NONE) {
        const struct bundle_step_evidence evidence = gather(model, at);
        const bool was_ready = state->is_ready;

        step = bundle_step_next(state, &evidence, done, now_of(model));
        promise(model,
                was_ready || !state->is_confirmed ||
                    bundle_order_undecided(&state->order).generation == 0,
                "P5: a start is not confirmed while another bundle may be current");
        act(model, at, step);
        done |= step == BUNDLE_STEP_SAVE ? 0 : 1u << step; /* it is judged again after each */
    }
    run(model, at);
    model->rows[!state->is_ready                ? ROW_WAITS
                : state->active.generation == 0 ? ROW_OWN_FILES
                : state->is_confirmed           ? ROW_CONFIRMED
                                                : ROW_UNCONFIRMED]++;
    model->rows[ROW_RETURNED] +=
        bundle_trial_state(&state->own_report) == BUNDLE_ORDER_TRIAL_ROLLED_BACK;
}

static void check(struct model *model, size_t at)
{
    const struct node *node = &model->nodes[at];
    const struct bundle_step_state *state = &node->state;
    const bool has_majority = bundle_order_has_majority(&state->order);

    if (!node->is_up || !state->is_ready)
        return;
    if (state->is_confirmed && has_majority && node->steady > 1 && !model->loses)
        promise(model, state->active.generation >= model->former.generation,
                "P5: what a majority confirms is what is current");
    if (has_majority && node->steady >= FOLLOWS && model->truth_age >= FOLLOWS && !model->loses)
        promise(model, bundle_order_is_same(&state->active, &model->truth),
                "P5: with a majority a registry runs with the current bundle");
    if (has_majority && node->steady >= FOLLOWS && model->truth_age >= FOLLOWS + TRIAL &&
        model->undisturbed >= FOLLOWS + TRIAL && is_active(model, at) && !model->loses)
        promise(model,
                !is_broken(model, node->running) || !bundle_trial_is_open(&state->own_report),
                "P9: a bundle on trial that does not serve gives way");
}

static void tick(struct model *model)
{
    model->former = model->between;
    model->between = model->truth;
    model->truth_age++;
    model->undisturbed++;
    model->ticks++;
    exchange(model);
    for (size_t at = 0; at < NODES; at++) {
        if (!model->nodes[at].is_up)
            continue;
        judge(model, at);
        model->nodes[at].since++;
    }
    find_truth(model);
    for (size_t at = 0; at < NODES; at++)
        check(model, at);
    promise(model, model->returns <= 2 || model->loses, "P9: nothing alternates");
}

/* A node that starts has its disk, and knows nothing of the others. */
static void start(struct model *model, size_t at)
{
    struct node *node = &model->nodes[at];
    struct bundle_order_report own = *disk(model, at);

    if (node->is_up)
        return;
    own.is_reachable = own.has_files = true;
    memset(&node->state, 0, sizeof(node->state));
    node->state.order.count = NODES;
    node->state.order.self = at;
    for (size_t other = 0; other < NODES; other++)
        node->state.order.reports[other].has_files = true;
    node->state.order.reports[at] = node->state.own_report = own;
    memset(node->running, 0, sizeof(node->running));
    node->is_up = true;
    node->wants = false;
    node->since = node->steady = 0;
}

static void take_files(struct model *model, size_t at, unsigned value)
{
    struct node *node = &model->nodes[at];

    node->files[0] = (char)('a' + value % 4);
    memcpy(node->state.own_report.files_digest, node->files, sizeof(node->files));
    memcpy(disk(model, at)->files_digest, node->files, sizeof(node->files));
}

/* One in sixteen is long enough for what alternates to do so. */
static unsigned passes_of(const struct step *step)
{
    return step->value == 15 ? 8 * TRIAL : step->value;
}

static void change(struct model *model, const struct step *step)
{
    struct node *node = &model->nodes[step->node];

    if (step->what != PASS)
        model->undisturbed = model->returns = 0;
    switch (step->what) {
    case CUT:
        model->side = step->value;
        break;
    case STOP:
        node->is_up = false;
        break;
    case START:
        start(model, step->node);
        break;
    case FILES:
        take_files(model, step->node, step->value);
        break;
    case PUBLISH:
        node->wants = node->is_up;
        break;
    case ROLL_OUT:
        for (size_t at = 0; at < NODES; at++)
            take_files(model, at, step->value);
        break;
    case LOSSES:
        model->loses = step->value % 2;
        break;
    case BREAK:
        model->useless = step->value;
        break;
    case PASS:
        for (unsigned at = 0; at < passes_of(step) && !model->broken; at++)
            tick(model);
        break;
    case WHATS:
        break;
    }
}

static const char *play(const struct stream *stream, uint64_t *rows)
{
    static struct model model;

    memset(&model, 0, sizeof(model));
    model.draws = stream->seed;
    model.rows = rows;
    for (size_t at = 0; at < NODES; at++) {
        start(&model, at);
        take_files(&model, at, 0);
    }
    for (size_t at = 0; at < stream->count && !model.broken; at++) {
        change(&model, &stream->steps[at]);
        tick(&model);
    }
    return model.broken;
}

static void shrink(struct stream *stream)
{
    uint64_t rows[ROWS];
    size_t at = 0;

    while (at < stream->count) {
        struct stream less = *stream;

        less.count--;
        memmove(&less.steps[at], &less.steps[at + 1], (less.count - at) * sizeof(less.steps[0]));
        if (play(&less, rows))
            *stream = less;
        else
            at++;
    }
}

static void print_stream(const struct stream *stream, uint64_t number, const char *broken)
{
    printf("stream %llu: %s\n", (unsigned long long)number, broken);
    for (size_t at = 0; at < stream->count; at++)
        printf("  %s node=%u value=%u\n", what_names[stream->steps[at].what],
               stream->steps[at].node + 1, stream->steps[at].value);
}

static int check_reached(const uint64_t *rows)
{
    static const char *const names[ROWS] = {"confirmed",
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

    for (size_t row = 0; row < ROWS; row++) {
        printf("  %10llu %s\n", (unsigned long long)rows[row], names[row]);
        missed += rows[row] == 0;
    }
    return missed;
}

int main(int argc, char **argv)
{
    const uint64_t count = argc > 1 ? strtoull(argv[1], NULL, 10) : STREAMS;
    uint64_t rows[ROWS] = {0};

    for (uint64_t number = 1; number <= count; number++) {
        struct stream stream = make_stream(number);
        const char *broken = play(&stream, rows);

        if (broken) {
            uint64_t unused[ROWS];
            shrink(&stream);
            print_stream(&stream, number, play(&stream, unused));
            return 1;
        }
    }
    printf("%llu streams\n", (unsigned long long)count);
    return count >= STREAMS && check_reached(rows) > 0;
}
