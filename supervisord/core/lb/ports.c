/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/lb/ports.h"

#include <string.h>

#include "supervisord/core/lb/outliers.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/spare_nodes.h"
#include "supervisord/world/storage_mount.h"
#include "supervisord/world/sync_group.h"
#include "supervisord/world/world.h"

/* Time limits for evaluating the nodes of a load-balanced port. */

/*
 * How long to wait at startup for another node to report a load-balanced port. A node that does not
 * report the port runs an older version or another configuration.
 */
#define PEER_PORT_REPORT_TIMEOUT_NS (3 * NS_PER_S)
/* Replaces PEER_PORT_REPORT_TIMEOUT_NS for a node that reports that it is still starting. */
#define STARTING_PEER_PORT_REPORT_TIMEOUT_NS (30 * NS_PER_S)
/*
 * Time that a previously isolated node needs to check with test packets that it can forward to all
 * other nodes.
 */
#define FORWARDING_TEST_AFTER_REJOIN_NS (1500 * NS_PER_MS)
/*
 * How long a node's last report on a load-balanced port stays valid. The status of a restarting
 * reghad omits its ports for a while.
 */
#define PEER_PORT_REPORT_LIFETIME_NS (30 * NS_PER_S)
/* Upper bound for the duration of a regha-net restart. */
#define REGHA_NET_RESTART_DURATION_MAX_NS (3 * NS_PER_S)
/*
 * Connection resets within this time after a node failure are counted as caused by that failure.
 * Even an idle client sends a keepalive within this time.
 */
#define TCP_RESET_ATTRIBUTION_WINDOW_NS (60 * NS_PER_S)

/* Building this node's report on a load-balanced port. */

static bool is_probe_passing(const struct world *world, const char *name)
{
    const struct probe_state *probe = probe_set_find_state(world->probes, name);

    return probe &&
           (probe->health == PROBE_HEALTH_UP || probe->health == PROBE_HEALTH_NOT_APPLICABLE);
}

/*
 * Whether this node can accept connections on the load-balanced port. A health probe that an
 * operator has disabled is ignored.
 */
static bool can_accept_connections(const struct world *world, const struct world_lb_port *lb_port)
{
    const struct world_registry *registry = lb_port->registry;

    if (lb_port->settings.probe[0] != '\0' && !is_probe_passing(world, lb_port->settings.probe))
        return false;
    if (!registry)
        return lb_port->settings.probe[0] != '\0';
    const struct probe_state *probe = world_readiness_find_probe(world, registry);
    if (!registry->should_run || !world_readiness_is_registry_alive(registry))
        return false;
    return world_readiness_is_registry_slow(world, registry) ||
           (world_readiness_has_passed_probe(world, registry) &&
            !(probe && probe->health == PROBE_HEALTH_DOWN));
}

/* Whether the local registry is slow, while a node that takes connections has no timeouts. */
static bool is_slower_than_a_peer(const struct world *world, const struct world_lb_port *lb_port)
{
    if (!lb_port->registry || !world_readiness_is_registry_slow(world, lb_port->registry))
        return false;
    for (size_t i = 0; i < lb_port->node_count; i++) {
        const struct world_lb_node *peer = &lb_port->nodes[i];
        const struct peer_status_registry *report =
            peer_status_registry(&peer->node->status, lb_port->settings.registry);

        if (report && !peer->node->is_local && peer->state == LB_NODE_TAKING_CONNECTIONS &&
            peer_status_get_hang_report(report) == HANG_REPORT_NONE)
            return true;
    }
    return false;
}

/*
 * Whether the local registry's read-only mode matches that of the Active node. As without load
 * balancing, the virtual address must accept pushes if and only if the Active node does.
 */
static bool matches_active_node_readonly_mode(const struct world_lb_port *lb_port,
                                              struct monotime now)
{
    for (size_t i = 0; i < lb_port->node_count && lb_port->router->status.state != VRRP_ACTIVE;
         i++) {
        const struct world_node *node = lb_port->nodes[i].node;
        const struct peer_status_registry *report =
            peer_status_registry(&node->status, lb_port->settings.registry);

        if (report && !node->is_local && world_node_has_recent_status(node, now) &&
            world_node_has_source_address(node, &lb_port->router->status.active_address))
            return lb_port->registry->status.readonly ==
                   ((report->flags & PEER_STATUS_REGISTRY_READONLY) != 0);
    }
    return true;
}

/*
 * Whether this node should get new connections only as a fallback, when no other node can accept
 * them. This applies if:
 * - it has a problem that would cause a failover;
 * - its storage lacks an image that other nodes have;
 * - its read-only mode differs from the Active node's;
 * - its registry does not run the current configuration yet, because clients must see only one
 *   configuration.
 */
static bool should_be_last_resort_lb_node(const struct world_lb_port *lb_port, struct monotime now)
{
    const struct world_registry *registry = lb_port->registry;

    return registry &&
           ((lb_port->router->eligibility_verdict.may_become_active &&
             !lb_port->router->is_eligible) ||
            lb_port->router->eligibility_cause == FAILOVER_REASON_CLIENTS_BLOCKED ||
            registry->image_comparison.is_missing_locally ||

            !matches_active_node_readonly_mode(lb_port, now) ||
            (registry->bundle.digest[0] != '\0' &&
             strcmp(registry->bundle.digest, registry->status.running_config_digest) != 0));
}

static uint32_t hash_virtual_addresses(const struct vrrp_params *params)
{
    char text[ADDRESS_TEXT_BYTES];
    uint32_t hash = 0;

    for (size_t i = 0; i < params->address_count; i++)
        hash += peer_status_hash_name(address_format_host(&params->addresses[i], text));
    return hash;
}

static struct peer_status_lb_port build_local_port_report(const struct world *world,
                                                          const struct world_lb_port *lb_port,
                                                          struct monotime now)
{
    const struct world_process *net_process = &world->processes[WORLD_PROCESS_NET];

    return (struct peer_status_lb_port){
        .id = lb_port->id,
        .is_serving =
            lb_port->status.state == NET_LB_RULES_INSTALLED && lb_port->router->link.is_up &&
            (net_process->is_connected || monotime_since(net_process->connection_changed_at, now) <
                                              REGHA_NET_RESTART_DURATION_MAX_NS) &&
            lb_port->router->eligibility_cause != FAILOVER_REASON_OUTDATED &&
            world->overrides.mode == OPERATOR_MODE_READY && can_accept_connections(world, lb_port),
        .address = lb_port->status.state <= NET_LB_RULES_INSTALLED ? lb_port->status.address
                                                                   : (struct address){0},
        .is_fallback_only =
            should_be_last_resort_lb_node(lb_port, now) || is_slower_than_a_peer(world, lb_port),
        .vips_hash = hash_virtual_addresses(&lb_port->router->settings.params),
        .orphaned_connection_reset_count = lb_port->reset_connection_count,
        .connection_count = lb_port->status.counters.connections,
        .sent_bytes = lb_port->status.counters.sent_bytes,
        .received_bytes = lb_port->status.counters.received_bytes,
        .quality = lb_outliers_build_report(world, lb_port, now),
    };
}

/* Updating the state of each node of a load-balanced port. */

/*
 * Adds `count` reset connections to the statistics of the node that most recently dropped out of
 * load balancing.
 */
static void attribute_tcp_resets_to_failed_node(struct world_lb_port *lb_port, uint32_t count,
                                                struct monotime now)
{
    struct world_lb_node *last_failed_node = &lb_port->nodes[0];

    for (size_t i = 1; i < lb_port->node_count; i++)
        if (lb_port->nodes[i].dropped_out_at.ns > last_failed_node->dropped_out_at.ns)
            last_failed_node = &lb_port->nodes[i];
    if (last_failed_node->dropped_out_at.ns != 0 &&
        monotime_since(last_failed_node->dropped_out_at, now) < TCP_RESET_ATTRIBUTION_WINDOW_NS)
        last_failed_node->lost_connection_count += count;
}

static void apply_node_port_report(struct world_lb_port *lb_port, struct world_lb_node *node,
                                   const struct peer_status_lb_port *report, struct monotime now)
{
    if (report && report->address.family == lb_port->settings.family) {
        if (report->orphaned_connection_reset_count >
                node->port_status.orphaned_connection_reset_count &&
            node->status_received_at.ns != 0)
            attribute_tcp_resets_to_failed_node(
                lb_port,
                report->orphaned_connection_reset_count -
                    node->port_status.orphaned_connection_reset_count,
                now);
        node->port_status = *report;
        node->status_received_at = now;
        return;
    }
    node->port_status.is_serving = false;
    if (!node->node->is_local &&
        monotime_since(node->status_received_at, now) < PEER_PORT_REPORT_LIFETIME_NS)
        return;
    node->port_status.address = (struct address){0};
    node->port_status.quality = (struct peer_status_lb_quality){0};
    node->ring_path_state = VRRP_LB_PATH_UNTESTED;
}

/*
 * Whether the node's reghad has been down for a long time. That node's kernel still forwards
 * load-balanced packets, but its list of target nodes is no longer updated.
 */
static bool is_peer_daemon_down_too_long(const struct world *world, const struct world_node *node,
                                         struct monotime now)
{
    return !node->is_local && !world_node_has_recent_status(node, now) &&
           node->status_received_at.ns != 0 &&
           monotime_since(node->status_received_at, now) >
               PEER_PORT_REPORT_LIFETIME_NS + world->settings->policy.lb_drain_timeout_ns;
}

static enum lb_node_state evaluate_node_lb_state(const struct world *world,
                                                 const struct world_lb_port *lb_port,
                                                 const struct world_lb_node *node,
                                                 bool has_preferred_node, struct monotime now)
{
    const bool is_self = node->node->is_local;
    const struct lb_node_inputs inputs = {
        .has_forwarding_address =
            node->port_status.address.family != 0 &&
            node->port_status.quality.suspension_cause == LB_SUSPENSION_NONE &&
            lb_port->suspension.cause == LB_SUSPENSION_NONE,
        .is_reported_ready = node->port_status.is_serving && node->node->settings.lb_weight > 0,
        .is_excluded_from_new_connections =
            lb_outlier_is_ejected(lb_port->outliers.nodes[node - lb_port->nodes].verdict) ||
            (node->port_status.is_fallback_only && has_preferred_node) ||
            node->port_status.vips_hash !=
                hash_virtual_addresses(&lb_port->router->settings.params),
        .has_just_reconnected =
            !is_self && node->dropped_out_at.ns != 0 &&
            (!lb_is_forwarding_target(node->state) ||
             monotime_since(node->rejoined_at, now) < FORWARDING_TEST_AFTER_REJOIN_NS),
        .is_reachable = node->node->is_reachable,
        .is_heartbeat_late = node->is_late,
        .is_supervisor_down = is_peer_daemon_down_too_long(world, node->node, now),
        .is_local_daemon_starting =
            lb_port->startup_completed_at.ns == 0 ||
            monotime_since(lb_port->startup_completed_at, now) < PEER_PORT_REPORT_TIMEOUT_NS,
        .forwarding_path_state = is_self ? VRRP_LB_PATH_WORKING : node->ring_path_state,
    };

    return lb_evaluate_node(&inputs);
}

/*
 * Sets a node's load-balancing state. A log message is written only if the node joins or leaves
 * load balancing, because other changes occur with every late heartbeat.
 */
static void set_node_lb_state(struct world *world, const struct world_lb_port *lb_port,
                              struct world_lb_node *node, enum lb_node_state state,
                              struct monotime now)
{
    const bool is_lb_target = lb_is_forwarding_target(state),
               was_lb_target = lb_is_forwarding_target(node->state);
    const struct journal_entry entry = {
        WORLD_EVENT_LB_PORT,
        is_lb_target || node->node->is_shutting_down ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING,
        node->node->settings.name, lb_node_state_name(node->state), lb_node_state_name(state)};

    if (state == node->state)
        return;
    node->state = state;
    node->state_entered_at = now;
    if (is_lb_target != was_lb_target)
        journal_add(world, now, &entry, "port %u of %s, IPv%d: %s", lb_port->settings.port,
                    lb_port->settings.router, lb_port->settings.family == AF_INET6 ? 6 : 4,
                    is_lb_target
                        ? "the node joined load balancing"
                        : "the node left load balancing and its connections are being closed");
    if (is_lb_target && !was_lb_target)
        node->rejoined_at = now;
    if (is_lb_target || !was_lb_target)
        return;
    node->dropped_out_at = now;
    node->lost_connection_count = 0;
}

/*
 * Whether the startup wait for the other nodes' reports is over. A running node is detected within
 * three heartbeat intervals.
 */
static bool is_startup_wait_over(const struct world *world, const struct world_lb_port *lb_port,
                                 struct monotime now)
{
    const int64_t age_ns = monotime_since(lb_port->created_at, now);
    const bool heartbeat_wait_elapsed =
        world->processes[WORLD_PROCESS_VRRP].is_connected &&
        age_ns >= 3 * world->settings->cluster.heartbeat_interval_ns;

    for (size_t i = 0; i < lb_port->node_count && age_ns < STARTING_PEER_PORT_REPORT_TIMEOUT_NS;
         i++) {
        const struct world_node *node = lb_port->nodes[i].node;

        if (lb_port->nodes[i].status_received_at.ns == 0 && !node->settings.is_witness &&
            (age_ns < PEER_PORT_REPORT_TIMEOUT_NS
                 ? node->is_reachable || !heartbeat_wait_elapsed
                 : node->is_reachable && node->status.lb_ports_not_ready))
            return false;
    }
    return true;
}

static void update_failover_count(struct world_lb_port *lb_port)
{
    const struct vrrp_status *status = &lb_port->router->status;
    const struct address *active_address =
        status->state == VRRP_ACTIVE ? &status->source : &status->active_address;
    bool is_any_heartbeat_overdue = false;

    if (active_address->family == 0 || address_is_same(active_address, &lb_port->active_address))
        return;
    for (size_t i = 0; i < lb_port->node_count; i++)
        is_any_heartbeat_overdue |= lb_port->nodes[i].node->is_heartbeat_overdue;
    if (is_any_heartbeat_overdue && lb_port->active_address.family != 0)
        lb_port->failover_count++;
    lb_port->active_address = *active_address;
}

static void update_lateness(const struct world_lb_port *lb_port, struct world_lb_node *node,
                            struct monotime now)
{
    const bool is_late =
        !node->node->is_local &&
        (node->node->is_heartbeat_overdue || !world_node_has_recent_status(node->node, now) ||
         node->ring_path_state == VRRP_LB_PATH_REPLY_OVERDUE);

    node->is_late = lb_flap_damping_update(&node->flap_damping, is_late, now);
    /* No path is tested during a suspension, so an earlier result would be outdated afterwards. */
    if (lb_port->suspension.cause != LB_SUSPENSION_NONE)
        node->ring_path_state = VRRP_LB_PATH_UNTESTED;
}

/*
 * Keeps nodes with stale NFS caches from serving beside other nodes. A sole server is not replaced
 * for one late heartbeat, because each change of the server can fail the pushes in progress.
 */
static void apply_nfs_policy(const struct world *world, const struct world_lb_port *lb_port,
                             enum lb_node_state *states, struct monotime now)
{
    struct nfs_policy_node nodes[SETTINGS_NODES_MAX] = {{0}};

    for (size_t i = 0; i < lb_port->node_count; i++) {
        const struct world_lb_node *node = &lb_port->nodes[i];

        nodes[i].id = node->id;
        nodes[i].is_on_trial = lb_port->outliers.nodes[i].verdict.is_on_trial;
        nodes[i].report = world_storage_mount_get_report(world, lb_port->registry, node->node);
        nodes[i].is_serving = states[i] == LB_NODE_TAKING_CONNECTIONS ||
                              (states[i] == LB_NODE_SUSPECT && nodes[i].report.is_sole_server &&
                               world_node_has_recent_status(node->node, now));
    }
    nfs_policy_restrict_serving(nodes, lb_port->node_count);
    for (size_t i = 0; i < lb_port->node_count; i++) {
        if (nodes[i].is_serving)
            states[i] = LB_NODE_TAKING_CONNECTIONS;
        else if (states[i] == LB_NODE_TAKING_CONNECTIONS)
            states[i] = LB_NODE_STANDBY;
        /* A starting node does not know yet whether another node has the role. */
        if (lb_port->nodes[i].node->is_local)
            lb_port->registry->is_sole_server = nodes[i].is_serving &&
                                                (nodes[i].report.faults & NFS_FAULTS_STALE_CACHE) &&
                                                lb_port->startup_completed_at.ns != 0;
    }
}

static void avoid_full_nodes(const struct world_lb_port *lb_port, enum lb_node_state *states)
{
    bool has_room[SETTINGS_NODES_MAX] = {false};

    for (size_t i = 0; i < lb_port->node_count; i++) {
        /* A node on trial could be left with all connections. */
        if (lb_port->outliers.nodes[i].verdict.is_on_trial)
            return;
        has_room[i] = lb_port->nodes[i].port_status.quality.admission_state != LB_ADMISSION_FULL;
    }
    lb_prefer_nodes_with_room(states, has_room, lb_port->node_count);
}

/*
 * Updates the state of each node of a load-balanced port from the nodes' reports, and records when
 * the startup wait ends.
 */
static void evaluate_lb_port_nodes(struct world *world, struct world_lb_port *lb_port,
                                   struct monotime now)
{
    const struct peer_status_lb_port local_report = build_local_port_report(world, lb_port, now);
    enum lb_node_state states[SETTINGS_NODES_MAX];
    bool has_preferred_node = false;

    for (size_t i = 0; i < lb_port->node_count; i++) {
        struct world_lb_node *node = &lb_port->nodes[i];

        apply_node_port_report(lb_port, node,
                               node->node->is_local
                                   ? &local_report
                                   : peer_status_lb_port(&node->node->status, lb_port->id),
                               now);
        /* Only its peers see that the storage of a rebooted node has just come back. */
        if (lb_port->registry && world_spare_nodes_is_warming_up(world, node->node))
            node->port_status.is_fallback_only = true;
        update_lateness(lb_port, node, now);
        states[i] = evaluate_node_lb_state(world, lb_port, node, true, now);
        /* A node on trial does not count, because it takes only a part of the connections. */
        has_preferred_node |= states[i] == LB_NODE_TAKING_CONNECTIONS &&
                              !lb_port->outliers.nodes[i].verdict.is_on_trial;
    }
    /* The fallback-only nodes get connections only if no other node does. */
    for (size_t i = 0; i < lb_port->node_count && !has_preferred_node; i++)
        states[i] = evaluate_node_lb_state(world, lb_port, &lb_port->nodes[i], false, now);
    if (lb_port->registry)
        apply_nfs_policy(world, lb_port, states, now);
    avoid_full_nodes(lb_port, states);
    for (size_t i = 0; i < lb_port->node_count; i++)
        set_node_lb_state(world, lb_port, &lb_port->nodes[i], states[i], now);
    update_failover_count(lb_port);
    if (lb_port->startup_completed_at.ns == 0 && is_startup_wait_over(world, lb_port, now))
        lb_port->startup_completed_at = now;
}

/* Managing the list of load-balanced ports. */

/*
 * Time from activating a registry's replicated configuration (bundle) until the settings include
 * the registry's port.
 */
#define REGISTRY_CONFIG_APPLY_DELAY_NS (2 * NS_PER_S)

static_assert(SETTINGS_LB_PORTS_MAX == NET_LB_PORTS_MAX &&
                  PEER_STATUS_LB_PORTS_MAX == NET_LB_PORTS_MAX,
              "every port fits into a heartbeat and into a message to regha-net");
static_assert(SETTINGS_NODES_MAX == NET_LB_NODES_MAX,
              "every node fits into a message to regha-net");
static_assert(VRRP_PARAMS_ADDRESSES_MAX == NET_LB_ADDRESSES_MAX,
              "every address fits into a message to regha-net");

/* Creating and finding load-balanced ports. */

/*
 * Computes the cluster-wide ID of a load-balanced port. The ID does not depend on the router's
 * name, because a rename reaches the nodes at different times.
 */
static uint32_t compute_lb_port_id(const struct world_router *router,
                                   const struct settings_lb_port *settings)
{
    return (uint32_t)(settings->family == AF_INET6 ? 6 : 4) << 24 |
           (uint32_t)world_sync_group_router_id(router) << 16 | settings->port;
}

static struct world_lb_port *find_lb_port(struct world *world, uint32_t id)
{
    for (size_t i = 0; i < world->lb_port_count; i++)
        if (world->lb_ports[i].id == id)
            return &world->lb_ports[i];
    return NULL;
}

static struct world_lb_node *find_node(struct world_lb_port *lb_port, uint32_t id)
{
    for (size_t i = 0; lb_port && i < lb_port->node_count; i++)
        if (lb_port->nodes[i].id == id)
            return &lb_port->nodes[i];
    return NULL;
}

/*
 * Builds the state of a load-balanced port, keeping any previous state. At startup a port waits for
 * the other nodes' reports, so as not to disturb existing kernel rules. A port added by a reload
 * has no rules yet and does not wait.
 */
static void build_lb_port(struct core *core, const struct settings_lb_port *settings,
                          struct world_lb_port *lb_port, struct monotime now)
{
    struct world *world = &core->world;
    struct world_router *router = world_find_router(world, settings->router, settings->family);
    struct world_lb_port *previous_port =
        router ? find_lb_port(world, compute_lb_port_id(router, settings)) : NULL;

    *lb_port = previous_port
                   ? *previous_port
                   : (struct world_lb_port){.created_at = now,
                                            .startup_completed_at.ns =
                                                core->has_ever_sent_lb_state ? now.ns : 0};
    lb_port->id = router ? compute_lb_port_id(router, settings) : 0;
    lb_port->settings = *settings;
    lb_port->router = router;
    /* A reload gives all nodes a new chance, because the operator may have removed the cause. */
    memset(&lb_port->outliers, 0, sizeof(lb_port->outliers));
    lb_port->suspension = (struct lb_suspension){.cause = LB_SUSPENSION_NONE};
    lb_port->registry = world_find_registry(world, settings->registry);
    lb_port->node_count = world->node_count;
    for (size_t i = 0; i < world->node_count; i++) {
        const uint32_t id = peer_status_hash_name(world->nodes[i]->settings.name);
        const struct world_lb_node *previous_node = find_node(previous_port, id);

        lb_port->nodes[i] = previous_node
                                ? *previous_node
                                : (struct world_lb_node){.id = id, .state_entered_at = now};
        lb_port->nodes[i].node = world->nodes[i];
    }
}

/*
 * A witness does not take part in load balancing. Neither does a node without a cluster key,
 * because it has no heartbeats.
 */
void lb_ports_apply_settings(struct core *core, struct monotime now)
{
    struct world *world = &core->world;
    const struct settings *settings = world->settings;
    const bool can_load_balance =
        settings_may_local_node_serve(settings) && core->heartbeat_key_count > 0;
    struct world_lb_port lb_ports[SETTINGS_LB_PORTS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < settings->lb_port_count && can_load_balance; i++) {
        build_lb_port(core, &settings->lb_ports[i], &lb_ports[count], now);
        count += lb_ports[count].router != NULL;
    }
    core->is_sent_lb_state_current &= count == world->lb_port_count;
    for (size_t i = 0; i < count; i++)
        world->lb_ports[i] = lb_ports[i];
    world->lb_port_count = count;
}

/* Reports from regha-net and regha-vrrp. */

void lb_ports_handle_kernel_status(struct core *core, const struct net_lb_status *status,
                                   struct monotime now)
{
    struct world_lb_port *lb_port = find_lb_port(&core->world, status->id);

    if (!lb_port || lb_port->suspension.cause != LB_SUSPENSION_NONE)
        return;
    const struct net_lb_counters *previous_counters = &lb_port->status.counters;
    const uint64_t total_bytes = status->counters.sent_bytes + status->counters.received_bytes;
    const uint64_t previous_bytes =
        previous_counters->sent_bytes + previous_counters->received_bytes;
    if (lb_port->status_received_at.ns != 0 &&
        total_bytes >= previous_bytes + LB_BULK_THRESHOLD_BYTES_PER_S)
        lb_port->last_bulk_transfer_at = now;
    if (status->unacked_connections > 0 ||
        total_bytes - previous_bytes >= LB_BUSY_THRESHOLD_BYTES_PER_S)
        lb_drain_record_traffic(
            &lb_port->drain_state,
            status->counters.received_bytes -
                MIN(previous_counters->received_bytes, status->counters.received_bytes),
            now);
    core->needs_reconcile |= status->state != lb_port->status.state ||
                             !address_is_same(&status->address, &lb_port->status.address);
    lb_port->status = *status;
    lb_port->status_received_at = now;
    core->needs_reconcile |= lb_port->is_delivering_responses;
}

void lb_ports_handle_measurements(struct core *core, const struct net_lb_measurements *measurements,
                                  struct monotime now)
{
    struct world_lb_port *lb_port = find_lb_port(&core->world, measurements->id);

    if (lb_port)
        lb_outliers_handle_measurements(core, lb_port, measurements, now);
}

void lb_ports_handle_admission_status(struct core *core,
                                      const struct net_lb_admission_status *status,
                                      struct monotime now)
{
    for (size_t i = 0; i < core->world.lb_port_count; i++) {
        struct world_lb_port *lb_port = &core->world.lb_ports[i];

        if (lb_port->last_desired_state.download_mib == 0)
            continue;
        lb_admission_record(&lb_port->admission, status, now);
        core->needs_reconcile |=
            lb_admission_get_state(&lb_port->admission, now) != LB_ADMISSION_OPEN;
    }
}

void lb_ports_handle_test_loss(struct core *core, const struct vrrp_lb_test_loss *loss)
{
    struct world_lb_port *lb_port = find_lb_port(&core->world, loss->id);

    if (lb_port)
        lb_port->test_loss_percent = loss->percent;
}

/*
 * Records whether regha-vrrp's test packets reached each node. A node that has not been tested
 * keeps its previous result, because a restarted regha-vrrp needs time to repeat the tests.
 */
void lb_ports_handle_forwarding_test_results(struct core *core, const struct vrrp_lb_state *state)
{
    struct world_lb_port *lb_port = find_lb_port(&core->world, state->id);

    if (!lb_port)
        return;
    lb_port->reset_connection_count = state->reset_connection_count;
    for (size_t i = 0; i < state->node_count; i++) {
        struct world_lb_node *node = find_node(lb_port, state->nodes[i].id);

        if (!node || state->nodes[i].ring_path_state == VRRP_LB_PATH_UNTESTED)
            continue;
        core->needs_reconcile |= node->ring_path_state != state->nodes[i].ring_path_state;
        node->ring_path_state = state->nodes[i].ring_path_state;
    }
}

/* Draining this node's connections. */

/*
 * A registry exits when it has written its last response, of which the kernel may still hold
 * megabytes. A shutdown must wait for those too.
 */
static bool may_have_undelivered_responses(struct world_lb_port *lb_port, struct monotime now)
{
    const struct world_registry *registry = lb_port->registry;

    if (!registry)
        return false;
    if (registry->has_launcher_status &&
        (registry->status.pid != 0 || registry->status.draining_pid != 0))
        lb_port->registry_exited_at = (struct monotime){0};
    else if (lb_port->registry_exited_at.ns == 0)
        lb_port->registry_exited_at = now;
    if (lb_port->registry_exited_at.ns == 0)
        return true;
    const int64_t elapsed_ns = monotime_since(lb_port->registry_exited_at, now);
    if (lb_port->status.unacked_connections > 0)
        return elapsed_ns < registry->settings.params.drain_timeout_ns;
    /* After recent traffic, only a status from after the exit shows that nothing is queued. */
    return lb_port->status_received_at.ns <= lb_port->registry_exited_at.ns &&
           monotime_since(lb_port->drain_state.last_traffic_at, now) < LB_DRAIN_IDLE_TIMEOUT_NS;
}

void lb_ports_update_drain_state(struct core *core, struct monotime now)
{
    struct world *world = &core->world;

    for (size_t i = 0; i < world->lb_port_count; i++) {
        struct world_lb_port *lb_port = &world->lb_ports[i];

        if (world->overrides.mode == OPERATOR_MODE_READY) {
            lb_port->drain_state.started_at = (struct monotime){0};
        } else if (lb_port->drain_state.started_at.ns == 0) {
            lb_port->drain_state.started_at = now;
            lb_port->is_finishing_connections = lb_port->is_delivering_responses = true;
        }
        lb_port->drain_state.timeout_ns = world->settings->policy.lb_drain_timeout_ns;
        lb_port->is_finishing_connections &=
            lb_port->status.state <= NET_LB_RULES_INSTALLED && !world->is_override_forced &&
            !monotime_is_deadline_reached(lb_drain_deadline(&lb_port->drain_state), now);
        lb_port->is_delivering_responses &= lb_port->drain_state.started_at.ns != 0 &&
                                            lb_port->status.state <= NET_LB_RULES_INSTALLED &&
                                            !world->is_override_forced &&
                                            may_have_undelivered_responses(lb_port, now);
        if (lb_port->is_delivering_responses)
            core_schedule_evaluation(core, monotime_add(now, NS_PER_S));
        if (lb_port->is_finishing_connections)
            core_schedule_evaluation(core, lb_drain_deadline(&lb_port->drain_state));
    }
}

/* Sending the desired state of the load-balanced ports. */

static uint16_t find_smaller_peer_mtu(const struct world_lb_port *lb_port, size_t self_index)
{
    const uint16_t own_mtu = lb_port->nodes[self_index].mtu;
    uint16_t smallest_mtu = own_mtu;

    for (size_t i = 0; i < lb_port->node_count; i++)
        if (lb_port->nodes[i].mtu != 0 && lb_port->nodes[i].mtu < smallest_mtu)
            smallest_mtu = lb_port->nodes[i].mtu;
    return smallest_mtu < own_mtu ? smallest_mtu : 0;
}

static void build_node_desired_state(const struct world_lb_node *node,
                                     struct lb_outlier_verdict verdict,
                                     struct net_lb_node *desired_node)
{
    /* An ejected node still serves its local clients, and is ready when its trial begins. */
    const bool is_ejected_self = node->node->is_local && node->state == LB_NODE_STANDBY &&
                                 lb_outlier_is_ejected(verdict) && node->port_status.is_serving &&
                                 !node->port_status.is_fallback_only &&
                                 node->node->settings.lb_weight > 0;

    if (!node->node->is_local)
        desired_node->address = node->port_status.address;
    desired_node->id = node->id;
    desired_node->weight = (uint8_t)node->node->settings.lb_weight;
    desired_node->is_in_forwarding_ring = lb_is_forwarding_target(node->state);
    desired_node->accepts_new_connections =
        node->state == LB_NODE_TAKING_CONNECTIONS || is_ejected_self;
    desired_node->is_ejected = is_ejected_self;
    desired_node->is_on_trial = verdict.is_on_trial;
}

/* Returns the node's address in regha.conf that is on the virtual router's interface. */
static struct address find_configured_address(const struct settings_node *node,
                                              const struct vrrp_params *params)
{
    for (size_t i = 0; i < node->address_info_count; i++) {
        const struct settings_node_address_info *info = &node->address_infos[i];

        if (info->address.family == params->family && !address_is_link_local(&info->address) &&
            strcmp(info->interface, params->interface) == 0)
            return info->address;
    }
    return (struct address){0};
}

/* The desired state of a suspended port is all zero, which regha-net and regha-vrrp skip. */
static void build_lb_port_desired_state(const struct world_lb_port *lb_port,
                                        struct net_lb_desired_state *desired_state)
{
    const struct vrrp_params *params = &lb_port->router->settings.params;

    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(desired_state, 0, sizeof(*desired_state));
    if (lb_port->suspension.cause != LB_SUSPENSION_NONE)
        return;
    desired_state->id = lb_port->id;
    memcpy(desired_state->interface, params->interface, sizeof(desired_state->interface));
    desired_state->port = lb_port->settings.port;
    for (size_t i = 0; i < params->address_count; i++)
        if (!address_is_link_local(&params->addresses[i]))
            desired_state->addresses[desired_state->address_count++] = params->addresses[i];
    desired_state->is_node_list_incomplete = lb_port->startup_completed_at.ns == 0;
    desired_state->failover_count = lb_port->failover_count;
    desired_state->is_draining =
        lb_port->is_finishing_connections || lb_port->is_delivering_responses;
    desired_state->node_count = (uint8_t)lb_port->node_count;
    for (size_t i = 0; i < lb_port->node_count; i++) {
        if (lb_port->nodes[i].node->is_local)
            desired_state->self_index = (uint8_t)i;
        build_node_desired_state(&lb_port->nodes[i], lb_port->outliers.nodes[i].verdict,
                                 &desired_state->nodes[i]);
    }
    desired_state->smaller_peer_mtu = find_smaller_peer_mtu(lb_port, desired_state->self_index);
    desired_state->has_control_group =
        lb_port->outliers.has_control_group && lb_port->router->status.state == VRRP_ACTIVE;
    desired_state->wants_measurements = true;
    if (lb_port->registry) {
        const struct settings_registry *registry = &lb_port->registry->settings;

        desired_state->download_mib = (uint32_t)registry->store.download_mib;
        desired_state->queues_uploads = registry->queues_uploads;
    }
    desired_state->configured_address =
        find_configured_address(&lb_port->nodes[desired_state->self_index].node->settings, params);
}

/*
 * Sends the desired state of all load-balanced ports to one process. A disconnected process is
 * skipped and gets the state when it reconnects.
 */
static void send_lb_port_desired_states(struct core *core, enum world_process_kind kind)
{
    static const struct net_lb_desired_state empty_desired_state;
    struct channel_client *client = core->ipc_clients[kind];
    const struct world *world = &core->world;

    if (!world->processes[kind].is_connected)
        return;
    for (size_t i = 0; i < world->lb_port_count || i == 0; i++)
        if (channel_client_send_desired_state(client, &net_message_lb_desired_state,
                                              world->lb_port_count > 0
                                                  ? &world->lb_ports[i].last_desired_state
                                                  : &empty_desired_state) < 0)
            return;
    (void)channel_client_commit_desired_states(client, true);
}

/*
 * Whether the listen ports of all load-balanced registries are known. A port comes from the
 * registry's local configuration, which regha-launcher reads, or from its replicated configuration
 * bundle.
 */
static bool are_all_listen_ports_known(const struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count && !core->has_ever_sent_lb_state; i++) {
        const struct world_registry *registry = core->world.registries[i];

        if (registry->settings.mode == RUN_MODE_ACTIVE_ACTIVE &&
            !registry->settings.is_config_parsed &&
            (!world_has_bad_registry_config(registry) ||
             monotime_since(core->world.started_at, now) <
                 registry->settings.bundle_quorum_wait_ns + REGISTRY_CONFIG_APPLY_DELAY_NS))
            return false;
    }
    return true;
}

static void schedule_port_timeouts(struct core *core, const struct world_lb_port *lb_port,
                                   struct monotime now)
{
    if (lb_port->startup_completed_at.ns == 0)
        core_schedule_evaluation(
            core, monotime_add(now, core->world.settings->cluster.heartbeat_interval_ns));
    if (lb_port->suspension.cause != LB_SUSPENSION_NONE)
        core_schedule_evaluation(core, lb_port->suspension.ends_at);
    for (size_t i = 0; i < lb_port->node_count; i++)
        if (!monotime_is_deadline_reached(lb_port->nodes[i].flap_damping.held_until, now))
            core_schedule_evaluation(core, lb_port->nodes[i].flap_damping.held_until);
}

void lb_ports_reconcile(struct core *core, struct monotime now)
{
    struct net_lb_desired_state desired_state;

    for (size_t i = 0; i < core->world.lb_port_count; i++) {
        struct world_lb_port *lb_port = &core->world.lb_ports[i];

        lb_outliers_update(core, lb_port, now);
        evaluate_lb_port_nodes(&core->world, lb_port, now);
        schedule_port_timeouts(core, lb_port, now);
        build_lb_port_desired_state(lb_port, &desired_state);
        core->is_sent_lb_state_current &=
            memcmp(&desired_state, &lb_port->last_desired_state, sizeof(desired_state)) == 0;
        memcpy(&lb_port->last_desired_state, &desired_state, sizeof(desired_state));
    }
    if (core->is_sent_lb_state_current || !are_all_listen_ports_known(core, now))
        return;
    send_lb_port_desired_states(core, WORLD_PROCESS_NET);
    send_lb_port_desired_states(core, WORLD_PROCESS_VRRP);
    core->is_sent_lb_state_current = core->has_ever_sent_lb_state = true;
}

const struct world_lb_port *lb_ports_find_draining_port(const struct world *world,
                                                        const struct world_registry *registry)
{
    for (size_t i = 0; i < world->lb_port_count; i++)
        if (world->lb_ports[i].is_finishing_connections &&
            (!registry || world->lb_ports[i].registry == registry))
            return &world->lb_ports[i];
    return NULL;
}

bool lb_ports_have_recent_traffic(const struct world *world, const struct world_registry *registry,
                                  struct monotime now)
{
    for (size_t i = 0; i < world->lb_port_count; i++)
        if (world->lb_ports[i].registry == registry &&
            monotime_since(world->lb_ports[i].drain_state.last_traffic_at, now) <
                LB_DRAIN_IDLE_TIMEOUT_NS)
            return true;
    return false;
}

const struct world_lb_port *lb_ports_find_delivering_port(const struct world *world)
{
    for (size_t i = 0; i < world->lb_port_count; i++)
        if (world->lb_ports[i].is_delivering_responses)
            return &world->lb_ports[i];
    return NULL;
}

bool lb_ports_keep_connections_on_handover(const struct world *world,
                                           const struct world_registry *registry, int node)
{
    bool has_lb_port = false;

    for (size_t i = 0; i < world->lb_port_count && node >= 0; i++) {
        const struct world_lb_port *lb_port = &world->lb_ports[i];

        if (lb_port->registry != registry)
            continue;
        if (lb_port->status.state != NET_LB_RULES_INSTALLED ||
            !lb_is_forwarding_target(lb_port->nodes[node].state))
            return false;
        has_lb_port = true;
    }
    return has_lb_port;
}
