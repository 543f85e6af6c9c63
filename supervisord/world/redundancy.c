/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/redundancy.h"

#include <errno.h>

#include "supervisord/policy/run_policy.h"
#include "supervisord/policy/storage_policy.h"
#include "supervisord/world/sync_group.h"

static int check_node_reports(const struct world_node *node, struct monotime now, struct err *err)
{
    const char *name = node->settings.name;

    if (!node->is_reachable)
        return err_set(err, EBUSY, "node %s is unreachable", name);
    if (!world_node_has_recent_status(node, now))
        return err_set(err, EBUSY, "reghad on node %s reports no status", name);
    return 0;
}

static int check_node_is_in_service(const struct world_node *node, struct monotime now,
                                    struct err *err)
{
    const char *name = node->settings.name;

    if (check_node_reports(node, now, err) < 0)
        return -EBUSY;
    if (node->status.operator_mode != OPERATOR_MODE_READY)
        return err_set(err, EBUSY, "node %s is in mode %s; undo that with reghactl ready %s", name,
                       operator_mode_name((enum operator_mode)node->status.operator_mode), name);
    if (node->status.is_paused)
        return err_set(err, EBUSY, "node %s is paused; undo that with reghactl resume %s", name,
                       name);
    return 0;
}

static int check_node_serves(const struct world *world, const struct world_node *node,
                             struct err *err)
{
    const char *name = node->settings.name;

    if (node->status.health.storage == PEER_STATUS_STORAGE_DOWN)
        return err_set(err, EBUSY, "a storage probe fails on node %s", name);
    if (node->status.health.level == PEER_STATUS_HEALTH_DOWN)
        return err_set(err, EBUSY, "the health of node %s is down", name);
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_registry *settings = &world->registries[i]->settings;
        const struct peer_status_registry *registry =
            peer_status_registry(&node->status, settings->params.name);

        if (settings->mode == RUN_MODE_ACTIVE_ACTIVE && !settings->cache.is_auxiliary &&
            (!registry || !peer_status_is_registry_serving(registry)))
            return err_set(err, EBUSY, "registry \"%s\" is not ready on node %s",
                           settings->params.name, name);
    }
    for (size_t i = 0; i < world->router_count; i++) {
        const struct world_router *router = world->routers[i];

        if (!(node->status.routers[world_sync_group_router_id(router)].flags &
              PEER_STATUS_MAY_BECOME_ACTIVE))
            return err_set(err, EBUSY, "node %s cannot take over virtual router %s", name,
                           router->settings.params.name);
    }
    if (world->lb_port_count > 0 && node->status.lb_ports_not_ready)
        return err_set(err, EBUSY, "node %s has not joined the load balancing yet", name);
    return 0;
}

static int check_nodes(const struct world *world, struct monotime now, struct err *err)
{
    size_t serving_count = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        const int r = check_node_is_in_service(world->nodes[i], now, err);

        if (r < 0)
            return r;
    }
    for (size_t i = 0; i < world->node_count; i++) {
        if (world->nodes[i]->settings.is_witness)
            continue;
        const int r = check_node_serves(world, world->nodes[i], err);
        if (r < 0)
            return r;
        serving_count++;
    }
    return serving_count >= 2
               ? 0
               : err_set(err, EBUSY, "the cluster has no second node that can serve");
}

static int check_config_quorum(const struct world *world, struct err *err)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_bundle *bundle = &world->registries[i]->bundle;
        const size_t quorum = bundle->node_count / 2 + 1;

        if (bundle->reachable_count <= quorum)
            return err_set(err, EBUSY,
                           "the configuration quorum cannot spare a node: %zu nodes are "
                           "needed, and %zu of %zu are reachable",
                           quorum, bundle->reachable_count, bundle->node_count);
    }
    return 0;
}

static int check_replica(const char *node, struct peer_status_replica replica,
                         enum world_replica_need need, struct err *err)
{
    if (replica.is_disk_exhausted)
        return err_set(err, EAGAIN,
                       "the storage disk of %s is completely full; first free other space on it",
                       node);
    if (replica.disk >= REPLICA_DISK_SUSPECT)
        return err_set(err, EAGAIN, "the storage disk of %s %s", node,
                       replica.disk == REPLICA_DISK_FAILED ? "has failed" : "may be failing");
    if (need >= WORLD_REPLICA_NEEDS_METADATA && replica.copies == REPLICA_COPIES_SYNCING_METADATA)
        return err_set(err, EAGAIN, "the storage server of %s is still healing its metadata", node);
    if (need == WORLD_REPLICA_NEEDS_BLOCKS && replica.copies == REPLICA_COPIES_FETCHING_BLOCKS &&
        replica.is_scanning)
        return err_set(
            err, EAGAIN,
            "the storage server of %s is still healing its blocks: %u %% of all are checked", node,
            replica.scan_percent);
    if (need == WORLD_REPLICA_NEEDS_BLOCKS && replica.copies == REPLICA_COPIES_FETCHING_BLOCKS)
        return err_set(err, EAGAIN, "the storage server of %s is still healing its blocks", node);
    /* gc may go on, because its own deletions on a nearly full disk make a server stale. */
    if (need == WORLD_REPLICA_NEEDS_BLOCKS && replica.is_stale)
        return err_set(err, EAGAIN, "the storage server of %s may have missed deletions", node);
    if (need == WORLD_REPLICA_NEEDS_BLOCKS && replica.copies == REPLICA_COPIES_MISSING_BLOCKS)
        return err_set(err, EAGAIN, "the storage server of %s cannot fetch some blocks", node);
    return 0;
}

int world_redundancy_check_peer_replicas(const struct world *world, enum world_replica_need need,
                                         struct err *err)
{
    int r = 0;

    for (size_t i = 0; i < world->node_count && r == 0; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local)
            r = check_replica(node->settings.name, node->status.replica, need, err);
    }
    return r;
}

int world_redundancy_check_replicas(const struct world *world, enum world_replica_need need,
                                    struct err *err)
{
    const struct peer_status_replica local = {
        .disk = world->replica.report.disk,
        .copies = (uint8_t)world->replica.copies,
        .is_disk_exhausted = world->replica.report.is_disk_exhausted,
        .is_stale = world->replica.is_stale,
        .is_scanning = world->replica.report.progress.scan != REPLICA_SCAN_NONE,
        .scan_percent = world->replica.report.scan_percent,
    };
    int r = 0;

    /* A failed disk keeps all servers from catching up, so it is the better reason. */
    for (enum world_replica_need step = 0; step <= need && r == 0; step++) {
        r = check_replica("this node", local, step, err);
        if (r == 0)
            r = world_redundancy_check_peer_replicas(world, step, err);
    }
    return r;
}

static bool is_local_server_stopped(const struct world *world)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe->params.type == PROBE_TYPE_GARAGE && probe->outcome == PROBE_OUTCOME_FAILURE &&
            probe->reason == PROBE_REASON_CONNECTION_REFUSED)
            return true;
    }
    return world->replica.report.is_server_stopped;
}

int world_redundancy_check_maintenance(const struct world *world, struct err *err)
{
    /* A stopped server supplies no copies, and the others cannot catch up before its repair. */
    if (world->garage.node_count == 0 || is_local_server_stopped(world))
        return 0;
    return world_redundancy_check_peer_replicas(world, WORLD_REPLICA_NEEDS_BLOCKS, err);
}

static int check_storage(const struct world *world, struct monotime now, struct err *err)
{
    static const char *const reasons[PEER_STATUS_SPARE_COUNT] = {
        [PEER_STATUS_SPARE_NO_QUORUM] = "would lose its quorum without that node",
        [PEER_STATUS_SPARE_HEALING] = "is still healing",
        [PEER_STATUS_SPARE_NO_REPLY] =
            "does not report whether it keeps its quorum without that node",
    };
    bool is_pending = false;

    for (size_t i = 0; i < world->breakers.peer_count; i++) {
        const struct breaker_view_peer *peer = &world->breakers.peers[i];

        if (peer->verdict.state != BREAKER_CLOSED || world_has_storage_server_stopped(peer, now))
            return err_set(err, EBUSY, "storage server %s is not available", peer->label);
    }
    if (world_redundancy_check_replicas(world, WORLD_REPLICA_NEEDS_BLOCKS, err) < 0)
        return -EBUSY;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct peer_status_health *health = &world->nodes[i]->status.health;

        if (health->level != PEER_STATUS_HEALTH_UNKNOWN && reasons[health->spare])
            return err_set(err, EBUSY, "the storage on node %s %s", world->nodes[i]->settings.name,
                           reasons[health->spare]);
        is_pending |= health->level != PEER_STATUS_HEALTH_UNKNOWN &&
                      health->spare == PEER_STATUS_SPARE_UNKNOWN;
    }
    return is_pending ? err_set(err, EBUSY,
                                "the nodes are still checking whether the storage can lose a node")
                      : 0;
}

int world_redundancy_check(const struct world *world, struct monotime now, struct err *err)
{
    /* A failed disk also stops its node from serving, and is the better reason. */
    if (world_redundancy_check_replicas(world, WORLD_REPLICA_NEEDS_DISK, err) < 0)
        return -EBUSY;
    int r = check_nodes(world, now, err);
    if (r == 0)
        r = check_config_quorum(world, err);
    return r < 0 ? r : check_storage(world, now, err);
}

static bool has_managed_store(const struct settings *settings)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (settings->registries[i].store.managed_directory[0] != '\0')
            return true;
    return false;
}

static int check_managed_store(const struct world *world, struct monotime now, struct err *err)
{
    size_t server_count = 0;
    bool has_maintenance = false;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->settings.is_witness)
            continue;
        if (node->status.replica.copies == REPLICA_COPIES_UNKNOWN)
            return err_set(err, EBUSY, "the storage server of %s has not reported its copies",
                           node->settings.name);
        has_maintenance |= node->status.operator_mode == OPERATOR_MODE_MAINTENANCE;
        server_count++;
    }
    const int r = world_redundancy_check_replicas(world, WORLD_REPLICA_NEEDS_BLOCKS, err);
    /* With so few servers, or during maintenance, no wait lets the storage spare another server. */
    if (r < 0 || server_count < MANAGED_STORE_COPIES || has_maintenance)
        return r;
    return check_storage(world, now, err);
}

int world_redundancy_check_recovered(const struct world *world, struct monotime now,
                                     struct err *err)
{
    if (world_redundancy_check_replicas(world, WORLD_REPLICA_NEEDS_DISK, err) < 0)
        return -EBUSY;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const bool should_serve =
            !node->settings.is_witness && node->status.operator_mode == OPERATOR_MODE_READY;

        if (check_node_reports(node, now, err) < 0 ||
            (should_serve && check_node_serves(world, node, err) < 0))
            return -EBUSY;
    }
    return has_managed_store(world->settings) ? check_managed_store(world, now, err) : 0;
}

int world_redundancy_check_catch_ups(const struct world *world, struct monotime since,
                                     struct err *err)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const int64_t age_ns = node->status.replica.catch_up_age_ms * NS_PER_MS;
        const struct monotime earliest_start =
            monotime_add(node->status_received_at, -PEER_STATUS_DELAY_MAX_NS - age_ns);

        if (node->status.replica.copies == REPLICA_COPIES_UNKNOWN || age_ns == 0)
            continue;
        if (earliest_start.ns < since.ns)
            return err_set(err, EBUSY, "the storage server of %s has not checked its copies yet",
                           node->settings.name);
    }
    return 0;
}
