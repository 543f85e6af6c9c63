/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/minio.h"

#include "supervisord/settings/minio_server.h"
#include "supervisord/world/own_server.h"

static bool does_peer_report(const struct health_report *report, const struct world_node *node,
                             enum health_fault fault)
{
    const struct peer_status_health *health = &node->status.health;

    if (node->is_local || !world_node_has_recent_status(node, report->now))
        return false;
    for (size_t i = 0; i < health->issue_count; i++)
        if (health->issues[i].fault == fault)
            return true;
    return false;
}

static void check_for_cut_off(struct health_report *report)
{
    const struct probe_state *probe = world_own_server_find_cut_off(report->world);

    if (!probe)
        return;
    health_report_set_current_object(report, "probe", probe->params.name);
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_SERVER_CUT_OFF,
                            "the storage server on this node is cut off from the other servers, "
                            "and has lost its quorum: probe \"%s\": %s",
                            probe->params.name,
                            probe->outcome == PROBE_OUTCOME_FAILURE ? probe->text : "no answer");
}

static void report_offline_drive_of_peer(struct health_report *report)
{
    const struct world *world = report->world;

    /* The node with the drive raises the alert. If several nodes have lost one, none knows that. */
    for (size_t i = 0; i < world->node_count; i++)
        if (does_peer_report(report, world->nodes[i], HEALTH_FAULT_STORE_DISK_FAILING))
            health_report_set_peer_object(report, "breaker", "");
    report->fault = HEALTH_FAULT_STORE_DEGRADED;
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_DRIVE_OFFLINE,
                            "the storage has an offline drive, and would lose its write quorum "
                            "without one more node");
}

void health_minio_report_issues(struct health_report *report)
{
    const enum world_offline_drive offline_drive = report->world->own_server.offline_drive;

    check_for_cut_off(report);
    health_report_set_current_object(report, "breaker", "");
    if (report->world->own_server.lacks_dirsync)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_MINIO_NOT_DURABLE,
                                MINIO_SERVER_DIRSYNC_PROBLEM);
    if (offline_drive == WORLD_OFFLINE_DRIVE_HERE)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_DRIVE_OFFLINE,
                                "a drive of the storage server on this node is offline, so the "
                                "storage would lose its write quorum without any other node");
    else if (offline_drive == WORLD_OFFLINE_DRIVE_ELSEWHERE)
        report_offline_drive_of_peer(report);
}

bool health_minio_is_peer_beyond_cut(const struct health_report *report,
                                     const struct breaker_view_peer *peer)
{
    const struct world_node *node = world_find_node(report->world, peer->node_name);
    const struct probe_state *probe = world_own_server_find_cut_off(report->world);

    return node && ((probe && world_own_server_has_peer_quorum(node, probe, report->now)) ||
                    does_peer_report(report, node, HEALTH_FAULT_STORE_SERVER_CUT_OFF));
}
