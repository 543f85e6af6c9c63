/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/gc_runner.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/os/process.h"
#include "base/os/trace.h"
#include "base/strbuf.h"
#include "registry-launcher/instance_state.h"
#include "registry-launcher/spawn/allowlist.h"

#define GC_TIMEOUT_NS     (7 * 24 * NS_PER_HOUR)
#define BUNDLE_TIMEOUT_NS (30 * NS_PER_S)
#define RETRY_INTERVAL_NS (100 * NS_PER_MS)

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
        log_warning("garbage collection (regha-gc) exited abnormally",
                    "registry=%s %s=%d output=\"%s\"", gc_runner->name,
                    exit_info->was_signaled ? "signal" : "code", exit_info->status_or_signal,
                    log_quote(exit_info->output, quoted_output, sizeof(quoted_output)));
}

static bool log_trace_line(void *owner, const char *line)
{
    const struct registry_gc_runner *gc_runner = owner;
    char quoted_line[REGISTRY_PROGRAM_OUTPUT_BYTES_MAX];

    if (!string_has_prefix(line, TRACE_PREFIX))
        return false;
    log_info("gc has accessed the storage", "registry=%s output=\"%s\"", gc_runner->name,
             log_quote(line, quoted_line, sizeof(quoted_line)));
    return true;
}

static int start_gc_process(struct registry_gc_runner *gc_runner,
                            const struct registry_instance *instance, const char *digest,
                            struct monotime now, struct err *err)
{
    const struct registry_launcher_context *context = instance->context;
    struct registry_allowlist_entry allowlist_entry;
    struct gc_exec_args gc_exec_args = {.start_params = {.params = &instance->desired_state.params,
                                                         .allowlist_entry = &allowlist_entry,
                                                         .bundle_dir = context->bundle_dir,
                                                         .bundle_digest = digest},
                                        .socket = gc_runner->waiting_socket};
    const char *const argv[] = {gc_exec_args.program, NULL};
    const struct registry_program_runner_job job = {.user = allowlist_entry.user,
                                                    .argv = argv,
                                                    .timeout_ns = GC_TIMEOUT_NS,
                                                    .custom_exec = exec_gc_process,
                                                    .argument = &gc_exec_args,
                                                    .custom_exec_fd = gc_exec_args.socket};

    struct registry_program_runner *runner =
        &gc_runner->runners[registry_program_runner_is_busy(&gc_runner->runners[0])];
    if (registry_program_runner_is_busy(runner))
        return err_set(
            err, EBUSY,
            "cannot start gc: two earlier regha-gc processes were killed but have not exited");
    int r = registry_allowlist_lookup(context->allowlist_path, gc_runner->name, NULL,
                                      &allowlist_entry, err);
    if (r == 0)
        r = process_find_program("", "regha-gc", gc_exec_args.program, err);
    return r < 0 ? r : registry_program_runner_start(runner, &job, now, err);
}

/* Returns -EAGAIN if a later attempt may succeed. */
static int try_start(struct registry_gc_runner *gc_runner, struct monotime now, struct err *err)
{
    struct registry_instance *instance =
        registry_supervisor_find_instance(gc_runner->supervisor, gc_runner->name);
    char digest[REGISTRY_DIGEST_BYTES];

    if (instance == NULL || !instance->is_configured)
        return err_set(err, ENOENT, "the registry is not configured");
    const enum registry_bundle_selector_result bundle =
        registry_bundle_selector_select(&instance->bundle_selector, now, digest);
    if (bundle != REGISTRY_BUNDLE_READY)
        return err_set(err, bundle == REGISTRY_BUNDLE_NOT_ON_DISK_YET ? EAGAIN : ENOENT,
                       "the registry's configuration bundle is not on disk yet");
    return start_gc_process(gc_runner, instance, digest, now, err);
}

static void start_or_wait(struct registry_gc_runner *gc_runner, struct monotime now)
{
    struct err err;
    const int r = try_start(gc_runner, now, &err);
    const bool may_retry =
        r == -EAGAIN && monotime_since(gc_runner->requested_at, now) < BUNDLE_TIMEOUT_NS;

    if (may_retry && loop_timer_set(gc_runner->loop, &gc_runner->retry_timer,
                                    monotime_add(now, RETRY_INTERVAL_NS)) == 0)
        return;
    cleanup_close_and_reset(&gc_runner->waiting_socket);
    if (r < 0)
        log_warning("cannot start garbage collection (regha-gc)", "registry=%s reason=\"%s\"",
                    gc_runner->name, err.text);
}

static void handle_retry_timer(struct loop_timer *timer, struct monotime now)
{
    start_or_wait(timer->owner, now);
}

static void drop_waiting_request(struct registry_gc_runner *gc_runner)
{
    loop_timer_cancel(gc_runner->loop, &gc_runner->retry_timer);
    cleanup_close_and_reset(&gc_runner->waiting_socket);
}

void registry_gc_runner_start(struct registry_gc_runner *gc_runner, const char *name, int socket,
                              struct monotime now)
{
    /* reghad requests a new regha-gc process only after it has given up on the previous one. */
    drop_waiting_request(gc_runner);
    registry_program_runner_kill(&gc_runner->runners[0]);
    registry_program_runner_kill(&gc_runner->runners[1]);

    snprintf(gc_runner->name, sizeof(gc_runner->name), "%s", name);
    gc_runner->waiting_socket = socket;
    gc_runner->requested_at = now;
    start_or_wait(gc_runner, now);
}

void registry_gc_runner_init(struct registry_gc_runner *gc_runner, struct loop *loop,
                             const struct registry_supervisor *supervisor)
{
    *gc_runner =
        (struct registry_gc_runner){.loop = loop, .supervisor = supervisor, .waiting_socket = -1};
    loop_timer_init(&gc_runner->retry_timer, "collector", handle_retry_timer, gc_runner);
    for (size_t i = 0; i < 2; i++) {
        registry_program_runner_init(&gc_runner->runners[i], loop, "collector", gc_runner);
        gc_runner->runners[i].on_done = handle_gc_exit;
        gc_runner->runners[i].take_line = log_trace_line;
    }
}

void registry_gc_runner_fini(struct registry_gc_runner *gc_runner)
{
    drop_waiting_request(gc_runner);
    registry_program_runner_fini(&gc_runner->runners[0]);
    registry_program_runner_fini(&gc_runner->runners[1]);
}
