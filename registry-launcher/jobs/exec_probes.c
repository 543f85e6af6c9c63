/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/jobs/exec_probes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/strbuf.h"
#include "registry-launcher/spawn/allowlist.h"
#include "registry-launcher/spawn/program_runner.h"
#include "registry-launcher/validation.h"

struct probe_command {
    struct registry_exec_probes *probes;
    bool is_configured;
    /* reghad has requested a probe attempt that has not been started yet. */
    bool is_attempt_pending;
    struct registry_exec_probe_desired_state desired_state;
    uint32_t attempt_sequence; /* Sequence number that reghad gave to the running probe attempt. */
    struct registry_program_runner runner;
};

static void start_probe_command(struct probe_command *probe_command, struct monotime now);

static void send_probe_status(const struct registry_exec_probes *probes, const char *name,
                              struct registry_exec_probe_status *status, const char *output)
{
    const size_t length = strcspn(output, "\n");

    snprintf(status->name, sizeof(status->name), "%s", name);
    strbuf_format_message(status->output, sizeof(status->output), "%.*s", (int)length, output);
    probes->context->send_to_reghad(probes->context->owner,
                                    &registry_message_exec_probe_status_layout, status, -1);
}

/* Reports to reghad that the probe command could not be run; `output` is the reason. */
static void report_start_failure(const struct registry_exec_probes *probes,
                                 const struct registry_exec_probe_desired_state *desired_state,
                                 const char *output)
{
    struct registry_exec_probe_status status = {.attempt_id = desired_state->attempt_id,
                                                .outcome = REGISTRY_EXEC_PROBE_OUTCOME_REFUSED};

    send_probe_status(probes, desired_state->name, &status, output);
}

static void handle_probe_command_exit(void *owner, const struct registry_program_result *exit_info,
                                      struct monotime now)
{
    struct probe_command *probe_command = owner;
    struct registry_exec_probe_status status = {.attempt_id = probe_command->attempt_sequence,
                                                .outcome = REGISTRY_EXEC_PROBE_OUTCOME_EXITED,
                                                .code = exit_info->status_or_signal};

    if (exit_info->timed_out)
        status.outcome = REGISTRY_EXEC_PROBE_OUTCOME_TIMEOUT;
    else if (!exit_info->is_status_known || exit_info->was_signaled)
        status.outcome = REGISTRY_EXEC_PROBE_OUTCOME_SIGNAL;
    else if (exit_info->status_or_signal == REGISTRY_PROGRAM_EXIT_EXEC_FAILED)
        status.outcome = REGISTRY_EXEC_PROBE_OUTCOME_REFUSED;
    if (probe_command->is_configured)
        send_probe_status(probe_command->probes, probe_command->desired_state.name, &status,
                          exit_info->output);
    if (probe_command->is_attempt_pending)
        start_probe_command(probe_command, now);
}

static void start_probe_command(struct probe_command *probe_command, struct monotime now)
{
    static const char *const environment[] = {REGISTRY_PROGRAM_PATH_ENV_VARIABLE, NULL};
    const char *argv[REGISTRY_STRING_LIST_ITEMS_MAX + 1];
    const struct registry_exec_probe_desired_state *desired_state = &probe_command->desired_state;
    struct registry_allowlist_entry allowlist_entry;
    struct err err;

    probe_command->is_attempt_pending = false;
    probe_command->attempt_sequence = desired_state->attempt_id;
    registry_validation_split_string_list(desired_state->argv, desired_state->argv_bytes, argv);
    int r = registry_allowlist_lookup(probe_command->probes->context->allowlist_path,
                                      REGISTRY_ALLOWLIST_EXEC_KEYWORD, desired_state->argv,
                                      &allowlist_entry, &err);
    if (r == 0) {
        const struct registry_program_runner_job job = {.user = allowlist_entry.user,
                                                        .argv = argv,
                                                        .environment = environment,
                                                        .timeout_ns = desired_state->timeout_ns};
        r = registry_program_runner_start(&probe_command->runner, &job, now, &err);
    }
    if (r < 0)
        report_start_failure(probe_command->probes, desired_state, err.text);
}

static struct probe_command *find_probe_command(const struct registry_exec_probes *probes,
                                                const char *name)
{
    for (size_t i = 0; i < probes->count; i++)
        if (strcmp(probes->probe_commands[i]->desired_state.name, name) == 0)
            return probes->probe_commands[i];
    return NULL;
}

static struct probe_command *
add_probe_command(struct registry_exec_probes *probes,
                  const struct registry_exec_probe_desired_state *desired_state)
{
    struct probe_command *probe_command =
        probes->count < REGISTRY_EXEC_PROBES_MAX ? calloc(1, sizeof(*probe_command)) : NULL;

    if (probe_command == NULL)
        return NULL;
    probe_command->probes = probes;
    probe_command->desired_state = *desired_state;
    /*
     * Start with a sequence number that differs from the requested one. An equal number would mean
     * that the attempt has already run.
     */
    probe_command->attempt_sequence = ~desired_state->attempt_id;
    registry_program_runner_init(&probe_command->runner, probes->context->loop, "probe-command",
                                 probe_command);
    probe_command->runner.on_done = handle_probe_command_exit;
    probes->probe_commands[probes->count++] = probe_command;
    return probe_command;
}

static void apply_probe_desired_state(struct probe_command *probe_command,
                                      const struct registry_exec_probe_desired_state *desired_state,
                                      struct monotime now)
{
    probe_command->is_configured = true;
    if (desired_state->attempt_id == probe_command->attempt_sequence ||
        (probe_command->is_attempt_pending &&
         desired_state->attempt_id == probe_command->desired_state.attempt_id))
        return;
    probe_command->desired_state = *desired_state;
    probe_command->is_attempt_pending = true;
    if (!registry_program_runner_is_busy(&probe_command->runner))
        start_probe_command(probe_command, now);
}

static void free_probe_command(struct probe_command *probe_command)
{
    registry_program_runner_fini(&probe_command->runner);
    free(probe_command);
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
        struct probe_command *probe_command = probes->probe_commands[i];

        if (!probe_command->is_configured) {
            probe_command->is_attempt_pending = false;
            registry_program_runner_kill(&probe_command->runner);
        }
        if (probe_command->is_configured || registry_program_runner_is_busy(&probe_command->runner))
            probes->probe_commands[kept_count++] = probe_command;
        else
            free_probe_command(probe_command);
    }
    probes->count = kept_count;
}

static bool
desired_states_contain_probe(const struct registry_exec_probe_desired_state *const *desired_states,
                             size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(desired_states[i]->name, name) == 0)
            return true;
    return false;
}

void registry_exec_probes_set_desired_states(
    struct registry_exec_probes *probes,
    const struct registry_exec_probe_desired_state *const *desired_states, size_t count,
    bool is_partial_update, struct monotime now)
{
    for (size_t i = 0; i < probes->count && !is_partial_update; i++)
        probes->probe_commands[i]->is_configured = desired_states_contain_probe(
            desired_states, count, probes->probe_commands[i]->desired_state.name);
    /* Remove old probes first, so that their array slots are free for new ones. */
    remove_unconfigured_probes(probes);
    for (size_t i = 0; i < count; i++) {
        const char *error_message =
            registry_validation_check_exec_probe_desired_state(desired_states[i]);
        if (error_message != NULL) {
            log_err("rejected invalid exec probe settings from reghad", "reason=\"%s\"",
                    error_message);
            continue;
        }
        struct probe_command *probe_command = find_probe_command(probes, desired_states[i]->name);
        if (probe_command == NULL)
            probe_command = add_probe_command(probes, desired_states[i]);
        if (probe_command != NULL)
            apply_probe_desired_state(probe_command, desired_states[i], now);
        else
            report_start_failure(probes, desired_states[i], "too many exec probes");
    }
}

void registry_exec_probes_fini(struct registry_exec_probes *probes)
{
    for (size_t i = 0; i < probes->count; i++)
        free_probe_command(probes->probe_commands[i]);
}
