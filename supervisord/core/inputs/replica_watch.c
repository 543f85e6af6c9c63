/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/replica_watch.h"

#include <errno.h>
#include <fcntl.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/world/redundancy.h"
#include "supervisord/world/spare_nodes.h"

#define TRIGGER_INTERVAL_NS (3 * NS_PER_S)

static void read_report(struct world_replica *replica, struct monotime now)
{
    struct garage_monitor_report *report = &replica->report;

    (void)garage_monitor_load_report(report);
    if (!garage_monitor_is_recent(report->written_at, now)) {
        (void)err_set(&report->catch_up_problem, ESRCH, "regha-monitor is not running");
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
    replica->reaction = replica_choose_reaction(report->disk, report->is_server_stopped,
                                                garage_monitor_is_recent(report->written_at, now) &&
                                                    can_spare_server(world));
}

void replica_watch_poll(struct world *world, struct monotime now)
{
    struct world_replica *replica = &world->replica;
    struct garage_monitor_request *request = &replica->request;

    if (world->garage.node_count == 0) {
        *replica = (struct world_replica){.copies = REPLICA_COPIES_UNKNOWN};
        return;
    }
    if (request->written_at.ns == 0)
        (void)garage_monitor_load_request(request);
    read_report(replica, now);
    const bool is_untested =
        replica->report.disk == REPLICA_DISK_UNTESTED && world->garage.server.pid > 0;
    replica->untested_s = is_untested ? replica->untested_s + 1 : 0;

    request->is_managed = world->settings->registries[0].store.managed_directory[0] != '\0';
    replica->copies = REPLICA_COPIES_UNKNOWN;
    replica->is_disrupted = false;
    replica->reaction = REPLICA_REACTION_NONE;
    if (request->is_managed)
        evaluate_managed_server(world, now);
    request->may_stop_server = replica->reaction == REPLICA_REACTION_STOP_SERVER;
    request->is_gc_deleting = world->gc_removal_name_hash != 0;
    request->written_at = now;
    if (garage_monitor_save_request(request) == 0)
        start_monitor_if_silent(replica, now);
}
