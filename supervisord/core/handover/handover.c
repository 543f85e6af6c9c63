/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/handover.h"

#include <errno.h>

#include "base/macro.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/handover/syn_hold.h"
#include "supervisord/core/handover/vip_probe.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/candidate.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/sync_group.h"

static_assert(HANDOVER_PEERS_MAX >= SETTINGS_NODES_MAX, "the peer mask has one bit per node");

#define REGISTRY_START_TIMEOUT_MARGIN_NS (5 * NS_PER_S)
#define DRAIN_TIMEOUT_MARGIN_NS          (5 * NS_PER_S)

/* Whether all registries that should run only on the Active node have stopped here. */
static bool are_local_registries_stopped(const struct world *world,
                                         const struct world_router *router)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        if (world_sync_group_needs_registry(router, registry) && !registry->should_run &&
            registry->has_launcher_status && registry->status.pid != 0)
            return false;
        if (world_sync_group_needs_registry(router, registry) && registry->should_run &&
            registry->settings.mode == RUN_MODE_ACTIVE_STANDBY)
            return false;
    }
    return true;
}

/*
 * Whether all registries of the router group are ready on this node. A registry without a readiness
 * probe only has to be running. Registries stopped by an operator are ignored.
 */
static bool are_local_registries_ready(const struct world *world, const struct world_router *router)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];
        const struct probe_state *readiness_probe = world_readiness_find_probe(world, registry);
        const bool is_ready = readiness_probe ? readiness_probe->health == PROBE_HEALTH_UP
                                              : registry->status.state == REGISTRY_RUNNING;

        if (world_sync_group_needs_registry(router, registry) &&
            !operator_has_stopped_registry(&world->overrides, registry->settings.params.name) &&
            (registry->status.pid == 0 || !is_ready))
            return false;
    }
    return true;
}

static struct handover_peer collect_handover_candidate(const struct world *world,
                                                       const struct world_router *router, size_t i,
                                                       struct monotime now)
{
    const struct world_node *node = world->nodes[i];
    const char *blocked_reason = world_candidate_takeover_blocker(world, router, node, false, now);

    return (struct handover_peer){
        .node = (int)i,
        .priority = *router_family_get_node_priority(&router->settings, &node->settings),
        .can_take_over = !blocked_reason,
        .allows_forced_takeover = !world_candidate_takeover_blocker(world, router, node, true, now),
        .is_ready = world_candidate_has_ready_registries(world, router, node),
        .ineligible_reason = blocked_reason,
    };
}

static struct handover_inputs collect_handover_inputs(const struct core *core,
                                                      const struct world_router *router,
                                                      struct monotime now)
{
    const struct world *world = &core->world;
    struct handover_inputs inputs = {
        .is_active = router->status.state == VRRP_ACTIVE,
        .is_other_node_active =
            router->status.state == VRRP_BACKUP && router->status.active_address.family != 0,
        .are_registries_stopped = are_local_registries_stopped(world, router),
        .are_local_registries_ready = are_local_registries_ready(world, router),
        .syn_drop = syn_hold_get_state(core, router),
    };

    inputs.vip_probe_result = vip_probe_get_result(router, &inputs.vip_probe_result_text);
    for (size_t i = 0; i < world->node_count && inputs.peer_count < HANDOVER_PEERS_MAX; i++)
        if (!world->nodes[i]->is_local && !world->nodes[i]->settings.is_witness)
            inputs.peers[inputs.peer_count++] = collect_handover_candidate(world, router, i, now);
    return inputs;
}

int core_handover_choose_successor(const struct core *core, const struct world_router *router,
                                   int target, struct monotime now)
{
    const struct handover_inputs inputs = collect_handover_inputs(core, router->group_leader, now);

    return handover_choose_successor(&inputs, target);
}

static void start_handover(struct core *core, struct world_router *router, int node,
                           struct monotime now)
{
    int64_t prepare_timeout_ns = REGISTRY_START_TIMEOUT_MARGIN_NS,
            drain_timeout_ns = DRAIN_TIMEOUT_MARGIN_NS;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        const struct world_registry *registry = core->world.registries[i];

        if (!world_sync_group_needs_registry(router, registry))
            continue;
        prepare_timeout_ns = MAX(prepare_timeout_ns, registry->settings.start_timeout_ns +
                                                         REGISTRY_START_TIMEOUT_MARGIN_NS);
        drain_timeout_ns = MAX(drain_timeout_ns, registry->settings.params.drain_timeout_ns +
                                                     DRAIN_TIMEOUT_MARGIN_NS);
    }
    handover_begin(&router->handover, node, prepare_timeout_ns, drain_timeout_ns, now);
    vip_probe_start(core, router);
    core->needs_reconcile = true;
}

static int set_no_successor_error(const struct world *world, const struct world_router *router,
                                  int node, struct monotime now, struct err *err)
{
    const char *name = router->settings.params.name, *reason;

    if (node == HANDOVER_ANY_NODE)
        return err_set(err, ENOENT,
                       "no other node can take over virtual router %s now; see reghactl show nodes",
                       name);
    reason = world_candidate_takeover_blocker(world, router, world->nodes[node], false, now);
    return err_set(err, ENOENT, "%s cannot take over virtual router %s: %s",
                   world->nodes[node]->settings.name, name,
                   reason ? reason : "the target is the local node");
}

int core_handover_begin(struct core *core, struct world_router *router,
                        const struct core_handover_request *request, struct monotime now,
                        struct err *err)
{
    struct world_router *group_leader = router->group_leader;
    const char *name = group_leader->settings.params.name;

    if (group_leader->status.state != VRRP_ACTIVE)
        return err_set(err, EPERM, "this node is not Active for virtual router %s", name);
    if (handover_is_in_progress(&group_leader->handover))
        return err_set(err, EALREADY, "a handover of virtual router %s is already in progress",
                       name);
    if (!request->is_forced &&
        core_handover_choose_successor(core, group_leader, request->target_node, now) < 0)
        return set_no_successor_error(&core->world, group_leader, request->target_node, now, err);
    start_handover(core, group_leader, request->target_node, now);
    group_leader->handover.is_forced = request->is_forced;
    return 0;
}

/* Logs a phase change with the duration of the previous phase. */
static void log_handover_phase_change(struct core *core, struct world_router *router,
                                      enum handover_phase previous_phase,
                                      struct monotime previous_phase_start, struct monotime now)
{
    const struct handover *handover = &router->handover;
    const bool has_failed = handover->phase == HANDOVER_FAILED;
    const struct journal_entry entry = {
        WORLD_EVENT_ELIGIBILITY_DECISION, has_failed ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        router->settings.params.name, handover_phase_name(previous_phase),
        handover_phase_name(handover->phase)};
    const int node = handover_destination_node(handover);
    const char *destination_name = node >= 0 ? core->world.nodes[node]->settings.name : "no node";
    char duration[DISPLAY_DURATION_TEXT_BYTES], retry_delay[DISPLAY_DURATION_TEXT_BYTES] = "";
    const char *reason = handover->failure_reason;

    if (previous_phase == HANDOVER_VERIFYING && handover->phase == HANDOVER_DRAINING)
        reason = handover->is_successor_verified ? "verified by a test read through the VIP"
                                                 : "not verified by a test read through the VIP";
    if (previous_phase == HANDOVER_FINISHING_REQUESTS && handover->were_requests_interrupted)
        reason = "requests in flight did not finish in time and were interrupted";
    if (has_failed && router->drain_handover_started)
        (void)display_format_duration(monotime_since(now, handover_retry_time(handover)),
                                      retry_delay);
    journal_add(&core->world, now, &entry, "handover to %s, after %s%s%s%s%s", destination_name,
                display_format_duration(monotime_since(previous_phase_start, now), duration),
                reason[0] ? ": " : "", reason, retry_delay[0] ? "; next attempt in " : "",
                retry_delay);
}

/*
 * Logs that the handover has switched to another target node, because the previous target was not
 * ready in time or became unhealthy.
 */
static void log_handover_target_change(struct core *core, struct world_router *router,
                                       int previous_successor, struct monotime now)
{
    const struct world *world = &core->world;
    const struct journal_entry entry = {WORLD_EVENT_ELIGIBILITY_DECISION, LOG_LEVEL_WARNING,
                                        router->settings.params.name, "", ""};

    journal_add(&core->world, now, &entry,
                "handover to %s instead, because %s did not become ready",
                world->nodes[router->handover.successor_node]->settings.name,
                world->nodes[previous_successor]->settings.name);
}

/*
 * Starts or stops the probes through the virtual address for the new handover phase. Restarting
 * them opens new connections, because existing connections lead to the previous Active node.
 */
static void update_vip_probes(struct core *core, struct world_router *router)
{
    const enum handover_phase phase = router->handover.phase;

    if (phase == HANDOVER_VERIFYING || phase == HANDOVER_REVERTING)
        vip_probe_start(core, router);
    else
        vip_probe_stop(router);
}

static void advance_handover(struct core *core, struct world_router *router, struct monotime now)
{
    struct handover *handover = &router->handover;
    const struct handover_inputs inputs = collect_handover_inputs(core, router, now);
    const struct handover previous_handover = *handover;

    /*
     * Whether new connections must be delayed during the handover depends on the chosen successor,
     * which may still change in this phase. A forced handover never delays them.
     */
    if (handover->phase == HANDOVER_PREPARING)
        handover->max_syn_drop_ns =
            !handover->is_forced && syn_hold_is_needed_for_handover(core, router)
                ? core->world.settings->policy.handover_max_syn_drop_ns
                : 0;
    if (handover_advance(handover, &inputs, now)) {
        log_handover_phase_change(core, router, previous_handover.phase,
                                  previous_handover.phase_started_at, now);
        update_vip_probes(core, router);
        /* Evaluate again at once, because the next handover phase may already be due. */
        (void)loop_timer_set(core->loop, &core->evaluation_timer, now);
    } else if (previous_handover.successor_node >= 0 &&
               handover->successor_node != previous_handover.successor_node) {
        log_handover_target_change(core, router, previous_handover.successor_node, now);
    }
    core_schedule_evaluation(core, handover_next_check_time(handover, now));
}

/*
 * Hands the router over if this node is drained or in maintenance. A failed handover is retried
 * until an operator sets the node to ready.
 */
static void hand_over_if_out_of_service(struct core *core, struct world_router *router,
                                        struct monotime now)
{
    struct handover *handover = &router->handover;
    const bool is_out_of_service =
        core->world.overrides.mode != OPERATOR_MODE_READY && !core->world.is_override_forced;
    const bool may_retry = handover->phase != HANDOVER_FAILED ||
                           monotime_is_deadline_reached(handover_retry_time(handover), now);

    if (is_out_of_service && router->status.state == VRRP_ACTIVE &&
        !handover_is_in_progress(handover) && may_retry) {
        start_handover(core, router, HANDOVER_ANY_NODE, now);
        router->drain_handover_started = true;
    } else if (!is_out_of_service && router->drain_handover_started) {
        router->drain_handover_started = false;
        *handover = (struct handover){.phase = HANDOVER_NONE};
        vip_probe_stop(router);
    }
}

/*
 * Checks whether another node has announced a handover of the router, and returns whether this node
 * receives the router, must give it up, or is uninvolved.
 */
static enum handover_involvement find_local_part_in_peer_handover(const struct world *world,
                                                                  const struct world_router *router,
                                                                  struct monotime now,
                                                                  bool *ret_is_forced)
{
    const int self_index = world->settings->self_index;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_router *peer_router =
            &node->status.routers[world_sync_group_router_id(router)];

        if (node->is_local || peer_router->handover_target_hash == 0 ||
            !world_node_has_recent_status(node, now))
            continue;
        *ret_is_forced = peer_router->flags & PEER_STATUS_HANDOVER_FORCED;
        /*
         * The peer names itself as the handover target, so it is reverting its handover to this
         * node. It does that if it cannot reach the registry through the virtual address.
         */
        if (router->status.state == VRRP_ACTIVE &&
            peer_router->handover_target_hash == peer_status_hash_name(node->settings.name))
            return HANDOVER_FROM_THIS_NODE;
        return self_index != SETTINGS_NO_NODE &&
                       peer_router->handover_target_hash ==
                           peer_status_hash_name(world->settings->nodes[self_index].name)
                   ? HANDOVER_TO_THIS_NODE
                   : HANDOVER_BETWEEN_OTHER_NODES;
    }
    return HANDOVER_INVOLVEMENT_NONE;
}

/*
 * Pins a virtual router to this node after a forced handover. The router stays here regardless of
 * health until the time in the setting `forget` has passed, or until the next operator command.
 */
static void pin_router_after_forced_handover(struct core *core, struct world_router *router,
                                             bool is_forced,
                                             struct collected_failover_inputs *failover_inputs,
                                             struct monotime now)
{
    if (failover_inputs->inputs.handover == HANDOVER_TO_THIS_NODE && is_forced)
        router->pinned_until = monotime_add(now, core->world.settings->policy.failure_expiry_ns);
    else if (failover_inputs->inputs.handover == HANDOVER_FROM_THIS_NODE)
        router->pinned_until = (struct monotime){0};
    failover_inputs->inputs.is_forced_active =
        !monotime_is_deadline_reached(router->pinned_until, now);
    if (failover_inputs->inputs.is_forced_active)
        core_schedule_evaluation(core, router->pinned_until);
}

void core_handover_advance(struct core *core, struct world_router *router,
                           struct collected_failover_inputs *failover_inputs, struct monotime now)
{
    bool is_forced = false;

    hand_over_if_out_of_service(core, router, now);
    if (handover_is_in_progress(&router->handover))
        advance_handover(core, router, now);
    if (router->handover.phase == HANDOVER_RELEASING_VIPS)
        failover_inputs->inputs.handover = HANDOVER_FROM_THIS_NODE;
    else if (router->handover.phase == HANDOVER_REVERTING)
        failover_inputs->inputs.handover = HANDOVER_BACK_TO_THIS_NODE;
    else
        failover_inputs->inputs.handover =
            find_local_part_in_peer_handover(&core->world, router, now, &is_forced);
    pin_router_after_forced_handover(core, router, is_forced, failover_inputs, now);
}
