/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/edit_distance.h"
#include "base/strbuf.h"
#include "supervisord/commands/remote.h"
#include "supervisord/commands/table.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/candidate.h"
#include "supervisord/world/sync_group.h"

/* After a handover, the target node has this long to report that its registries are ready. */
#define TAKEOVER_CONFIRM_TIMEOUT_NS (5 * NS_PER_S)

#define SYNC_GROUP_SUFFIX_TEXT_BYTES (VRRP_PARAMS_NAME_BYTES + sizeof(", with its group ,"))

struct switchover_options {
    const char *router_name;
    int target_node; /* Index of the target node, or HANDOVER_ANY_NODE. */
    bool is_dry_run, is_forced;
};

/*
 * Finds a virtual router by name. Virtual routers that fail over together form a sync group, and
 * one of them, the group's leader, stores the group's state. Returns that leader, or NULL if the
 * name is unknown.
 */
static struct world_router *find_sync_group_leader(const struct world *world, const char *name)
{
    const struct world_router *router = world_find_router(world, name, AF_UNSPEC);

    return router ? router->group_leader : NULL;
}

/*
 * Formats the phrase ", with its group NAME," that follows a virtual router's name in messages.
 * Returns "" if its sync group has no other members.
 */
static const char *format_sync_group_suffix(const struct world *world,
                                            const struct world_router *router,
                                            char text[SYNC_GROUP_SUFFIX_TEXT_BYTES])
{
    const struct vrrp_params *params = &router->settings.params;

    text[0] = '\0';
    for (size_t i = 0; i < world->router_count; i++)
        if (world->routers[i]->group_leader == router &&
            strcmp(world->routers[i]->settings.params.name, params->name) != 0)
            snprintf(text, SYNC_GROUP_SUFFIX_TEXT_BYTES, ", with its group %s,", params->group);
    return text;
}

static int report_unknown_router(struct command_call *call, const char *name)
{
    const struct world *world = &call->context->core->world;
    const char *nearest_name = NULL;

    for (size_t i = 0; i < world->router_count; i++)
        nearest_name =
            edit_distance_pick_closer(name, nearest_name, world->routers[i]->settings.params.name);
    return command_call_finish(
        call, WORLD_COMMAND_USAGE_ERROR, "there is no virtual router \"%.40s\"%s%s", name,
        nearest_name ? "; the closest match is " : "; see reghactl show routers",
        nearest_name ? nearest_name : "");
}

/*
 * Returns the index of the node that this node currently sees as Active for the virtual router, or
 * -1.
 */
static int find_active_node(const struct world *world, const struct world_router *router)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (router->status.state == VRRP_ACTIVE
                ? node->is_local
                : world_node_has_source_address(node, &router->status.active_address))
            return (int)i;
    }
    return -1;
}

/* Returns why the virtual router should not move to `node`, or NULL if it may. */
static const char *get_handover_blocked_reason(const struct command_call *call,
                                               const struct world_router *router,
                                               const struct world_node *node, bool is_forced)
{
    const struct world *world = &call->context->core->world;
    const char *reason =
        world_candidate_takeover_blocker(world, router, node, is_forced, call->now);

    /*
     * An unforced switchover also rejects a target whose registry configuration differs from this
     * node's. A drain accepts such a target, because the drained node must give up the virtual
     * router in any case, and a planned handover is better than a failover.
     */
    return !reason && !is_forced && world_candidate_config_differs(world, router, node)
               ? "its registry configuration differs from this node's"
               : reason;
}

static int get_node_vrrp_priority(const struct world_router *router, const struct world_node *node)
{
    return *router_family_get_node_priority(&router->settings, &node->settings);
}

/*
 * Returns the handover target: the requested node, or by default the eligible node with the highest
 * priority. Returns -1 if no node is eligible.
 */
static int choose_handover_target(struct command_call *call, const struct world_router *router,
                                  const struct switchover_options *options)
{
    const struct world *world = &call->context->core->world;
    int best_node = -1;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const char *reason = get_handover_blocked_reason(call, router, node, options->is_forced);

        if (node->is_local ||
            (options->target_node != HANDOVER_ANY_NODE && options->target_node != (int)i))
            continue;
        if (reason)
            fprintf(call->out, "node %s cannot take over virtual router \"%s\": %s\n",
                    node->settings.name, options->router_name, reason);
        else if (best_node < 0 || get_node_vrrp_priority(router, node) >
                                      get_node_vrrp_priority(router, world->nodes[best_node]))
            best_node = (int)i;
    }
    return best_node;
}

static bool would_preempt_after_handover(const struct world *world,
                                         const struct world_router *router, int target)
{
    int64_t delay_ns;

    return world_sync_group_may_preempt(world, router, &delay_ns) &&
           router->settings.params.priority > get_node_vrrp_priority(router, world->nodes[target]);
}

/*
 * Logs the operator's reason for a forced failover. This must happen now, because the arguments are
 * no longer available when the reply is sent.
 */
static void log_forced_failover(const struct command_call *call,
                                const struct switchover_options *options, int target)
{
    char reason[256], quoted_reason[512];
    struct strbuf words = strbuf_from_buffer(reason, sizeof(reason));
    const char *word;

    for (size_t cursor = 0; (word = cli_line_get_next(&call->line, "--force", &cursor));)
        strbuf_add_item(&words, " ", "%s", word);
    log_warning("an operator forced a failover" LOG_ID("a failover is forced"),
                "vrouter=%s to=%s uid=%u reason=\"%s\"", options->router_name,
                call->context->core->world.nodes[target]->settings.name, (unsigned)call->uid,
                log_quote(reason, quoted_reason, sizeof(quoted_reason)));
}

static command_handler poll_handover_progress;

static int start_handover(struct command_call *call, struct world_router *router,
                          const struct switchover_options *options, int target)
{
    const struct core_handover_request handover = {target, options->is_forced};
    struct err err;

    if (core_handover_begin(call->context->core, router, &handover, call->now, &err) < 0)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET, "%s", err.text);
    if (options->is_forced)
        log_forced_failover(call, options, target);
    return command_call_set_pending(call, poll_handover_progress, COMMAND_REMOTE_TIMEOUT_NS,
                                    "handing over virtual router \"%s\"", options->router_name);
}

/* Hands a virtual router that is Active on this node over to another node. */
static int hand_over_active_router(struct command_call *call, struct world_router *router,
                                   const struct switchover_options *options)
{
    const struct world *world = &call->context->core->world;
    char group[SYNC_GROUP_SUFFIX_TEXT_BYTES];

    if (options->target_node != HANDOVER_ANY_NODE && world->nodes[options->target_node]->is_local)
        return command_call_finish(
            call, WORLD_COMMAND_DONE, "node %s is already Active for virtual router \"%s\"",
            world->nodes[options->target_node]->settings.name, options->router_name);
    if (operator_is_paused(&world->overrides, world->wall_ns) && !options->is_forced)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "switchover refused: the Active node is paused; run reghactl resume on it first");
    const int target = choose_handover_target(call, router, options);
    if (target < 0)
        return WORLD_COMMAND_PRECONDITION_UNMET;
    const char *target_name = world->nodes[target]->settings.name;
    if (would_preempt_after_handover(world, router, target) && !options->is_forced)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "node %s would lose the VIP again, because preempt is set and the Active "
            "node has a higher priority; drain the Active node instead",
            target_name);
    if (options->is_dry_run)
        return command_call_finish(
            call, WORLD_COMMAND_DONE,
            "dry run: virtual router \"%s\"%s would move to %s; nothing was changed",
            options->router_name, format_sync_group_suffix(world, router, group), target_name);
    return start_handover(call, router, options, target);
}

static int run_or_forward_switchover(struct command_call *call,
                                     const struct switchover_options *options)
{
    const struct world *world = &call->context->core->world;
    struct world_router *router = find_sync_group_leader(world, options->router_name);

    if (!router)
        return report_unknown_router(call, options->router_name);
    const int active_node = find_active_node(world, router);
    if (active_node < 0)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "virtual router \"%s\" has no known Active node; see reghactl show routers",
            options->router_name);
    if (world->nodes[active_node]->is_local)
        return hand_over_active_router(call, router, options);
    if (call->is_from_other_node)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "the Active node of virtual router \"%s\" has just changed; try again",
            options->router_name);
    return command_remote_forward(call, active_node);
}

int command_switch_run(struct command_call *call)
{
    const char *target = cli_line_get(&call->line, "to");

    if (call->line.argument_count == 0 && !command_call_imply_router(call, 0))
        return WORLD_COMMAND_USAGE_ERROR;
    const struct switchover_options options = {
        .router_name = call->line.arguments[0],
        .target_node = target ? settings_find_node(call->context->core->world.settings, target)
                              : HANDOVER_ANY_NODE,
        .is_dry_run = cli_line_has(&call->line, "--dry-run"),
        .is_forced = cli_line_has(&call->line, "--force"),
    };
    if (target && options.target_node < 0)
        return command_call_report_unknown_node(call, target);
    return run_or_forward_switchover(call, &options);
}

/*
 * Returns true if `node` has taken over: it is seen as Active and reports all registries of the
 * sync group as ready. After a forced handover, being seen as Active is enough.
 */
static bool is_takeover_confirmed(const struct world *world, const struct world_router *router,
                                  const struct world_node *node)
{
    const int active_node = find_active_node(world, router);

    return active_node >= 0 && world->nodes[active_node] == node &&
           (router->handover.is_forced ||
            world_candidate_has_ready_registries(world, router, node));
}

static int report_handover_failure(struct command_call *call, const struct world_router *router)
{
    const bool was_rolled_back = router->status.state == VRRP_ACTIVE;
    const int target_node = handover_destination_node(&router->handover);

    return command_call_finish(
        call, WORLD_COMMAND_FAILED, "the handover%s%s %s: %s; virtual router \"%s\" is %s",
        target_node >= 0 ? " to " : "",
        target_node >= 0 ? call->context->core->world.nodes[target_node]->settings.name : "",
        was_rolled_back ? "was rolled back" : "failed", router->handover.failure_reason,
        call->line.arguments[0],
        was_rolled_back ? "still Active on the original node"
                        : "no longer Active on the original node");
}

static int report_handover_done(struct command_call *call, const struct world_router *router,
                                bool is_confirmed)
{
    const struct world *world = &call->context->core->world;
    const char *target_name = world->nodes[router->handover.successor_node]->settings.name;
    char duration[DISPLAY_DURATION_TEXT_BYTES], group[SYNC_GROUP_SUFFIX_TEXT_BYTES];

    command_call_format_elapsed(call, duration);
    if (!is_confirmed)
        return command_call_finish(
            call, WORLD_COMMAND_FAILED,
            "the handover of virtual router \"%s\" began %s ago, but node %s has not "
            "reported that it is serving; see reghactl show cluster",
            call->line.arguments[0], duration, target_name);
    return command_call_finish(
        call, WORLD_COMMAND_DONE, "virtual router \"%s\"%s is Active on %s after %s (%s)",
        call->line.arguments[0], format_sync_group_suffix(world, router, group), target_name,
        duration,
        router->handover.is_successor_verified
            ? "verified by a request through the VIP"
            : "reported by the target node, not verified through the VIP");
}

static int poll_handover_progress(struct command_call *call)
{
    const struct world *world = &call->context->core->world;
    const struct world_router *router = find_sync_group_leader(world, call->line.arguments[0]);

    if (!router || router->handover.started_at.ns < call->started_at.ns)
        return command_call_finish(call, WORLD_COMMAND_FAILED,
                                   "virtual router \"%s\" was removed from the configuration",
                                   call->line.arguments[0]);
    if (router->handover.phase == HANDOVER_FAILED)
        return report_handover_failure(call, router);
    if (router->handover.phase == HANDOVER_DONE && router->handover.successor_node >= 0) {
        const struct monotime deadline =
            monotime_add(router->handover.phase_started_at, TAKEOVER_CONFIRM_TIMEOUT_NS);
        const bool is_confirmed =
            is_takeover_confirmed(world, router, world->nodes[router->handover.successor_node]);

        if (is_confirmed || monotime_is_deadline_reached(deadline, call->now))
            return report_handover_done(call, router, is_confirmed);
    }
    return command_call_set_handover_progress(call, router);
}
