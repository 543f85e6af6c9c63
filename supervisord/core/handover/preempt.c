/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/preempt.h"

#include "supervisord/core/handover/handover.h"
#include "supervisord/core/handover/stand_in.h"
#include "supervisord/core/lb/outliers.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/spare_nodes.h"
#include "supervisord/world/sync_group.h"

static bool sync_group_has_any_registry(const struct world *world,
                                        const struct world_router *router)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world_sync_group_has_registry(router, world->registries[i]))
            return true;
    return false;
}

static bool is_cluster_node_address(const struct world *world, const struct address *source)
{
    for (size_t i = 0; i < world->node_count; i++)
        if (world_node_has_source_address(world->nodes[i], source))
            return true;
    return false;
}

/*
 * Whether a VRRP router outside this cluster is Active for any virtual router of the group. Such a
 * router never performs a handover.
 */
static bool is_non_cluster_router_active(const struct world *world,
                                         const struct world_router *router)
{
    for (size_t i = 0; i < world->router_count; i++) {
        const struct address *source = &world->routers[i]->status.active_address;

        if (world->routers[i]->group_leader == router && source->family != 0 &&
            !is_cluster_node_address(world, source))
            return true;
    }
    return false;
}

bool core_preempt_uses_plain_vrrp(const struct core *core, const struct world_router *router)
{
    const struct world *world = &core->world;
    const struct world_router *group_leader = router->group_leader;

    /*
     * The Active node never hands over to an ineligible (for example unhealthy) node, so such a
     * node can preempt only by plain VRRP.
     */
    return core->heartbeat_key_count == 0 || !sync_group_has_any_registry(world, group_leader) ||
           !router->is_eligible || is_non_cluster_router_active(world, group_leader);
}

/*
 * Whether a handover to a higher-priority node may start. It may not if:
 * - a forced handover has pinned the router to this node, or an operator has paused this node;
 * - this node renews the certificate for a peer;
 * - a handover has failed recently, because the other node's registry may be unable to start.
 */
static bool may_start_preemption_handover(const struct core *core,
                                          const struct world_router *router, struct monotime now)
{
    const struct world *world = &core->world;
    const struct handover *handover = &router->handover;
    const struct monotime retry_allowed_at =
        monotime_add(handover->phase_started_at, world->settings->policy.failure_expiry_ns);

    return router->status.state == VRRP_ACTIVE && !core_preempt_uses_plain_vrrp(core, router) &&
           world->overrides.mode == OPERATOR_MODE_READY &&
           !operator_is_paused(&world->overrides, world->wall_ns) &&
           monotime_is_deadline_reached(router->pinned_until, now) &&
           !core_stand_in_delays_preemption(world, router, now) &&
           !handover_is_in_progress(handover) &&
           (handover->phase != HANDOVER_FAILED ||
            handover->phase_started_at.ns < router->status.state_changed_ns ||
            monotime_is_deadline_reached(retry_allowed_at, now));
}

/*
 * Returns the index of the best successor if its priority is higher than this node's; otherwise -1.
 * The successor must have the same regha.conf, because nodes that disagree on the priorities could
 * hand the router back and forth. An outlier of load balancing does not take the router back.
 */
static int find_higher_priority_node(const struct core *core, const struct world_router *router,
                                     struct monotime now)
{
    const struct settings_router *settings = &router->settings;
    const int node = core_handover_choose_successor(core, router, HANDOVER_ANY_NODE, now);

    return node >= 0 && lb_outliers_may_preempt(&core->world, router, (size_t)node) &&
                   core->world.nodes[node]->status.settings_hash ==
                       core->world.settings->config_text_hash &&
                   *router_family_get_node_priority(settings, &core->world.nodes[node]->settings) >
                       settings->params.priority
               ? node
               : -1;
}

static void start_handover(struct core *core, struct world_router *router, int node,
                           struct monotime now)
{
    const struct core_handover_request request = {.target_node = node};
    const struct journal_entry entry = {WORLD_EVENT_ELIGIBILITY_DECISION, LOG_LEVEL_INFO,
                                        router->settings.params.name, "", ""};
    struct err err;

    if (core_handover_begin(core, router, &request, now, &err) == 0)
        journal_add(&core->world, now, &entry, "%s has a higher priority and takes over (preempt)",
                    core->world.nodes[node]->settings.name);
}

void core_preempt_start_handover_if_due(struct core *core, struct world_router *router,
                                        struct monotime now)
{
    struct monotime *preferred_ready_since = &router->preferred_node_ready_since;
    int64_t delay_ns;
    const bool may_preempt = world_sync_group_may_preempt(&core->world, router, &delay_ns) &&
                             may_start_preemption_handover(core, router, now);
    const int node = may_preempt ? find_higher_priority_node(core, router, now) : -1;

    if (node < 0 || world_spare_nodes_is_warming_up(&core->world, core->world.nodes[node])) {
        *preferred_ready_since = (struct monotime){0};
        return;
    }
    if (preferred_ready_since->ns == 0)
        *preferred_ready_since = now;
    const struct monotime handover_due_at = monotime_add(*preferred_ready_since, delay_ns);
    if (monotime_is_deadline_reached(handover_due_at, now))
        start_handover(core, router, node, now);
    else
        core_schedule_evaluation(core, handover_due_at);
}
