/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the reports of the other processes update counters, events and histograms. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/macro.h"
#include "supervisord/core/reports.h"
#include "supervisord/world/event.h"
#include "supervisord/world/sync_group.h"

#define S NS_PER_S

static const struct monotime now = {1000 * S};

struct fixture {
    struct core core;
    struct world_router router;
    struct world_registry registry;
    struct world_router *routers[1];
    struct world_registry *registries[1];
    struct world_event events[WORLD_EVENTS_MAX];
};

static int setup(void **ret_fixture)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct world *world = &fixture->core.world;

    snprintf(fixture->router.settings.params.name, VRRP_PARAMS_NAME_BYTES, "registry");
    fixture->router.settings.params.family = AF_INET;
    snprintf(fixture->registry.settings.params.name, REGISTRY_NAME_BYTES, "registry");
    snprintf(fixture->registry.settings.router_name, VRRP_PARAMS_NAME_BYTES, "registry");
    snprintf(fixture->registry.settings.readiness_probe, PROBE_NAME_BYTES, "registry-read");
    fixture->routers[0] = &fixture->router;
    fixture->registries[0] = &fixture->registry;
    world->routers = fixture->routers;
    world->registries = fixture->registries;
    world->router_count = world->registry_count = 1;
    world->events = fixture->events;
    world_sync_group_assign_leaders(world);
    *ret_fixture = fixture;
    return 0;
}

static int teardown(void **test_state)
{
    free(*test_state);
    return 0;
}

static void report_from_vrrp(struct fixture *fixture, const struct wire_layout *layout,
                             const void *value)
{
    struct channel_message message = {layout, value, -1};

    reports_handle_vrrp_message(&fixture->core, &message, now);
}

static void report_from_launcher(struct fixture *fixture, const struct wire_layout *layout,
                                 const void *value)
{
    struct channel_message message = {layout, value, -1};

    reports_handle_launcher_message(&fixture->core, &message, now);
}

static const struct world_event *last_event(const struct fixture *fixture)
{
    return world_event_find(&fixture->core.world, fixture->core.world.event_count);
}

static struct vrrp_transition became_active(int64_t at_ns, int64_t last_advert_ns)
{
    return (struct vrrp_transition){
        .name = "registry",
        .family = AF_INET,
        .from_state = VRRP_BACKUP,
        .to_state = VRRP_ACTIVE,
        .reason = VRRP_REASON_ACTIVE_TIMED_OUT,
        .occurred_at_ns = at_ns,
        .last_advert_ns = last_advert_ns,
    };
}

/* After a reconnect, regha-vrrp resends its latest transitions. */
static void resent_transition_counts_once(void **test_state)
{
    struct fixture *fixture = *test_state;
    const struct vrrp_transition first = became_active(5 * S, 0);
    const struct vrrp_transition second = became_active(6 * S, 0);

    report_from_vrrp(fixture, &vrrp_message_transition, &first);
    report_from_vrrp(fixture, &vrrp_message_transition, &first);
    report_from_vrrp(fixture, &vrrp_message_transition, &second);
    report_from_vrrp(fixture, &vrrp_message_transition, &first);
    assert_int_equal(
        fixture->router.transition_counts[VRRP_BACKUP][VRRP_ACTIVE][VRRP_REASON_ACTIVE_TIMED_OUT],
        2);
    assert_int_equal(fixture->core.world.event_count, 2);
    assert_string_equal(last_event(fixture)->to_state, "active");
    assert_string_equal(last_event(fixture)->text, "timeout");
}

static void ignores_unknown_or_invalid_transition(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct vrrp_transition foreign = became_active(5 * S, 0);
    struct vrrp_transition broken = became_active(5 * S, 0);

    foreign.family = AF_INET6;
    broken.to_state = VRRP_STATE_COUNT;
    report_from_vrrp(fixture, &vrrp_message_transition, &foreign);
    report_from_vrrp(fixture, &vrrp_message_transition, &broken);
    assert_int_equal(fixture->core.world.event_count, 0);
}

static void records_time_of_leaving_active(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct vrrp_status status = {.name = "registry", .family = AF_INET, .state = VRRP_BACKUP};

    report_from_vrrp(fixture, &vrrp_message_status, &status);
    assert_int_equal(fixture->router.left_active_at.ns, 0);
    status.state = VRRP_ACTIVE;
    report_from_vrrp(fixture, &vrrp_message_status, &status);
    assert_int_equal(fixture->router.left_active_at.ns, 0);
    status.state = VRRP_BACKUP;
    report_from_vrrp(fixture, &vrrp_message_status, &status);
    assert_int_equal(fixture->router.left_active_at.ns, now.ns);
    assert_true(fixture->core.needs_reconcile);
}

/* If regha-vrrp stays disconnected, its addresses are gone and the Active node is unknown. */
static void status_of_disconnected_vrrp_expires(void **test_state)
{
    struct fixture *fixture = *test_state;
    const struct vrrp_status active = {.name = "registry", .family = AF_INET, .state = VRRP_ACTIVE};

    report_from_vrrp(fixture, &vrrp_message_status, &active);
    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_VRRP, false, now);
    reports_expire_stale_vrrp_states(&fixture->core, monotime_add(now, 14 * NS_PER_S));
    assert_int_equal(fixture->router.status.state, VRRP_ACTIVE); /* regha-vrrp may still resume. */
    assert_false(fixture->router.is_initial_state_known);
    reports_expire_stale_vrrp_states(&fixture->core, monotime_add(now, 15 * NS_PER_S));
    assert_int_equal(fixture->router.status.state, VRRP_INITIALIZE);
    assert_true(fixture->router.is_initial_state_known);
    assert_int_equal(fixture->router.left_active_at.ns, now.ns + 15 * NS_PER_S);
    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_VRRP, true, now);
    /* Undecided until regha-vrrp reports whether it resumes. */
    assert_false(fixture->router.is_initial_state_known);
}

/* The last status of a disconnected regha-net is no longer valid. */
static void net_disconnect_invalidates_address_status(void **test_state)
{
    struct fixture *fixture = *test_state;
    const struct net_status status = {
        .name = "registry", .family = AF_INET, .should_own_addresses = true};
    struct channel_message message = {&net_message_address_status, &status, -1};

    reports_handle_net_message(&fixture->core, &message, now);
    assert_true(fixture->router.has_address_status);
    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_VRRP, false, now);
    assert_true(fixture->router.has_address_status);
    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_NET, false, now);
    assert_false(fixture->router.has_address_status);
}

static void new_start_time_counts_as_restart(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct process_stats state = {.pid = 10, .started_at_ns = 1};

    report_from_vrrp(fixture, &process_stats_layout, &state);
    report_from_vrrp(fixture, &process_stats_layout, &state);
    assert_int_equal(fixture->core.world.processes[WORLD_PROCESS_VRRP].restart_count, 0);
    state.started_at_ns = 2; /* A PID can be reused. */
    report_from_vrrp(fixture, &process_stats_layout, &state);
    assert_int_equal(fixture->core.world.processes[WORLD_PROCESS_VRRP].restart_count, 1);
    assert_string_equal(last_event(fixture)->object_name, "regha-vrrp");
}

static struct probe_state success_at(int64_t started_ns, int64_t ended_ns)
{
    return (struct probe_state){
        .params = {.name = "registry-read"},
        .health = PROBE_HEALTH_UP,
        .outcome = PROBE_OUTCOME_SUCCESS,
        .attempt_started_at = {started_ns},
        .attempt_ended_at = {ended_ns},
    };
}

/*
 * Failover time runs from the last advert of the previous Active node, and startup time from the
 * start, both until the first successful probe. Each is recorded once.
 */
static void failover_is_timed_until_first_probe_success(void **test_state)
{
    struct fixture *fixture = *test_state;
    const struct vrrp_transition transition = became_active(100 * S, 99 * S);
    const struct registry_status status = {
        .name = "registry", .state = REGISTRY_RUNNING, .pid = 7, .started_ns = 101 * S};
    struct probe_state state = success_at(100 * S, 102 * S);

    report_from_vrrp(fixture, &vrrp_message_transition, &transition);
    report_from_launcher(fixture, &registry_message_status_layout, &status);
    /* Ignored, because the probe began before the start. */
    reports_handle_probe_result(&fixture->core, &state, false, now);
    assert_int_equal(fixture->registry.time_to_ready.count, 0);
    state = success_at(101 * S, 102 * S);
    reports_handle_probe_result(&fixture->core, &state, true, now);
    state = success_at(103 * S, 104 * S);
    reports_handle_probe_result(&fixture->core, &state, false, now);
    assert_int_equal(fixture->registry.time_to_ready.count, 1);
    assert_int_equal(fixture->registry.time_to_ready.sum_ns, 1 * S);
    assert_int_equal(fixture->router.failover_durations.count, 1);
    assert_int_equal(fixture->router.failover_durations.sum_ns, 3 * S);
}

/*
 * A restarted reghad has missed the first successful probe, so it measures nothing. A later start
 * does not complete that failover either.
 */
static void start_before_reghad_is_not_timed(void **test_state)
{
    struct fixture *fixture = *test_state;
    const struct vrrp_transition transition = became_active(100 * S, 99 * S);
    struct registry_status status = {
        .name = "registry", .state = REGISTRY_RUNNING, .pid = 7, .started_ns = 101 * S};
    struct probe_state state = success_at(901 * S, 902 * S);

    fixture->core.world.started_at.ns = 900 * S;
    report_from_vrrp(fixture, &vrrp_message_transition, &transition);
    report_from_launcher(fixture, &registry_message_status_layout, &status);
    reports_handle_probe_result(&fixture->core, &state, true, now);
    assert_int_equal(fixture->registry.time_to_ready.count, 0);
    assert_int_equal(fixture->router.failover_durations.count, 0);
    assert_int_equal(fixture->registry.ready_pid, 7);
    status.pid = 8;
    status.started_ns = 910 * S;
    report_from_launcher(fixture, &registry_message_status_layout, &status);
    state = success_at(911 * S, 912 * S);
    reports_handle_probe_result(&fixture->core, &state, true, now);
    assert_int_equal(fixture->registry.time_to_ready.sum_ns, 2 * S);
    assert_int_equal(fixture->router.failover_durations.count, 0);
}

/* A problem that only an operator can fix is logged once, not at every attempt. */
static void denied_probe_is_logged_once(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct probe_state state = {.params = {.name = "store", .fall = 3},
                                .outcome = PROBE_OUTCOME_UNKNOWN,
                                .reason = PROBE_REASON_ACCESS_DENIED,
                                .text = "403 in 3 ms, AccessDenied"};
    const uint64_t before = fixture->core.world.event_count;

    for (state.consecutive_config_errors = 1; state.consecutive_config_errors < 10;
         state.consecutive_config_errors++)
        reports_handle_probe_result(&fixture->core, &state, false, now);
    assert_int_equal(fixture->core.world.event_count, before + 1);
    assert_string_equal(last_event(fixture)->text, "needs attention: 403 in 3 ms, AccessDenied");
}

/* The last exit explains a stop. It explains a start only if the exit was not requested. */
static void registry_events_name_their_cause(void **test_state)
{
    struct fixture *fixture = *test_state;
    static const struct {
        enum registry_state state;
        int64_t pid;
        enum registry_exit_cause cause;
        const char *detail, *want;
    } rows[] = {
        {REGISTRY_STARTING, 7, REGISTRY_EXIT_CAUSE_NONE, "", "registry is active on this node"},
        {REGISTRY_RUNNING, 7, REGISTRY_EXIT_CAUSE_NONE, "", "pid 7"},
        {REGISTRY_STOPPING, 7, REGISTRY_EXIT_CAUSE_NONE, "", "stopping for a restart"},
        {REGISTRY_STOPPED, 0, REGISTRY_EXIT_STOP_REQUESTED, "ended as asked", "ended as asked"},
        {REGISTRY_STARTING, 8, REGISTRY_EXIT_STOP_REQUESTED, "ended as asked",
         "registry is active on this node"},
        {REGISTRY_RUNNING, 8, REGISTRY_EXIT_STOP_REQUESTED, "ended as asked", "pid 8"},
        {REGISTRY_STARTING, 9, REGISTRY_EXIT_SIGNALLED, "was killed", "was killed"},
        {REGISTRY_BACKOFF, 0, REGISTRY_EXIT_SIGNALLED, "was killed", "was killed"},
        {REGISTRY_STARTING, 10, REGISTRY_EXIT_SIGNALLED, "was killed",
         "registry is active on this node"},
    };
    struct registry_status status = {.name = "registry"};

    report_from_launcher(fixture, &registry_message_status_layout, &status);
    fixture->registry.should_run = true;
    snprintf(fixture->registry.run_decision_reason, sizeof(fixture->registry.run_decision_reason),
             "registry is active on this node");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        status.state = (uint8_t)rows[i].state;
        status.exit_counts[rows[i].cause] += status.pid != 0 && status.pid != rows[i].pid;
        status.pid = rows[i].pid;
        status.exit_cause = (uint8_t)rows[i].cause;
        snprintf(status.detail, sizeof(status.detail), "%s", rows[i].detail);
        report_from_launcher(fixture, &registry_message_status_layout, &status);
        assert_string_equal(last_event(fixture)->text, rows[i].want);
    }
}

static void probe_event_includes_previous_health(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct probe_state state = success_at(101 * S, 102 * S);

    state.health = PROBE_HEALTH_UP;
    reports_handle_probe_result(&fixture->core, &state, true, now);
    assert_string_equal(last_event(fixture)->from_state, "");
    state.health = PROBE_HEALTH_DOWN;
    reports_handle_probe_result(&fixture->core, &state, true, now);
    assert_string_equal(last_event(fixture)->from_state, "up");
    assert_string_equal(last_event(fixture)->to_state, "down");
}

/* An unusable registry configuration triggers an evaluation immediately, not at the next event. */
static void invalid_registry_config_triggers_evaluation(void **test_state)
{
    struct fixture *fixture = *test_state;
    const struct registry_bundle_info capture = {.name = "registry", .bundle_bytes = 0};

    report_from_launcher(fixture, &registry_message_bundle_layout, &capture);
    assert_true(fixture->registry.config_error[0] != '\0');
    assert_true(fixture->core.needs_reconcile);
}

/* A registry exit is logged even if it happened while the launcher was disconnected. */
static void exit_during_launcher_outage_is_logged(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct registry_status status = {.name = "registry", .state = REGISTRY_RUNNING, .pid = 7};

    report_from_launcher(fixture, &registry_message_status_layout, &status);
    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_LAUNCHER, false, now);
    assert_false(fixture->registry.has_launcher_status);
    status.state = REGISTRY_BACKOFF;
    status.pid = 0;
    snprintf(status.detail, sizeof(status.detail), "killed by signal 9");
    report_from_launcher(fixture, &registry_message_status_layout, &status);
    assert_string_equal(last_event(fixture)->from_state, "running");
    assert_string_equal(last_event(fixture)->to_state,
                        registry_message_state_name(REGISTRY_BACKOFF));
    assert_string_equal(last_event(fixture)->text, "killed by signal 9");
    assert_true(fixture->registry.has_launcher_status);
}

static void report_from_net(struct fixture *fixture, const struct net_status *status)
{
    struct channel_message message = {&net_message_address_status, status, -1};

    reports_handle_net_message(&fixture->core, &message, now);
}

static void restored_address_is_logged(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct net_status status = {
        .name = "registry", .interface = "eth0", .family = AF_INET, .readded_address_count = 3};

    report_from_net(fixture, &status); /* The first report only sets the baseline. */
    assert_int_equal(fixture->core.world.event_count, 0);
    status.readded_address_count = 4;
    report_from_net(fixture, &status);
    assert_int_equal(fixture->core.world.event_count, 1);
    assert_non_null(strstr(last_event(fixture)->text, "was restored"));
}

static void report_conflict(struct fixture *fixture, const struct vrrp_address_conflict *conflict)
{
    struct channel_message message = {&vrrp_message_address_conflict, conflict, -1};

    reports_handle_vrrp_message(&fixture->core, &message, now);
}

static void address_conflict_events_are_rate_limited(void **test_state)
{
    struct fixture *fixture = *test_state;
    struct vrrp_address_conflict conflict = {
        .name = "registry",
        .interface = "eth0",
        .family = AF_INET,
        .was_local_address = true,
        .address = {AF_INET, 32, {10, 0, 0, 100}},
        .mac = {2, 0, 0, 0, 0, 7},
        .count = 1,
        .detected_ns = NS_PER_S,
    };

    report_conflict(fixture, &conflict);
    assert_int_equal(fixture->core.world.event_count, 1);
    assert_non_null(strstr(last_event(fixture)->text, "02:00:00:00:00:07 on eth0"));
    report_conflict(fixture, &conflict); /* Resent after a reconnect. */
    conflict.count = 2;
    conflict.detected_ns += 10 * NS_PER_S;
    report_conflict(fixture, &conflict);
    assert_int_equal(fixture->core.world.event_count, 1);
    report_conflict(fixture, &conflict);
    assert_int_equal(world_find_conflicting_host(&fixture->router, &conflict.address)->count, 2);
    assert_int_equal(fixture->core.world.routers[0]->conflicts[0].previous_report_ns, NS_PER_S);
    conflict.mac[5] = 8;
    conflict.detected_ns += 10 * NS_PER_S;
    report_conflict(fixture, &conflict);
    assert_int_equal(fixture->core.world.event_count, 2);
}

static void event_ring_keeps_newest_events(void **test_state)
{
    struct fixture *fixture = *test_state;

    for (int64_t i = 1; i <= WORLD_EVENTS_MAX + 10; i++) {
        const struct vrrp_transition transition = became_active(i, 0);
        report_from_vrrp(fixture, &vrrp_message_transition, &transition);
    }
    assert_null(world_event_find(&fixture->core.world, 10));
    assert_int_equal(world_event_find(&fixture->core.world, 11)->number, 11);
    assert_int_equal(last_event(fixture)->number, WORLD_EVENTS_MAX + 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(resent_transition_counts_once, setup, teardown),
        cmocka_unit_test_setup_teardown(ignores_unknown_or_invalid_transition, setup, teardown),
        cmocka_unit_test_setup_teardown(records_time_of_leaving_active, setup, teardown),
        cmocka_unit_test_setup_teardown(status_of_disconnected_vrrp_expires, setup, teardown),
        cmocka_unit_test_setup_teardown(net_disconnect_invalidates_address_status, setup, teardown),
        cmocka_unit_test_setup_teardown(new_start_time_counts_as_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(failover_is_timed_until_first_probe_success, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(start_before_reghad_is_not_timed, setup, teardown),
        cmocka_unit_test_setup_teardown(denied_probe_is_logged_once, setup, teardown),
        cmocka_unit_test_setup_teardown(registry_events_name_their_cause, setup, teardown),
        cmocka_unit_test_setup_teardown(probe_event_includes_previous_health, setup, teardown),
        cmocka_unit_test_setup_teardown(invalid_registry_config_triggers_evaluation, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(exit_during_launcher_outage_is_logged, setup, teardown),
        cmocka_unit_test_setup_teardown(restored_address_is_logged, setup, teardown),
        cmocka_unit_test_setup_teardown(address_conflict_events_are_rate_limited, setup, teardown),
        cmocka_unit_test_setup_teardown(event_ring_keeps_newest_events, setup, teardown),
    };

    log_open("reports_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
