/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/console/health/registry.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/inputs/replica_watch.h"
#include "supervisord/world/redundancy.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/world_fixture.h"

static struct world_fixture fixture;
static struct world *const world = &fixture.world;
static struct garage_monitor_request request;
static struct garage_monitor_report report;
static struct err err;

REPLACE(garage_monitor_save_request);
int __wrap_garage_monitor_save_request(const struct garage_monitor_request *new_request)
{
    request = *new_request;
    return 0;
}

REPLACE(garage_monitor_load_request);
int __wrap_garage_monitor_load_request(struct garage_monitor_request *ret_request)
{
    *ret_request = request;
    return 0;
}

REPLACE(garage_monitor_load_report);
int __wrap_garage_monitor_load_report(struct garage_monitor_report *ret_report)
{
    *ret_report = report;
    ret_report->written_at = fixture.now;
    return 0;
}

static void poll_after(int64_t seconds)
{
    fixture.now = monotime_add(fixture.now, seconds * NS_PER_S);
    for (size_t i = 0; i < world->node_count; i++)
        world->nodes[i]->status_received_at = fixture.now;
    replica_watch_poll(world, fixture.now);
}

static int check_gc(void)
{
    return gc_precondition_check_replicas(world, &fixture.registries[0], fixture.now, &err);
}

/* A managed server that has caught up. */
static void begin(void)
{
    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    fixture.registries[0].settings.store = (struct settings_store){.kind = STORE_KIND_GARAGE,
                                                                   .is_on_nodes = true,
                                                                   .spare_node_count = 1,
                                                                   .managed_directory = "/srv"};
    fixture.settings.registries = &fixture.registries[0].settings;
    fixture.settings.registry_count = 1;
    world->breakers = (struct breaker_view){.peer_count = 0};
    fixture.registries[0].bundle.node_count = fixture.registries[0].bundle.reachable_count = 4;
    world->garage.node_count = world->node_count;
    request = (struct garage_monitor_request){.written_at = fixture.now};
    report = (struct garage_monitor_report){
        .disk = REPLICA_DISK_WORKS,
        .progress = {.has_metadata_of = fixture.now, .has_blocks_of = fixture.now}};
    poll_after(1);
    assert_int_equal(check_gc(), 0);
}

static void test_a_failed_server_stops_only_if_the_others_work(void **unused)
{
    (void)unused;
    begin();
    report.disk = REPLICA_DISK_SUSPECT;
    poll_after(1);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_NONE);
    assert_int_equal(check_gc(), -EAGAIN);
    report.disk = REPLICA_DISK_FAILED;
    poll_after(1);
    assert_true(request.may_stop_server);
    fixture.peers[0].status.replica.disk = REPLICA_DISK_SUSPECT;
    poll_after(1);
    assert_false(request.may_stop_server);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_REFUSE_PUSHES);
    report.is_server_stopped = true;
    poll_after(1);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_STOP_SERVER);
}

static void test_an_existing_garage_only_blocks_gc(void **unused)
{
    (void)unused;
    begin();
    fixture.registries[0].settings.store.managed_directory[0] = '\0';
    report.disk = REPLICA_DISK_FAILED;
    poll_after(1);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_NONE);
    assert_int_equal(check_gc(), -EAGAIN);
    assert_string_equal(err.text, "the storage disk of this node has failed");
}

static void test_gc_needs_the_metadata_and_redundancy_also_the_blocks(void **unused)
{
    (void)unused;
    begin();
    fixture.peers[0].status.replica.copies = REPLICA_COPIES_SYNCING_METADATA;
    assert_int_equal(check_gc(), -EAGAIN);
    fixture.peers[0].status.replica.copies = REPLICA_COPIES_FETCHING_BLOCKS;
    assert_int_equal(check_gc(), 0);
    assert_int_equal(world_redundancy_check(world, fixture.now, &err), -EBUSY);
    assert_non_null(strstr(err.text, "n1 is still healing"));
}

static void test_a_restart_of_reghad_needs_no_catch_up_but_a_long_stop_does(void **unused)
{
    (void)unused;
    begin();
    world->replica = (struct world_replica){.is_disrupted = false};
    poll_after(3);
    assert_int_equal(world->replica.copies, REPLICA_COPIES_COMPLETE);
    poll_after(60);
    assert_int_equal(world->replica.copies, REPLICA_COPIES_SYNCING_METADATA);
}

static void test_a_disruption_that_only_a_peer_finds_counts_but_is_not_echoed(void **unused)
{
    (void)unused;
    begin();
    fixture.peers[0].status.replica.is_disrupted = true;
    poll_after(1);
    assert_int_equal(world->replica.copies, REPLICA_COPIES_SYNCING_METADATA);
    assert_false(world->replica.is_disrupted);
}

static void test_only_the_server_that_was_away_shows_healing(void **unused)
{
    (void)unused;
    begin();
    fixture.peers[0].status.replica.is_disrupted = true;
    poll_after(1);
    assert_int_equal(health_registry_summarize_storage(world), PEER_STATUS_STORAGE_UP);
    poll_after(60);
    poll_after(1);
    assert_int_equal(health_registry_summarize_storage(world), PEER_STATUS_STORAGE_HEALING);
}

static void test_a_node_whose_server_is_stopped_may_be_repaired(void **unused)
{
    (void)unused;
    begin();
    fixture.peers[0].status.replica.copies = REPLICA_COPIES_SYNCING_METADATA;
    assert_int_equal(world_redundancy_check_maintenance(world, &err), -EAGAIN);
    report.is_server_stopped = true;
    poll_after(1);
    assert_int_equal(world_redundancy_check_maintenance(world, &err), 0);
}

static void test_pushes_are_refused_while_the_stop_fails(void **unused)
{
    (void)unused;
    begin();
    report.disk = REPLICA_DISK_FAILED;
    for (unsigned i = 0; i < REPLICA_STOP_TIMEOUT_S; i++)
        poll_after(1);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_STOP_SERVER);
    poll_after(1);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_REFUSE_PUSHES);
    assert_true(request.may_stop_server);
    report.is_server_stopped = true;
    poll_after(1);
    assert_int_equal(world->replica.reaction, REPLICA_REACTION_STOP_SERVER);
}

static void test_an_untested_disk_of_any_node_blocks_gc(void **unused)
{
    (void)unused;
    begin(); /* The peers report nothing, like those of an older release. */
    report.disk = REPLICA_DISK_UNTESTED;
    poll_after(1);
    assert_int_equal(check_gc(), -EAGAIN);
    fixture.peers[0].status.replica = replica_watch_get_status(&world->replica, fixture.now);
    report.disk = REPLICA_DISK_WORKS;
    poll_after(1);
    assert_int_equal(check_gc(), -EAGAIN);
    assert_string_equal(err.text, "the storage disk of n1 is untested");
}

static void test_an_existing_garage_needs_tests_only_after_one_has_passed(void **unused)
{
    (void)unused;
    begin();
    fixture.registries[0].settings.store.managed_directory[0] = '\0';
    world->garage.server.pid = 77;
    report.disk = REPLICA_DISK_UNTESTED;
    poll_after(1);
    assert_int_equal(check_gc(), 0);
    report.disk = REPLICA_DISK_WORKS;
    poll_after(1);
    report.disk = REPLICA_DISK_UNTESTED;
    poll_after(1);
    assert_int_equal(check_gc(), -EAGAIN);
}

static int check_catch_up_at_waiting_peer(struct monotime wait_started_at)
{
    fixture.peers[0].status.replica = replica_watch_get_status(&world->replica, fixture.now);
    return world_redundancy_check_catch_ups(world, wait_started_at, &err);
}

static void test_a_wait_on_any_node_gets_one_new_catch_up(void **unused)
{
    (void)unused;
    begin();
    const struct monotime started_at = fixture.now;
    fixture.peers[0].status.replica.wait_age_ms = 1000;
    poll_after(1);
    const struct monotime check_after = request.check_after;
    fixture.peers[0].status.replica.wait_age_ms = 1; /* Another wait. */
    poll_after(1);
    assert_int_equal(request.check_after.ns, check_after.ns);
    assert_int_equal(world->replica.copies, REPLICA_COPIES_COMPLETE);
    assert_int_equal(check_catch_up_at_waiting_peer(started_at), -EBUSY);
    report.progress.has_metadata_of = report.progress.has_blocks_of = check_after;
    poll_after(5);
    assert_int_equal(check_catch_up_at_waiting_peer(started_at), 0);
}

static void test_a_full_store_is_no_reason_to_delete_beside_a_lagging_server(void **unused)
{
    (void)unused;
    begin();
    fixture.registries[0].space.decision.refuses_pushes = true;
    assert_int_equal(check_gc(), 0);
    fixture.peers[0].status.replica.copies = REPLICA_COPIES_SYNCING_METADATA;
    assert_int_equal(check_gc(), -EAGAIN);
    fixture.peers[0].status.replica.is_disk_exhausted = true;
    assert_int_equal(check_gc(), -EAGAIN);
    assert_non_null(strstr(err.text, "n1 is completely full"));
}

static void test_a_stale_server_starts_only_when_all_registries_are_read_only(void **unused)
{
    (void)unused;
    begin();
    report.progress.stale_at = fixture.now;
    for (size_t i = 0; i < world->node_count; i++) {
        poll_after(1);
        assert_true(world->replica.is_stale);
        assert_false(request.may_start_stale_server);
        world->nodes[i]->status.registries[0].flags |= PEER_STATUS_REGISTRY_READONLY;
    }
    poll_after(1);
    assert_true(request.may_start_stale_server);
    report.progress.has_metadata_of = fixture.now;
    poll_after(1);
    assert_false(world->replica.is_stale);
}

static void test_a_briefly_critical_disk_matters_only_during_deletions(void **unused)
{
    (void)unused;
    begin();
    world->replica.was_space_critical = true;
    poll_after(1);
    assert_int_equal(request.unsafe_deletion_at.ns, 0);
    world->gc_removal_name_hash = 1;
    world->replica.was_space_critical = true;
    poll_after(1);
    poll_after(1);
    assert_int_equal(monotime_since(request.unsafe_deletion_at, fixture.now), NS_PER_S);
}

static void test_next_restart_waits_for_the_copies_but_not_for_a_drained_node(void **state)
{
    struct peer_status *peer = &fixture.peers[2].status;

    (void)state;
    begin();
    for (size_t i = 0; i < world->node_count; i++) {
        world->nodes[i]->status.replica.copies = REPLICA_COPIES_COMPLETE;
        world->nodes[i]->status.health.spare = PEER_STATUS_SPARE_YES;
    }
    assert_int_equal(world_redundancy_check_recovered(world, fixture.now, &err), 0);
    peer->health.level = PEER_STATUS_HEALTH_DOWN;
    assert_int_equal(world_redundancy_check_recovered(world, fixture.now, &err), -EBUSY);
    peer->operator_mode = OPERATOR_MODE_DRAINED;
    assert_int_equal(world_redundancy_check_recovered(world, fixture.now, &err), 0);
    peer->health.spare = PEER_STATUS_SPARE_NO_QUORUM;
    assert_int_equal(world_redundancy_check_recovered(world, fixture.now, &err), -EBUSY);
    peer->operator_mode = OPERATOR_MODE_MAINTENANCE;
    assert_int_equal(world_redundancy_check_recovered(world, fixture.now, &err), 0);
    peer->replica.copies = REPLICA_COPIES_FETCHING_BLOCKS;
    assert_int_equal(world_redundancy_check_recovered(world, fixture.now, &err), -EAGAIN);
}

static void begin_with_cleanup(void)
{
    begin();
    fixture.peers[0].settings.is_witness = true; /* This node then has the first server. */
    fixture.registries[0].settings.is_config_parsed = true;
    fixture.registries[0].settings.store.uploads = (struct upload_cleanup_registry){
        .bucket = "registry", .is_on_created_garage = true, .is_purged = true};
    for (size_t i = 0; i < world->node_count; i++)
        world->nodes[i]->status.replica.copies = REPLICA_COPIES_COMPLETE;
    poll_after(1);
    assert_int_equal(request.cleanup.bucket_count, 1);
}

static void assert_no_cleanup(void)
{
    poll_after(1);
    assert_int_equal(request.cleanup.bucket_count, 0);
}

static void test_uploads_are_aborted_only_while_all_servers_have_the_metadata(void **state)
{
    static const struct peer_status_replica doubtful[] = {
        {.copies = REPLICA_COPIES_UNKNOWN},
        {.copies = REPLICA_COPIES_SYNCING_METADATA},
        {.copies = REPLICA_COPIES_COMPLETE, .is_stale = true},
        {.copies = REPLICA_COPIES_COMPLETE, .is_disrupted = true},
        {.copies = REPLICA_COPIES_COMPLETE, .disk = REPLICA_DISK_SUSPECT},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(doubtful); i++) {
        begin_with_cleanup();
        fixture.peers[2].status.replica = doubtful[i];
        assert_no_cleanup();
    }
    begin_with_cleanup();
    fixture.peers[0].settings.is_witness = false;
    assert_no_cleanup();
    begin_with_cleanup();
    fixture.peers[2].is_reachable = false;
    assert_no_cleanup();
    begin_with_cleanup();
    strcpy(world->pending_store_work, "is copying");
    assert_no_cleanup();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_uploads_are_aborted_only_while_all_servers_have_the_metadata),
        cmocka_unit_test(test_next_restart_waits_for_the_copies_but_not_for_a_drained_node),
        cmocka_unit_test(test_a_full_store_is_no_reason_to_delete_beside_a_lagging_server),
        cmocka_unit_test(test_a_stale_server_starts_only_when_all_registries_are_read_only),
        cmocka_unit_test(test_a_briefly_critical_disk_matters_only_during_deletions),
        cmocka_unit_test(test_pushes_are_refused_while_the_stop_fails),
        cmocka_unit_test(test_an_untested_disk_of_any_node_blocks_gc),
        cmocka_unit_test(test_an_existing_garage_needs_tests_only_after_one_has_passed),
        cmocka_unit_test(test_a_wait_on_any_node_gets_one_new_catch_up),
        cmocka_unit_test(test_only_the_server_that_was_away_shows_healing),
        cmocka_unit_test(test_a_node_whose_server_is_stopped_may_be_repaired),
        cmocka_unit_test(test_a_disruption_that_only_a_peer_finds_counts_but_is_not_echoed),
        cmocka_unit_test(test_a_failed_server_stops_only_if_the_others_work),
        cmocka_unit_test(test_an_existing_garage_only_blocks_gc),
        cmocka_unit_test(test_gc_needs_the_metadata_and_redundancy_also_the_blocks),
        cmocka_unit_test(test_a_restart_of_reghad_needs_no_catch_up_but_a_long_stop_does),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
