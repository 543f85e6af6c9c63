/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/commands/table.h"
#include "supervisord/core/operator.h"
#include "supervisord/world/readiness.h"

#define RESTART_TIMEOUT_MARGIN_NS      (5 * NS_PER_S)
#define STATE_CHANGE_TIMEOUT_MARGIN_NS (45 * NS_PER_S)

static int wait_for_registry(struct command_call *call, const struct world_registry *registry,
                             command_handler *poll_handler, int64_t timeout_margin_ns)
{
    return command_call_set_pending(call, poll_handler,
                                    registry->settings.params.drain_timeout_ns +
                                        registry->settings.start_timeout_ns + timeout_margin_ns,
                                    "waiting for registry \"%s\" to change its state",
                                    registry->settings.params.name);
}

static int update_progress_description(struct command_call *call,
                                       const struct world_registry *registry)
{
    return command_call_set_progress(
        call, "registry \"%s\" is %s%s", registry->settings.params.name,
        registry_message_state_name((enum registry_state)registry->status.state),
        registry->should_run ? ", not ready" : "");
}

static int poll_restart_progress(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    const char *name = call->line.arguments[0];
    const struct world_registry *registry = world_find_registry(world, name);
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (!registry || !registry->should_run)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "restart cancelled: registry \"%s\" should no longer run on this node", name);
    if (registry->status.state == REGISTRY_FAILED)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "registry \"%s\" failed: %s", name,
                                   registry->status.detail);
    if (registry->status.started_ns < call->started_at.ns || registry->status.pid == 0 ||
        !world_readiness_has_passed_probe(world, registry))
        return update_progress_description(call, registry);
    return command_call_finish(
        call, WORLD_COMMAND_DONE, "registry \"%s\" restarted as process %lld, ready after %s", name,
        (long long)registry->status.pid, command_call_format_elapsed(call, duration));
}

static int restart_registry(struct command_call *call, const struct world_registry *registry)
{
    struct core *core = call->context->core;
    struct err err;

    if (!core->world.processes[WORLD_PROCESS_LAUNCHER].is_connected)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "regha-launcher is not running; see journalctl -u regha-launcher");
    if (!registry->should_run)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "cannot restart registry \"%s\", because it should not run on this node: %s",
            registry->settings.params.name, registry->run_decision_reason);
    if (core_operator_restart_registry(core, registry->settings.params.name, &err) < 0)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "%s", err.text);
    return wait_for_registry(call, registry, poll_restart_progress, RESTART_TIMEOUT_MARGIN_NS);
}

/* Waits until the registry is in its desired state and the operator's change is saved on disk. */
static int poll_registry_state_change(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    const struct world_registry *registry = world_find_registry(world, call->line.arguments[0]);
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (!registry)
        return command_call_finish(call, WORLD_COMMAND_FAILED,
                                   "registry \"%s\" was removed from the configuration",
                                   call->line.arguments[0]);
    const bool is_in_desired_state =
        registry->should_run ? registry->status.state == REGISTRY_RUNNING &&
                                   registry->status.readonly == registry->should_be_readonly &&
                                   world_readiness_has_passed_probe(world, registry)
                             : registry->status.pid == 0 && registry->status.draining_pid == 0;
    if (!is_in_desired_state || world->has_unsaved_overrides)
        return update_progress_description(call, registry);
    return command_call_finish(
        call, WORLD_COMMAND_DONE, "registry \"%s\" is %s%s after %s (%s)",
        registry->settings.params.name, registry->should_run ? "running" : "stopped",
        registry->should_be_readonly ? ", read-only" : "",
        command_call_format_elapsed(call, duration), registry->run_decision_reason);
}

int command_registry_run_action(struct command_call *call)
{
    struct core *core = call->context->core;
    struct err err;
    int r;

    if (call->line.argument_count == 1 && !command_call_imply_registry(call, 0))
        return WORLD_COMMAND_USAGE_ERROR;
    const char *name = call->line.arguments[0], *action = call->line.arguments[1];
    const struct world_registry *registry = command_call_find_registry(call, name);
    if (!registry)
        return WORLD_COMMAND_USAGE_ERROR;
    if (strcmp(action, "restart") == 0)
        return restart_registry(call, registry);
    if (strcmp(action, "stop") == 0)
        r = core_operator_set_start_stop_override(core, name, OPERATOR_RUN_OVERRIDE_STOP, call->uid,
                                                  &err);
    else if (strcmp(action, "start") == 0)
        r = core_operator_set_start_stop_override(core, name, OPERATOR_RUN_OVERRIDE_AUTO, call->uid,
                                                  &err);
    else if (strcmp(action, "readonly") == 0)
        r = core_operator_set_readonly_override(core, name, OPERATOR_WRITE_OVERRIDE_READONLY,
                                                call->uid, &err);
    else
        r = core_operator_set_readonly_override(core, name, OPERATOR_WRITE_OVERRIDE_READWRITE,
                                                call->uid, &err);
    if (r < 0)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "%s", err.text);
    return wait_for_registry(call, registry, poll_registry_state_change,
                             STATE_CHANGE_TIMEOUT_MARGIN_NS);
}

int command_registry_clear_failures(struct command_call *call)
{
    struct core *core = call->context->core;
    const char *name = call->line.argument_count > 0 ? call->line.arguments[0] : NULL;

    if (name && !command_call_find_registry(call, name))
        return WORLD_COMMAND_USAGE_ERROR;
    core_operator_clear_registry_failures(core, name, call->uid);
    return command_call_finish(call, WORLD_COMMAND_DONE,
                               "the registry failures of this node are cleared%s",
                               operator_is_paused(&core->world.overrides, core->world.wall_ns)
                                   ? "; the registry's health is evaluated again after the pause"
                                   : "");
}
