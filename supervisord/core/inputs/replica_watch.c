/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/replica_watch.h"

#include <errno.h>
#include <fcntl.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/policy/storage_policy.h"
#include "supervisord/world/redundancy.h"
#include "supervisord/world/spare_nodes.h"

#define TRIGGER_INTERVAL_NS (3 * NS_PER_S)
/* Each heartbeat gives a slightly different time for the same wait. */
#define WAIT_JITTER_NS NS_PER_S
/* After this time, the status of one other node is enough for a starting reghad. */
#define PEER_DISCOVERY_NS (5 * NS_PER_S)

static void read_report(struct world_replica *replica, struct monotime now)
{
    struct garage_monitor_report *report = &replica->report;

    (void)garage_monitor_load_report(report);
    if (!garage_monitor_is_recent(report->written_at, now)) {
        (void)err_set(&report->catch_up_problem, ESRCH, "regha-monitor is not running");
        report->is_server_stopped = false;
        if (report->disk < REPLICA_DISK_SUSPECT) {
            report->disk = REPLICA_DISK_UNTESTED;
            report->disk_problem = report->catch_up_problem;
        }
    }
}

static void start_monitor_if_silent(struct world_replica *replica, struct monotime now)
{
    if (monotime_since(replica->report.written_at, now) < TRIGGER_INTERVAL_NS ||
        !monotime_is_deadline_reached(replica->next_trigger_at, now))
        return;
    const int fd = open(PROCESS_MONITOR_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);
    cleanup_close(&fd);
    replica->next_trigger_at = monotime_add(now, TRIGGER_INTERVAL_NS);
}

/*
 * Another server's fault counts too: that server may have acknowledged a write without sending it
 * here. A slow reply does not count, because a catch-up would add to the load.
 */
static bool may_miss_writes(const struct world *world)
{
    for (size_t i = 0; i < world->breakers.peer_count; i++) {
        const struct breaker_view_peer *peer = &world->breakers.peers[i];

        if (peer->verdict.state == BREAKER_OPEN || peer->is_refusing_connections)
            return true;
    }
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);
        const bool is_down = probe->outcome == PROBE_OUTCOME_FAILURE &&
                             (probe->reason == PROBE_REASON_CONNECTION_REFUSED ||
                              probe->reason == PROBE_REASON_BAD_STATUS);

        if (probe->params.type == PROBE_TYPE_GARAGE &&
            (is_down || probe->has_offline_storage_nodes))
            return true;
    }
    /* The first request for an inspection follows the end of the server's process. */
    return world->replica.report.disk >= REPLICA_DISK_SUSPECT ||
           world->garage.inspection.request_count == 1;
}

/*
 * Garage has one connection per direction. A returning server reaches the others at once, but they
 * send it nothing until they have reconnected too.
 */
static bool is_peer_disrupted(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local && world_node_has_recent_status(node, now) &&
            node->status.replica.is_disrupted)
            return true;
    }
    return false;
}

static bool can_spare_server(const struct world *world)
{
    struct err ignored_err;

    return !operator_is_paused(&world->overrides, world->wall_ns) &&
           world_spare_nodes_check(world, false).kind == STORAGE_MAINTENANCE_ALLOWED &&
           world_redundancy_check_peer_replicas(world, WORLD_REPLICA_NEEDS_DISK, &ignored_err) == 0;
}

static void react_to_failed_disk(struct world *world, struct monotime now)
{
    struct world_replica *replica = &world->replica;
    const struct garage_monitor_report *report = &replica->report;
    const bool has_failed = report->disk == REPLICA_DISK_FAILED;
    const bool can_stop =
        garage_monitor_is_recent(report->written_at, now) && can_spare_server(world);

    replica->unstopped_s = has_failed && !report->is_server_stopped ? replica->unstopped_s + 1 : 0;
    replica->reaction = replica_choose_reaction(report->disk, report->is_server_stopped, can_stop,
                                                replica->unstopped_s);
    /* The attempts continue while pushes are refused. */
    replica->request.may_stop_server = has_failed && (can_stop || report->is_server_stopped);
}

/* Requests the catch-up that world_redundancy_check_catch_ups() needs on a waiting node. */
static void request_catch_up_for_waits(struct world *world)
{
    struct monotime *check_after = &world->replica.request.check_after;

    /* Frequent waits must not keep postponing a catch-up that has not begun. */
    if (world->replica.report.progress.has_metadata_of.ns <= check_after->ns)
        return;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const int64_t age_ns = node->status.replica.wait_age_ms * NS_PER_MS;
        const struct monotime needed =
            monotime_add(node->status_received_at, PEER_STATUS_DELAY_MAX_NS - age_ns);

        if (age_ns > 0 && needed.ns > check_after->ns)
            *check_after = monotime_add(needed, WAIT_JITTER_NS);
    }
}

/* A node's last status counts even if it is old, because the node has flushed that number. */
static struct garage_monitor_peers collect_sequences(const struct world *world, struct monotime now)
{
    struct garage_monitor_peers peers = {.lowest_sequence = UINT32_MAX};
    bool has_any_status = false;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_local || node->settings.is_witness)
            continue;
        peers.lowest_sequence = MIN(peers.lowest_sequence, node->status.replica.sequence);
        peers.highest_sequence = MAX(peers.highest_sequence, node->status.replica.sequence);
        has_any_status |= node->status_received_at.ns != 0;
    }
    peers.is_known =
        peers.lowest_sequence > 0 ||
        (has_any_status && monotime_since(world->started_at, now) >= PEER_DISCOVERY_NS);
    return peers;
}

static bool does_any_node_accept_pushes(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *registry =
            peer_status_registry(&node->status, world->settings->registries[0].params.name);

        if (registry && world_node_has_recent_status(node, now) &&
            (registry->flags & PEER_STATUS_REGISTRY_READY) &&
            !(registry->flags & PEER_STATUS_REGISTRY_READONLY))
            return true;
    }
    return false;
}

static void evaluate_staleness(struct world *world, struct monotime now)
{
    struct world_replica *replica = &world->replica;
    struct garage_monitor_request *request = &replica->request;

    replica->is_stale =
        replica_is_stale(&replica->report.progress) && !replica->report.is_server_stopped;
    request->peers = collect_sequences(world, now);
    request->may_start_stale_server = replica->is_stale && !does_any_node_accept_pushes(world, now);
    if (replica->was_space_critical && world->gc_removal_name_hash != 0)
        request->unsafe_deletion_at = now;
    request->is_space_critical =
        world->registry_count > 0 && world->registries[0]->space.level == FREE_SPACE_CRITICAL;
    replica->was_space_critical = false;
}

/* Garage's health check also fails on a server that is cut off from the others. */
static bool has_own_fault(const struct world *world, struct monotime now)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe->params.type == PROBE_TYPE_GARAGE && probe->outcome == PROBE_OUTCOME_FAILURE)
            return true;
    }
    return world->replica.report.disk >= REPLICA_DISK_SUSPECT ||
           world->garage.inspection.request_count == 1 ||
           !garage_monitor_is_recent(world->replica.request.written_at, now);
}

static void evaluate_managed_server(struct world *world, struct monotime now)
{
    struct world_replica *replica = &world->replica;
    const struct garage_monitor_report *report = &replica->report;

    replica->is_disrupted = may_miss_writes(world);
    /* Anything may have happened while reghad was not running. */
    if (replica->is_disrupted || is_peer_disrupted(world, now) ||
        !garage_monitor_is_recent(replica->request.written_at, now))
        replica->request.disrupted_at = now;
    replica->copies = replica_evaluate_copies(&report->progress, replica->request.disrupted_at);
    evaluate_staleness(world, now);
    if (replica->copies == REPLICA_COPIES_COMPLETE)
        replica->has_stayed_in_service = true;
    else if (replica->copies == REPLICA_COPIES_MISSING_BLOCKS || has_own_fault(world, now))
        replica->has_stayed_in_service = false;
    react_to_failed_disk(world, now);
    request_catch_up_for_waits(world);
}

/* All servers must be up for the cleanup, so it needs no failover and runs beside the first. */
static bool may_clean_up_uploads(const struct world *world, struct monotime now)
{
    const struct world_node *first = NULL;
    struct err ignored_err;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->settings.is_witness)
            continue;
        if (!world_node_has_recent_status(node, now) || node->status.replica.is_stale ||
            node->status.replica.copies == REPLICA_COPIES_UNKNOWN)
            return false;
        if (!first)
            first = node;
    }
    return first && first->is_local && !operator_is_paused(&world->overrides, world->wall_ns) &&
           world_redundancy_check_replicas(world, WORLD_REPLICA_NEEDS_METADATA, &ignored_err) == 0;
}

static void request_upload_cleanup(struct world *world, struct monotime now)
{
    struct garage_monitor_request *request = &world->replica.request;
    struct upload_cleanup_registry registries[SETTINGS_REGISTRIES_MAX] = {0};
    const struct settings *settings = world->settings;

    request->cleanup.bucket_count = 0;
    if (!request->is_managed || request->is_layout_pending || !may_clean_up_uploads(world, now))
        return;
    for (size_t i = 0; i < settings->registry_count; i++) {
        if (!settings->registries[i].is_config_parsed)
            return; /* That registry may share a bucket. */
        registries[i] = settings->registries[i].store.uploads;
    }
    request->cleanup = upload_cleanup_select(registries, settings->registry_count);
}

/* The disks of an operator's own server may be out of reach for good, as in a container. */
static void evaluate_untested_disk(struct world_replica *replica, int32_t server_pid)
{
    const bool is_untested = replica->report.disk == REPLICA_DISK_UNTESTED;
    const bool was_tested = server_pid > 0 && server_pid == replica->tested_pid;

    replica->untested_s = is_untested && server_pid > 0 ? replica->untested_s + 1 : 0;
    replica->is_test_overdue = is_untested && (replica->request.is_managed || was_tested);
    if (replica->report.disk == REPLICA_DISK_WORKS)
        replica->tested_pid = server_pid;
}

void replica_watch_poll(struct world *world, struct monotime now)
{
    struct world_replica *replica = &world->replica;
    struct garage_monitor_request *request = &replica->request;

    if (world->garage.node_count == 0) {
        /* A witness can wait too. */
        *replica = (struct world_replica){.wait_started_at = replica->wait_started_at};
        return;
    }
    if (request->written_at.ns == 0)
        (void)garage_monitor_load_request(request);
    read_report(replica, now);
    request->is_managed = world->settings->registries[0].store.managed_directory[0] != '\0';
    request->may_stop_server = false;
    evaluate_untested_disk(replica, world->garage.server.pid);
    replica->copies = REPLICA_COPIES_UNKNOWN;
    replica->is_disrupted = false;
    replica->is_stale = false;
    replica->reaction = REPLICA_REACTION_NONE;
    if (request->is_managed)
        evaluate_managed_server(world, now);
    request->is_gc_deleting = world->gc_removal_name_hash != 0;
    request->is_layout_pending = world->pending_store_work[0] != '\0';
    request_upload_cleanup(world, now);
    request->written_at = now;
    if (garage_monitor_save_request(request) == 0)
        start_monitor_if_silent(replica, now);
}

static uint32_t get_age_ms(struct monotime at, struct monotime now)
{
    const int64_t age_ms = monotime_since(at, now) / NS_PER_MS;

    return at.ns == 0 || age_ms < 0 ? 0 : (uint32_t)MIN(age_ms, (int64_t)UINT32_MAX);
}

struct peer_status_replica replica_watch_get_status(const struct world_replica *replica,
                                                    struct monotime now)
{
    return (struct peer_status_replica){
        .disk = replica->report.disk,
        .copies = (uint8_t)replica->copies,
        .is_disrupted = replica->is_disrupted,
        .is_test_overdue = replica->is_test_overdue,
        .catch_up_age_ms = get_age_ms(replica->report.progress.has_blocks_of, now),
        .wait_age_ms = get_age_ms(replica->wait_started_at, now),
        .is_disk_exhausted = replica->report.is_disk_exhausted,
        .is_stale = replica->is_stale,
        .is_scanning = replica->report.progress.scan != REPLICA_SCAN_NONE,
        .scan_percent = replica->report.scan_percent,
        .scan_age_ms = get_age_ms(replica->report.scan_finished_at, now),
        .sequence = replica->report.sequence,
    };
}
