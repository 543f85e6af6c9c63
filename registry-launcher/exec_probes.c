/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/exec_probes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "registry-launcher/goal_check.h"
#include "registry-launcher/policy.h"
#include "registry-launcher/runner.h"

struct command {
    struct registry_exec_probes *probes;
    bool wanted;
    bool is_pending; /* `goal` is to be run */
    struct registry_exec_goal goal;
    uint32_t serial; /* of the one that runs */
    struct registry_runner runner;
};

struct registry_exec_probes {
    const struct registry_context *context;
    struct command *commands[REGISTRY_EXECS_MAX];
    size_t count;
};

static void start(struct command *command, struct monotime now);

static void report(const struct registry_exec_probes *probes, const char *name,
                   struct registry_exec_status *status, const char *words)
{
    const size_t length = strcspn(words, "\n");

    snprintf(status->name, sizeof(status->name), "%s", name);
    snprintf(status->words, sizeof(status->words), "%.*s",
             (int)(length < sizeof(status->words) ? length : sizeof(status->words) - 1), words);
    probes->context->report(probes->context->owner, &registry_message_exec_status, status, -1);
}

/* The attempt was not made, so its result is unknown. */
static void refuse(const struct registry_exec_probes *probes, const struct registry_exec_goal *goal,
                   const char *words)
{
    struct registry_exec_status status = {.serial = goal->serial, .end = REGISTRY_EXEC_END_REFUSED};

    report(probes, goal->name, &status, words);
}

static void handle_done(void *owner, const struct registry_runner_end *end, struct monotime now)
{
    struct command *command = owner;
    struct registry_exec_status status = {
        .serial = command->serial, .end = REGISTRY_EXEC_END_STATUS, .code = end->code};

    if (end->timed_out)
        status.end = REGISTRY_EXEC_END_TIMEOUT;
    else if (!end->known || end->signalled)
        status.end = REGISTRY_EXEC_END_SIGNAL;
    else if (end->code == REGISTRY_RUNNER_CANNOT)
        status.end = REGISTRY_EXEC_END_REFUSED;
    if (command->wanted)
        report(command->probes, command->goal.name, &status, end->output);
    if (command->is_pending)
        start(command, now);
}

static void start(struct command *command, struct monotime now)
{
    static const char *const environment[] = {REGISTRY_RUNNER_PATH, NULL};
    const char *argv[REGISTRY_GOAL_STRINGS_MAX + 1];
    const struct registry_exec_goal *goal = &command->goal;
    struct registry_policy policy;
    struct err err;

    command->is_pending = false;
    command->serial = goal->serial;
    registry_goal_check_split(goal->argv, goal->argv_bytes, argv);
    int failed = registry_policy_read(command->probes->context->policy_path, REGISTRY_POLICY_EXEC,
                                      goal->argv, &policy, &err);
    if (failed == 0) {
        const struct registry_runner_job job = {.user = policy.user,
                                                .argv = argv,
                                                .environment = environment,
                                                .limit_ns = goal->timeout_ns};
        failed = registry_runner_start(&command->runner, &job, now, &err);
    }
    if (failed < 0)
        refuse(command->probes, goal, err.text);
}

static struct command *find(const struct registry_exec_probes *probes, const char *name)
{
    for (size_t at = 0; at < probes->count; at++)
        if (strcmp(probes->commands[at]->goal.name, name) == 0)
            return probes->commands[at];
    return NULL;
}

static struct command *add(struct registry_exec_probes *probes,
                           const struct registry_exec_goal *goal)
{
    struct command *command =
        probes->count < REGISTRY_EXECS_MAX ? calloc(1, sizeof(*command)) : NULL;

    if (command == NULL)
        return NULL;
    command->probes = probes;
    command->goal = *goal;
    command->serial = ~goal->serial; /* any other than the one that is asked for */
    registry_runner_init(&command->runner, probes->context->loop, "probe-command", command);
    command->runner.done = handle_done;
    probes->commands[probes->count++] = command;
    return command;
}

static void want(struct command *command, const struct registry_exec_goal *goal,
                 struct monotime now)
{
    command->wanted = true;
    if (goal->serial == command->serial ||
        (command->is_pending && goal->serial == command->goal.serial))
        return;
    command->goal = *goal;
    command->is_pending = true;
    if (!registry_runner_is_busy(&command->runner))
        start(command, now);
}

static void forget(struct command *command)
{
    registry_runner_fini(&command->runner);
    free(command);
}

/*
 * A command that hangs in the kernel does not end by SIGKILL, and is not waited for: the next set
 * after its end forgets it.
 */
static void sweep(struct registry_exec_probes *probes)
{
    size_t kept = 0;

    for (size_t at = 0; at < probes->count; at++) {
        struct command *command = probes->commands[at];

        if (!command->wanted) {
            command->is_pending = false;
            registry_runner_kill(&command->runner);
        }
        if (command->wanted || registry_runner_is_busy(&command->runner))
            probes->commands[kept++] = command;
        else
            forget(command);
    }
    probes->count = kept;
}

static bool is_in(const struct registry_exec_goal *const *goals, size_t count, const char *name)
{
    for (size_t at = 0; at < count; at++)
        if (strcmp(goals[at]->name, name) == 0)
            return true;
    return false;
}

void registry_exec_probes_want(struct registry_exec_probes *probes,
                               const struct registry_exec_goal *const *goals, size_t count,
                               bool partial, struct monotime now)
{
    for (size_t at = 0; at < probes->count && !partial; at++)
        probes->commands[at]->wanted = is_in(goals, count, probes->commands[at]->goal.name);
    sweep(probes); /* there is room for those that come in their place */
    for (size_t at = 0; at < count; at++) {
        const char *fault = registry_goal_check_exec_fault(goals[at]);
        if (fault != NULL) {
            log_err("the goal of an exec probe is refused" LOG_ID(
                        "a goal for the command of a probe makes no sense"),
                    "reason=\"%s\"", fault);
            continue;
        }
        struct command *command = find(probes, goals[at]->name);
        if (command == NULL)
            command = add(probes, goals[at]);
        if (command != NULL)
            want(command, goals[at], now);
        else
            refuse(probes, goals[at], "there is no room for the command of another probe");
    }
}

int registry_exec_probes_new(const struct registry_context *context,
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
    for (size_t at = 0; at < probes->count; at++)
        forget(probes->commands[at]);
    free(probes);
}
