/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/collector.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/process.h"
#include "registry-launcher/spawn/allowlist.h"

#define COLLECTOR_TIMEOUT_NS (7 * 24 * NS_PER_HOUR)

struct start {
    struct registry_backend_start registry;
    char program[PATH_MAX];
    int socket;
};

/* Runs in the child, as the registry's user. */
static void exec_collector(const void *argument)
{
    const struct start *start = argument;
    struct err err;

    if (dup2(start->socket, STDIN_FILENO) < 0)
        (void)err_set_from_errno(&err, "cannot pass the socket on");
    else
        registry_program_exec_tool(&start->registry, start->program, &err);
    dprintf(STDERR_FILENO, "%s\n", err.text);
}

static void handle_collector_exit(void *owner, const struct registry_runner_exit *exit_info,
                                  struct monotime now)
{
    const struct registry_collector *collector = owner;
    char quoted[2 * ERR_TEXT_BYTES];

    (void)now;
    if (exit_info->signalled || exit_info->code != 0)
        log_warning("the collector of garbage ended early", "registry=%s %s=%d output=\"%s\"",
                    collector->name, exit_info->signalled ? "signal" : "code", exit_info->code,
                    log_quote(exit_info->output, quoted, sizeof(quoted)));
}

static int start_collector(struct registry_collector *collector, struct registry_instance *instance,
                           int socket, struct monotime now, struct err *err)
{
    const struct registry_context *context = instance->context;
    char digest[REGISTRY_DIGEST_BYTES];
    struct registry_allowlist_entry allowlist_entry;
    struct start start = {.registry = {.params = &instance->goal.params,
                                       .allowlist_entry = &allowlist_entry,
                                       .bundle_dir = context->bundle_dir,
                                       .digest = digest},
                          .socket = socket};
    const char *const argv[] = {start.program, NULL};
    const struct registry_runner_job job = {.user = allowlist_entry.user,
                                            .argv = argv,
                                            .timeout_ns = COLLECTOR_TIMEOUT_NS,
                                            .execute = exec_collector,
                                            .argument = &start};

    /*
     * Kill any earlier regha-gc process: reghad requests a new one only after abandoning the
     * previous one.
     */
    registry_runner_kill(&collector->runners[0]);
    registry_runner_kill(&collector->runners[1]);
    struct registry_runner *runner =
        &collector->runners[registry_runner_is_busy(&collector->runners[0])];
    if (registry_runner_is_busy(runner))
        return err_set(err, EBUSY, "two former ones hang in the kernel");
    if (registry_bundle_choice_select(&instance->bundle, now, digest) != REGISTRY_BUNDLE_READY)
        return err_set(err, ENOENT, "the registry's bundle is not in its folder");
    memcpy(collector->name, instance->status.name, sizeof(collector->name));
    int r = registry_allowlist_lookup(context->allowlist_path, collector->name, NULL,
                                      &allowlist_entry, err);
    if (r == 0)
        r = process_find_program("", "regha-gc", start.program, err);
    return r < 0 ? r : registry_runner_start(runner, &job, now, err);
}

void registry_collector_start(struct registry_collector *collector,
                              struct registry_instance *instance, int socket, struct monotime now)
{
    struct err err;

    if (start_collector(collector, instance, socket, now, &err) < 0)
        log_warning("the collector of garbage cannot be started", "registry=%s reason=\"%s\"",
                    instance->status.name, err.text);
}

void registry_collector_init(struct registry_collector *collector, struct loop *loop)
{
    for (size_t i = 0; i < 2; i++) {
        registry_runner_init(&collector->runners[i], loop, "collector", collector);
        collector->runners[i].done = handle_collector_exit;
    }
}

void registry_collector_fini(struct registry_collector *collector)
{
    registry_runner_fini(&collector->runners[0]);
    registry_runner_fini(&collector->runners[1]);
}
