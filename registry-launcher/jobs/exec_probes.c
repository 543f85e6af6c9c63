/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/jobs/exec_probes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "registry-launcher/goal_check.h"
#include "registry-launcher/spawn/allowlist.h"
#include "registry-launcher/spawn/runner.h"

struct command {
    struct registry_exec_probes *probes;
    bool is_configured;
    bool is_pending; /* reghad has requested a probe attempt that has not been started yet. */
    struct registry_exec_probe_goal goal;
    uint32_t attempt_serial; /* Sequence number that reghad gave to the running probe attempt. */
    struct registry_runner runner;
};

struct registry_exec_probes {
    const struct registry_launcher_context *context;
    struct command *commands[REGISTRY_EXEC_PROBES_MAX];
    size_t count;
};

static void start_command(struct command *command, struct monotime now);

static void report_status(const struct registry_exec_probes *probes, const char *name,
                          struct registry_exec_probe_status *status, const char *output)
{
    const size_t length = strcspn(output, "\n");

    snprintf(status->name, sizeof(status->name), "%s", name);
    snprintf(status->output, sizeof(status->output), "%.*s",
             (int)(length < sizeof(status->output) ? length : sizeof(status->output) - 1), output);
    probes->context->send_report(probes->context->owner, &registry_message_exec_probe_status_layout,
                                 status, -1);
}

/* Reports to reghad that the probe command could not be run; `output` is the reason. */
static void report_start_failure(const struct registry_exec_probes *probes,
                                 const struct registry_exec_probe_goal *goal, const char *output)
{
    struct registry_exec_probe_status status = {.serial = goal->serial,
                                                .outcome = REGISTRY_EXEC_OUTCOME_REFUSED};

    report_status(probes, goal->name, &status, output);
}

static void handle_command_exit(void *owner, const struct registry_runner_exit *exit_info,
                                struct monotime now)
{
    struct command *command = owner;
    struct registry_exec_probe_status status = {.serial = command->attempt_serial,
                                                .outcome = REGISTRY_EXEC_OUTCOME_EXITED,
                                                .code = exit_info->code};

    if (exit_info->timed_out)
        status.outcome = REGISTRY_EXEC_OUTCOME_TIMEOUT;
    else if (!exit_info->is_status_known || exit_info->was_signaled)
        status.outcome = REGISTRY_EXEC_OUTCOME_SIGNAL;
    else if (exit_info->code == REGISTRY_RUNNER_EXEC_FAILED)
        status.outcome = REGISTRY_EXEC_OUTCOME_REFUSED;
    if (command->is_configured)
        report_status(command->probes, command->goal.name, &status, exit_info->output);
    if (command->is_pending)
        start_command(command, now);
}

static void start_command(struct command *command, struct monotime now)
{
    static const char *const environment[] = {REGISTRY_RUNNER_PATH_VARIABLE, NULL};
    const char *argv[REGISTRY_STRING_LIST_ITEMS_MAX + 1];
    const struct registry_exec_probe_goal *goal = &command->goal;
    struct registry_allowlist_entry allowlist_entry;
    struct err err;

    command->is_pending = false;
    command->attempt_serial = goal->serial;
    registry_goal_check_split_list(goal->argv, goal->argv_bytes, argv);
    int r = registry_allowlist_lookup(command->probes->context->allowlist_path,
                                      REGISTRY_ALLOWLIST_EXEC_KEYWORD, goal->argv, &allowlist_entry,
                                      &err);
    if (r == 0) {
        const struct registry_runner_job job = {.user = allowlist_entry.user,
                                                .argv = argv,
                                                .environment = environment,
                                                .timeout_ns = goal->timeout_ns};
        r = registry_runner_start(&command->runner, &job, now, &err);
    }
    if (r < 0)
        report_start_failure(command->probes, goal, err.text);
}

static struct command *find_command(const struct registry_exec_probes *probes, const char *name)
{
    for (size_t i = 0; i < probes->count; i++)
        if (strcmp(probes->commands[i]->goal.name, name) == 0)
            return probes->commands[i];
    return NULL;
}

static struct command *add_command(struct registry_exec_probes *probes,
                                   const struct registry_exec_probe_goal *goal)
{
    struct command *command =
        probes->count < REGISTRY_EXEC_PROBES_MAX ? calloc(1, sizeof(*command)) : NULL;

    if (command == NULL)
        return NULL;
    command->probes = probes;
    command->goal = *goal;
    /*
     * Start with a number that differs from the requested one, so that the first attempt is not
     * skipped as a repeat.
     */
    command->attempt_serial = ~goal->serial;
    registry_runner_init(&command->runner, probes->context->loop, "probe-command", command);
    command->runner.on_done = handle_command_exit;
    probes->commands[probes->count++] = command;
    return command;
}

static void apply_goal(struct command *command, const struct registry_exec_probe_goal *goal,
                       struct monotime now)
{
    command->is_configured = true;
    if (goal->serial == command->attempt_serial ||
        (command->is_pending && goal->serial == command->goal.serial))
        return;
    command->goal = *goal;
    command->is_pending = true;
    if (!registry_runner_is_busy(&command->runner))
        start_command(command, now);
}

static void free_command(struct command *command)
{
    registry_runner_fini(&command->runner);
    free(command);
}

/*
 * Removes the probes that are no longer configured and kills their commands. A command in
 * uninterruptible sleep survives SIGKILL; its probe is removed by a later call, after it has
 * exited.
 */
static void remove_unconfigured_probes(struct registry_exec_probes *probes)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < probes->count; i++) {
        struct command *command = probes->commands[i];

        if (!command->is_configured) {
            command->is_pending = false;
            registry_runner_kill(&command->runner);
        }
        if (command->is_configured || registry_runner_is_busy(&command->runner))
            probes->commands[kept_count++] = command;
        else
            free_command(command);
    }
    probes->count = kept_count;
}

static bool goals_contain_probe(const struct registry_exec_probe_goal *const *goals, size_t count,
                                const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(goals[i]->name, name) == 0)
            return true;
    return false;
}

void registry_exec_probes_set_goals(struct registry_exec_probes *probes,
                                    const struct registry_exec_probe_goal *const *goals,
                                    size_t count, bool partial, struct monotime now)
{
    for (size_t i = 0; i < probes->count && !partial; i++)
        probes->commands[i]->is_configured =
            goals_contain_probe(goals, count, probes->commands[i]->goal.name);
    /* Remove old probes first, so that their array slots are free for new ones. */
    remove_unconfigured_probes(probes);
    for (size_t i = 0; i < count; i++) {
        const char *error_message = registry_goal_check_exec_probe(goals[i]);
        if (error_message != NULL) {
            log_err("the goal of an exec probe is refused" LOG_ID(
                        "a goal for the command of a probe makes no sense"),
                    "reason=\"%s\"", error_message);
            continue;
        }
        struct command *command = find_command(probes, goals[i]->name);
        if (command == NULL)
            command = add_command(probes, goals[i]);
        if (command != NULL)
            apply_goal(command, goals[i], now);
        else
            report_start_failure(probes, goals[i],
                                 "there is no room for the command of another probe");
    }
}

int registry_exec_probes_new(const struct registry_launcher_context *context,
                             struct registry_exec_probes **ret_probes, struct err *err)
{
    struct registry_exec_probes *probes = calloc(1, sizeof(*probes));

    if (probes == NULL)
        return err_set(err, ENOMEM, "no memory for the commands of probes");
    probes->context = context;
    *ret_probes = probes;
    return 0;
}

void registry_exec_probes_free(struct registry_exec_probes *probes)
{
    if (probes == NULL)
        return;
    for (size_t i = 0; i < probes->count; i++)
        free_command(probes->commands[i]);
    free(probes);
}
