/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/gc_runner.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/process.h"
#include "registry-launcher/spawn/allowlist.h"

#define GC_TIMEOUT_NS (7 * 24 * NS_PER_HOUR)

struct gc_exec_args {
    struct registry_backend_start_params start_params;
    char program[PATH_MAX];
    int socket;
};

/* Runs in the child, as the registry's user. */
static void exec_gc_process(const void *argument)
{
    const struct gc_exec_args *gc_exec_args = argument;
    struct err err;

    if (dup2(gc_exec_args->socket, STDIN_FILENO) < 0)
        (void)err_set_from_errno(&err, "cannot pass the socket to regha-gc");
    else
        registry_program_exec_with_registry_env(&gc_exec_args->start_params, gc_exec_args->program,
                                                &err);
    dprintf(STDERR_FILENO, "%s\n", err.text);
}

static void handle_gc_exit(void *owner, const struct registry_program_result *exit_info,
                           struct monotime now)
{
    const struct registry_gc_runner *gc_runner = owner;
    char quoted_output[2 * ERR_TEXT_BYTES];

    (void)now;
    if (exit_info->was_signaled || exit_info->status_or_signal != 0)
        log_warning("garbage collection (regha-gc) exited abnormally" LOG_ID(
                        "the collector of garbage ended early"),
                    "registry=%s %s=%d output=\"%s\"", gc_runner->name,
                    exit_info->was_signaled ? "signal" : "code", exit_info->status_or_signal,
                    log_quote(exit_info->output, quoted_output, sizeof(quoted_output)));
}

static int start_gc_process(struct registry_gc_runner *gc_runner,
                            struct registry_instance *instance, int socket, struct monotime now,
                            struct err *err)
{
    const struct registry_launcher_context *context = instance->context;
    char digest[REGISTRY_DIGEST_BYTES];
    struct registry_allowlist_entry allowlist_entry;
    struct gc_exec_args gc_exec_args = {.start_params = {.params = &instance->desired_state.params,
                                                         .allowlist_entry = &allowlist_entry,
                                                         .bundle_dir = context->bundle_dir,
                                                         .bundle_digest = digest},
                                        .socket = socket};
    const char *const argv[] = {gc_exec_args.program, NULL};
    const struct registry_program_runner_job job = {.user = allowlist_entry.user,
                                                    .argv = argv,
                                                    .timeout_ns = GC_TIMEOUT_NS,
                                                    .custom_exec = exec_gc_process,
                                                    .argument = &gc_exec_args};

    /*
     * Kill any earlier regha-gc process: reghad requests a new one only after it has given up on
     * the previous one.
     */
    registry_program_runner_kill(&gc_runner->runners[0]);
    registry_program_runner_kill(&gc_runner->runners[1]);
    struct registry_program_runner *runner =
        &gc_runner->runners[registry_program_runner_is_busy(&gc_runner->runners[0])];
    if (registry_program_runner_is_busy(runner))
        return err_set(
            err, EBUSY,
            "cannot start gc: two earlier regha-gc processes were killed but have not exited");
    if (registry_bundle_selector_select(&instance->bundle_selector, now, digest) !=
        REGISTRY_BUNDLE_READY)
        return err_set(err, ENOENT, "the registry's configuration bundle is not on disk yet");
    memcpy(gc_runner->name, instance->status.name, sizeof(gc_runner->name));
    int r = registry_allowlist_lookup(context->allowlist_path, gc_runner->name, NULL,
                                      &allowlist_entry, err);
    if (r == 0)
        r = process_find_program("", "regha-gc", gc_exec_args.program, err);
    return r < 0 ? r : registry_program_runner_start(runner, &job, now, err);
}

void registry_gc_runner_start(struct registry_gc_runner *gc_runner,
                              struct registry_instance *instance, int socket, struct monotime now)
{
    struct err err;

    if (start_gc_process(gc_runner, instance, socket, now, &err) < 0)
        log_warning("cannot start garbage collection (regha-gc)" LOG_ID(
                        "the collector of garbage cannot be started"),
                    "registry=%s reason=\"%s\"", instance->status.name, err.text);
}

void registry_gc_runner_init(struct registry_gc_runner *gc_runner, struct loop *loop)
{
    for (size_t i = 0; i < 2; i++) {
        registry_program_runner_init(&gc_runner->runners[i], loop, "collector", gc_runner);
        gc_runner->runners[i].on_done = handle_gc_exit;
    }
}

void registry_gc_runner_fini(struct registry_gc_runner *gc_runner)
{
    registry_program_runner_fini(&gc_runner->runners[0]);
    registry_program_runner_fini(&gc_runner->runners[1]);
}
