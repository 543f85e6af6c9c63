/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/replica.h"

#include <inttypes.h>

#include "supervisord/settings/managed_store.h"

#define UNTESTED_GRACE_S       30
#define FAILED_STEPS_TO_REPORT 3
/* Garage replaces a corrupt block by itself, but the disk deserves attention. */
#define CORRUPTION_REPORT_NS (60 * NS_PER_MINUTE)
/* About 100,000 images, the largest store that was measured. */
#define OBJECTS_MAX 2500000U

static const char *describe_reaction(const struct world_replica *replica)
{
    if (replica->reaction == REPLICA_REACTION_REFUSE_PUSHES)
        return "pushes are refused, because Garage cannot be stopped now";
    return replica->report.is_server_stopped ? "Garage is stopped" : "gc deletes nothing";
}

static void check_disk(const struct health_report *report, const struct world_replica *replica)
{
    const char *problem = replica->report.disk_problem.text;

    if (replica->report.disk == REPLICA_DISK_FAILED)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_DISK_FAILED,
                                "the storage disk has failed (%s); %s", problem,
                                describe_reaction(replica));
    else if (replica->report.is_disk_exhausted)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_DISK_EXHAUSTED,
            "the storage disk is too full even for gc (%s); free other space%s", problem,
            replica->request.is_managed ? ", or delete " MANAGED_STORE_BALLAST " if it is there"
                                        : "");
    else if (replica->report.disk == REPLICA_DISK_SUSPECT)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_DISK_SUSPECT,
                                "the storage disk may be failing (%s)", problem);
    else if (replica->untested_s > UNTESTED_GRACE_S && replica->is_test_overdue)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_DISK_UNTESTED,
                                "the storage disk is untested (%s); gc deletes nothing", problem);
    else if (replica->untested_s > UNTESTED_GRACE_S)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_STORAGE_DISK_UNTESTED,
                                "a failure of the storage disk would go unnoticed (%s)", problem);
}

static void check_copies(const struct health_report *report, const struct world_replica *replica)
{
    const char *problem = replica->report.catch_up_problem.text;

    if (replica->copies == REPLICA_COPIES_MISSING_BLOCKS)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_BLOCKS_MISSING,
                                "the storage server cannot fetch %" PRIu32 " of the images' blocks",
                                replica->report.progress.missing_block_count);
    else if (replica->is_disrupted)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_CATCHING_UP,
                                "the storage server must catch up once all servers work");
    else if (problem[0] != '\0')
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_CATCHING_UP,
                                "the storage server cannot catch up yet: %s", problem);
    else if (replica->report.progress.scan == REPLICA_SCAN_NEEDED &&
             replica->request.is_space_critical &&
             replica->copies == REPLICA_COPIES_FETCHING_BLOCKS)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_CATCHING_UP,
            "the storage server will check all blocks once its disk has more free space");
    else if (replica->copies == REPLICA_COPIES_FETCHING_BLOCKS &&
             replica->report.progress.scan != REPLICA_SCAN_NONE)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_CATCHING_UP,
            "the storage server is checking all blocks, because it may have lost some: %u %% done",
            replica->report.scan_percent);
    else
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_CATCHING_UP,
                                "the storage server is catching up on %s that it may have missed",
                                replica->copies == REPLICA_COPIES_SYNCING_METADATA ? "metadata"
                                                                                   : "blocks");
}

void health_replica_report_disk_issues(struct health_report *report)
{
    const struct world_replica *replica = &report->world->replica;
    const struct monotime found_at = replica->report.corruption_found_at;

    health_report_set_current_object(report, "garage", "disk");
    check_disk(report, replica);
    if (replica->is_stale && !replica->report.is_disk_exhausted)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_SERVER_STALE,
            "the storage server may have missed deletions, so pushes are refused until it has caught up");
    if (found_at.ns != 0 && monotime_since(found_at, report->now) < CORRUPTION_REPORT_NS)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_BLOCKS_CORRUPT,
                                "the storage server has found corrupt blocks on its disk (%" PRIu32
                                " since it started)",
                                replica->report.corrupt_block_count);
}

void health_replica_report_copy_issues(struct health_report *report)
{
    const struct world_replica *replica = &report->world->replica;

    if (replica->copies == REPLICA_COPIES_COMPLETE &&
        replica->report.failed_step_count >= FAILED_STEPS_TO_REPORT) {
        health_report_set_current_object(report, "garage", "copies");
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_BLOCKS_UNCHECKED,
                                "missing or corrupt blocks would go unnoticed: %s",
                                replica->report.catch_up_problem.text);
    }
    if (replica->copies <= REPLICA_COPIES_COMPLETE)
        return;
    /* The unavailable server raises its own alert. */
    if (replica->is_disrupted)
        health_report_set_peer_object(report, "garage", "copies");
    else
        health_report_set_current_object(report, "garage", "copies");
    check_copies(report, replica);
}

void health_replica_report_server_issues(struct health_report *report)
{
    const struct world_replica *replica = &report->world->replica;
    const struct garage_watch *garage = &report->world->garage;
    const bool has_settings = garage->has_server && garage->server.error.text[0] == '\0';

    if (!replica->request.is_managed)
        return;
    health_report_set_current_object(report, "garage", "server");
    if (replica->report.untested_version[0] != '\0')
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_GARAGE_VERSION_UNTESTED,
                                "regha was tested with Garage " MANAGED_STORE_TESTED_VERSIONS
                                ", but the server is Garage %s",
                                replica->report.untested_version);
    if (replica->report.object_count > 0 && !replica->report.is_patched)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_GARAGE_UNPATCHED,
                                "a cancelled push can destroy a manifest, because Garage lacks "
                                "the patches of " MANAGED_STORE_SAFE_VERSION);
    if (replica->report.object_count > OBJECTS_MAX)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_GARAGE_OUTGROWN,
                                "Garage holds more than the recommended %u objects", OBJECTS_MAX);
    if (has_settings && garage->server.toml.rpc_timeout_ms == 0)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_GARAGE_SETTINGS_OUTDATED,
            "garage.toml lacks the recommended block_size = \"1MiB\" and rpc_timeout_msec = 60000");
}
