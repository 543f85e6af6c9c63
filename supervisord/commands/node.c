/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdckdint.h>
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "supervisord/commands/table.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/lb/ports.h"
#include "supervisord/core/operator.h"
#include "supervisord/world/spare_nodes.h"

#define OPERATOR_STATE_SAVE_TIMEOUT_NS       (3 * NS_PER_S)
#define STORAGE_MAINTENANCE_QUERY_TIMEOUT_NS (15 * NS_PER_S)
#define STORAGE_WARM_UP_TIMEOUT_NS           (60 * NS_PER_S)
#define DRAIN_TIMEOUT_MARGIN_NS              (30 * NS_PER_S)

/*
 * Waits until the operator's change is saved on disk, so that it survives a restart. The change is
 * already in effect.
 */
static int poll_operator_state_saved(struct command_call *call)
{
    if (!call->context->core->world.has_unsaved_overrides)
        return WORLD_COMMAND_DONE;
    if (!monotime_is_deadline_reached(call->pending_state.deadline, call->now))
        return COMMAND_RESULT_PENDING;
    return command_call_finish(
        call, WORLD_COMMAND_FAILED,
        "the change is active but could not be saved to the state file, so a restart "
        "would undo it; see journalctl -u reghad");
}

static int wait_until_operator_state_saved(struct command_call *call)
{
    return command_call_set_pending(call, poll_operator_state_saved, OPERATOR_STATE_SAVE_TIMEOUT_NS,
                                    "saving the state file");
}

int command_node_return_to_service(struct command_call *call)
{
    core_operator_set_mode(call->context->core, OPERATOR_MODE_READY, call->uid, 0, call->now);
    fputs("this node is back in service\n", call->out);
    return wait_until_operator_state_saved(call);
}

int command_node_pause(struct command_call *call)
{
    int64_t until_ns = OPERATOR_PAUSE_FOREVER, duration_ns = 0;
    char text[DISPLAY_TIME_TEXT_BYTES];

    if (call->line.argument_count > 0 &&
        (duration_parse(call->line.arguments[0], &duration_ns) < 0 || duration_ns <= 0))
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "\"%.40s\" is neither a node name nor a duration such as 30m",
                                   call->line.arguments[0]);
    /* A duration so long that its end time overflows is treated as a pause without a time limit. */
    if (call->line.argument_count > 0 &&
        ckd_add(&until_ns, call->context->core->world.wall_ns, duration_ns))
        until_ns = OPERATOR_PAUSE_FOREVER;
    core_operator_set_pause_deadline(call->context->core, until_ns, call->uid, call->now);
    fprintf(call->out, "automatic reactions to probes are paused until %s\n",
            until_ns != OPERATOR_PAUSE_FOREVER ? display_format_local_time(until_ns, text)
                                               : "you run reghactl resume");
    return wait_until_operator_state_saved(call);
}

int command_node_resume(struct command_call *call)
{
    core_operator_set_pause_deadline(call->context->core, 0, call->uid, call->now);
    fputs("resumed\n", call->out);
    return wait_until_operator_state_saved(call);
}

static int set_probe_enabled(struct command_call *call, bool should_enable, const char *message)
{
    const char *name = call->line.arguments[0];
    struct err err;

    if (core_operator_set_probe_enabled(call->context->core, name, should_enable, call->uid, &err) <
        0)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR, "%s", err.text);
    fprintf(call->out, "probe \"%s\" %s\n", name, message);
    return wait_until_operator_state_saved(call);
}

int command_node_enable_probe(struct command_call *call)
{
    return set_probe_enabled(call, true, "is enabled and takes effect with its first result");
}

int command_node_disable_probe(struct command_call *call)
{
    return set_probe_enabled(call, false,
                             "is disabled on this node until you run reghactl enable probe");
}

/* The `drain` and `maint` (maintenance) commands, which move all virtual routers off this node. */

static unsigned get_drain_flags(const struct command_call *call)
{
    return (cli_line_has(&call->line, "--force") ? CORE_OPERATOR_MODE_FORCED : 0) |
           (cli_line_has(&call->line, "--once") ? CORE_OPERATOR_MODE_UNTIL_RESTART : 0);
}

/*
 * Whether every virtual router that is Active on this node has another node that could take it
 * over.
 */
static bool can_peers_take_over_all_routers(struct command_call *call)
{
    const struct core *core = call->context->core;

    for (size_t i = 0; i < core->world.router_count; i++) {
        const struct world_router *router = core->world.routers[i];

        if (router->group_leader != router || !router->has_vrrp_status ||
            router->status.state != VRRP_ACTIVE ||
            core_handover_choose_successor(core, router, HANDOVER_ANY_NODE, call->now) >= 0)
            continue;
        fprintf(call->out,
                "no other node can take over virtual router \"%s\"; see reghactl show nodes, "
                "or use --force to release its VIPs anyway\n",
                router->settings.params.name);
        return false;
    }
    return true;
}

/* Returns a virtual router that is still Active on this node or is being handed over, or NULL. */
static const struct world_router *find_active_router(const struct world *world)
{
    for (size_t i = 0; i < world->router_count; i++)
        if (world->routers[i]->has_vrrp_status &&
            (world->routers[i]->status.state == VRRP_ACTIVE ||
             handover_is_in_progress(&world->routers[i]->handover)))
            return world->routers[i];
    return NULL;
}

/* Returns a registry that is still running here, or NULL. */
static const struct world_registry *find_running_registry(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        if (registry->has_launcher_status &&
            (registry->status.pid != 0 || registry->status.draining_pid != 0))
            return registry;
    }
    return NULL;
}

static const struct world_router *find_router_with_failed_handover(const struct world *world,
                                                                   struct monotime failed_since)
{
    for (size_t i = 0; i < world->router_count; i++)
        if (world->routers[i]->handover.phase == HANDOVER_FAILED &&
            world->routers[i]->handover.phase_started_at.ns >= failed_since.ns &&
            world->routers[i]->status.state == VRRP_ACTIVE)
            return world->routers[i];
    return NULL;
}

static int report_drain_complete(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    char duration[DISPLAY_DURATION_TEXT_BYTES], address[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < world->router_count; i++) {
        const struct vrrp_status *status = &world->routers[i]->status;
        if (world->routers[i]->has_vrrp_status)
            fprintf(call->out, "virtual router \"%s\" is Active on %s\n", status->name,
                    status->active_address.family != 0
                        ? address_format_host(&status->active_address, address)
                        : "no reachable node");
    }
    return command_call_finish(
        call, WORLD_COMMAND_DONE,
        "this node is in mode \"%s\" after %s; run reghactl ready to return it to service",
        operator_mode_name(world->overrides.mode), command_call_format_elapsed(call, duration));
}

static int poll_drain_progress(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    const struct world_router *failed_router =
        find_router_with_failed_handover(world, call->started_at);
    const struct world_router *active_router = find_active_router(world);
    const struct world_registry *running_registry = find_running_registry(world);
    const struct world_lb_port *draining_port = lb_ports_find_draining_port(world, NULL);
    const struct world_lb_port *delivering_port = lb_ports_find_delivering_port(world);

    if (world->overrides.mode == OPERATOR_MODE_READY)
        return command_call_finish(call, WORLD_COMMAND_FAILED,
                                   "the drain was cancelled by reghactl ready");
    if (failed_router && !world->is_override_forced) {
        core_operator_set_mode(call->context->core, call->previous_node_mode, call->uid,
                               call->previous_mode_flags, call->now);
        return command_call_finish(
            call, WORLD_COMMAND_FAILED, "the drain failed: %s; this node stays in mode \"%s\"",
            failed_router->handover.failure_reason, operator_mode_name(call->previous_node_mode));
    }
    if (active_router)
        return command_call_set_handover_progress(call, active_router);
    if (draining_port)
        return command_call_set_progress(call, "waiting for the connections on port %u to finish",
                                         draining_port->settings.port);
    if (running_registry)
        return command_call_set_progress(call, "waiting for registry \"%s\" to exit",
                                         running_registry->settings.params.name);
    if (delivering_port)
        return command_call_set_progress(call,
                                         "waiting for the clients on port %u to receive their data",
                                         delivering_port->settings.port);
    if (world->has_unsaved_overrides)
        return command_call_set_progress(call, "saving the state file");
    return report_drain_complete(call);
}

static int wait_until_drained(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    int64_t longest_drain_ns = 0;

    call->previous_node_mode = world->overrides.mode;
    call->previous_mode_flags =
        (world->overrides.mode_is_transient ? CORE_OPERATOR_MODE_UNTIL_RESTART : 0) |
        (world->is_override_forced ? CORE_OPERATOR_MODE_FORCED : 0);
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_registry *registry = &world->registries[i]->settings;
        const int64_t registry_drain_ns =
            registry->start_timeout_ns + registry->params.drain_timeout_ns;
        longest_drain_ns = MAX(registry_drain_ns, longest_drain_ns);
    }
    if (world->lb_port_count > 0)
        longest_drain_ns += world->settings->policy.lb_drain_timeout_ns;
    return command_call_set_pending(call, poll_drain_progress,
                                    longest_drain_ns + DRAIN_TIMEOUT_MARGIN_NS,
                                    "moving the VIPs to other nodes");
}

static int start_draining_node(struct command_call *call, enum operator_mode mode, unsigned flags)
{
    if (!(flags & CORE_OPERATOR_MODE_FORCED) && !can_peers_take_over_all_routers(call))
        return WORLD_COMMAND_PRECONDITION_UNMET;
    const int result = wait_until_drained(call);
    core_operator_set_mode(call->context->core, mode, call->uid, flags, call->now);
    return result;
}

int command_node_drain(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    const enum operator_mode mode = world->overrides.mode;
    const unsigned flags = get_drain_flags(call);

    if (!(flags & CORE_OPERATOR_MODE_UNTIL_RESTART) || mode == OPERATOR_MODE_READY)
        return start_draining_node(call, OPERATOR_MODE_DRAINED, flags);
    /*
     * `drain --once` is run before shutdown, and its effect ends at the next restart. If an
     * operator has already set drain or maintenance mode, keep that mode, and only wait until no
     * virtual router is Active and no registry runs here.
     */
    if (find_active_router(world) || find_running_registry(world) ||
        lb_ports_find_delivering_port(world))
        return wait_until_drained(call);
    return command_call_finish(call, WORLD_COMMAND_DONE, "this node is already in mode \"%s\"",
                               operator_mode_name(mode));
}

static int poll_storage_maintenance_query(struct command_call *call)
{
    const struct storage_maintenance_check *reply =
        &call->context->core->world.storage_maintenance_check;
    const char *detail = reply->text[0] ? reply->text : "no response";
    const char *product = store_kind_get(reply->store_kind)->product;

    if (reply->kind == STORAGE_MAINTENANCE_PENDING &&
        !monotime_is_deadline_reached(call->pending_state.deadline, call->now))
        return COMMAND_RESULT_PENDING;
    if (reply->kind == STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                                   "%s needs this node for its quorum (%s); --force overrides this",
                                   product, detail);
    if (reply->kind == STORAGE_MAINTENANCE_DRIVES_HEALING)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                                   "%s is healing drives (%s); --force overrides this", product,
                                   detail);
    if (reply->kind == STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED)
        fputs("the storage check was skipped: no probe is configured for a storage server "
              "on this node\n",
              call->out);
    else if (reply->kind == STORAGE_MAINTENANCE_NO_LOCAL_SERVER)
        fprintf(call->out, "the storage has no server on this node (%s)\n", detail);
    else if (reply->kind == STORAGE_MAINTENANCE_ALLOWED)
        fprintf(call->out, "%s keeps its quorum without this node (%s)\n", product, detail);
    else
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "cannot determine whether %s keeps its quorum without this node (%s); "
            "--force overrides this",
            product, detail);
    return start_draining_node(call, OPERATOR_MODE_MAINTENANCE, 0);
}

static int start_storage_maintenance_query(struct command_call *call)
{
    struct core *core = call->context->core;

    if (!can_peers_take_over_all_routers(call))
        return WORLD_COMMAND_PRECONDITION_UNMET;
    maintenance_query_start(&core->maintenance_query, &core->world, call->now);
    return command_call_set_pending(call, poll_storage_maintenance_query,
                                    STORAGE_MAINTENANCE_QUERY_TIMEOUT_NS, "querying the storage");
}

/* Without this node, a server that is warming up would deny the objects that it has missed. */
static int poll_storage_warm_up(struct command_call *call)
{
    if (!world_spare_nodes_is_warming_up(&call->context->core->world, NULL))
        return start_storage_maintenance_query(call);
    if (!monotime_is_deadline_reached(call->pending_state.deadline, call->now))
        return COMMAND_RESULT_PENDING;
    return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                               "another storage server keeps restarting; --force overrides this");
}

int command_node_enter_maintenance(struct command_call *call)
{
    if (cli_line_has(&call->line, "--force"))
        return start_draining_node(call, OPERATOR_MODE_MAINTENANCE, CORE_OPERATOR_MODE_FORCED);
    if (!world_spare_nodes_is_warming_up(&call->context->core->world, NULL))
        return start_storage_maintenance_query(call);
    return command_call_set_pending(call, poll_storage_warm_up, STORAGE_WARM_UP_TIMEOUT_NS,
                                    "waiting for a storage server that has just returned");
}
