/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/writer.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/check/trial.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/trial.h"
#include "supervisord/tools/admin/shared/descent.h"
#include "supervisord/tools/admin/shared/epoch.h"
#include "supervisord/tools/admin/shared/successor.h"

#define ANNOUNCE_WAIT_AFTER_NS (3 * NS_PER_S)
/* Without a majority, a trial can last for days. */
#define ISOLATED_PAUSE_COUNT 5

static_assert(SETTINGS_NODES_MAX <= BUNDLE_CONSENSUS_NODES_MAX, "the inputs hold all nodes");

void admin_writer_free(struct admin_writer *writer)
{
    admin_cluster_free(&writer->cluster);
}

/* The inputs of a step. */

static void describe_node(const struct admin_state *state, const struct admin_cluster *cluster,
                          struct admin_step_inputs *inputs)
{
    const struct admin_generation *own = &state->generation;
    const struct settings *settings = state->settings;

    inputs->flags = own->flags;
    inputs->can_switch_files =
        admin_snapshot_differs(&own->files, &own->fallback, ADMIN_REGHA_DIR "/");
    /* A node whose regha.conf is invalid must still install the next one. */
    inputs->is_member = !settings || settings->self_index != SETTINGS_NO_NODE;
    if (!settings)
        return;
    inputs->registry_timeout_ns = admin_trial_get_timeout_ns(settings);
    inputs->node_count = settings->node_count;
    for (size_t i = 0; i < settings->node_count; i++) {
        const char *name = settings->nodes[i].name;

        inputs->nodes[i] = (struct admin_step_node){name, admin_cluster_is_reachable(cluster, name),
                                                    admin_cluster_get_install(cluster, name)};
    }
}

static void describe_generation(const struct admin_writer *writer, const struct admin_state *state,
                                struct admin_step_inputs *inputs)
{
    const struct admin_generation *generation = &writer->cluster.generation;
    struct admin_history history;

    inputs->relation = ADMIN_HISTORY_OLDER;
    if (inputs->forgery || generation->serial == 0)
        return;
    inputs->relation = admin_descent_compare(&state->generation, generation);
    inputs->cluster_flags = generation->flags;
    inputs->origin = generation->origin;
    inputs->failure = generation->failure;
    inputs->is_own = strcmp(generation->origin, settings_get_local_node_name(state->settings)) == 0;
    if (!writer->proposal)
        return;
    const struct admin_history_mark mark = admin_descent_get_mark(&writer->proposal->files);
    admin_descent_get_history(admin_generation_get_proven(generation), &history);
    inputs->has_change = admin_history_contains(&history, mark);
    inputs->is_trial_of_change =
        !inputs->has_change && admin_descent_get_mark(&generation->files).id == mark.id;
    inputs->is_next_rollback =
        generation->failure[0] != '\0' && generation->serial == writer->proposal->serial + 1;
}

static struct admin_step decide(struct admin_writer *writer, const struct admin_state *state)
{
    struct admin_cluster *cluster = &writer->cluster;
    struct admin_step_inputs inputs = {.origin = "", .failure = ""};
    struct err query_error = {.text = ""};

    /* A proposal is based on the generation that the command has already seen. */
    if (!writer->proposal || writer->step.change.stage != ADMIN_STEP_STAGE_NEW)
        inputs.query_result = admin_cluster_query(state, cluster, &query_error);
    inputs.query_error = inputs.query_result < 0 ? &query_error : NULL;
    inputs.digest = cluster->digest;
    inputs.forgery = cluster->forgery.text[0] != '\0' ? &cluster->forgery : NULL;
    describe_node(state, cluster, &inputs);
    describe_generation(writer, state, &inputs);
    inputs.has_majority = cluster->has_majority && inputs.is_member;
    inputs.majority_at = cluster->majority_at;
    inputs.is_stable = cluster->is_stable;
    inputs.is_serving = cluster->is_serving;
    inputs.now = monotime_now();
    return admin_step_decide(&writer->step, &inputs);
}

/* The actions. */

static int install(const struct admin_writer *writer, struct admin_state *state, struct err *err)
{
    const struct admin_generation *generation = &writer->cluster.generation;
    const unsigned revision = admin_descent_get_mark(&generation->files).revision;
    const bool is_trial = generation->flags & ADMIN_GENERATION_TRIAL;
    const bool is_own_change =
        writer->proposal && admin_descent_get_mark(&writer->proposal->files).id ==
                                admin_descent_get_mark(&generation->files).id;
    const bool has_other_files = admin_snapshot_differs(
        admin_generation_get_active(&state->generation), &generation->files, "");

    if (is_own_change && is_trial && !writer->is_brief)
        fputs("Testing the change\n", state->out);
    const int r = admin_state_install(state, generation, err);
    if (r < 0 || is_own_change || !has_other_files)
        return r;
    if (generation->failure[0] != '\0')
        fprintf(state->out, "Returned to revision %u: %s\n", revision, generation->failure);
    else
        fprintf(state->out, "Installed revision %u from %s%s\n", revision, generation->origin,
                is_trial ? " for its trial" : "");
    return 0;
}

static int install_fallback(const struct admin_writer *writer, struct admin_state *state,
                            struct err *err)
{
    struct admin_generation generation = writer->cluster.generation;

    generation.flags |= ADMIN_GENERATION_REVERTED;
    return admin_state_install(state, &generation, err);
}

static int switch_files(struct admin_state *state, const char *reason, struct err *err)
{
    const bool is_reverted = state->generation.flags & ADMIN_GENERATION_REVERTED;

    fprintf(state->out, "Trying the %s configuration files: %s\n", is_reverted ? "new" : "previous",
            reason);
    return admin_state_set_reverted(state, !is_reverted, err);
}

static int offer_successor(const struct admin_writer *writer, const struct admin_state *state,
                           const struct admin_step *step, struct err *err)
{
    const struct admin_generation *current = &writer->cluster.generation;
    struct admin_generation next;
    int r = 0;

    if (step->action == ADMIN_STEP_OVERRULE)
        r = admin_successor_overrule(state, current, &next, err);
    else if (step->action == ADMIN_STEP_RESTORE)
        admin_successor_restore(state, current, &next);
    else
        admin_successor_end_trial(
            state, current, step->action == ADMIN_STEP_ROLL_BACK ? step->reason.text : NULL, &next);
    return r < 0 ? r : admin_cluster_offer(state, &writer->cluster, &next, err);
}

static int check_registries(struct admin_writer *writer, const struct admin_state *state,
                            struct err *err)
{
    int r = admin_trial_check(state->settings, "bundle admin publish", err);

    if (r < 0 || !writer->client_trial || !admin_check_trial_is_pending(writer->client_trial))
        return r;
    /* A success would let the next query confirm the change without the check. */
    if (!writer->cluster.is_serving)
        return writer->step.change.must_serve
                   ? err_set(err, EINPROGRESS, "the registry is not ready on any node")
                   : 0;
    r = admin_check_trial_evaluate(writer->client_trial, err);
    writer->step.progress_at = monotime_now(); /* The check has its own timeouts. */
    return r;
}

static int act(struct admin_writer *writer, struct admin_state *state,
               const struct admin_step *step, struct err *err)
{
    switch (step->action) {
    case ADMIN_STEP_INSTALL:
        return install(writer, state, err);
    case ADMIN_STEP_INSTALL_FALLBACK:
        return install_fallback(writer, state, err);
    case ADMIN_STEP_FINISH_INSTALL:
        return admin_state_finish_install(state, err);
    case ADMIN_STEP_SWITCH_FILES:
        return switch_files(state, step->reason.text, err);
    case ADMIN_STEP_CHECK_REGISTRIES:
        return check_registries(writer, state, err);
    case ADMIN_STEP_PROPOSE:
        return admin_cluster_offer(state, &writer->cluster, writer->proposal, err);
    case ADMIN_STEP_CONFIRM:
    case ADMIN_STEP_ROLL_BACK:
    case ADMIN_STEP_RESTORE:
    case ADMIN_STEP_OVERRULE:
        return offer_successor(writer, state, step, err);
    case ADMIN_STEP_WAIT:
    case ADMIN_STEP_END:
    case ADMIN_STEP_ACTION_COUNT:
        break;
    }
    return 0;
}

/* Prints what a step waits for, once that takes long. */
static void announce_wait(struct admin_writer *writer, const struct admin_step *step, FILE *out)
{
    const char *reason = step->action == ADMIN_STEP_WAIT ? step->reason.text : "";

    if (strcmp(reason, writer->waiting_for.text) != 0) {
        (void)err_set(&writer->waiting_for, EAGAIN, "%s", reason);
        writer->waiting_since = monotime_now();
        writer->has_announced_wait = false;
    }
    if (reason[0] != '\0' && !writer->has_announced_wait &&
        monotime_since(writer->waiting_since, monotime_now()) > ANNOUNCE_WAIT_AFTER_NS) {
        fprintf(out, "Waiting: %s\n", reason);
        writer->has_announced_wait = true;
    }
    (void)fflush(out);
}

enum progress { HAS_ENDED, CAN_CONTINUE, MUST_PAUSE };

/* The executor. With HAS_ENDED, `ret_result` and `err` hold the result of the role. */
static enum progress run_step(struct admin_writer *writer, struct admin_state *state,
                              int *ret_result, struct err *err)
{
    const struct admin_step step = decide(writer, state);
    struct admin_step_outcome outcome = {.result = 0};

    admin_cluster_report(state, &writer->cluster, step.install);
    if (step.action == ADMIN_STEP_END) {
        writer->blocker = step.blocker;
        *ret_result = step.result < 0 ? err_set(err, -step.result, "%s", step.reason.text) : 0;
        return HAS_ENDED;
    }
    state->is_rejected = false;
    outcome.result = act(writer, state, &step, &outcome.err);
    outcome.is_rejected = outcome.result < 0 && state->is_rejected;
    outcome.ended_at = monotime_now();
    if (outcome.result < 0 && admin_step_is_install(step.action)) {
        (void)err_set(&outcome.err, EIO, "%s: %s", settings_get_local_node_name(state->settings),
                      outcome.err.text);
        if (!writer->proposal && strcmp(outcome.err.text, writer->step.install_error.text) != 0)
            fprintf(state->out, "%s\n", outcome.err.text);
    }
    admin_step_record(&writer->step, step.action, &outcome);
    announce_wait(writer, &step, state->out);
    return admin_step_is_install(step.action) ? CAN_CONTINUE : MUST_PAUSE;
}

int admin_writer_run_steps(struct admin_writer *writer, struct admin_state *state, struct err *err)
{
    enum progress progress;
    int r = 0;

    while ((progress = run_step(writer, state, &r, err)) != HAS_ENDED)
        if (progress == MUST_PAUSE)
            admin_daemon_pause();
    return r;
}

int admin_writer_catch_up(struct admin_writer *writer, struct admin_state *state, bool may_overrule,
                          struct err *err)
{
    admin_step_begin(&writer->step, ADMIN_STEP_READER, monotime_now());
    writer->step.may_overrule = may_overrule;
    return admin_writer_run_steps(writer, state, err);
}

/* The lock is held for one step only, so that commands can run during a trial. */
static enum progress run_locked_step(struct admin_writer *writer, FILE *out, bool is_offline,
                                     int *ret_result, struct err *err)
{
    const struct monotime asked_at = monotime_now();
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;

    *ret_result = lock_fd < 0 ? lock_fd : admin_state_load(out, &state, err);
    if (*ret_result < 0 || state->generation.serial == 0)
        return HAS_ENDED;
    if (is_offline) {
        state->is_offline = true;
        *ret_result = admin_state_finish_install(state, err);
        /* An upgrade or a new /var/lib/regha leaves reghad without the epoch. */
        if (*ret_result == 0)
            *ret_result = admin_epoch_publish(admin_generation_get_active(&state->generation), err);
        return HAS_ENDED;
    }
    /* What was observed before a command had the lock no longer holds. */
    if (monotime_since(asked_at, monotime_now()) > NS_PER_S)
        writer->step.majority_at = monotime_now();
    return run_step(writer, state, ret_result, err);
}

int admin_writer_run(struct admin_call *call, struct err *err)
{
    const bool is_offline = cli_line_has(call->line, "--offline");
    CLEANUP(admin_writer_free) struct admin_writer writer = {.proposal = NULL};
    enum progress progress;
    int r;

    if (call->is_dry_run)
        return err_set(err, ADMIN_CALL_EUSAGE, "this command has no --dry-run");
    admin_step_begin(&writer.step, ADMIN_STEP_WRITER, monotime_now());
    while ((progress = run_locked_step(&writer, call->out, is_offline, &r, err)) != HAS_ENDED) {
        const int pause_count = writer.cluster.has_majority ? 1 : ISOLATED_PAUSE_COUNT;

        for (int i = 0; progress == MUST_PAUSE && i < pause_count; i++)
            admin_daemon_pause();
    }
    return r;
}
