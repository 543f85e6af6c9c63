/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/lb/outliers.h"

#include <string.h>

#include "base/log.h"
#include "base/macro.h"
#include "supervisord/world/journal.h"

/* Fewer packets with a changed TTL can be those that were in flight while the rules were loaded. */
#define REWRITTEN_TTL_PACKETS_MIN 5

/* Building the sample. */

/* A total that has decreased was restarted, so the increase is unknown. */
static uint64_t increase(uint64_t previous, uint64_t current)
{
    return current > previous ? current - previous : 0;
}

static struct net_lb_transfers count_new_transfers(const struct peer_status_lb_quality *previous,
                                                   const struct peer_status_lb_quality *current)
{
    if (previous->mtu == 0 || current->mtu == 0)
        return (struct net_lb_transfers){0};
    return (struct net_lb_transfers){
        .total = (uint32_t)increase(previous->transfer_count, current->transfer_count),
        .slow = (uint32_t)increase(previous->slow_transfer_count, current->slow_transfer_count),
        .retransmitting = (uint32_t)increase(previous->retransmitting_transfer_count,
                                             current->retransmitting_transfer_count),
    };
}

static struct lb_outlier_node_sample sample_node(const struct world_lb_node *node)
{
    const struct peer_status_lb_port *current = &node->port_status;
    const struct peer_status_lb_port *previous =
        node->sampled_status.id != 0 ? &node->sampled_status : current;

    return (struct lb_outlier_node_sample){
        .is_member = lb_is_forwarding_target(node->state) && current->is_serving &&
                     node->node->settings.lb_weight > 0,
        .is_delaying_connections = current->quality.admission_state != LB_ADMISSION_OPEN,
        .gets_connections = node->state == LB_NODE_TAKING_CONNECTIONS,
        .has_answered_syn = current->connection_count != previous->connection_count ||
                            current->quality.refused_count != previous->quality.refused_count,
        .transfers = count_new_transfers(&previous->quality, &current->quality),
        .is_test_loss_known = current->quality.mtu != 0,
        .test_loss_percent = current->quality.test_loss_percent,
    };
}

/* Whether the node is Active. A Backup knows that from the source address of the adverts. */
static bool is_active_node(const struct world_lb_port *lb_port, const struct world_node *node)
{
    const struct vrrp_status *status = &lb_port->router->status;

    if (status->state == VRRP_ACTIVE || node->is_local)
        return status->state == VRRP_ACTIVE && node->is_local;
    return status->active_address.family != 0 &&
           world_node_has_source_address(node, &status->active_address);
}

/* Returns a node's new traffic on all ports, because one port can fill the link for the others. */
static struct net_lb_counters sample_traffic(const struct world *world, struct world_lb_node *node,
                                             size_t node_index)
{
    const struct net_lb_counters previous = node->sampled_traffic;
    struct net_lb_counters total = {0};

    for (size_t i = 0; i < world->lb_port_count; i++) {
        total.sent_bytes += world->lb_ports[i].nodes[node_index].port_status.sent_bytes;
        total.received_bytes += world->lb_ports[i].nodes[node_index].port_status.received_bytes;
    }
    node->sampled_traffic = total;
    if (node->sampled_status.id == 0)
        return (struct net_lb_counters){0};
    return (struct net_lb_counters){.sent_bytes = increase(previous.sent_bytes, total.sent_bytes),
                                    .received_bytes =
                                        increase(previous.received_bytes, total.received_bytes)};
}

static void take_sample(const struct world *world, struct world_lb_port *lb_port,
                        const struct net_lb_measurements *measurements,
                        struct lb_outlier_sample *ret_sample)
{
    uint64_t forwarded_bytes = 0;

    *ret_sample = (struct lb_outlier_sample){.node_count = lb_port->node_count,
                                             .self_index = (size_t)world->settings->self_index,
                                             .control_group = measurements->control_group};
    for (size_t i = 0; i < lb_port->node_count; i++) {
        struct world_lb_node *node = &lb_port->nodes[i];
        const struct net_lb_counters traffic = sample_traffic(world, node, i);

        ret_sample->nodes[i] = sample_node(node);
        ret_sample->nodes[i].bytes = traffic.sent_bytes + traffic.received_bytes;
        if (measurements->node_count == lb_port->node_count)
            ret_sample->nodes[i].handshakes = measurements->nodes[i];
        if (!is_active_node(lb_port, node->node))
            forwarded_bytes += traffic.received_bytes;
        node->sampled_status = node->port_status;
    }
    /* What the other nodes receive has also passed the Active node's link. */
    for (size_t i = 0; i < lb_port->node_count; i++)
        if (is_active_node(lb_port, lb_port->nodes[i].node))
            ret_sample->nodes[i].bytes += forwarded_bytes;
}

/* Applying verdicts. */

static const char *get_verdict_name(struct lb_outlier_verdict verdict)
{
    return verdict.cause == LB_OUTLIER_NONE ? "healthy"
           : verdict.is_on_trial            ? "on trial"
                                            : "ejected";
}

static void report_verdict_change(struct core *core, const struct world_lb_port *lb_port,
                                  size_t node_index, struct lb_outlier_verdict previous,
                                  struct monotime now)
{
    const struct lb_outlier_node *outlier = &lb_port->outliers.nodes[node_index];
    const struct world_node *node = lb_port->nodes[node_index].node;
    const bool is_ejected = lb_outlier_is_ejected(outlier->verdict);
    const struct journal_entry entry = {
        WORLD_EVENT_LB_PORT, is_ejected ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, node->settings.name,
        get_verdict_name(previous), get_verdict_name(outlier->verdict)};

    if (previous.cause == outlier->verdict.cause &&
        previous.is_on_trial == outlier->verdict.is_on_trial)
        return;
    core->needs_reconcile = true;
    journal_add(&core->world, now, &entry, "port %u of %s, IPv%d%s%s", lb_port->settings.port,
                lb_port->settings.router, lb_port->settings.family == AF_INET6 ? 6 : 4,
                is_ejected ? ": " : "",
                is_ejected ? lb_outlier_cause_text(outlier->verdict.cause) : "");
    if (is_ejected && node->is_local && outlier->verdict.cause == LB_OUTLIER_NO_SYN_ACK)
        log_warning(
            "connections to a load-balanced port get no answer; a firewall may be dropping them",
            "vrouter=%s port=%u rest_seconds=%lld", lb_port->settings.router,
            lb_port->settings.port, (long long)(outlier->backoff_ns / NS_PER_S));
}

static void suspend_port(struct core *core, struct world_lb_port *lb_port,
                         enum lb_suspension_cause cause, struct monotime now)
{
    lb_outlier_suspend(&lb_port->suspension, cause, now);
    memset(&lb_port->outliers, 0, sizeof(lb_port->outliers));
    lb_port->test_loss_percent = 0;
    /* regha-net sends no status for a port that it has removed. */
    lb_port->status.state = NET_LB_WAITING_FOR_NODES;
    core->needs_reconcile = true;
    log_warning("load balancing of a port is suspended on this node",
                "vrouter=%s port=%u retry_seconds=%lld reason=\"%s\"", lb_port->settings.router,
                lb_port->settings.port, (long long)(lb_port->suspension.duration_ns / NS_PER_S),
                lb_outlier_suspension_text(cause));
}

bool lb_outliers_affect_router(const struct world_lb_port *lb_port,
                               const struct world_router *router)
{
    return lb_port->router->group_leader == router->group_leader &&
           !(lb_port->registry && lb_port->registry->settings.cache.is_ignored_by_router);
}

bool lb_outliers_is_outlier(const struct world *world, const struct world_router *router,
                            size_t node_index)
{
    for (size_t i = 0; i < world->lb_port_count; i++)
        if (lb_outliers_affect_router(&world->lb_ports[i], router) &&
            node_index < world->lb_ports[i].node_count &&
            world->lb_ports[i].outliers.nodes[node_index].verdict.cause != LB_OUTLIER_NONE)
            return true;
    return false;
}

bool lb_outliers_may_preempt(const struct world *world, const struct world_router *router,
                             size_t node_index)
{
    for (size_t i = 0; i < world->lb_port_count; i++)
        if (lb_outliers_affect_router(&world->lb_ports[i], router) &&
            node_index < world->lb_ports[i].node_count &&
            world->lb_ports[i].nodes[node_index].port_status.quality.handover_blocked_s > 0)
            return false;
    return !lb_outliers_is_outlier(world, router, node_index);
}

static void decide(struct core *core, struct world_lb_port *lb_port,
                   const struct lb_outlier_sample *sample, struct monotime now)
{
    struct lb_outlier_verdict previous[NET_LB_NODES_MAX];

    for (size_t i = 0; i < ARRAY_SIZE(previous); i++)
        previous[i] = lb_port->outliers.nodes[i].verdict;
    const enum lb_suspension_cause cause = lb_outlier_decide(&lb_port->outliers, sample, now);
    if (cause != LB_SUSPENSION_NONE) {
        suspend_port(core, lb_port, cause, now);
        return;
    }
    for (size_t i = 0; i < lb_port->node_count; i++)
        report_verdict_change(core, lb_port, i, previous[i], now);
    /* handover/outlier.h tries again with each sample until a node can take over. */
    core->needs_reconcile |=
        lb_outlier_is_ejected(lb_port->outliers.nodes[sample->self_index].verdict);
}

void lb_outliers_handle_measurements(struct core *core, struct world_lb_port *lb_port,
                                     const struct net_lb_measurements *measurements,
                                     struct monotime now)
{
    const bool had_control_group = lb_port->outliers.has_control_group;
    struct lb_outlier_sample sample;

    if (lb_port->suspension.cause != LB_SUSPENSION_NONE)
        return;
    lb_port->nodes[core->world.settings->self_index].mtu = measurements->mtu;
    lb_port->transfers = measurements->transfers;
    take_sample(&core->world, lb_port, measurements, &sample);
    lb_outlier_observe(&lb_port->outliers, &sample);
    core->needs_reconcile |= had_control_group != lb_port->outliers.has_control_group;
    if (measurements->rewritten_ttl_count >= REWRITTEN_TTL_PACKETS_MIN)
        suspend_port(core, lb_port, LB_SUSPENSION_TTL_REWRITTEN, now);
    else if (lb_port->router->status.state == VRRP_ACTIVE)
        decide(core, lb_port, &sample, now);
}

/* Exchanging verdicts with the other nodes. */

static struct lb_outlier_verdict find_reported_verdict(const struct peer_status_lb_quality *report,
                                                       uint32_t node_id)
{
    for (size_t i = 0; i < report->outlier_count; i++)
        if (report->outliers[i].node_id == node_id && report->outliers[i].cause != LB_OUTLIER_NONE)
            return (struct lb_outlier_verdict){report->outliers[i].cause,
                                               report->outliers[i].is_on_trial != 0};
    return (struct lb_outlier_verdict){LB_OUTLIER_NONE, false};
}

static void adopt_verdicts(struct core *core, struct world_lb_port *lb_port,
                           const struct peer_status_lb_quality *report, struct monotime now)
{
    for (size_t i = 0; i < lb_port->node_count; i++) {
        struct lb_outlier_node *outlier = &lb_port->outliers.nodes[i];
        const struct lb_outlier_verdict previous = outlier->verdict;

        lb_outlier_set_verdict(outlier, find_reported_verdict(report, lb_port->nodes[i].id), now);
        report_verdict_change(core, lb_port, i, previous, now);
    }
}

void lb_outliers_update(struct core *core, struct world_lb_port *lb_port, struct monotime now)
{
    if (monotime_is_deadline_reached(lb_port->suspension.ends_at, now))
        lb_port->suspension.cause = LB_SUSPENSION_NONE;
    for (size_t i = 0; i < lb_port->node_count; i++) {
        const struct world_node *node = lb_port->nodes[i].node;
        const struct peer_status_lb_port *report = peer_status_lb_port(&node->status, lb_port->id);

        if (node->is_local || !report || !world_node_has_recent_status(node, now))
            continue;
        if (report->quality.mtu != 0)
            lb_port->nodes[i].mtu = report->quality.mtu;
        if (report->quality.handover_blocked_s > 0)
            lb_port->peer_handover_block_ends_at =
                monotime_max(lb_port->peer_handover_block_ends_at,
                             monotime_add(node->status_received_at,
                                          report->quality.handover_blocked_s * NS_PER_S));
        if (is_active_node(lb_port, node))
            adopt_verdicts(core, lb_port, &report->quality, now);
    }
}

struct peer_status_lb_quality lb_outliers_build_report(const struct world *world,
                                                       const struct world_lb_port *lb_port,
                                                       struct monotime now)
{
    const int64_t blocked_ns = monotime_since(now, lb_port->own_handover_block_ends_at);
    struct peer_status_lb_quality report = {
        .transfer_count = lb_port->transfers.total,
        .slow_transfer_count = lb_port->transfers.slow,
        .retransmitting_transfer_count = lb_port->transfers.retransmitting,
        .refused_count = lb_port->transfers.refused,
        .mtu = lb_port->nodes[world->settings->self_index].mtu,
        .handover_blocked_s = (uint16_t)(blocked_ns > 0 ? blocked_ns / NS_PER_S + 1 : 0),
        .test_loss_percent = lb_port->test_loss_percent,
        .suspension_cause = (uint8_t)lb_port->suspension.cause,
        .admission_state = (uint8_t)lb_admission_get_state(&lb_port->admission, now),
    };

    for (size_t i = 0; i < lb_port->node_count; i++) {
        const struct lb_outlier_verdict verdict = lb_port->outliers.nodes[i].verdict;

        if (verdict.cause != LB_OUTLIER_NONE && report.outlier_count < PEER_STATUS_LB_OUTLIERS_MAX)
            report.outliers[report.outlier_count++] = (struct peer_status_lb_outlier){
                lb_port->nodes[i].id, (uint16_t)verdict.cause, verdict.is_on_trial};
    }
    return report;
}
