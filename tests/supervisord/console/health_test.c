/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/console/health/health.h"
#include "supervisord/settings/model/requirements.h"
#include "supervisord/world/service.h"
#include "supervisord/world/vip_health.h"
#include "tests/supervisord/world_fixture.h"

#define DAY_S (24 * 3600)

static struct world_fixture fixture;

static void test_every_enum_value_has_a_name(void **state)
{
    (void)state;
    for (int i = 0; i < WORLD_PROCESS_COUNT; i++)
        assert_non_null(world_process_name((enum world_process_kind)i));
    for (int i = 0; i < WORLD_EVENT_KIND_COUNT; i++)
        assert_non_null(world_event_kind_name((enum world_event_kind)i));
    for (int i = 0; i < WORLD_COMMAND_RESULT_COUNT; i++)
        assert_non_null(world_command_result_name((enum world_command_result)i));
}

static void test_event_ring_overwrites_oldest(void **state)
{
    struct world *world = &fixture.world;

    (void)state;
    world_fixture_init(&fixture);
    world->event_count = 0;
    assert_null(world_event_find(world, 0));
    assert_null(world_event_find(world, 1));
    for (int i = 0; i < WORLD_EVENTS_MAX + 10; i++)
        (void)world_fixture_event(&fixture, WORLD_EVENT_PROBE, "p", "t");
    assert_null(world_event_find(world, 0));
    assert_null(world_event_find(world, 10)); /* Overwritten by newer events. */
    assert_int_equal(world_event_find(world, 11)->number, 11);
    assert_int_equal(world_event_find(world, WORLD_EVENTS_MAX + 10)->number, WORLD_EVENTS_MAX + 10);
    assert_int_equal(world_event_find(world, UINT64_MAX)->number, WORLD_EVENTS_MAX + 10);
}

/* A flood of probe events must not evict the router events that explain a failover. */
static void test_router_events_survive_probe_flood(void **state)
{
    struct world *world = &fixture.world;
    size_t router_events = 0, kept = 0;

    (void)state;
    world_fixture_init(&fixture);
    world->event_count = 0;
    for (int i = 0; i < 2000; i++)
        (void)world_fixture_event(&fixture, i % 10 == 0 ? WORLD_EVENT_ROUTER : WORLD_EVENT_PROBE,
                                  "x", "t");
    for (uint64_t number = world->event_count; number > 0; kept++) {
        const struct world_event *event = world_event_find(world, number);
        if (!event)
            break;
        assert_true(event->number <= number);
        router_events += event->kind == WORLD_EVENT_ROUTER;
        number = event->number - 1;
    }
    assert_int_equal(kept, WORLD_EVENTS_MAX);
    assert_int_equal(router_events, 200);
}

static void test_node_role_summarizes_router_states(void **state)
{
    static const struct {
        bool known[2];
        enum vrrp_state states[2];
        const char *want;
    } rows[] = {
        {{false, false}, {VRRP_ACTIVE, VRRP_ACTIVE}, "initialize"},
        {{true, false}, {VRRP_ACTIVE, VRRP_BACKUP}, "active"},
        {{true, true}, {VRRP_ACTIVE, VRRP_BACKUP}, "mixed"},
        {{true, true}, {VRRP_BACKUP, VRRP_BACKUP}, "backup"},
        {{true, true}, {VRRP_ACTIVE, VRRP_INITIALIZE}, "active"},
        {{true, true}, {VRRP_INITIALIZE, VRRP_INITIALIZE}, "initialize"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        world_fixture_init(&fixture);
        for (int j = 0; j < 2; j++) {
            fixture.routers[j].has_vrrp_status = rows[i].known[j];
            fixture.routers[j].status.state = (uint8_t)rows[i].states[j];
        }
        assert_string_equal(world_overall_vrrp_state_name(&fixture.world), rows[i].want);
    }
}

static void check_health(const char *golden, int want)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    assert_int_equal(health_write_issues(&fixture.world, fixture.now, out), want);
    fclose(out);
    golden_check(golden, text);
    free(text);
    assert_int_equal(health_write_issues(&fixture.world, fixture.now, NULL), want);
}

static void test_health_report_matches_golden_files(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    check_health("health_well.txt", 0);
    world_fixture_init(&fixture);
    fixture.world.routers[1]->status.is_missing_adverts = true;
    check_health("health_degraded.txt", 1);
    world_fixture_init_down(&fixture);
    check_health("health_down.txt", 2);
}

static char last_report[8192]; /* The most recent health report. */

/* Checks the health level and, unless `line` is NULL, that the report contains `line`. */
static void expect_issue(int want, const char *line)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    assert_int_equal(health_write_issues(&fixture.world, fixture.now, out), want);
    fclose(out);
    snprintf(last_report, sizeof(last_report), "%s", text);
    if (line)
        assert_non_null(strstr(text, line));
    free(text);
}

static void test_health_while_registry_starts(void **state)
{
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    registry->status.state = REGISTRY_STARTING; /* Its probe has succeeded since the start. */
    expect_issue(0, NULL);
    fixture.probes.states[3].last_success_started_at =
        (struct monotime){registry->status.started_ns - 1};
    expect_issue(2, "registry \"registry\" should be running here, but did not become ready in "
                    "time");
    registry->status.started_ns = fixture.now.ns - 50 * NS_PER_MS;
    expect_issue(1, "registry \"registry\" is starting and is not ready yet");
    registry->settings.readiness_probe[0] = '\0';
    expect_issue(1, "is not ready yet");
    registry->status.state = REGISTRY_RUNNING;
    expect_issue(0, NULL);
}

/* After a failover and before the first probe result, the node is degraded but not down. */
static void test_degraded_until_first_readiness_result(void **state)
{
    struct probe_state *ready = &fixture.probes.states[3];

    (void)state;
    world_fixture_init_healthy(&fixture);
    ready->last_success_started_at = (struct monotime){0};
    ready->health = PROBE_HEALTH_UNKNOWN;
    snprintf(ready->text, sizeof(ready->text), "500 in 2 ms");
    expect_issue(1, "registry \"registry\" is running, but has not passed a health check yet: 500 "
                    "in 2 ms");
}

/* Every node reports a configuration that failed its trial until its local files are changed. */
static void test_reports_failed_bundle_trial(void **state)
{
    struct world_bundle *bundle = &fixture.registries[0].bundle;

    (void)state;
    world_fixture_init_healthy(&fixture);
    bundle->config_trial = (struct bundle_config_trial){
        9, BUNDLE_CONFIG_TRIAL_ROLLED_BACK, {8, "b"}, "/etc/config.yml: 503 in 2 ms"};
    expect_issue(0, NULL);
    bundle->differs_from_local_files = true;
    expect_issue(1, "registry \"registry\" failed with its new configuration (generation 8) and "
                    "was rolled back: /etc/config.yml: 503 in 2 ms "
                    "[registry-config-rolled-back]; look at: reghactl bundle diff");
    bundle->config_trial.state = BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED;
    expect_issue(1, "registry \"registry\" fails with both its new configuration (generation 9) "
                    "and the previous one: /etc/config.yml: 503 in 2 ms");
    bundle->config_trial.state = BUNDLE_CONFIG_TRIAL_ACCEPTED;
    expect_issue(0, NULL);
}

/* A problem that would break the next failover is reported in advance. */
static void test_reports_registry_that_could_not_start(void **state)
{
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    registry->should_run = false;
    registry->status.state = REGISTRY_STOPPED;
    expect_issue(0, NULL);
    registry->status.exit_cause = REGISTRY_EXIT_PORT_IN_USE;
    snprintf(registry->status.detail, sizeof(registry->status.detail),
             "port 5000 is taken by docker-registry (pid 7, docker-registry.service)");
    expect_issue(1, "registry \"registry\" is stopped here and would be unable to start: port "
                    "5000 is taken by docker-registry (pid 7, docker-registry.service) "
                    "[registry-cannot-start]; look at: "
                    "reghactl show registries; journalctl -t regha-registry-registry");
    registry->status.exit_cause = REGISTRY_EXIT_START_REFUSED;
    snprintf(registry->status.detail, sizeof(registry->status.detail),
             "regha-launcher may not start units");
    expect_issue(1, "registry \"registry\" is stopped here and would be unable to start: "
                    "regha-launcher may not start units");
}

/*
 * A pull-through cache whose upstream is down only leaves an exit status, so the report adds a
 * hint.
 */
static void test_cache_exit_hints_at_upstream(void **state)
{
    static const struct {
        bool is_cache, wanted;
        enum registry_state state;
        enum registry_exit_cause cause;
        bool expects_hint;
    } rows[] = {
        {true, true, REGISTRY_BACKOFF, REGISTRY_EXIT_ON_ITS_OWN, true},
        {true, true, REGISTRY_FAILED, REGISTRY_EXIT_ON_ITS_OWN, true},
        {true, false, REGISTRY_FAILED, REGISTRY_EXIT_ON_ITS_OWN, true},
        {true, true, REGISTRY_FAILED, REGISTRY_EXIT_PORT_IN_USE, false},
        {false, true, REGISTRY_FAILED, REGISTRY_EXIT_ON_ITS_OWN, false},
    };
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        world_fixture_init_healthy(&fixture);
        registry->settings.is_pull_through_cache = rows[i].is_cache;
        registry->should_run = rows[i].wanted;
        registry->status.state = rows[i].state;
        registry->status.exit_cause = rows[i].cause;
        snprintf(registry->status.detail, sizeof(registry->status.detail), "exited with status 2");
        expect_issue(
            rows[i].wanted ? 2 : 1,
            rows[i].expects_hint
                ? "exited with status 2; a pull-through cache can start only if its upstream "
                  "(proxy.remoteurl) is reachable ["
                : "exited with status 2 [");
    }
}

/* The suggested command depends on the cause; it is not always "show probes". */
static void test_reports_ineligible_router(void **state)
{
    struct world_router *router = &fixture.routers[1];

    (void)state;
    for (int cause = 0; cause < FAILOVER_REASON_COUNT; cause++) {
        world_fixture_init_healthy(&fixture);
        router->is_eligible = false;
        router->eligibility_cause = (enum failover_reason)cause;
        snprintf(router->ineligible_reason, sizeof(router->ineligible_reason), "%s",
                 failover_reason_text(router->eligibility_cause));
        if (cause == FAILOVER_REASON_WITNESS)
            expect_issue(0, NULL);
        else
            expect_issue(1, "virtual router \"storage\" cannot become Active here");
    }
    router->eligibility_cause = FAILOVER_REASON_REGISTRY_FAILED;
    expect_issue(1, "look at: reghactl show registries, then");
}

/* The registry runs, but every pull returns 500. */
static void test_down_if_readiness_probe_fails(void **state)
{
    struct probe_state *ready = &fixture.probes.states[3];

    (void)state;
    world_fixture_init_healthy(&fixture);
    ready->health = PROBE_HEALTH_DOWN;
    ready->health_changed_at.ns = fixture.now.ns - 3 * NS_PER_S;
    snprintf(ready->text, sizeof(ready->text), "500 in 2 ms");
    expect_issue(2, "registry \"registry\" is running, but has been failing its health check for "
                    "3.0 s: probe \"registry-read\": 500 in 2 ms");
    fixture.registries[0].should_run = false;
    expect_issue(1, "probe \"registry-read\" (type registry, scope local) has been down");
}

/*
 * Failing reads are reported from the second failure on, preferably with the storage's own error.
 */
static void test_down_if_storage_reads_fail(void **state)
{
    struct probe_state *ready = &fixture.probes.states[3], *store = &fixture.probes.states[2];

    (void)state;
    world_fixture_init_healthy(&fixture);
    ready->outcome = PROBE_OUTCOME_FAILURE;
    ready->failure_origin = PROBE_FAILURE_ORIGIN_STORAGE_ERROR;
    ready->streak_length = 1;
    ready->first_failure_started_at.ns = fixture.now.ns - 2 * NS_PER_S;
    snprintf(ready->text, sizeof(ready->text), "500 in 2 ms, UNKNOWN");
    expect_issue(0, NULL);
    ready->streak_length = 2;
    expect_issue(2, "down: reads fail: 500 in 2 ms, UNKNOWN; registry \"registry\" responds, but "
                    "has been unable to read its storage for 2.0 s");
    snprintf(ready->params.storage_probe_name, sizeof(ready->params.storage_probe_name), "%s",
             store->params.name);
    store->outcome = PROBE_OUTCOME_FAILURE;
    snprintf(store->text, sizeof(store->text),
             "404 in 1 ms, NoSuchBucket: there is no such bucket");
    store->cause_text_offset = strlen("404 in 1 ms, ");
    expect_issue(2, "down: reads fail: NoSuchBucket: there is no such bucket; registry "
                    "\"registry\"");
    ready->health = PROBE_HEALTH_UNKNOWN; /* Right after a start, one error is enough. */
    ready->streak_length = 0;
    expect_issue(2, "down: reads fail: NoSuchBucket");
}

/* The storage is full or over its quota. */
static void test_degraded_if_storage_is_full(void **state)
{
    struct probe_state *store = &fixture.probes.states[2];

    (void)state;
    world_fixture_init_healthy(&fixture);
    store->params.type = PROBE_TYPE_S3;
    store->health = PROBE_HEALTH_DOWN;
    store->read_access = PROBE_STORAGE_ACCESS_WORKS;
    store->write_access = PROBE_STORAGE_ACCESS_FAILS;
    snprintf(store->text, sizeof(store->text),
             "but write 507 in 2 ms, XMinioStorageFull: it is full");
    store->cause_text_offset = strlen("but write 507 in 2 ms, ");
    expect_issue(1, "degraded: pushes fail: XMinioStorageFull: it is full; probe \"minio-read\" "
                    "can read the storage, but its writes have been failing");
}

/* Without the launcher, running registries continue, but stopped ones cannot be started. */
static void test_reports_disconnected_launcher(void **state)
{
    struct world_process *launcher;

    (void)state;
    world_fixture_init_healthy(&fixture);
    launcher = &fixture.world.processes[WORLD_PROCESS_LAUNCHER];
    launcher->is_connected = false;
    expect_issue(1, "registries keep running, but cannot be started or stopped");
    fixture.registries[0].status.state = REGISTRY_STOPPED;
    expect_issue(2, "a registry that should be running here cannot be started");
    /* The launcher may just be restarting. */
    launcher->connection_changed_at = monotime_add(fixture.now, -2 * NS_PER_S);
    expect_issue(2, "registries keep running, but cannot be started or stopped");
}

/* A failure on all nodes causes no failover, but must still be reported as down. */
static void test_down_if_no_node_can_read_storage(void **state)
{
    struct probe_state *read_probe = &fixture.probes.states[2];
    struct world_node *other = &fixture.peers[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    read_probe->health = PROBE_HEALTH_DOWN;
    expect_issue(
        1,
        "probe \"minio-read\" (type minio, scope shared) has been down"); /* No peer reports this probe. */
    other->status_received_at = fixture.now;
    other->status.probe_count = 1;
    other->status.probes[0] = (struct peer_status_probe){
        peer_status_hash_name("minio-read"), PROBE_HEALTH_UP, 0, -1, 0, false};
    expect_issue(1, "probe \"minio-read\" (type minio, scope shared) has been down");
    other->status.probes[0].health = PROBE_HEALTH_DOWN;
    expect_issue(2, "no reachable node has been able to read the storage for 14 m 59 s, so all "
                    "pulls fail: probe \"minio-read\": 200 in 2 ms");
    read_probe->params.failure_scope = PROBE_FAILURE_SCOPE_LOCAL;
    expect_issue(1, "probe \"minio-read\" (type minio, scope local) has been down");
    read_probe->params.failure_scope = PROBE_FAILURE_SCOPE_SHARED;
    other->status_received_at.ns = 1; /* Stale status: the peer's reghad is not running. */
    expect_issue(1, "probe \"minio-read\" (type minio, scope shared) has been down");
    for (size_t i = 0; i < fixture.world.node_count; i++) /* One peer is still reachable. */
        fixture.peers[i].is_reachable = i == 3;
    expect_issue(1, "probe \"minio-read\" (type minio, scope shared) has been down");
    /* A witness has no such probe and never holds the address. */
    fixture.peers[3].settings.is_witness = true;
    expect_issue(2, "no reachable node has been able to read the storage");
    fixture.peers[3].is_reachable = false;
    expect_issue(2, "no reachable node has been able to read the storage");
    fixture.world.node_count = 0; /* There is no other node. */
    expect_issue(2, "no reachable node has been able to read the storage");
    read_probe->params.type = PROBE_TYPE_S3;
    read_probe->read_access = PROBE_STORAGE_ACCESS_WORKS; /* Readable but not writable. */
    expect_issue(1, "probe \"minio-read\" (type s3, scope shared) has been down");
}

static void test_slow_token_server_is_no_missing_login(void **state)
{
    struct probe_state *ready = &fixture.probes.states[3];

    (void)state;
    world_fixture_init_healthy(&fixture);
    ready->storage_test_skipped = true;
    expect_issue(0, "[probe-login-missing]");
    ready->has_token_server_failed = true;
    expect_issue(0, "[probe-inconclusive]");
}

static void test_slow_registry_is_not_down(void **state)
{
    struct probe_state *storage = &fixture.probes.states[2], *ready = &fixture.probes.states[3];

    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.registries[0].hang.verdict = HANG_VERDICT_SLOW;
    ready->health = PROBE_HEALTH_DOWN;
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    expect_issue(1, "[registry-slow]");
    fixture.world.node_count = 0;
    storage->health = PROBE_HEALTH_DOWN;
    expect_issue(2, "[storage-unreadable]");
    storage->reason = PROBE_REASON_TIMEOUT;
    expect_issue(1, "[registry-slow]");
    storage->read_access = PROBE_STORAGE_ACCESS_WORKS;
    storage->write_access = PROBE_STORAGE_ACCESS_FAILS;
    storage->health_changed_at = fixture.now;
    expect_issue(1, "probe \"minio-read\" (type");
    storage->health_changed_at.ns -= WORLD_VIP_HEALTH_BUSY_GRACE_NS;
    expect_issue(1, "[storage-unwritable]");
}

static void test_second_timeout_of_a_slow_registry_is_no_read_failure(void **state)
{
    struct probe_state *ready = &fixture.probes.states[3];

    (void)state;
    world_fixture_init_healthy(&fixture);
    ready->outcome = PROBE_OUTCOME_FAILURE;
    ready->failure_origin = PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT;
    ready->streak_length = 2;
    fixture.registries[0].hang.verdict = HANG_VERDICT_SLOW;
    expect_issue(1, "[registry-slow]");
    fixture.registries[0].hang.verdict = HANG_VERDICT_PENDING;
    expect_issue(2, "[registry-reads-failing]");
}

static void test_transfers_show_that_a_registry_is_only_busy(void **state)
{
    struct world_registry *registry = &fixture.registries[0];
    struct world_lb_port *port = &fixture.world.lb_ports[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    registry->hang.verdict = HANG_VERDICT_PENDING;
    fixture.probes.states[3].health = PROBE_HEALTH_DOWN;
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    expect_issue(2, "[vip-not-served]");

    fixture.world.lb_port_count = 1;
    *port = (struct world_lb_port){.registry = registry,
                                   .router = registry->tracked_router,
                                   .last_bulk_transfer_at = fixture.now};
    expect_issue(1, "[registry-slow]");
    fixture.peers[0].status.probes[0].failure_streak_age_ns = WORLD_VIP_HEALTH_BUSY_GRACE_NS;
    expect_issue(2, "[vip-not-served]");
    registry->hang.last_timeout_at = fixture.now;
    expect_issue(1, "[registry-slow]");
    registry->hang.last_timeout_at.ns -= WORLD_VIP_HEALTH_BUSY_GRACE_NS;
    expect_issue(2, "[vip-not-served]");
    fixture.peers[0].status.probes[0].failure_streak_age_ns = 0;
    port->last_bulk_transfer_at.ns -= 10 * NS_PER_S;
    expect_issue(2, "[vip-not-served]");
    port->last_bulk_transfer_at = fixture.now;
    registry->hang.verdict = HANG_VERDICT_NO_TIMEOUT;
    expect_issue(2, "[registry-unhealthy]");
    registry->hang.verdict = HANG_VERDICT_HUNG;
    expect_issue(2, "[vip-not-served]");
}

static void test_probe_during_a_failover_shows_no_outage(void **state)
{
    struct peer_status_probe *probe = &fixture.peers[0].status.probes[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    struct world_router *router = fixture.registries[0].tracked_router;
    router->active_changed_at = fixture.now;
    probe->failure_streak_age_ns = 3 * NS_PER_S;
    expect_issue(0, NULL);
    probe->failure_streak_age_ns = NS_PER_MINUTE;
    expect_issue(2, "[vip-not-served]");
    probe->failure_streak_age_ns = 8 * NS_PER_S;
    router->active_changed_at.ns -= 8 * NS_PER_S;
    expect_issue(2, "[vip-not-served]");
}

/* Only Backup nodes can check whether the virtual address answers. */
static void test_reports_vip_that_peers_cannot_reach(void **state)
{
    struct world_registry *registry = &fixture.registries[0];
    static const struct {
        enum probe_health seen[2]; /* Probe results of n1 and n3. */
        int want;
        const char *line;
    } rows[] = {
        {{PROBE_HEALTH_UP, PROBE_HEALTH_UP}, 0, NULL},
        {{PROBE_HEALTH_UNKNOWN, PROBE_HEALTH_NOT_APPLICABLE}, 0, NULL},
        {{PROBE_HEALTH_UP, PROBE_HEALTH_DOWN},
         1,
         "does not respond at the VIP when probed from n3, but responds to other "
         "nodes [registry-vip-unreachable]; look at: reghactl show probes registry-vip on these nodes"},
        {{PROBE_HEALTH_DOWN, PROBE_HEALTH_DOWN},
         2,
         "registry \"registry\" does not respond at the VIP when probed from n1, n3 ["},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        world_fixture_init_healthy(&fixture);
        snprintf(registry->settings.vip_probe_name, sizeof(registry->settings.vip_probe_name),
                 "registry-vip");
        for (size_t node = 0; node < 2; node++) {
            struct world_node *peer = &fixture.peers[2 * node];
            peer->status_received_at = fixture.now;
            peer->status.probe_count = 1;
            peer->status.probes[0] = (struct peer_status_probe){
                peer_status_hash_name("registry-vip"), (uint8_t)rows[i].seen[node], 0, 0, 0, false};
        }
        expect_issue(rows[i].want, rows[i].line);
    }
    /* Both peer statuses are stale, so the result is unknown. */
    fixture.peers[0].status_received_at.ns = 1;
    fixture.peers[2].status_received_at.ns = 1;
    expect_issue(0, NULL);
}

static void test_reports_what_blocks_pulls(void **state)
{
    struct probe_state *local_probe = &fixture.probes.states[2];

    (void)state;
    world_fixture_init_healthy(&fixture);
    local_probe->pull_error = PROBE_PULL_ERROR_CERT_NAME_MISMATCH;
    snprintf(local_probe->text, sizeof(local_probe->text), "the cause");
    expect_issue(1, "pulls may fail: probe \"minio-read\": the cause");
    memcpy(fixture.registries[0].settings.vip_probe_name, local_probe->params.name,
           PROBE_NAME_BYTES);
    expect_issue(1, "pulls from registry \"registry\" may fail at the VIP: the cause");
    local_probe->pull_error = PROBE_PULL_ERROR_NONE;
    fixture.peers[0].status_received_at = fixture.now;
    fixture.peers[0].status.probe_count = 1;
    fixture.peers[0].status.probes[0] =
        (struct peer_status_probe){peer_status_hash_name(local_probe->params.name),
                                   PROBE_HEALTH_UP,
                                   0,
                                   -1,
                                   PROBE_PULL_ERROR_REDIRECT_FAILED,
                                   false};
    expect_issue(1, "may fail at the VIP: blob downloads are redirected to a server");
    fixture.peers[0].status.probes[0].health = PROBE_HEALTH_DOWN;
    fixture.peers[0].status.probes[0].image_pull_error = UINT8_MAX;
    expect_issue(2, "\"registry\" fail at the VIP: see reghactl show probes");
}

static void test_names_the_port_of_failing_logins(void **state)
{
    struct probe_state *local_probe = &fixture.probes.states[2];

    (void)state;
    world_fixture_init_healthy(&fixture);
    memcpy(fixture.registries[0].settings.vip_probe_name, local_probe->params.name,
           PROBE_NAME_BYTES);
    local_probe->pull_error = PROBE_PULL_ERROR_TOKEN_SERVER;
    snprintf(local_probe->text, sizeof(local_probe->text), "the cause");
    fixture.registries[0].settings.issuer_port = 5002;
    expect_issue(1, "the cause; TCP port 5002 must be open to the clients and the nodes");
    local_probe->pull_error = PROBE_PULL_ERROR_NONE;
    fixture.peers[0].status_received_at = fixture.now;
    fixture.peers[0].status.probe_count = 1;
    fixture.peers[0].status.probes[0] =
        (struct peer_status_probe){.name_hash = peer_status_hash_name(local_probe->params.name),
                                   .health = PROBE_HEALTH_UP,
                                   .image_pull_error = PROBE_PULL_ERROR_TOKEN_SERVER};
    expect_issue(1, "returns errors; TCP port 5002 must be open");

    /* Under load, the client check decides. */
    fixture.world.lb_port_count = 1;
    fixture.world.lb_ports[0].registry = &fixture.registries[0];
    fixture.world.lb_ports[0].last_bulk_transfer_at = fixture.now;
    expect_issue(0, NULL);
    fixture.registries[0].check.pull.state = CHECK_VERDICT_NOT_VERIFIED;
    expect_issue(1, "[registry-vip-pulls-failing]");
}

static void test_late_blob_of_slow_storage_is_no_failing_pull(void **state)
{
    struct probe_state *vip = &fixture.probes.states[2], *ready = &fixture.probes.states[3];

    (void)state;
    world_fixture_init_healthy(&fixture);
    memcpy(fixture.registries[0].settings.vip_probe_name, vip->params.name, PROBE_NAME_BYTES);
    vip->pull_error = PROBE_PULL_ERROR_BLOB_UNAVAILABLE;
    expect_issue(1, "[registry-vip-pulls-failing]");
    ready->duration_ns = ready->params.timeout_ns / 2;
    expect_issue(0, NULL);
    fixture.registries[0].check.has_read_blob = false;
    expect_issue(1, "[registry-vip-pulls-failing]");
    fixture.registries[0].check.has_read_blob = true;
    fixture.registries[0].check.pull.state = CHECK_VERDICT_NOT_VERIFIED;
    expect_issue(1, "[registry-vip-pulls-failing]");
}

static void test_slow_storage_excuses_only_late_pulls_of_peers(void **state)
{
    struct probe_state *vip = &fixture.probes.states[2], *ready = &fixture.probes.states[3];
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    memcpy(registry->settings.vip_probe_name, vip->params.name, PROBE_NAME_BYTES);
    ready->duration_ns = ready->params.timeout_ns / 2;
    vip->pull_error = PROBE_PULL_ERROR_BLOB_UNAVAILABLE;
    for (size_t i = 0; i < 2; i++) {
        fixture.peers[i].status_received_at = fixture.now;
        fixture.peers[i].status.probe_count = 1;
        fixture.peers[i].status.probes[0] =
            (struct peer_status_probe){.name_hash = peer_status_hash_name(vip->params.name),
                                       .health = PROBE_HEALTH_UP,
                                       .image_pull_error = PROBE_PULL_ERROR_BLOB_UNAVAILABLE};
    }
    expect_issue(0, NULL);
    assert_int_equal(world_service_evaluate(&fixture.world, registry, fixture.now).pulls,
                     WORLD_SERVICE_WORKS);

    fixture.peers[1].status.probes[0].image_pull_error = PROBE_PULL_ERROR_CERT_NAME_MISMATCH;
    expect_issue(1, "the TLS certificate lacks");
    assert_int_equal(world_service_evaluate(&fixture.world, registry, fixture.now).pulls,
                     WORLD_SERVICE_UNRELIABLE);
}

/*
 * Each reason why an interface cannot send adverts has its own message, which also reports if no
 * node holds the address.
 */
static void test_explains_why_router_cannot_advertise(void **state)
{
    struct world_router *router = &fixture.routers[1];
    struct net_link *link = &router->link;
    char why[128];

    (void)state;
    world_fixture_init_healthy(&fixture);
    router->status.state = VRRP_INITIALIZE;
    snprintf(link->interface, sizeof(link->interface), "eth9");
    expect_issue(2, "and no node has its VIP: interface eth9 does not exist");
    link->ifindex = 9;
    expect_issue(2, ": eth9 is down or has no carrier");
    link->is_up = true;
    expect_issue(2, ": eth9 has no IPv4 address to use as the VRRP source address");
    assert_string_equal(world_router_ineligible_reason(router, why),
                        "eth9 has no IPv4 address to use as the VRRP source address");
    router->status.source = fixture.peers[1].settings.address;
    link->ipv4 = fixture.peers[3].settings.address; /* DHCP has replaced the node's address. */
    expect_issue(2, ": eth9 no longer has the VRRP source address 10.0.0.12");
    router->settings.params.source = fixture.peers[1].settings.address;
    router->status.source.family = 0;
    expect_issue(2, ": eth9 does not have the VRRP source address 10.0.0.12");
    fixture.peers[0].active_router_count = 1;
    fixture.peers[0].active_routers[0] =
        (struct world_node_active_router){router->settings.params.vrid, AF_INET, fixture.now};
    expect_issue(1, "virtual router \"storage\" has been out of the VRRP election");
    assert_null(strstr(last_report, "no node has"));
}

/*
 * Expiry is reported three weeks in advance. Once the certificate has expired, the Active node is
 * down.
 */
static void test_reports_certificate_expiry(void **state)
{
    static const struct {
        int64_t lifetime_s, left_s;
        int want;
        const char *line;
    } rows[] = {
        {6 * DAY_S, 3 * DAY_S, 0, ""},
        {6 * DAY_S, 2 * DAY_S, 0, "note: the TLS certificate of registry \"registry\" expires in "},
        {6 * DAY_S, DAY_S / 2, 1, "degraded: the TLS certificate of registry "},
        {90 * DAY_S, 22 * DAY_S, 0, ""},
        {90 * DAY_S, 20 * DAY_S, 0,
         "note: the TLS certificate of registry \"registry\" expires in "},
        {0, 6 * DAY_S, 1, "degraded: the TLS certificate of registry \"registry\" expires in "},
        {0, -DAY_S, 2, "down: the TLS certificate of registry \"registry\" expired "},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        world_fixture_init_healthy(&fixture);
        const int64_t now_s = fixture.world.wall_ns / NS_PER_S;

        /* The file on disk is the opposite of what is served, and must not count. */
        fixture.registries[0].status.certificate_expiry_s =
            now_s + (rows[i].left_s < 0 ? 90 * DAY_S : -DAY_S);
        fixture.probes.states[3].certificate_expiry_s = now_s + rows[i].left_s;
        fixture.probes.states[3].certificate_lifetime_s = rows[i].lifetime_s;
        expect_issue(rows[i].want, rows[i].line);
    }
}

static void test_reports_unreachable_or_mismatched_peers(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.peers[3].is_reachable = false;
    fixture.peers[3].last_seen_at.ns = 0;
    expect_issue(1, "node n4 (10.0.0.14) has been unreachable since reghad started");
    fixture.peers[3].is_reachable = true;
    fixture.peers[3].status.settings_hash = 7;
    expect_issue(1, "node n4 runs with a different regha.conf than this node");
    fixture.settings.config_text_hash = 7;
    expect_issue(0, NULL);
    fixture.peers[3].is_reachable = false;
    fixture.world.started_at = fixture.now; /* Too soon after startup to report. */
    expect_issue(0, NULL);
    world_fixture_init_healthy(&fixture);
    fixture.peers[3].is_reachable = false;
    fixture.peers[3].is_shutting_down = true;
    expect_issue(1, "regha on node n4 (10.0.0.14) was shut down cleanly and has been offline for");
    fixture.peers[3].last_seen_at.ns = 0;
    fixture.peers[3].wrong_key_seen_at = fixture.now;
    expect_issue(1, "node n4 (10.0.0.14) has a different cluster key");
    world_fixture_init_healthy(&fixture);
    for (int i = 0; i < 4; i++) {
        fixture.peers[i].is_reachable = false;
        fixture.peers[i].last_seen_at.ns = 0;
    }
    expect_issue(1, "no heartbeat has arrived from any other node"); /* The last node, rebooted. */
    expect_issue(1, "degraded: node n3 (10.0.0.13) has been unreachable since reghad started");
    fixture.peers[0].wrong_key_seen_at = fixture.now; /* It is this node's key that is wrong. */
    expect_issue(1, "node n1 (10.0.0.11) has a different cluster key");
}

/* A node whose adverts arrive is alive, even if its heartbeats do not. */
static void test_reports_blocked_heartbeats(void **state)
{
    struct vrrp_status *status = &fixture.routers[1].status;

    (void)state;
    world_fixture_init_healthy(&fixture);
    /* n1 is Active, this node is Backup. */
    assert_true(world_node_has_source_address(&fixture.peers[0], &status->active_address));
    fixture.peers[0].is_reachable = false;
    expect_issue(1,
                 "node n1 (10.0.0.11) sends VRRP advertisements, but no heartbeats arrive: UDP "
                 "port 9652 is blocked, or that node has no cluster key or still runs keepalived");
    status->active_address.family = 0;
    status->state = VRRP_ACTIVE;
    fixture.peers[0].last_seen_at.ns = 0;
    expect_issue(1, "node n1 (10.0.0.11) has been unreachable since reghad started "
                    "[peer-unreachable]; look at: systemctl status reghad on n1;");
}

static void test_reports_missing_key_and_unlisted_node(void **state)
{
    struct world_node *self = &fixture.peers[1];

    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.registries[0].has_config_drift = true;
    snprintf(fixture.registries[0].drift_description,
             sizeof(fixture.registries[0].drift_description), "n1 has 1, here is 2");
    expect_issue(1, "registry \"registry\" has configuration drift");
    fixture.world.lacks_cluster_key = true;
    expect_issue(1, "this node has no cluster key");
    /* The drift is expected, because the registry's secret is derived from the key. */
    assert_null(strstr(last_report, "configuration drift"));
    world_fixture_init_healthy(&fixture);
    self->unlisted_sender = fixture.peers[2].settings.address;
    self->unlisted_sender_seen_at = fixture.now;
    expect_issue(1, "10.0.0.13 has the cluster key but is not listed as a node");
    self->unlisted_sender_seen_at = monotime_add(fixture.now, -60 * NS_PER_S);
    expect_issue(0, NULL);
}

static void test_reports_lost_operator_overrides(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.world.are_saved_overrides_lost = true;
    expect_issue(1, "cannot read the saved operator overrides (such as drain or pause): this node "
                    "may take a VIP");
}

static void test_registry_override_hint_does_not_repeat_the_override(void **state)
{
    struct operator_registry_override *override = &fixture.world.overrides.registry_overrides[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.world.overrides.registry_override_count = 1;
    *override = (struct operator_registry_override){
        .name = "registry", .write_override = OPERATOR_WRITE_OVERRIDE_READONLY};
    expect_issue(1, "[registry-overridden]; look at: reghactl registry registry readwrite\n");
    override->write_override = OPERATOR_WRITE_OVERRIDE_READWRITE;
    expect_issue(1, "[registry-overridden]; look at: reghactl registry registry readonly, or");
    override->run_override = OPERATOR_RUN_OVERRIDE_STOP;
    expect_issue(1, "[registry-overridden]; look at: reghactl registry registry start\n");
}

static void test_reports_clock_skew(void **state)
{
    struct world_node *node = &fixture.peers[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    node->clock_ahead_ns = 29 * NS_PER_S;
    expect_issue(0, NULL);
    assert_null(strstr(last_report, "clock"));
    node->clock_ahead_ns = 31 * NS_PER_S;
    expect_issue(0, "the clock of node n1 is 31 s ahead of this node's");
    node->clock_ahead_ns = -16 * 60 * NS_PER_S;
    expect_issue(1, "the clock of node n1 is 16 m 0 s behind this node's: S3 rejects");
    node->is_reachable = false; /* The peer's clock may have been corrected since. */
    expect_issue(1, "sends VRRP advertisements, but no heartbeats arrive");
    assert_null(strstr(last_report, "clock"));
}

static void test_clock_skew_that_can_fail_logins_is_the_first_problem(void **state)
{
    struct world_node *node = &fixture.peers[0];
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    for (int skew_s = -1200; skew_s <= 1200; skew_s += 10) {
        world_fixture_init_healthy(&fixture);
        node->clock_ahead_ns = skew_s * NS_PER_S;
        expect_issue(abs(skew_s) >= 600, NULL);
        registry->settings.issuer_port = 5002;
        expect_issue(abs(skew_s) >= 60, abs(skew_s) >= 30 ? "logins can fail" : NULL);
        registry->check.pull.state = CHECK_VERDICT_FAILS;
        expect_issue(1,
                     abs(skew_s) >= 60 ? "[public-url-failing]\n" : "[public-url-failing]; look");
        assert_int_equal(string_has_prefix(last_report, "degraded: the clock"), abs(skew_s) >= 60);
    }
    node->settings.is_witness = true;
    node->clock_ahead_ns = 150 * NS_PER_S;
    expect_issue(1, "note: the clock");
}

static void test_skipped_retention_degrades_while_gc_is_scheduled(void **state)
{
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    registry->gc.is_retention_skipped = true;
    expect_issue(0, "[gc-unconfirmed]");
    registry->settings.gc.interval_ns = NS_PER_HOUR;
    expect_issue(1, "[gc-unconfirmed]; look at");
    registry->gc.lag.is_overdue = true;
    expect_issue(1, "[gc-overdue]\n");
}

static void test_previous_ca_degrades_months_before_its_expiry(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    for (int days = -10; days < 730; days += 5) {
        fixture.world.previous_ca_expiry_s = fixture.world.wall_ns / NS_PER_S + days * DAY_S + 1;
        expect_issue(days < 90, NULL);
        assert_int_equal(strstr(last_report, "[ca-expiring]") != NULL, days < 365);
    }
}

static void test_backup_mount_degrades_if_no_node_has_it(void **state)
{
    static const struct peer_status_requirements unmounted = {
        .gap_count = 1,
        .gaps = {{"/b, the directory for the backup, is not mounted", "mount its file system"}}};
    struct settings_backup *backup = &fixture.registries[0].settings.backup;

    (void)state;
    world_fixture_init_healthy(&fixture);
    *backup = (struct settings_backup){.location = "/b", .interval_ns = NS_PER_HOUR};
    for (size_t i = 0; i < fixture.world.node_count; i++) {
        fixture.world.nodes[i]->status.requirements = unmounted;
        fixture.world.nodes[i]->status_received_at = fixture.now;
    }
    expect_issue(0, "[requirement-unmet]");
    fixture.world.requirements = unmounted;
    expect_issue(1, "[requirement-unmet]");
    backup->interval_ns = 0;
    expect_issue(0, "[requirement-unmet]");
}

static void test_backup_on_a_root_file_system_degrades(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.registries[0].settings.backup =
        (struct settings_backup){.location = "/b", .interval_ns = NS_PER_HOUR};
    fixture.world.requirements.root_mounts = 1U << REQUIREMENT_MOUNT_BACKUP;
    expect_issue(1, "the directory for the backup is on the root file system");
    fixture.world.requirements.root_mounts = 1U << REQUIREMENT_MOUNT_IMAGES;
    assert_int_equal(health_write_issues(&fixture.world, fixture.now, NULL), 0);
}

/* Split brain: if two nodes hold one address, the health is down regardless of anything else. */
static void test_reports_split_brain(void **state)
{
    struct world_router *router = &fixture.routers[0];
    struct world_node *other = &fixture.peers[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    other->active_router_count = 1;
    other->active_routers[0] =
        (struct world_node_active_router){51, AF_INET, {fixture.now.ns - 60 * NS_PER_S}};
    expect_issue(2, "virtual router \"registry\" has been Active here and on node n1 for 1 m 0 s, "
                    "because VRRP advertisements do not pass between them [split-brain]; "
                    "look at: IP protocol 112 to 224.0.0.18 on eth0");
    other->is_reachable = false; /* The last status of an unreachable node is ignored. */
    expect_issue(1, "node n1 (10.0.0.11) sends VRRP advertisements, but no heartbeats arrive");
    other->is_reachable = true;
    /* A handover may be in progress. */
    other->active_routers[0].active_since.ns = fixture.now.ns - NS_PER_S;
    expect_issue(0, NULL);
    other->active_routers[0].active_since.ns = 1;
    router->status.state_changed_ns = fixture.now.ns - NS_PER_S;
    expect_issue(0, NULL);
    router->status.state_changed_ns = 1;
    router->status.state = VRRP_BACKUP;
    expect_issue(0, NULL);
}

/*
 * A persistent address conflict means down. A host seen only once may have released the address
 * since.
 */
static void test_reports_address_conflict(void **state)
{
    struct world_address_conflict *conflict = &fixture.routers[0].conflicts[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    conflict->last_report =
        (struct vrrp_address_conflict){.was_local_address = true,
                                       .address = fixture.routers[0].address_status.addresses[0],
                                       .count = 1,
                                       .detected_ns = fixture.now.ns - 5 * NS_PER_S};
    expect_issue(0, "another host also had this node's VIP 10.0.0.100 (last seen 5.0 s ago)");
    conflict->previous_report_ns = fixture.now.ns - 300 * NS_PER_S;
    expect_issue(0, "another host also had this node's VIP 10.0.0.100");
    conflict->previous_report_ns = fixture.now.ns - 16 * NS_PER_S;
    expect_issue(2, "another host also has this node's VIP 10.0.0.100, so clients may reach "
                    "either");
    /* This node did not hold the address when the conflict was seen. */
    conflict->last_report.was_local_address = false;
    expect_issue(0, NULL);
    conflict->last_report.was_local_address = true;
    conflict->last_report.detected_ns -= 20 * NS_PER_S;
    conflict->previous_report_ns -= 20 * NS_PER_S;
    expect_issue(0, "another host also had this node's VIP 10.0.0.100");
}

static void test_reports_own_rules_in_nftables_conf(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    fixture.world.boot_ruleset.path = "/etc/nftables.conf";
    expect_issue(1, "/etc/nftables.conf contains a copy of regha's nftables tables");
    expect_issue(1, "look at: sed -i '/^table [a-z0-9]* regha/,/^}/d' /etc/nftables.conf");
}

static void init_healthy_cluster(void)
{
    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
}

static struct peer_status_health summarize(void)
{
    struct peer_status_health summary;

    health_summarize(&fixture.world, fixture.now, &summary);
    return summary;
}

static void test_peer_problem_degrades_but_is_not_passed_on(void **state)
{
    (void)state;
    init_healthy_cluster();
    world_fixture_add_peer_issue(&fixture, 2, 7, "disk\n\033[2Jfull %s");
    fixture.peers[2].status.health.level = PEER_STATUS_HEALTH_DOWN;
    expect_issue(
        1,
        "degraded: n3 reports: disk??[2Jfull %s [peer-problem]; look at: reghactl show health on n3,");
    assert_int_equal(health_evaluate_own(&fixture.world, fixture.now), HEALTH_NOTICE);
    assert_int_equal(summarize().level, PEER_STATUS_HEALTH_WELL);
    assert_int_equal(summarize().total_issue_count, 0);
    fixture.peers[2].status.health.total_issue_count = 3;
    expect_issue(1, "n3 reports: 2 more problems [peer-more-problems];");
}

static void test_problem_of_several_nodes_is_listed_once(void **state)
{
    (void)state;
    init_healthy_cluster();
    world_fixture_add_peer_issue(&fixture, 0, 7, "disk full");
    world_fixture_add_peer_issue(&fixture, 3, 7, "disk full");
    expect_issue(1, NULL);
    assert_string_equal(last_report,
                        "degraded: n1, n4 report: disk full [peer-problem]; look at: reghactl "
                        "show health on n1, then follow the hint there\n");
    init_healthy_cluster();
    fixture.peers[2].is_reachable = false;
    const struct peer_status_health summary = summarize();
    assert_int_equal(summary.level, PEER_STATUS_HEALTH_WELL); /* The fault is on n3. */
    fixture.peers[0].status.health = summary;
    expect_issue(1, "node n3 (10.0.0.13) has been unreachable");
    assert_null(strstr(last_report, "n1 reports"));
    init_healthy_cluster();
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    fixture.peers[0].status.health = summarize();
    expect_issue(2, "does not respond at the VIP");
    assert_null(strstr(last_report, "n1 reports"));
}

static void test_outdated_peer_problems_are_dropped(void **state)
{
    (void)state;
    init_healthy_cluster();
    world_fixture_add_peer_issue(&fixture, 2, 7, "disk full");
    fixture.peers[2].reachability_changed_at = fixture.world.started_at;
    fixture.peers[2].status_received_at = monotime_add(fixture.now, -11 * NS_PER_S);
    expect_issue(1, "node n3 is reachable, but its reghad reports no status");
    assert_null(strstr(last_report, "disk full"));
}

static void test_summary_has_the_worst_problems(void **state)
{
    (void)state;
    world_fixture_init_down(&fixture);
    const struct peer_status_health summary = summarize();
    assert_int_equal(summary.level, PEER_STATUS_HEALTH_DOWN);
    assert_int_equal(summary.issue_count, PEER_STATUS_ISSUES_MAX);
    assert_true(summary.total_issue_count > PEER_STATUS_ISSUES_MAX);
    assert_string_equal(summary.issues[0].text, "reghad is stopping");
}

static void test_older_peer_and_open_registry_stay_well(void **state)
{
    (void)state;
    init_healthy_cluster();
    fixture.peers[0].status.health = (struct peer_status_health){0};
    fixture.registries[0].settings.is_open = true;
    expect_issue(0, "note: registry \"registry\" requires no login");
    assert_int_equal(summarize().total_issue_count, 0);
}

static void test_reports_stopped_or_missing_storage_server(void **state)
{
    struct breaker_view_peer *peer = &fixture.world.breakers.peers[1];

    (void)state;
    init_healthy_cluster();
    peer->is_refusing_connections = true;
    expect_issue(1, "degraded: the storage server on n3 has stopped: 10.0.0.13:9000 refuses");
    assert_int_equal(health_evaluate_own(&fixture.world, fixture.now), HEALTH_NOTICE);
    peer->last_reply_at.ns = 0;
    expect_issue(0, "note: no storage server runs on n3");
}

static void test_idle_storage_peer_is_no_issue(void **state)
{
    struct breaker_view_peer *peer = &fixture.world.breakers.peers[0];

    (void)state;
    init_healthy_cluster();
    peer->has_seen_connection = false;
    expect_issue(0, NULL);
    assert_string_equal(last_report, "");
    peer->verdict.state = BREAKER_OPEN;
    expect_issue(1, "no connection to storage server 10.0.0.11:9000 was seen");
}

static void test_explains_why_breaker_stays_closed(void **state)
{
    struct breaker_view_peer *peer = &fixture.world.breakers.peers[0];

    (void)state;
    init_healthy_cluster();
    peer->unanswered_since = monotime_add(fixture.now, -5 * NS_PER_S);
    peer->verdict.is_suspect = true;
    peer->verdict.reason = BREAKER_REASON_NO_PEER_ANSWERS;
    expect_issue(1, "has not responded for 5.0 s, but its circuit breaker stays closed: no other "
                    "storage server responds either [");
    peer->verdict.reason = BREAKER_REASON_NONE;
    expect_issue(1, "its circuit breaker stays closed: none [");
}

static void test_reports_vip_that_does_not_answer_pings(void **state)
{
    (void)state;
    init_healthy_cluster();
    fixture.routers[1].vip_ping = (struct world_vip_ping){.miss_count = 2, .has_replied = true};
    expect_issue(0, NULL);
    fixture.routers[1].vip_ping.miss_count = 3;
    expect_issue(1, "degraded: VIP 10.0.0.101 of virtual router \"storage\" does not answer pings");
    fixture.routers[1].vip_ping.has_replied = false;
    expect_issue(0, "note: VIP 10.0.0.101");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_enum_value_has_a_name),
        cmocka_unit_test(test_event_ring_overwrites_oldest),
        cmocka_unit_test(test_router_events_survive_probe_flood),
        cmocka_unit_test(test_node_role_summarizes_router_states),
        cmocka_unit_test(test_health_report_matches_golden_files),
        cmocka_unit_test(test_health_while_registry_starts),
        cmocka_unit_test(test_degraded_until_first_readiness_result),
        cmocka_unit_test(test_reports_failed_bundle_trial),
        cmocka_unit_test(test_reports_registry_that_could_not_start),
        cmocka_unit_test(test_cache_exit_hints_at_upstream),
        cmocka_unit_test(test_reports_ineligible_router),
        cmocka_unit_test(test_down_if_readiness_probe_fails),
        cmocka_unit_test(test_slow_token_server_is_no_missing_login),
        cmocka_unit_test(test_slow_registry_is_not_down),
        cmocka_unit_test(test_second_timeout_of_a_slow_registry_is_no_read_failure),
        cmocka_unit_test(test_probe_during_a_failover_shows_no_outage),
        cmocka_unit_test(test_transfers_show_that_a_registry_is_only_busy),
        cmocka_unit_test(test_down_if_storage_reads_fail),
        cmocka_unit_test(test_degraded_if_storage_is_full),
        cmocka_unit_test(test_reports_disconnected_launcher),
        cmocka_unit_test(test_down_if_no_node_can_read_storage),
        cmocka_unit_test(test_reports_vip_that_peers_cannot_reach),
        cmocka_unit_test(test_reports_what_blocks_pulls),
        cmocka_unit_test(test_names_the_port_of_failing_logins),
        cmocka_unit_test(test_late_blob_of_slow_storage_is_no_failing_pull),
        cmocka_unit_test(test_slow_storage_excuses_only_late_pulls_of_peers),
        cmocka_unit_test(test_explains_why_router_cannot_advertise),
        cmocka_unit_test(test_reports_certificate_expiry),
        cmocka_unit_test(test_reports_unreachable_or_mismatched_peers),
        cmocka_unit_test(test_reports_blocked_heartbeats),
        cmocka_unit_test(test_reports_missing_key_and_unlisted_node),
        cmocka_unit_test(test_reports_lost_operator_overrides),
        cmocka_unit_test(test_registry_override_hint_does_not_repeat_the_override),
        cmocka_unit_test(test_reports_clock_skew),
        cmocka_unit_test(test_backup_mount_degrades_if_no_node_has_it),
        cmocka_unit_test(test_backup_on_a_root_file_system_degrades),
        cmocka_unit_test(test_previous_ca_degrades_months_before_its_expiry),
        cmocka_unit_test(test_skipped_retention_degrades_while_gc_is_scheduled),
        cmocka_unit_test(test_clock_skew_that_can_fail_logins_is_the_first_problem),
        cmocka_unit_test(test_reports_split_brain),
        cmocka_unit_test(test_reports_address_conflict),
        cmocka_unit_test(test_reports_own_rules_in_nftables_conf),
        cmocka_unit_test(test_peer_problem_degrades_but_is_not_passed_on),
        cmocka_unit_test(test_problem_of_several_nodes_is_listed_once),
        cmocka_unit_test(test_outdated_peer_problems_are_dropped),
        cmocka_unit_test(test_summary_has_the_worst_problems),
        cmocka_unit_test(test_older_peer_and_open_registry_stay_well),
        cmocka_unit_test(test_reports_stopped_or_missing_storage_server),
        cmocka_unit_test(test_idle_storage_peer_is_no_issue),
        cmocka_unit_test(test_explains_why_breaker_stays_closed),
        cmocka_unit_test(test_reports_vip_that_does_not_answer_pings),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
