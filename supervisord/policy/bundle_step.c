/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_step.h"

#include <string.h>

static bool is_same_text(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static const struct bundle_order_report *on_disk(const struct bundle_step_state *state)
{
    return &state->order.reports[state->order.self];
}

static struct bundle_order as_wanted(const struct bundle_step_state *state)
{
    struct bundle_order order = state->order;

    order.reports[order.self] = state->wanted;
    return order;
}

enum bundle_order_answer bundle_step_judge(const struct bundle_step_state *state,
                                           const struct bundle_order_version *offered)
{
    const struct bundle_order order = as_wanted(state);

    return bundle_order_judge(&order, offered);
}

uint64_t bundle_step_known(const struct bundle_step_state *state)
{
    const struct bundle_order order = as_wanted(state);

    return bundle_order_known(&order);
}

static bool is_saved(const struct bundle_step_state *state)
{
    const struct bundle_order_report *disk = on_disk(state), *wanted = &state->wanted;

    return bundle_order_is_same(&disk->acknowledged, &wanted->acknowledged) &&
           bundle_order_is_same(&disk->current, &wanted->current) &&
           disk->is_blank == wanted->is_blank && disk->floor == wanted->floor &&
           disk->trial.generation == wanted->trial.generation &&
           disk->trial.state == wanted->trial.state &&
           disk->trial.other.generation == wanted->trial.other.generation &&
           is_same_text(disk->trial.reason, wanted->trial.reason) &&
           is_same_text(disk->replaced_files, wanted->replaced_files);
}

static bool must_save(const struct bundle_step_state *state, struct monotime now)
{
    return !state->is_saving &&
           (state->is_disk_broken ? monotime_reached(state->retry, now) : !is_saved(state));
}

/* Our vote for it will not reach the disk any more. */
static bool is_given_up(const struct bundle_step_state *state,
                        const struct bundle_order_version *version)
{
    return !state->is_saving && !bundle_order_is_same(&state->wanted.acknowledged, version);
}

static bool is_on_disk(const struct bundle_step_state *state,
                       const struct bundle_order_version *version)
{
    return bundle_order_is_same(&on_disk(state)->acknowledged, version);
}

static bool has_lost(const struct bundle_step_state *state, struct monotime now)
{
    return state->is_trying && (monotime_reached(state->deadline, now) ||
                                bundle_order_outcome(&state->ballot) == BUNDLE_ORDER_LOST ||
                                (!state->is_offered && is_given_up(state, &state->ballot.version)));
}

/* A start uses our current bundle from now on, confirmed by a majority or not. */
static void choose(struct bundle_step_state *state, const struct bundle_step_evidence *evidence)
{
    const struct bundle_order *order = &state->order;
    const struct bundle_order_version current = bundle_order_current(order);
    const bool has_current = bundle_order_is_same(&state->wanted.current, &current);
    bool is_confirmed = false;

    switch (bundle_order_start(order, evidence->has_waited || evidence->is_alone)) {
    case BUNDLE_ORDER_WAIT:
        return; /* what was in force stays in force */
    case BUNDLE_ORDER_CURRENT:
        if (!has_current && !evidence->has_waited)
            return; /* it is being fetched */
        is_confirmed = has_current;
        break;
    case BUNDLE_ORDER_FILES:
        /* An undecided generation is not confirmed merely because no peer reports it. */
        is_confirmed =
            bundle_order_has_majority(order) && bundle_order_undecided(order).generation == 0;
        break;
    case BUNDLE_ORDER_UNCONFIRMED:
        break;
    }
    state->in_force = state->wanted.current;
    state->is_ready = true;
    state->is_confirmed = is_confirmed;
}

/* Whether this node may begin an attempt without being asked to. */
static bool may_begin(const struct bundle_step_state *state,
                      const struct bundle_step_evidence *evidence, struct monotime now)
{
    /* After a commit the reports of the other nodes are older than what is current. */
    const bool is_ahead =
        state->wanted.current.generation > bundle_order_current(&state->order).generation;

    return !is_ahead && !state->is_trying && !state->wanted.is_blank && !evidence->is_alone &&
           !state->is_disk_broken && monotime_reached(state->retry, now) &&
           bundle_order_has_majority(&state->order);
}

static bool settles(const struct bundle_step_state *state,
                    const struct bundle_step_evidence *evidence, struct monotime now)
{
    const struct bundle_order_version undecided = bundle_order_undecided(&state->order);

    return may_begin(state, evidence, now) && undecided.generation > 0 &&
           is_on_disk(state, &undecided) && evidence->has_vote;
}

/* All nodes have new files that are to be published, apart from what holds that up. */
static bool publishes(const struct bundle_step_state *state,
                      const struct bundle_step_evidence *evidence, struct monotime now)
{
    /* Until a newer bundle is here, files that it has replaced look new. */
    const bool is_behind =
        state->wanted.current.generation < bundle_order_current(&state->order).generation;

    return state->common_files[0] != '\0' && !is_behind && may_begin(state, evidence, now) &&
           bundle_order_undecided(&state->order).generation == 0;
}

bool bundle_step_returns(const struct bundle_step_state *state)
{
    return state->has_failed && bundle_trial_is_open(&state->wanted);
}

static bool may_return(const struct bundle_step_state *state,
                       const struct bundle_step_evidence *evidence, struct monotime now)
{
    const struct bundle_order_version current = bundle_order_current(&state->order);

    return bundle_step_returns(state) && may_begin(state, evidence, now) &&
           bundle_order_is_same(&current, &state->wanted.current) &&
           bundle_order_undecided(&state->order).generation == 0;
}

static const char *publish_hold(const struct bundle_step_state *state,
                                const struct bundle_step_evidence *evidence, struct monotime now)
{
    const bool is_first_bundle = state->wanted.current.generation == 0;

    /*
     * Files are copied to one node after the other: for a moment all may have a new certificate with
     * the former key. Nothing is lost by waiting, except for the first bundle.
     */
    if (!is_first_bundle && monotime_since(state->common_since, now) < evidence->settle_ns)
        return "all nodes have the same new files: published once they have stayed the same";
    if (!bundle_order_is_first(&state->order))
        return NULL;
    if (bundle_trial_has_failed(&state->wanted, state->common_files))
        return "all nodes have files that did not serve: see bundle publish";
    if (is_same_text(state->common_files, state->wanted.replaced_files))
        return "all nodes have the same files, and another bundle was published later: see bundle "
               "publish";
    /* A registry that runs would be replaced by one that does not start. */
    if (!is_first_bundle && evidence->has_mistake)
        return "all nodes have the same new files, which cannot be understood: see bundle publish";
    return evidence->is_paused ? "all nodes have the same new files: published after the pause"
                               : NULL;
}

bool bundle_step_awaits_restart(const struct bundle_step_state *state, const char *running)
{
    return running[0] != '\0' && !is_same_text(running, state->in_force.digest) &&
           !bundle_order_is_same(&state->restarted, &state->in_force);
}

static bool restarts(const struct bundle_step_state *state,
                     const struct bundle_step_evidence *evidence)
{
    return bundle_step_awaits_restart(state, evidence->running) && evidence->is_wanted &&
           state->is_confirmed && state->in_force.digest[0] != '\0';
}

static const char *restart_hold(const struct bundle_step_state *state,
                                const struct bundle_step_evidence *evidence, struct monotime now)
{
    /* A bundle that may not serve is first tried by one node. */
    const int64_t turns = bundle_trial_state(&state->wanted) == BUNDLE_ORDER_TRIAL_NEW ? 2 : 1;

    if (evidence->is_paused)
        return "the registry runs with another one: restarted after the pause";
    return monotime_since(state->due_since, now) < turns * evidence->turn_ns
               ? "the registry runs with another one: restarted when it is this node's turn"
               : NULL;
}

const char *bundle_step_hold(const struct bundle_step_state *state,
                             const struct bundle_step_evidence *evidence, struct monotime now)
{
    if (restarts(state, evidence))
        return restart_hold(state, evidence, now);
    if (bundle_step_returns(state))
        return evidence->is_paused
                   ? "the current one does not serve: the former one comes back after the pause"
                   : "the current one does not serve: the former one comes back once a majority "
                     "agrees";
    return publishes(state, evidence, now) ? publish_hold(state, evidence, now) : NULL;
}

struct bundle_order_version bundle_step_version(const struct bundle_step_state *state)
{
    struct bundle_order_version version = bundle_order_settling(&state->order);
    const char *digest =
        bundle_step_returns(state) ? state->wanted.trial.other.digest : state->common_files;

    if (version.generation == 0) {
        version.generation = bundle_order_next(&state->order);
        memcpy(version.digest, digest, sizeof(version.digest));
    }
    return version;
}

bool bundle_step_is_calm(const struct bundle_step_state *state)
{
    return !state->is_trying && !state->is_fetching && !state->is_saving &&
           !bundle_trial_is_open(&state->wanted) && bundle_order_is_calm(&state->order);
}

/* Since when new files are the same on all nodes, and a restart is due. */
static void note_times(struct bundle_step_state *state, const struct bundle_step_evidence *evidence,
                       struct monotime now)
{
    const char *files = evidence->publishes ? bundle_order_common_files(&state->order) : NULL;

    if (!is_same_text(state->common_files, files ? files : "")) {
        memset(state->common_files, 0, sizeof(state->common_files));
        memcpy(state->common_files, files ? files : "", files ? strlen(files) : 0);
        state->common_since = now;
    }
    if (restarts(state, evidence) && !evidence->is_paused &&
        !bundle_order_is_same(&state->due, &state->in_force)) {
        state->due = state->in_force;
        state->due_since = now;
    }
}

/* The registry is to run here, and runs or starts with the current bundle. */
static bool is_tried(const struct bundle_step_state *state,
                     const struct bundle_step_evidence *evidence)
{
    return evidence->is_wanted && evidence->trial.is_known && state->in_force.generation > 0 &&
           bundle_order_is_same(&state->in_force, &state->wanted.current) &&
           (evidence->running[0] == '\0' ||
            is_same_text(evidence->running, state->in_force.digest));
}

/*
 * Whether the registry here serves with the current bundle. If it does not serve now, before it is
 * restarted with a new one, its bundle is nothing to come back to.
 */
static void watch_trial(struct bundle_step_state *state,
                        const struct bundle_step_evidence *evidence, struct monotime now)
{
    bundle_trial_learn(&state->order, &state->wanted);
    if (bundle_trial_state(&state->wanted) == BUNDLE_ORDER_TRIAL_NEW && evidence->trial.is_down &&
        is_same_text(evidence->running, state->wanted.trial.other.digest) &&
        restarts(state, evidence) && !restart_hold(state, evidence, now))
        state->wanted.trial.state = BUNDLE_ORDER_TRIAL_STAYS;
    if (!is_tried(state, evidence))
        state->watch = (struct bundle_trial_watch){.version = {.generation = 0}};
    state->has_failed = is_tried(state, evidence) &&
                        bundle_trial_watch(&state->watch, &state->wanted, &evidence->trial, now);
}

static bool applies(enum bundle_step step, const struct bundle_step_state *state,
                    const struct bundle_step_evidence *evidence, struct monotime now)
{
    const struct bundle_order_version *own = &state->ballot.version;

    switch (step) {
    case BUNDLE_STEP_SAVE:
        return must_save(state, now);
    case BUNDLE_STEP_ANSWER:
        return state->offer.generation > 0 &&
               (is_on_disk(state, &state->offer) || is_given_up(state, &state->offer));
    case BUNDLE_STEP_OFFER:
        return state->is_trying && !state->is_offered && is_on_disk(state, own);
    case BUNDLE_STEP_WIN:
        return state->is_trying && bundle_order_outcome(&state->ballot) == BUNDLE_ORDER_WON;
    case BUNDLE_STEP_LOSE:
        return has_lost(state, now);
    case BUNDLE_STEP_FOLLOW:
        return bundle_order_current(&state->order).generation > state->wanted.current.generation;
    case BUNDLE_STEP_REJOIN:
        return state->wanted.is_blank && !state->is_disk_broken && !evidence->is_alone &&
               bundle_order_may_rejoin(&state->order);
    case BUNDLE_STEP_BEGIN:
        return settles(state, evidence, now) ||
               (may_return(state, evidence, now) && !evidence->is_paused) ||
               (publishes(state, evidence, now) && bundle_order_is_first(&state->order) &&
                !publish_hold(state, evidence, now));
    case BUNDLE_STEP_RESTART:
        return restarts(state, evidence) && !restart_hold(state, evidence, now);
    case BUNDLE_STEP_NONE:
        break;
    }
    return true;
}

enum bundle_step bundle_step_next(struct bundle_step_state *state,
                                  const struct bundle_step_evidence *evidence, unsigned done,
                                  struct monotime now)
{
    enum bundle_step step = BUNDLE_STEP_SAVE;

    choose(state, evidence);
    note_times(state, evidence, now);
    watch_trial(state, evidence, now);
    while (((done >> step) & 1) != 0 || !applies(step, state, evidence, now))
        step++;
    return step;
}
