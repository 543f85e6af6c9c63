/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what follows from the results of this node's MinIO and those in the peers' heartbeats. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/drive_check.h"
#include "supervisord/core/inputs/policy_inputs.h"
#include "supervisord/world/own_server.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/world_fixture.h"

#define AGO(seconds) monotime_add(fixture.now, -(seconds)*NS_PER_S)

static struct world_fixture fixture;
static struct world *const world = &fixture.world;
static struct probe_state *const liveness = &fixture.probes.states[0];
static struct probe_state *const quorum = &fixture.probes.states[1];
static enum storage_maintenance_result next_reply;
static unsigned query_count;

REPLACE(maintenance_query_start);

void __wrap_maintenance_query_start(struct maintenance_query *query, const struct world *unused,
                                    struct monotime now)
{
    (void)unused;
    (void)now;
    query->result->kind = next_reply;
    query_count++;
}

static void report_peer_quorum(size_t node, bool has_quorum)
{
    fixture.peers[node].status.probe_count = 1;
    fixture.peers[node].status.probes[0] =
        (struct peer_status_probe){.name_hash = peer_status_hash_name(quorum->params.name),
                                   .health = has_quorum ? PROBE_HEALTH_UP : PROBE_HEALTH_DOWN,
                                   .failure_streak_age_ns = has_quorum ? -1 : NS_PER_S};
}

static int set_up(void **unused)
{
    (void)unused;
    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    quorum->params.failure_scope = PROBE_FAILURE_SCOPE_LOCAL;
    quorum->outcome = PROBE_OUTCOME_SUCCESS;
    quorum->first_failure_started_at = (struct monotime){0};
    strcpy(fixture.routers[0].settings.required_probes[0], liveness->params.name);
    for (size_t i = 0; i < world->node_count; i++)
        report_peer_quorum(i, true);
    query_count = 0;
    return 0;
}

static void fail_probe(struct probe_state *probe)
{
    probe->health = PROBE_HEALTH_DOWN;
    probe->outcome = PROBE_OUTCOME_FAILURE;
    probe->first_failure_started_at = AGO(3);
}

static enum probe_health evaluate(void)
{
    static struct core core;
    static struct collected_failover_inputs collected;

    (void)world_own_server_update(world, fixture.now);
    core.world = *world;
    policy_inputs_gather(&core, &fixture.routers[0], fixture.now, &collected);
    return collected.inputs.required_probes[0].health;
}

static void test_server_without_quorum_fails_the_required_probe(void **unused)
{
    (void)unused;
    assert_int_equal(evaluate(), PROBE_HEALTH_UP);
    assert_false(world_own_server_is_outside_quorum(world, fixture.now));
    fail_probe(quorum);
    assert_int_equal(evaluate(), PROBE_HEALTH_DOWN);
    assert_ptr_equal(world_own_server_find_cut_off(world), quorum);
    assert_true(world_own_server_is_outside_quorum(world, fixture.now));
    /* The others may then owe their quorum to a drive of this server. */
    report_peer_quorum(0, false);
    assert_false(world_own_server_is_outside_quorum(world, fixture.now));
}

static void test_dead_server_is_not_called_cut_off(void **unused)
{
    (void)unused;
    fail_probe(quorum);
    fail_probe(liveness);
    assert_int_equal(evaluate(), PROBE_HEALTH_DOWN);
    assert_null(world_own_server_find_cut_off(world));
}

static void test_outage_of_all_servers_keeps_the_active_node(void **unused)
{
    (void)unused;
    fail_probe(quorum);
    fail_probe(liveness);
    for (size_t i = 0; i < world->node_count; i++)
        report_peer_quorum(i, false);
    assert_int_equal(evaluate(), PROBE_HEALTH_UP);
    fixture.routers[0].status.state = VRRP_BACKUP;
    assert_int_equal(evaluate(), PROBE_HEALTH_DOWN);
}

static void test_dead_server_of_another_product_loses_the_vip(void **unused)
{
    (void)unused;
    fail_probe(quorum);
    fail_probe(liveness);
    for (size_t i = 0; i < world->node_count; i++) {
        fixture.peers[i].status.probes[0].health = PROBE_HEALTH_UNKNOWN;
        fixture.peers[i].status.probes[0].last_success_age_ns = PEER_STATUS_AGE_NEVER;
    }
    assert_int_equal(evaluate(), PROBE_HEALTH_DOWN);
}

static void test_only_its_own_quorum_excuses_a_slow_server(void **unused)
{
    (void)unused;
    fail_probe(liveness);
    assert_int_equal(evaluate(), PROBE_HEALTH_UP);
    strcpy(quorum->params.url, "http://127.0.0.1:9100");
    assert_int_equal(evaluate(), PROBE_HEALTH_DOWN);
}

static void test_peer_is_cut_off_only_if_it_runs_without_quorum(void **unused)
{
    struct peer_status *status = &fixture.peers[0].status;

    (void)unused;
    world->settings->breaker.response_timeout_ns = 1500 * NS_PER_MS;
    status->probes[status->probe_count++] =
        (struct peer_status_probe){.name_hash = peer_status_hash_name(liveness->params.name),
                                   .health = PROBE_HEALTH_UP,
                                   .failure_streak_age_ns = PEER_STATUS_AGE_NEVER};
    status->probes[0].last_success_age_ns = 2 * NS_PER_S;
    assert_false(world_own_server_is_peer_cut_off(world, &fixture.peers[0], fixture.now));
    status->probes[0].last_success_age_ns = 3 * NS_PER_S;
    assert_true(world_own_server_is_peer_cut_off(world, &fixture.peers[0], fixture.now));
    status->probes[1].failure_streak_age_ns = 0;
    assert_false(world_own_server_is_peer_cut_off(world, &fixture.peers[0], fixture.now));
}

/* Runs the check for some seconds, and returns what the heartbeats would report. */
static enum peer_status_spare check_drives(struct drive_check *check,
                                           enum storage_maintenance_result reply, int duration_s)
{
    struct peer_status_health health = {.spare = PEER_STATUS_SPARE_UNKNOWN};

    check->query.result = &check->reply;
    next_reply = reply;
    for (int i = 0; i < duration_s; i++) {
        fixture.now = monotime_add(fixture.now, NS_PER_S);
        for (size_t j = 0; j < world->node_count; j++)
            fixture.peers[j].status_received_at = fixture.now;
        health.spare = PEER_STATUS_SPARE_UNKNOWN;
        drive_check_run(check, world, fixture.now, &health);
    }
    return health.spare;
}

static void test_drive_of_a_peer_is_reported_until_it_returns(void **unused)
{
    struct drive_check check = {.refusal_count = 0};

    (void)unused;
    assert_int_equal(check_drives(&check, STORAGE_MAINTENANCE_ALLOWED, 30),
                     PEER_STATUS_SPARE_UNKNOWN);
    assert_int_equal(query_count, 2);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_NONE);
    assert_int_equal(check_drives(&check, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, 25),
                     PEER_STATUS_SPARE_NO_QUORUM);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_ELSEWHERE);
    (void)check_drives(&check, STORAGE_MAINTENANCE_DRIVES_HEALING, 7);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_NONE);
}

static void test_only_spare_server_has_the_offline_drive(void **unused)
{
    struct drive_check check = {.refusal_count = 0};

    (void)unused;
    fixture.peers[0].status.health.spare = PEER_STATUS_SPARE_NO_QUORUM;
    (void)check_drives(&check, STORAGE_MAINTENANCE_ALLOWED, 2);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_NONE);
    for (size_t i = 0; i < world->node_count; i++)
        fixture.peers[i].status.health.spare = PEER_STATUS_SPARE_NO_QUORUM;
    (void)check_drives(&check, STORAGE_MAINTENANCE_ALLOWED, 1);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_HERE);
}

static void test_other_causes_of_a_refusal_are_no_offline_drive(void **unused)
{
    struct drive_check never_spare = {.refusal_count = 0}, check = {.was_ever_spare = true};

    (void)unused;
    (void)check_drives(&never_spare, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, 60);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_NONE);
    fixture.peers[2].is_reachable = false;
    assert_int_equal(check_drives(&check, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, 60),
                     PEER_STATUS_SPARE_UNKNOWN);
    /* The returning server is still connecting. */
    fixture.peers[2].is_reachable = true;
    (void)check_drives(&check, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, 20);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_NONE);
}

static void test_storage_without_a_spare_server_is_rarely_queried(void **unused)
{
    struct drive_check check = {.refusal_count = 0};

    (void)unused;
    (void)check_drives(&check, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, 3600);
    assert_in_range(query_count, 30, 50);
}

static void test_hung_server_is_no_offline_drive(void **unused)
{
    struct drive_check check = {.was_ever_spare = true};

    (void)unused;
    world->breakers.peer_count = 1;
    world->breakers.peers[0] =
        (struct breaker_view_peer){.verdict.is_suspect = true, .last_reply_at = AGO(3)};
    (void)check_drives(&check, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, 60);
    assert_int_equal(world->own_server.offline_drive, WORLD_OFFLINE_DRIVE_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_server_without_quorum_fails_the_required_probe, set_up),
        cmocka_unit_test_setup(test_dead_server_is_not_called_cut_off, set_up),
        cmocka_unit_test_setup(test_outage_of_all_servers_keeps_the_active_node, set_up),
        cmocka_unit_test_setup(test_dead_server_of_another_product_loses_the_vip, set_up),
        cmocka_unit_test_setup(test_only_its_own_quorum_excuses_a_slow_server, set_up),
        cmocka_unit_test_setup(test_peer_is_cut_off_only_if_it_runs_without_quorum, set_up),
        cmocka_unit_test_setup(test_drive_of_a_peer_is_reported_until_it_returns, set_up),
        cmocka_unit_test_setup(test_only_spare_server_has_the_offline_drive, set_up),
        cmocka_unit_test_setup(test_other_causes_of_a_refusal_are_no_offline_drive, set_up),
        cmocka_unit_test_setup(test_storage_without_a_spare_server_is_rarely_queried, set_up),
        cmocka_unit_test_setup(test_hung_server_is_no_offline_drive, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
