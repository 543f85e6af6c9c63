/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/duration.h"
#include "base/strbuf.h"
#include "supervisord/commands/table.h"
#include "supervisord/core/spare_check.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/redundancy.h"

/*
 * Longest timeout that the "wait" command accepts. It also limits how long the connection of a
 * vanished client stays open.
 */
#define WAIT_MINUTES_MAX            10
#define REDUNDANCY_WAIT_MINUTES_MAX (7 * 24 * 60) /* A scan takes hours per TB. */
#define CATCH_UP_MINUTES            5             /* With the RPC timeout that setup writes. */

/* A shorter wait could end before the check that it has started, and so would never succeed. */
static bool allows_new_catch_ups(const struct world *world, int64_t timeout_ns)
{
    const struct garage_server *server = &world->garage.server;
    /* The other half is for the metadata. */
    const bool is_check_short = world->replica.report.block_check_s <= CATCH_UP_MINUTES * 60 / 2;

    if (is_check_short && server->toml.rpc_timeout_ms > 0 &&
        server->toml.rpc_timeout_ms <= MANAGED_STORE_RPC_TIMEOUT_MS)
        return timeout_ns >= CATCH_UP_MINUTES * NS_PER_MINUTE;
    return timeout_ns > WAIT_MINUTES_MAX * NS_PER_MINUTE;
}

/*
 * Tests a condition on the named virtual router, registry, probe or node. Returns the name of its
 * current state, or NULL if it does not exist.
 */
typedef const char *condition_check_fn(const struct world *world, const char *name,
                                       bool *ret_is_condition_met);

/*
 * A dual-stack virtual router meets the condition only if both its IPv4 and IPv6 instances are in
 * `state`.
 */
static const char *check_router_is_in_state(const struct world *world, const char *name,
                                            enum vrrp_state state, bool *ret_is_condition_met)
{
    const char *current_state = NULL;

    *ret_is_condition_met = true;
    for (size_t i = 0; i < world->router_count; i++) {
        const struct world_router *router = world->routers[i];

        if (strcmp(router->settings.params.name, name) != 0 || !*ret_is_condition_met)
            continue;
        current_state =
            router->has_vrrp_status ? vrrp_message_state_name(router->status.state) : "unknown";
        *ret_is_condition_met = router->has_vrrp_status && router->status.state == state;
    }
    return current_state;
}

static const char *check_router_is_active(const struct world *world, const char *name,
                                          bool *ret_is_condition_met)
{
    return check_router_is_in_state(world, name, VRRP_ACTIVE, ret_is_condition_met);
}

static const char *check_router_is_backup(const struct world *world, const char *name,
                                          bool *ret_is_condition_met)
{
    return check_router_is_in_state(world, name, VRRP_BACKUP, ret_is_condition_met);
}

static const char *check_registry_is_ready(const struct world *world, const char *name,
                                           bool *ret_is_condition_met)
{
    const struct world_registry *registry = world_find_registry(world, name);

    if (!registry)
        return NULL;
    *ret_is_condition_met = registry->has_launcher_status &&
                            world_readiness_is_registry_alive(registry) &&
                            world_readiness_has_passed_probe(world, registry);
    return registry->has_launcher_status ? registry_message_state_name(registry->status.state)
                                         : "unknown";
}

static const char *check_probe_is_up(const struct world *world, const char *name,
                                     bool *ret_is_condition_met)
{
    const struct probe_state *probe =
        world->probes ? probe_set_find_state(world->probes, name) : NULL;

    *ret_is_condition_met = probe && probe->health == PROBE_HEALTH_UP;
    return probe ? world_readiness_probe_health_name(world, probe) : NULL;
}

static const char *check_node_is_reachable(const struct world *world, const char *name,
                                           bool *ret_is_condition_met)
{
    const struct world_node *node = world_find_node(world, name);

    *ret_is_condition_met = node && (node->is_local || node->is_reachable);
    return node ? "unreachable" : NULL;
}

static const struct wait_condition {
    const char *keyword, *object_kind, *show_topic_name;
    condition_check_fn *check;
} wait_conditions[] = {
    {"active", "virtual router", "routers", check_router_is_active},
    {"backup", "virtual router", "routers", check_router_is_backup},
    {"ready", "registry", "registries", check_registry_is_ready},
    {"up", "probe", "probes", check_probe_is_up},
    {"heard", "node", "nodes", check_node_is_reachable},
};

static int poll_wait_condition(struct command_call *call)
{
    const char *const keyword = call->line.arguments[1], *const name = call->line.arguments[2];
    const struct wait_condition *condition = wait_conditions;
    char duration[DISPLAY_DURATION_TEXT_BYTES];
    bool is_met = false;

    while (strcmp(condition->keyword, keyword) != 0)
        condition++;
    const char *current_state = condition->check(&call->context->core->world, name, &is_met);
    if (!current_state)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "there is no %s \"%s\"; see reghactl show %s",
                                   condition->object_kind, name, condition->show_topic_name);
    if (is_met)
        return command_call_finish(call, WORLD_COMMAND_DONE, "%s \"%s\" is %s after %s",
                                   condition->object_kind, name, keyword,
                                   command_call_format_elapsed(call, duration));
    return command_call_set_progress(call, "%s \"%s\" is %s, not %s", condition->object_kind, name,
                                     current_state, keyword);
}

/* Lists the nodes for which a successful wait proves nothing about the storage. */
static void write_unchecked_storage(const struct world *world, FILE *out)
{
    for (size_t i = 0; i < world->node_count && world->registry_count > 0; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->status.health.level == PEER_STATUS_HEALTH_UNKNOWN)
            fprintf(out, "note: node %s runs an older release, so its storage was not queried\n",
                    node->settings.name);
        else if (node->status.health.spare == PEER_STATUS_SPARE_NOT_APPLICABLE &&
                 !node->settings.is_witness)
            fprintf(out, "note: node %s has no storage server that can be queried\n",
                    node->settings.name);
    }
}

static void write_checked_copies(const struct command_call *call, const struct world *world)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const int64_t age_ns = node->status.replica.scan_age_ms * NS_PER_MS;
        const bool has_scanned =
            age_ns > 0 && age_ns <= monotime_since(call->started_at, node->status_received_at);

        if (node->status.replica.copies != REPLICA_COPIES_UNKNOWN)
            fprintf(call->out, "checked on %s: the metadata and %s\n", node->settings.name,
                    has_scanned ? "all blocks" : "the new blocks, but not each older block");
    }
}

/* Progress is shown only on a terminal, so each new reason is also added to the output. */
static void record_wait_reason(struct command_call *call, const char *reason)
{
    char text[sizeof(call->pending_state.description)];

    strbuf_format_message(text, sizeof(text), "%s", reason);
    if (strcmp(text, call->pending_state.description) != 0)
        fprintf(call->out, "waiting: %s\n", text);
    (void)command_call_set_progress(call, "%s", text);
}

static int poll_redundancy(struct command_call *call)
{
    struct core *core = call->context->core;
    const int64_t timeout_ns = monotime_since(call->started_at, call->pending_state.deadline);
    const bool needs_catch_ups = allows_new_catch_ups(&core->world, timeout_ns);
    char duration[DISPLAY_DURATION_TEXT_BYTES];
    struct err err;

    if (needs_catch_ups)
        core->world.replica.wait_started_at =
            monotime_max(core->world.replica.wait_started_at, call->started_at);
    spare_check_request(&core->spare_check, call->now);
    if (world_redundancy_check(&core->world, call->now, &err) < 0 ||
        (needs_catch_ups &&
         world_redundancy_check_catch_ups(&core->world, call->started_at, &err) < 0)) {
        record_wait_reason(call, err.text);
        return COMMAND_RESULT_PENDING;
    }
    write_unchecked_storage(&core->world, call->out);
    if (needs_catch_ups)
        write_checked_copies(call, &core->world);
    else if (core->world.replica.request.is_managed)
        fputs("note: the copies were not checked again; reghactl wait 1h redundant does that\n",
              call->out);
    return command_call_finish(call, WORLD_COMMAND_DONE,
                               "the cluster can tolerate the loss of one node (waited %s)",
                               command_call_format_elapsed(call, duration));
}

/* Returns false after an error message. */
static bool imply_name(struct command_call *call)
{
    const char *keyword = call->line.arguments[1];

    if (strcmp(keyword, "active") == 0 || strcmp(keyword, "backup") == 0)
        return command_call_imply_router(call, 2);
    return strcmp(keyword, "ready") != 0 || command_call_imply_registry(call, 2);
}

int command_condition_wait(struct command_call *call)
{
    const char *const timeout_text = call->line.arguments[0];
    const bool is_redundancy = strcmp(call->line.arguments[1], "redundant") == 0;
    command_handler *const poll = is_redundancy ? poll_redundancy : poll_wait_condition;
    const int minutes_max = is_redundancy ? REDUNDANCY_WAIT_MINUTES_MAX : WAIT_MINUTES_MAX;
    int64_t timeout_ns = 0;

    if (call->line.argument_count == 2 && !imply_name(call))
        return WORLD_COMMAND_USAGE_ERROR;
    if (call->line.argument_count != (is_redundancy ? 2 : 3))
        return command_call_report_usage(call, "%s %s NAME", call->line.arguments[1],
                                         is_redundancy ? "takes no" : "needs a");
    if (duration_parse(timeout_text, &timeout_ns) < 0 || timeout_ns < 0 ||
        timeout_ns > minutes_max * NS_PER_MINUTE)
        return command_call_finish(
            call, WORLD_COMMAND_USAGE_ERROR,
            "invalid timeout \"%.40s\"; expected a duration such as 30s, at most %dm", timeout_text,
            minutes_max);
    (void)command_call_set_pending(call, poll, timeout_ns, "%s", "");
    return poll(call);
}
