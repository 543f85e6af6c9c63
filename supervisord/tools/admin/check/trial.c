/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/check/trial.h"

#include <errno.h>
#include <time.h>

#include "base/cleanup.h"
#include "supervisord/policy/check/regression.h"
#include "supervisord/tools/admin/check/intent.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"

/* A rollback also waits for nginx to follow the change, and for a failover to end. */
#define ROLLBACK_AFTER_NS (12 * NS_PER_S)
#define ROLLBACK_RUNS_MIN 3
/* Longer than the pause between two runs, so a single run during a restart prevents no rollback. */
#define WARNING_AFTER_NS (3 * NS_PER_S)

/* Returns NULL for invalid files, silently: the change may be their repair. */
static struct settings *parse(const struct admin_snapshot *files)
{
    CLEANUP(cleanup_fclose) FILE *ignored = fopen("/dev/null", "we");
    struct settings *settings = NULL;
    struct err ignored_err;

    return ignored && admin_stage_validate(files, ignored, &settings, &ignored_err) == 0 ? settings
                                                                                         : NULL;
}

static void take_baseline(const struct admin_check_trial *trial,
                          struct admin_check_baseline *baseline)
{
    struct err ignored_err;

    (void)admin_check_run_with_files(&baseline->request, trial->former_files,
                                     trial->former_settings, &baseline->result, &ignored_err);
}

static bool has_timed_out(const struct probe_check_result *result)
{
    return result->steps[probe_check_result_find_pull_step(result)].cause ==
           PROBE_CHECK_CAUSE_TIMEOUT;
}

void admin_check_trial_begin(struct admin_check_trial *trial)
{
    if (trial->mode == ADMIN_CHECK_TRIAL_OFF || trial->call->is_dry_run)
        return;
    trial->former_settings = parse(trial->former_files);
    if (trial->former_settings && !admin_daemon_is_running(trial->former_settings))
        admin_check_trial_fini(trial);
    for (size_t i = 0; trial->former_settings && i < trial->former_settings->registry_count; i++) {
        struct admin_check_baseline *baseline = &trial->baselines[i];

        baseline->request.registry = trial->former_settings->registries[i].params.name;
        take_baseline(trial, baseline);
        /* The later steps can still work if DNS leads elsewhere, or only the VIP may get the login. */
        baseline->request.connects_to_vip =
            baseline->result.steps[PROBE_CHECK_CHALLENGE].state != PROBE_CHECK_WORKS ||
            baseline->result.steps[PROBE_CHECK_LOGIN].cause == PROBE_CHECK_CAUSE_NO_LOGIN ||
            probe_check_result_has_other_host(&baseline->result);
        if (baseline->request.connects_to_vip)
            take_baseline(trial, baseline);
        /* The change may be the repair of an outage, and must not wait for each cache's timeouts. */
        if (has_timed_out(&baseline->result))
            break;
    }
}

/* Returns a regression only if every run shows one. */
static struct check_regression find_regression(const struct admin_check_trial *trial,
                                               const struct admin_check_baseline *baseline,
                                               const struct settings *settings,
                                               struct probe_check_result *ret_result)
{
    const struct monotime started_at = monotime_now();
    struct monotime broken_at = started_at;
    struct probe_check_step_result failed_upload = {.state = PROBE_CHECK_NOT_VERIFIED};
    unsigned broken_count = 0;
    struct err ignored_err;

    while (admin_check_run_with_files(&baseline->request, trial->files, settings, ret_result,
                                      &ignored_err) == 0) {
        const struct check_regression found =
            check_regression_find(&baseline->result, ret_result, trial->changes_rules);
        const struct monotime now = monotime_now();
        struct probe_check_step_result *upload = &ret_result->steps[PROBE_CHECK_UPLOAD];

        /* Report the error that has led to the read-only mode. */
        if (upload->cause == PROBE_CHECK_CAUSE_BAD_RESPONSE)
            failed_upload = *upload;
        else if (ret_result->has_suspended_pushes && failed_upload.state == PROBE_CHECK_FAILS)
            *upload = failed_upload;
        if (found.kind == CHECK_REGRESSION_NONE)
            return found;
        if (found.kind == CHECK_REGRESSION_BROKEN) {
            broken_at = now;
            if (++broken_count >= ROLLBACK_RUNS_MIN &&
                monotime_since(started_at, now) >= ROLLBACK_AFTER_NS)
                return found;
        } else if (monotime_since(broken_at, now) >= WARNING_AFTER_NS) {
            return found;
        }
        (void)nanosleep(&(struct timespec){.tv_sec = 2}, NULL);
    }
    return (struct check_regression){.kind = CHECK_REGRESSION_NONE}; /* The registry is gone. */
}

static void warn(const struct admin_check_trial *trial, enum probe_check_cause cause,
                 const char *finding)
{
    FILE *out = trial->call->out;

    fprintf(out, "Warning: %s.\n", finding);
    if (cause == PROBE_CHECK_CAUSE_NO_IMAGE)
        fputs(
            "The registry seems to use another storage, and no longer serves its former images.\n",
            out);
    fprintf(out, "Try a client. If this is not intended, %s.\n",
            trial->changes_rules ? "correct the rules, or run reghactl proxy rules --off"
                                 : "return to the previous settings, and run reghactl apply");
}

static int evaluate_registry(const struct admin_check_trial *trial,
                             const struct admin_check_baseline *baseline,
                             const struct settings *settings, struct err *err)
{
    const struct admin_check_intent_side before = {trial->former_files, trial->former_settings};
    const struct admin_check_intent_side after = {trial->files, settings};
    struct probe_check_result result;

    if (baseline->result.steps[PROBE_CHECK_CONNECTION].state != PROBE_CHECK_WORKS)
        return 0;
    const struct check_regression found = find_regression(trial, baseline, settings, &result);
    if (found.kind == CHECK_REGRESSION_NONE)
        return 0;
    const struct probe_check_step_result *step = &result.steps[found.step];
    const bool fails =
        step->state == PROBE_CHECK_FAILS || step->cause == PROBE_CHECK_CAUSE_READ_ONLY;
    (void)err_set(err, EIO, "with the change, %s from this node %s at %s (%s: %s)",
                  found.step == PROBE_CHECK_UPLOAD ? "pushes" : "pulls",
                  fails ? "fail" : "are not verified", result.url,
                  probe_check_result_step_name(found.step), step->text);
    if (found.kind == CHECK_REGRESSION_BROKEN && trial->mode == ADMIN_CHECK_TRIAL_ROLL_BACK &&
        !trial->call->is_forced && !admin_check_intent_must_keep(&before, &after))
        return -EIO;
    warn(trial, step->cause, err->text);
    return 0;
}

bool admin_check_trial_is_pending(const struct admin_check_trial *trial)
{
    return trial->former_settings != NULL;
}

int admin_check_trial_evaluate(struct admin_check_trial *trial, struct err *err)
{
    if (!admin_check_trial_is_pending(trial))
        return 0;
    CLEANUP(admin_stage_free_settings) struct settings *settings = parse(trial->files);
    int r = 0;

    for (size_t i = 0; r == 0 && settings && i < trial->former_settings->registry_count; i++)
        r = evaluate_registry(trial, &trial->baselines[i], settings, err);
    admin_check_trial_fini(trial);
    return r;
}

void admin_check_trial_fini(struct admin_check_trial *trial)
{
    settings_free(trial->former_settings);
    trial->former_settings = NULL;
}
