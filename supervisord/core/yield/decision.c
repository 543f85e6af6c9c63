/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/yield/decision.h"

#include "base/macro.h"
#include "supervisord/world/candidate.h"
#include "supervisord/world/client_ports.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/sync_group.h"

#define STATE_LAG_INTERVALS 3
#define STATE_LAG_MARGIN_NS (2 * NS_PER_S)

/* Keeps the worst result of each node in `worst`, which is indexed like the nodes. */
static void add_port_results(const struct world *world, const struct world_client_port *port,
                             struct world_client_port_results *worst, struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_client_port_results results =
            world_client_ports_get_results(world, port, world->nodes[i], now);

        worst[i].address = MAX(worst[i].address, results.address);
        worst[i].vip = MAX(worst[i].vip, results.vip);
        worst[i].is_vip_failing |= results.is_vip_failing;
    }
}

static void collect_group_results(const struct world *world, const struct world_router *router,
                                  struct world_client_port_results *worst, struct monotime now)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        if (!world_sync_group_needs_registry(router, world->registries[i]))
            continue;
        const struct world_client_ports ports =
            world_client_ports_list(world, world->registries[i]);
        for (size_t j = 0; j < ports.count; j++)
            add_port_results(world, &ports.items[j], worst, now);
    }
}

static struct yield_node describe_node(const struct world *world, const struct world_router *router,
                                       const struct world_node *node, struct monotime now)
{
    if (node->is_local)
        return (struct yield_node){
            .is_active = router->status.state == VRRP_ACTIVE,
            .is_eligible = world_router_can_serve(router),
            .is_paused = operator_is_paused(&world->overrides, world->wall_ns),
        };
    return (struct yield_node){
        .is_active = world_node_active_since(node, &router->settings.params).ns != 0,
        .is_eligible = !world_candidate_takeover_blocker(world, router, node, false, now),
        .is_paused = node->status.is_paused,
    };
}

static struct yield_inputs collect_inputs(const struct world *world,
                                          const struct world_router *router, struct monotime now)
{
    const int64_t interval_ns = MAX(world->settings->cluster.heartbeat_interval_ns,
                                    router->settings.params.advert_interval_ns);
    struct world_client_port_results results[SETTINGS_NODES_MAX] = {{0}};
    struct yield_inputs inputs = {
        .receives_adverts =
            router->status.state == VRRP_BACKUP && router->status.active_address.family != 0,
        .state_lag_ns = STATE_LAG_INTERVALS * interval_ns + STATE_LAG_MARGIN_NS,
    };

    collect_group_results(world, router, results, now);
    for (size_t i = 0; i < world->node_count; i++) {
        struct yield_node node = describe_node(world, router, world->nodes[i], now);

        node.address = results[i].address;
        inputs.is_vip_failing |= node.is_active && results[i].is_vip_failing;
        if (world->nodes[i]->is_local) {
            inputs.self = node;
            inputs.is_vip_blocked_here = results[i].vip == YIELD_PORT_BLOCKED;
        } else if (world->nodes[i]->is_reachable) {
            inputs.peers[inputs.peer_count++] = node;
            inputs.is_vip_blocked_at_peer |= node.is_active && results[i].vip == YIELD_PORT_BLOCKED;
        }
    }
    return inputs;
}

void yield_decision_update(struct world *world, struct world_router *group_leader,
                           struct monotime now)
{
    const struct yield_inputs inputs = collect_inputs(world, group_leader, now);
    const bool has_outranked_peer = group_leader->yield.outranks_peer;
    const struct journal_entry entry = {WORLD_EVENT_ELIGIBILITY_DECISION, LOG_LEVEL_WARNING,
                                        group_leader->settings.params.name, "", ""};

    yield_evaluate(&inputs, &group_leader->yield, now);
    if (group_leader->yield.outranks_peer && !has_outranked_peer)
        journal_add(world, now, &entry,
                    "priority raised to %d, because the Active node accepts no connections",
                    YIELD_OUTRANKING_PRIORITY);
}

void yield_decision_apply(const struct world_router *router,
                          struct vrrp_desired_state *desired_state)
{
    const struct yield_state *state = &router->group_leader->yield;

    if (!state->outranks_peer || router->eligibility_cause != FAILOVER_REASON_HEALTHY)
        return;
    desired_state->priority = MAX(desired_state->priority, YIELD_OUTRANKING_PRIORITY);
    if (state->preempts_peer) {
        desired_state->params.preempt = true;
        desired_state->params.preempt_delay_ns = 0;
    }
}

static bool has_store_on_nodes(const struct world *world, const struct world_router *router)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->settings.store.is_on_nodes &&
            world_sync_group_needs_registry(router, world->registries[i]))
            return true;
    return false;
}

int64_t yield_decision_get_announce_interval_ns(const struct world *world,
                                                const struct world_router *router)
{
    const int64_t configured_ns = router->settings.params.announce_interval_ns;
    size_t reachable_count = 0, node_count = 0;

    if (world->lacks_cluster_key || !has_store_on_nodes(world, router))
        return configured_ns;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->settings.is_witness)
            continue;
        node_count++;
        reachable_count += node->is_local || node->is_reachable;
    }
    return yield_choose_announce_interval_ns(configured_ns, reachable_count, node_count);
}
