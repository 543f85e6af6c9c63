/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/step.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"

#define NO_MAJORITY_TEXT "no majority of the nodes is reachable"

/* The time in which every node must install a generation and be reachable again. */
#define INSTALL_TIMEOUT_NS (25 * NS_PER_S)
#define INSTALL_RETRY_NS   (5 * NS_PER_S)
/* Lets the other nodes learn that a generation is stable, before this node may lose contact. */
#define DISRUPTIVE_DELAY_NS (1500 * NS_PER_MS)
#define REVERT_AFTER_NS     (15 * NS_PER_S)
/* Much longer than REVERT_AFTER_NS, so that isolated nodes meet with the former files. */
#define TRY_AGAIN_AFTER_NS  (60 * NS_PER_S)
#define PROGRESS_TIMEOUT_NS (30 * NS_PER_S)
/* How long a command waits for a majority. The first covers a restart of reghad. */
#define READER_ISOLATION_NS (3 * NS_PER_S)
#define OFFER_ISOLATION_NS  (15 * NS_PER_S)
#define TRIAL_ISOLATION_NS  (85 * NS_PER_S)

__attribute__((format(printf, 2, 3))) static void set_text(struct err *err, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(err->text, sizeof(err->text), format, args);
    va_end(args);
}

static struct admin_step make_step(enum admin_step_action action, const char *reason)
{
    struct admin_step step = {.action = action};

    set_text(&step.reason, "%s", reason);
    return step;
}

static struct admin_step make_end(int result, const char *reason)
{
    struct admin_step step = make_step(ADMIN_STEP_END, reason);

    step.result = result;
    return step;
}

static struct admin_step make_blocked_end(enum admin_step_blocker blocker, const char *reason)
{
    struct admin_step step = make_end(blocker == ADMIN_STEP_CONFLICT ? -EBADMSG : -EPERM, reason);

    step.blocker = blocker;
    return step;
}

static bool has_failure(const struct admin_step_state *state)
{
    return state->failure.text[0] != '\0';
}

static bool is_due(const struct admin_step_state *state, const struct admin_step_inputs *inputs,
                   enum admin_step_action action)
{
    return monotime_is_deadline_reached(state->retry_at[action], inputs->now);
}

static bool is_offer(enum admin_step_action action)
{
    return action >= ADMIN_STEP_PROPOSE;
}

static struct admin_step offer(const struct admin_step_inputs *inputs,
                               enum admin_step_action action, const char *reason)
{
    return inputs->has_majority ? make_step(action, reason)
                                : make_step(ADMIN_STEP_WAIT, NO_MAJORITY_TEXT);
}

/*
 * Root acts only on a generation that no later one can bypass. In a pair, a removal qualifies even
 * if the other node has left before it confirmed that: every later vote would need this node.
 */
static bool is_decided(const struct admin_step_inputs *inputs)
{
    const bool is_leaving_pair = inputs->node_count == 2 && !inputs->forgery && inputs->is_own &&
                                 (inputs->cluster_flags & ADMIN_GENERATION_REMOVAL) &&
                                 inputs->relation == ADMIN_HISTORY_NEWER;

    return !inputs->query_error && inputs->is_member && (inputs->is_stable || is_leaving_pair);
}

static bool is_cluster_on_trial(const struct admin_step_inputs *inputs)
{
    return !inputs->forgery && (inputs->cluster_flags & ADMIN_GENERATION_TRIAL);
}

static bool has_conflict(const struct admin_step_inputs *inputs)
{
    return inputs->forgery || inputs->relation == ADMIN_HISTORY_FORKED;
}

static bool is_installed(const struct admin_step_inputs *inputs)
{
    return !inputs->forgery && inputs->relation == ADMIN_HISTORY_SAME &&
           !(inputs->flags & (ADMIN_GENERATION_REVERTED | ADMIN_GENERATION_INSTALLING));
}

/* The trial of the proposer's change. */

/* Whether the trial can pass although the node at `index` has not installed it. */
static bool is_dispensable(const struct admin_step_change *change,
                           const struct admin_step_inputs *inputs, size_t index)
{
    const struct admin_step_node *node = &inputs->nodes[index];

    if (!((change->awaited_nodes >> index) & 1))
        return true;
    if (change->needs_all_nodes || node->install.status == BUNDLE_INSTALL_REJECTED)
        return false;
    if (!node->is_reachable)
        return change->may_lose_nodes || ((change->silent_nodes >> index) & 1);
    /* It still works with the former files, so the change has not broken it. */
    return bundle_install_has_failed(node->install) ||
           monotime_since(change->trial_at, inputs->now) > INSTALL_TIMEOUT_NS;
}

/* Returns 0, or -EINPROGRESS or -EIO with the reason in `change->pending`. */
static int check_nodes(struct admin_step_change *change, const struct admin_step_inputs *inputs)
{
    const struct admin_step_node *blocking = NULL, *lacking = NULL;
    size_t installed_count = 0;

    change->lacking_nodes = 0;
    for (size_t i = 0; i < inputs->node_count; i++) {
        const struct admin_step_node *node = &inputs->nodes[i];

        if (node->install.status == BUNDLE_INSTALL_DONE) {
            installed_count++;
            continue;
        }
        change->lacking_nodes |= UINT32_C(1) << i;
        change->causes[i] = node->install;
        lacking = node;
        if (!is_dispensable(change, inputs, i) &&
            (!blocking || bundle_install_has_failed(node->install)))
            blocking = node;
    }
    if (!lacking ||
        (!blocking && installed_count >= bundle_consensus_majority_size(inputs->node_count)))
        return 0;
    const struct admin_step_node *node = blocking ? blocking : lacking;
    set_text(&change->pending, "node %s %s", node->name,
             node->is_reachable ? bundle_install_describe(node->install)
                                : "is not reachable with the new files");
    return blocking && bundle_install_has_failed(blocking->install) ? -EIO : -EINPROGRESS;
}

static void enter_stage(struct admin_step_change *change, enum admin_step_stage stage,
                        struct monotime now)
{
    change->stage = stage;
    change->stage_at = now;
}

/* Returns like check_nodes(). */
static int check_registries(struct admin_step_change *change,
                            const struct admin_step_inputs *inputs)
{
    if (change->registry_result < 0)
        return change->registry_result;
    if (change->must_serve && !inputs->is_serving) {
        set_text(&change->pending, "the registry is not ready on any node");
        return -EINPROGRESS;
    }
    return monotime_since(change->stage_at, inputs->now) < change->observation_ns ? -EINPROGRESS
                                                                                  : 0;
}

static struct admin_step run_trial(struct admin_step_state *state,
                                   const struct admin_step_inputs *inputs)
{
    struct admin_step_change *change = &state->change;
    const bool is_serving_stage = change->stage == ADMIN_STEP_STAGE_SERVING;
    const int64_t timeout_ns = is_serving_stage ? inputs->registry_timeout_ns : INSTALL_TIMEOUT_NS;
    const int r = is_serving_stage ? check_registries(change, inputs) : check_nodes(change, inputs);

    if (r == -EINPROGRESS && monotime_since(change->stage_at, inputs->now) <= timeout_ns)
        return make_step(is_serving_stage ? ADMIN_STEP_CHECK_REGISTRIES : ADMIN_STEP_WAIT,
                         change->pending.text);
    if (r < 0) {
        state->failure = change->pending;
        return offer(inputs, ADMIN_STEP_ROLL_BACK, state->failure.text);
    }
    if (change->stage == ADMIN_STEP_STAGE_CONFIRMING)
        return offer(inputs, ADMIN_STEP_CONFIRM, "");
    /* A removed node has already left, so its removal is not undone because of a registry. */
    if (is_serving_stage || change->skips_registries ||
        (inputs->cluster_flags & ADMIN_GENERATION_REMOVAL)) {
        enter_stage(change, ADMIN_STEP_STAGE_CONFIRMING, inputs->now);
        return run_trial(state, inputs);
    }
    enter_stage(change, ADMIN_STEP_STAGE_SERVING, inputs->now);
    change->registry_result = -EINPROGRESS;
    return make_step(ADMIN_STEP_CHECK_REGISTRIES, "");
}

/* Any trial. */

static bool have_all_installed(const struct admin_step_inputs *inputs)
{
    for (size_t i = 0; i < inputs->node_count; i++)
        if (inputs->nodes[i].install.status != BUNDLE_INSTALL_DONE)
            return false;
    return is_installed(inputs);
}

/* The command holds its node's lock, so on the origin any other process knows that it has died. */
static struct admin_step watch_trial(const struct admin_step_state *state,
                                     const struct admin_step_inputs *inputs)
{
    const int64_t elapsed_ns = monotime_since(state->seen_at, inputs->now);
    struct admin_step wait = {.action = ADMIN_STEP_WAIT};

    set_text(&wait.reason, "a configuration change from %s is on trial", inputs->origin);
    if (!inputs->is_own && elapsed_ns <= 2 * INSTALL_TIMEOUT_NS + inputs->registry_timeout_ns)
        return wait;
    if (inputs->cluster_flags & ADMIN_GENERATION_REMOVAL) {
        if (have_all_installed(inputs))
            return offer(inputs, ADMIN_STEP_CONFIRM, "");
        if (elapsed_ns <= INSTALL_TIMEOUT_NS)
            return wait;
    }
    return offer(inputs, ADMIN_STEP_ROLL_BACK,
                 inputs->is_own ? "the command was interrupted"
                                : "the change was not confirmed in time");
}

static struct admin_step decide_trial(struct admin_step_state *state,
                                      const struct admin_step_inputs *inputs)
{
    if (!has_failure(state) && inputs->is_trial_of_change && state->install_result < 0)
        state->failure = state->install_error;
    if (!has_failure(state) && inputs->relation == ADMIN_HISTORY_SAME &&
        (inputs->flags & ADMIN_GENERATION_REVERTED))
        set_text(&state->failure, "the nodes lost contact with each other");
    if (has_failure(state))
        return offer(inputs, ADMIN_STEP_ROLL_BACK, state->failure.text);
    const struct admin_step step =
        inputs->is_trial_of_change ? run_trial(state, inputs) : watch_trial(state, inputs);
    if (!is_offer(step.action))
        state->progress_at = inputs->now;
    return step;
}

/* Following the cluster. */

static struct admin_step decide_final(const struct admin_step_state *state,
                                      const struct admin_step_inputs *inputs)
{
    if (state->role == ADMIN_STEP_PROPOSER) {
        /*
         * A node that rejects the files can roll the trial back before this one has seen it. The
         * trial may also have been another node's with the same serial; the change failed anyway.
         */
        if (state->change.stage == ADMIN_STEP_STAGE_OFFERED &&
            (state->change.has_lost_offer || !inputs->is_next_rollback))
            return make_end(-EAGAIN, state->change.pending.text);
        return make_end(-ECANCELED, inputs->failure[0] != '\0' ? inputs->failure
                                                               : "another node has replaced it");
    }
    /* Reports stay valid for some seconds, in which the others may have made a change. */
    if (state->role == ADMIN_STEP_READER &&
        (!inputs->has_majority || inputs->majority_at.ns < state->started_at.ns))
        return make_step(ADMIN_STEP_WAIT, "the other nodes have not answered yet");
    return is_installed(inputs) ? make_end(0, "") : make_end(-EIO, state->install_error.text);
}

static struct admin_step decide_conflict(const struct admin_step_state *state,
                                         const struct admin_step_inputs *inputs)
{
    /* A trial from a restored disk may be so old that the cluster has other keys by now. */
    if (inputs->forgery && (state->may_overrule || state->has_seen_trial))
        return offer(inputs, ADMIN_STEP_RESTORE, inputs->forgery->text);
    if (state->may_overrule)
        return offer(inputs, ADMIN_STEP_OVERRULE, "");
    return make_blocked_end(
        ADMIN_STEP_CONFLICT,
        inputs->forgery ? inputs->forgery->text
                        : "this node and the cluster each have a change that the other lacks");
}

static struct admin_step follow_cluster(struct admin_step_state *state,
                                        const struct admin_step_inputs *inputs)
{
    if (inputs->query_error)
        return make_step(ADMIN_STEP_WAIT, inputs->query_error->text);
    if (!is_decided(inputs))
        return make_step(ADMIN_STEP_WAIT, inputs->has_majority
                                              ? "the nodes have not agreed on the configuration yet"
                                              : NO_MAJORITY_TEXT);
    if (has_conflict(inputs))
        return decide_conflict(state, inputs);
    /* The cluster is new, has lost its disks or its majority, or was sent an old generation. */
    if (inputs->relation == ADMIN_HISTORY_OLDER)
        return offer(inputs, ADMIN_STEP_RESTORE, "");
    if (inputs->relation == ADMIN_HISTORY_NEWER && is_due(state, inputs, ADMIN_STEP_INSTALL)) {
        const bool must_delay = (inputs->cluster_flags & ADMIN_GENERATION_DISRUPTIVE) &&
                                monotime_since(state->seen_at, inputs->now) < DISRUPTIVE_DELAY_NS;

        return make_step(must_delay ? ADMIN_STEP_WAIT : ADMIN_STEP_INSTALL, "");
    }
    if (inputs->has_change)
        return make_end(0, "");
    return is_cluster_on_trial(inputs) ? decide_trial(state, inputs) : decide_final(state, inputs);
}

/* The actions that need no other node come first. */
static struct admin_step choose_step(struct admin_step_state *state,
                                     const struct admin_step_inputs *inputs)
{
    const bool is_reverted = inputs->flags & ADMIN_GENERATION_REVERTED;
    const bool is_on_trial = inputs->flags & ADMIN_GENERATION_TRIAL;
    const struct monotime isolated_at = monotime_max(state->majority_at, state->installed_at);

    if (state->role == ADMIN_STEP_PROPOSER && state->change.stage == ADMIN_STEP_STAGE_NEW)
        return make_step(ADMIN_STEP_PROPOSE, "");
    if (state->must_fall_back && is_cluster_on_trial(inputs)) {
        if (inputs->relation == ADMIN_HISTORY_NEWER && state->seen_at.ns != 0)
            return make_step(ADMIN_STEP_INSTALL_FALLBACK, "");
        if (inputs->relation == ADMIN_HISTORY_SAME && !is_reverted)
            return make_step(ADMIN_STEP_SWITCH_FILES, state->install_error.text);
    }
    state->must_fall_back = false;
    if (is_on_trial && inputs->can_switch_files &&
        monotime_since(isolated_at, inputs->now) >
            (is_reverted ? TRY_AGAIN_AFTER_NS : REVERT_AFTER_NS))
        return make_step(ADMIN_STEP_SWITCH_FILES, NO_MAJORITY_TEXT);
    if ((inputs->flags & ADMIN_GENERATION_INSTALLING) &&
        is_due(state, inputs, ADMIN_STEP_FINISH_INSTALL))
        return make_step(ADMIN_STEP_FINISH_INSTALL, "");
    return follow_cluster(state, inputs);
}

/* When a process gives up. */

static struct admin_step limit_writer(const struct admin_step_state *state,
                                      const struct admin_step_inputs *inputs,
                                      struct admin_step step)
{
    if (inputs->flags & ADMIN_GENERATION_TRIAL)
        return step.action == ADMIN_STEP_END ? make_step(ADMIN_STEP_WAIT, step.reason.text) : step;
    if (step.action != ADMIN_STEP_WAIT || is_decided(inputs))
        return step;
    return inputs->flags & ADMIN_GENERATION_INSTALLING ? make_end(-EIO, state->install_error.text)
                                                       : make_end(0, "");
}

static struct admin_step limit_command(const struct admin_step_state *state,
                                       const struct admin_step_inputs *inputs,
                                       struct admin_step step)
{
    const bool is_reader = state->role == ADMIN_STEP_READER;
    int64_t isolation_ns = is_reader ? READER_ISOLATION_NS : OFFER_ISOLATION_NS;

    if (step.action != ADMIN_STEP_WAIT && !is_offer(step.action))
        return step;
    if (!is_reader && state->change.stage > ADMIN_STEP_STAGE_OFFERED)
        isolation_ns = TRIAL_ISOLATION_NS;
    if (monotime_since(state->majority_at, inputs->now) >= isolation_ns) {
        if (!is_reader)
            return make_end(-ETIMEDOUT,
                            has_failure(state) ? state->failure.text : NO_MAJORITY_TEXT);
        return inputs->query_result == -ECONNREFUSED
                   ? make_end(-ECONNREFUSED, inputs->query_error->text)
                   : make_blocked_end(ADMIN_STEP_NO_MAJORITY, NO_MAJORITY_TEXT);
    }
    if (monotime_since(state->progress_at, inputs->now) <= PROGRESS_TIMEOUT_NS)
        return step;
    /* An offer that fails again and again has left its reason there. */
    return make_end(-ETIMEDOUT,
                    step.action == ADMIN_STEP_WAIT ? step.reason.text : state->change.pending.text);
}

static struct bundle_install get_own_install(const struct admin_step_state *state,
                                             const struct admin_step_inputs *inputs)
{
    if (!is_decided(inputs))
        return (struct bundle_install){BUNDLE_INSTALL_PENDING, 0};
    if (has_conflict(inputs))
        return (struct bundle_install){BUNDLE_INSTALL_CONFLICT, 0};
    if (is_installed(inputs))
        return (struct bundle_install){BUNDLE_INSTALL_DONE, 0};
    if (state->has_rejected)
        return (struct bundle_install){BUNDLE_INSTALL_REJECTED, 0};
    if (state->install_result < 0 && !state->must_fall_back)
        return (struct bundle_install){BUNDLE_INSTALL_UNABLE, (uint8_t)-state->install_result};
    return (struct bundle_install){BUNDLE_INSTALL_PENDING, 0};
}

static void observe(struct admin_step_state *state, const struct admin_step_inputs *inputs)
{
    if (inputs->has_majority)
        state->majority_at = inputs->now;
    else
        state->progress_at = inputs->now;
    if (strcmp(state->digest, inputs->digest) != 0) {
        *state = (struct admin_step_state){.role = state->role,
                                           .may_overrule = state->may_overrule,
                                           .change = state->change,
                                           .started_at = state->started_at,
                                           .majority_at = state->majority_at,
                                           .progress_at = inputs->now,
                                           .installed_at = state->installed_at,
                                           .has_seen_trial = state->has_seen_trial};
        snprintf(state->digest, sizeof(state->digest), "%s", inputs->digest);
    }
    if (!(inputs->flags & ADMIN_GENERATION_TRIAL))
        state->has_seen_trial = false;
    else if (is_decided(inputs) && !inputs->forgery && inputs->relation == ADMIN_HISTORY_SAME)
        state->has_seen_trial = true;
    if (state->seen_at.ns == 0 && is_decided(inputs))
        state->seen_at = inputs->now;
    if (is_cluster_on_trial(inputs) && !inputs->is_trial_of_change)
        state->change.has_lost_offer = true;
    if (state->change.stage == ADMIN_STEP_STAGE_OFFERED && inputs->is_trial_of_change &&
        is_decided(inputs)) {
        enter_stage(&state->change, ADMIN_STEP_STAGE_INSTALLING, inputs->now);
        state->change.trial_at = inputs->now;
    }
}

void admin_step_begin(struct admin_step_state *state, enum admin_step_role role,
                      struct monotime now)
{
    *state = (struct admin_step_state){
        .role = role, .started_at = now, .majority_at = now, .progress_at = now};
}

struct admin_step admin_step_decide(struct admin_step_state *state,
                                    const struct admin_step_inputs *inputs)
{
    observe(state, inputs);
    struct admin_step step = choose_step(state, inputs);
    step = state->role == ADMIN_STEP_WRITER ? limit_writer(state, inputs, step)
                                            : limit_command(state, inputs, step);
    step.install = get_own_install(state, inputs);
    return step;
}

static void record_install(struct admin_step_state *state, enum admin_step_action action,
                           const struct admin_step_outcome *outcome)
{
    const bool was_falling_back = state->must_fall_back;

    state->installed_at = state->progress_at = outcome->ended_at;
    state->must_fall_back = outcome->is_rejected && !was_falling_back;
    /* The other nodes have the same delay and the same work, so their time starts only now. */
    if (state->change.stage == ADMIN_STEP_STAGE_INSTALLING)
        state->change.trial_at = state->change.stage_at = outcome->ended_at;
    if (outcome->result < 0) {
        state->install_result = outcome->result;
        state->install_error = outcome->err;
        state->retry_at[action] = state->retry_at[ADMIN_STEP_FINISH_INSTALL] =
            monotime_add(outcome->ended_at, INSTALL_RETRY_NS);
    } else if (was_falling_back) {
        /* The former files work here, so the change is at fault and not this node. */
        state->has_rejected = true;
        state->failure = state->install_error;
    } else {
        state->install_result = 0;
    }
}

void admin_step_record(struct admin_step_state *state, enum admin_step_action action,
                       const struct admin_step_outcome *outcome)
{
    struct admin_step_change *change = &state->change;

    if (admin_step_is_install(action)) {
        record_install(state, action, outcome);
        return;
    }
    if (action == ADMIN_STEP_CHECK_REGISTRIES)
        change->registry_result = outcome->result;
    if (action == ADMIN_STEP_PROPOSE) {
        enter_stage(change, ADMIN_STEP_STAGE_OFFERED, outcome->ended_at);
        change->has_lost_offer = outcome->result < 0;
        set_text(&change->pending, "another change was made at the same time");
    }
    if (outcome->result < 0)
        change->pending = outcome->err;
}
