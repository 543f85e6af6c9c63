/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/outlier.h"

#include "supervisord/core/handover/handover.h"
#include "supervisord/core/lb/outliers.h"
#include "supervisord/world/journal.h"

static bool may_hand_over(const struct world *world, const struct world_router *router,
                          struct monotime now)
{
    for (size_t i = 0; i < world->lb_port_count; i++) {
        const struct world_lb_port *lb_port = &world->lb_ports[i];

        if (lb_port->router->group_leader == router->group_leader &&
            !monotime_is_deadline_reached(monotime_max(lb_port->own_handover_block_ends_at,
                                                       lb_port->peer_handover_block_ends_at),
                                          now))
            return false;
    }
    return !operator_is_paused(&world->overrides, world->wall_ns) &&
           monotime_is_deadline_reached(router->group_leader->pinned_until, now);
}

static void hand_over_to_healthy_node(struct core *core, struct world_lb_port *lb_port,
                                      struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_ELIGIBILITY_DECISION, LOG_LEVEL_WARNING,
                                        lb_port->settings.router, "", ""};
    struct err err;

    for (size_t i = 0; i < lb_port->node_count; i++) {
        const struct core_handover_request request = {.target_node = (int)i};

        if (lb_port->nodes[i].state != LB_NODE_TAKING_CONNECTIONS ||
            lb_outliers_is_outlier(&core->world, lb_port->router, i) ||
            core_handover_begin(core, lb_port->router, &request, now, &err) < 0)
            continue;
        lb_port->own_handover_block_ends_at = monotime_add(now, LB_OUTLIER_HANDOVER_INTERVAL_NS);
        journal_add(&core->world, now, &entry,
                    "%s takes over, because this node is an outlier on port %u",
                    lb_port->nodes[i].node->settings.name, lb_port->settings.port);
        return;
    }
}

void core_outlier_start_handover_if_due(struct core *core, const struct world_router *router,
                                        struct monotime now)
{
    struct world *world = &core->world;

    for (size_t i = 0; i < world->lb_port_count && router->status.state == VRRP_ACTIVE; i++) {
        struct world_lb_port *lb_port = &world->lb_ports[i];

        if (lb_outliers_affect_router(lb_port, router) &&
            lb_outlier_is_ejected(lb_port->outliers.nodes[world->settings->self_index].verdict) &&
            may_hand_over(world, router, now))
            hand_over_to_healthy_node(core, lb_port, now);
    }
}
