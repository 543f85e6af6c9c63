/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which desired states are sent to regha-launcher and when, over a real channel to a mock
 * launcher that records them.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/log.h"
#include "supervisord/core/operator.h"
#include "supervisord/core/reconcile.h"
#include "supervisord/core/reports.h"
#include "supervisord/world/event.h"
#include "supervisord/world/sync_group.h"

#define TIMEOUT_NS         (20 * NS_PER_S)
#define DESIRED_STATES_MAX 8

struct fixture {
    struct core core;
    struct settings settings;
    struct world_router router;
    struct world_registry registry;
    struct world_router *routers[1];
    struct world_registry *registries[1];
    struct world_event events[WORLD_EVENTS_MAX];
    char dir[32];
    char path[48];
    struct loop *loop;
    struct channel_server *server;
    struct loop_timer timeout_timer;
    /* The registry status that the mock launcher reports. */
    struct registry_status launcher_status;
    size_t desired_state_count;
    bool runs[DESIRED_STATES_MAX]; /* The received desired states, in order. */
    bool readonly[DESIRED_STATES_MAX];
    uint32_t serials[DESIRED_STATES_MAX];
};

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct fixture *fixture = owner;

    assert_int_equal(
        channel_send(peer, &registry_message_status_layout, &fixture->launcher_status, -1), 0);
}

static void handle_wanted(void *owner, struct channel_peer *peer,
                          const struct channel_desired_state *desired_states, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)peer;
    (void)now;
    for (size_t i = 0;
         i < desired_states->count && fixture->desired_state_count < DESIRED_STATES_MAX; i++) {
        const struct registry_desired_state *desired_state = desired_states->messages[i].value;
        fixture->readonly[fixture->desired_state_count] = desired_state->readonly;
        fixture->serials[fixture->desired_state_count] = desired_state->restart_generation;
        fixture->runs[fixture->desired_state_count++] = desired_state->should_run;
    }
    loop_stop(fixture->loop, 0);
}

/* Same as the core's handler. */
static void handle_ready(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_LAUNCHER, true, now);
    fixture->core.needs_full_state_resend[WORLD_PROCESS_LAUNCHER] = true;
}

static void handle_received(void *owner, struct channel_message *state, struct monotime now)
{
    struct fixture *fixture = owner;

    reports_handle_launcher_message(&fixture->core, state, now);
}

static void handle_pass_end(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    if (fixture->core.needs_reconcile)
        reconcile_run(&fixture->core, now);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    loop_stop(fixture->loop, 1);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    (void)timer;
    (void)now;
}

static void open_server(struct fixture *fixture)
{
    static const struct wire_layout *const desired_states[] = {
        &registry_message_desired_state_layout, NULL};
    const struct channel_server_params params = {
        .path = fixture->path,
        .group = (gid_t)-1,
        .desired_state_layouts = desired_states,
        .owner = fixture,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_wanted,
    };
    struct err err;

    assert_int_equal(channel_server_open(fixture->loop, &params, &fixture->server, &err), 0);
}

static void open_client(struct fixture *fixture, enum world_process_kind kind, const char *path)
{
    const struct channel_client_params params = {
        .path = path,
        .server_uid = geteuid(),
        .actual_state_layouts = reports_launcher_message_layouts,
        .owner = fixture,
        .on_actual_state_received = handle_received,
        .on_ready = handle_ready,
    };
    struct err err;

    assert_int_equal(
        channel_client_open(fixture->loop, &params, &fixture->core.ipc_clients[kind], &err), 0);
}

static void set_names(struct fixture *fixture)
{
    snprintf(fixture->router.settings.params.name, VRRP_PARAMS_NAME_BYTES, "registry");
    snprintf(fixture->registry.settings.params.name, REGISTRY_NAME_BYTES, "registry");
    snprintf(fixture->registry.settings.router_name, VRRP_PARAMS_NAME_BYTES, "registry");
    snprintf(fixture->launcher_status.name, REGISTRY_NAME_BYTES, "registry");
}

/* Sets up a reghad on an Active node whose startup wait for the other processes has ended. */
static int setup(void **ret_fixture)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct core *core = &fixture->core;
    struct err err;

    snprintf(fixture->dir, sizeof(fixture->dir), "/tmp/regha-steer.XXXXXX");
    assert_non_null(mkdtemp(fixture->dir));
    snprintf(fixture->path, sizeof(fixture->path), "%s/socket", fixture->dir);
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    set_names(fixture);
    fixture->settings.self_index = SETTINGS_NO_NODE; /* No heartbeats. */
    core->world.settings = &fixture->settings;
    fixture->routers[0] = &fixture->router;
    fixture->registries[0] = &fixture->registry;
    core->world.routers = fixture->routers;
    core->world.registries = fixture->registries;
    core->world.router_count = core->world.registry_count = 1;
    core->world.events = fixture->events;
    world_sync_group_assign_leaders(&core->world);
    core->loop = fixture->loop;
    core->may_send_desired_state = true;
    loop_timer_init(&core->evaluation_timer, "again", handle_timer, core);
    loop_timer_init(&core->readiness_poll_timer, "hurry", handle_timer, core);
    assert_int_equal(
        probe_set_new(fixture->loop, reports_handle_probe_result, core, &core->world.probes, &err),
        0);
    loop_timer_init(&fixture->timeout_timer, "give up", handle_timeout, fixture);
    loop_timer_set(fixture->loop, &fixture->timeout_timer,
                   monotime_add(monotime_now(), TIMEOUT_NS));
    loop_set_iteration_end_callback(fixture->loop, handle_pass_end, fixture);
    fixture->router.has_vrrp_status = true;
    fixture->router.status.state = VRRP_ACTIVE;
    fixture->router.is_initial_state_known = true;
    open_client(fixture, WORLD_PROCESS_LAUNCHER, fixture->path);
    /* The test sets the VRRP states directly. */
    open_client(fixture, WORLD_PROCESS_VRRP, "/nowhere");
    *ret_fixture = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    loop_timer_cancel(fixture->loop, &fixture->timeout_timer);
    loop_timer_cancel(fixture->loop, &fixture->core.evaluation_timer);
    loop_timer_cancel(fixture->loop, &fixture->core.readiness_poll_timer);
    channel_client_close(fixture->core.ipc_clients[WORLD_PROCESS_LAUNCHER]);
    channel_client_close(fixture->core.ipc_clients[WORLD_PROCESS_VRRP]);
    channel_server_close(fixture->server);
    probe_set_free(fixture->core.world.probes);
    loop_free(fixture->loop);
    rmdir(fixture->dir);
    free(fixture);
    return 0;
}

static void connect_launcher(struct fixture *fixture)
{
    open_server(fixture);
    assert_int_equal(loop_run(fixture->loop), 0);
}

/* A restarted launcher needs some time to reread the registry's configuration. */
static void registry_keeps_running_while_config_is_read(void **state)
{
    struct fixture *fixture = *state;

    fixture->launcher_status.should_run = true;
    fixture->launcher_status.state = REGISTRY_RUNNING;
    fixture->launcher_status.pid = 7;
    connect_launcher(fixture);
    assert_int_equal(fixture->desired_state_count, 1);
    assert_true(fixture->runs[0]);
}

/*
 * A decision made without the launcher's snapshot must not stop a registry that the launcher found
 * running.
 */
static void late_launcher_gets_no_stale_desired_state(void **state)
{
    struct fixture *fixture = *state;

    fixture->router.is_initial_state_known = false; /* regha-vrrp is disconnected too. */
    fixture->launcher_status.should_run = true;
    fixture->launcher_status.state = REGISTRY_RUNNING;
    fixture->launcher_status.pid = 7;
    reconcile_run(&fixture->core, monotime_now());
    assert_false(fixture->registry.should_run);
    connect_launcher(fixture);
    assert_int_equal(fixture->desired_state_count, 1);
    assert_true(fixture->runs[0]);
}

/* regha-vrrp must wait for regha-net before it can decide whether to resume. */
static void registry_keeps_running_until_vrrp_decides(void **state)
{
    struct fixture *fixture = *state;
    struct vrrp_status status = {.name = "registry", .family = 0, .state = VRRP_INITIALIZE};
    struct channel_message message = {&vrrp_message_status, &status, -1};
    struct monotime now = monotime_now();

    fixture->registry.is_config_read = fixture->registry.has_launcher_status =
        fixture->registry.should_run = true;
    fixture->registry.status.should_run = true;
    reports_handle_ipc_connection_change(&fixture->core, WORLD_PROCESS_VRRP, false, now);
    reports_handle_vrrp_message(&fixture->core, &message, now);
    now = monotime_add(now, NS_PER_S);
    reconcile_run(&fixture->core, now);
    assert_true(fixture->registry.should_run);
    status.state = VRRP_BACKUP;
    reports_handle_vrrp_message(&fixture->core, &message, now);
    reconcile_run(&fixture->core, now);
    assert_false(fixture->registry.should_run);
}

/* In a dual-stack router the second family has no influence and gets the verdict of the first. */
static void second_family_gets_verdict_of_first(void **state)
{
    struct fixture *fixture = *state;
    struct world_router routers[2] = {fixture->router, fixture->router};
    struct world_router *pointers[2] = {&routers[0], &routers[1]};

    routers[0].settings.params.family = AF_INET;
    routers[1].settings.params.family = AF_INET6;
    routers[1].settings.params.priority = 33; /* The priority that it would have on its own. */
    routers[1].status.state = VRRP_BACKUP;
    routers[1].eligibility_verdict.priority = 77;
    fixture->core.world.routers = pointers;
    fixture->core.world.router_count = 2;
    world_sync_group_assign_leaders(&fixture->core.world);
    fixture->registry.is_config_read = fixture->registry.has_launcher_status = true;
    reconcile_run(&fixture->core, monotime_now());
    assert_true(fixture->registry.should_run);
    assert_int_not_equal(routers[0].eligibility_verdict.priority, 33);
    assert_memory_equal(&routers[1].eligibility_verdict, &routers[0].eligibility_verdict,
                        sizeof(routers[0].eligibility_verdict));
    assert_int_equal(routers[1].is_eligible, routers[0].is_eligible);
    fixture->core.world.router_count = 1;
}

/* The settings derived from its configuration, including its secret, are still missing. */
static void registry_start_waits_for_its_config(void **state)
{
    struct fixture *fixture = *state;

    connect_launcher(fixture);
    assert_int_equal(fixture->desired_state_count, 1);
    assert_false(fixture->runs[0]);
    fixture->registry.is_config_read = true;
    fixture->core.needs_reconcile = true;
    assert_int_equal(loop_run(fixture->loop), 0);
    assert_int_equal(fixture->desired_state_count, 2);
    assert_true(fixture->runs[1]);
}

static void registry_without_its_login_does_not_start_but_keeps_running(void **state)
{
    struct fixture *fixture = *state;
    struct world_registry *registry = &fixture->registry;

    registry->is_config_read = registry->settings.is_open = registry->settings.requires_login =
        true;
    reconcile_run(&fixture->core, monotime_now());
    assert_false(registry->should_run);
    registry->settings.requires_login = false;
    reconcile_run(&fixture->core, monotime_now());
    assert_true(registry->should_run);
    registry->settings.requires_login = true;
    reconcile_run(&fixture->core, monotime_now());
    assert_true(registry->should_run);
}

static void set_registry_running(struct fixture *fixture, bool readonly)
{
    fixture->launcher_status.should_run = true;
    fixture->launcher_status.state = REGISTRY_RUNNING;
    fixture->launcher_status.pid = 7;
    fixture->launcher_status.readonly = readonly;
}

/*
 * Exactly one restart is requested, although the launcher takes a while to report the new process.
 */
static void readonly_switch_restarts_registry_once(void **state)
{
    struct fixture *fixture = *state;

    /* The policy has found that writes fail. */
    fixture->router.eligibility_history.is_readonly = true;
    set_registry_running(fixture, false);
    connect_launcher(fixture);
    assert_int_equal(fixture->desired_state_count, 1);
    assert_true(fixture->runs[0] && fixture->readonly[0]);
    /* The first desired states on a connection never restart anything. */
    assert_int_equal(fixture->serials[0], 0);
    fixture->core.needs_reconcile = true;
    assert_int_equal(loop_run(fixture->loop), 0);
    assert_int_equal(fixture->desired_state_count, 2);
    assert_int_equal(fixture->serials[1], 1);
    assert_int_equal(fixture->registry.restart_serial, 1);
    fixture->registry.status.readonly = true;
    fixture->registry.status.pid = 8;
    reconcile_run(&fixture->core, monotime_now());
    assert_int_equal(fixture->registry.restart_serial, 1);
    fixture->router.eligibility_history.is_readonly = false;
    reconcile_run(&fixture->core, monotime_now());
    /* Another restart makes it writable again. It is planned, so it waits for the SYN hold. */
    assert_int_equal(fixture->registry.restart_serial, 1);
    reconcile_run(&fixture->core, monotime_add(monotime_now(), NS_PER_S));
    assert_int_equal(fixture->registry.restart_serial, 2);
}

/* A restarted reghad has not probed the storage yet. */
static void adopted_readonly_registry_stays_readonly(void **state)
{
    struct fixture *fixture = *state;

    set_registry_running(fixture, true);
    connect_launcher(fixture);
    assert_true(fixture->readonly[0]);
    assert_int_equal(fixture->serials[0], 0);
    assert_true(fixture->router.eligibility_history.is_readonly);
}

/* An operator override takes precedence over the policy, in both directions. */
static void operator_override_beats_policy(void **state)
{
    struct fixture *fixture = *state;
    struct operator_registry_override *override =
        operator_add_registry_override(&fixture->core.world.overrides, "registry");

    set_registry_running(fixture, false);
    override->write_override = OPERATOR_WRITE_OVERRIDE_READONLY;
    connect_launcher(fixture);
    assert_true(fixture->runs[0] && fixture->readonly[0]);
    override->write_override = OPERATOR_WRITE_OVERRIDE_READWRITE;
    fixture->router.eligibility_history.is_readonly = true;
    reconcile_run(&fixture->core, monotime_now());
    assert_false(fixture->registry.should_be_readonly);
    override->run_override = OPERATOR_RUN_OVERRIDE_STOP;
    reconcile_run(&fixture->core, monotime_now());
    assert_false(fixture->registry.should_run);
    /* The storage is healthy again, so the override is cleared. */
    fixture->router.eligibility_history.is_readonly = false;
    reconcile_run(&fixture->core, monotime_now());
    assert_int_equal(override->write_override, OPERATOR_WRITE_OVERRIDE_AUTO);
    assert_int_equal(override->run_override, OPERATOR_RUN_OVERRIDE_STOP);
}

/* For example, an operator has freed the port that was in use. */
static void clearing_failures_restores_eligibility(void **state)
{
    struct fixture *fixture = *state;
    const struct monotime now = monotime_now();

    fixture->core.world.processes[WORLD_PROCESS_LAUNCHER].is_connected = true;
    /* An Active node without peers would retry on its own. */
    fixture->router.status.state = VRRP_BACKUP;
    fixture->settings.policy.failure_expiry_ns = 300 * NS_PER_S;
    fixture->registry.settings.start_timeout_ns = 10 * NS_PER_S;
    fixture->registry.is_config_read = fixture->registry.has_launcher_status = true;
    fixture->registry.status.state = REGISTRY_FAILED;
    reconcile_run(&fixture->core, now);
    assert_false(fixture->router.is_eligible);
    assert_int_not_equal(fixture->registry.failed_at.ns, 0);
    core_operator_clear_registry_failures(&fixture->core, "another", 0);
    reconcile_run(&fixture->core, now);
    assert_false(fixture->router.is_eligible);
    assert_int_equal(fixture->registry.restart_serial, 0);
    core_operator_clear_registry_failures(&fixture->core, NULL, 0);
    reconcile_run(&fixture->core, now);
    assert_true(fixture->router.is_eligible);
    assert_int_equal(fixture->registry.failed_at.ns, 0); /* This value is sent to the peers. */
    assert_int_equal(fixture->registry.restart_serial, 1);
}

/*
 * Removing a finished override shifts the next one, which belongs to another registry, into its
 * slot.
 */
static void override_affects_only_its_registry(void **state)
{
    struct fixture *fixture = *state;
    struct operator_overrides *overrides = &fixture->core.world.overrides;
    struct world_registry registries[2] = {fixture->registry, fixture->registry};
    struct world_registry *pointers[2] = {&registries[0], &registries[1]};

    snprintf(registries[1].settings.params.name, REGISTRY_NAME_BYTES, "second");
    operator_add_registry_override(overrides, "registry")->write_override =
        OPERATOR_WRITE_OVERRIDE_READWRITE;
    operator_add_registry_override(overrides, "second")->write_override =
        OPERATOR_WRITE_OVERRIDE_READONLY;
    fixture->core.world.registries = pointers;
    fixture->core.world.registry_count = 2;
    reconcile_run(&fixture->core, monotime_now());
    assert_int_equal(overrides->registry_override_count, 1);
    assert_false(registries[0].should_be_readonly);
    assert_true(registries[1].should_be_readonly);
    fixture->core.world.registry_count = 0;
}

static void stopped_active_active_registry_names_the_cause(void **state)
{
    struct fixture *fixture = *state;

    fixture->registry.settings.mode = RUN_MODE_ACTIVE_ACTIVE;
    fixture->registry.is_config_read = fixture->registry.has_launcher_status =
        fixture->registry.should_run = true;
    fixture->router.status.state = VRRP_BACKUP;
    fixture->core.world.overrides.mode = OPERATOR_MODE_DRAINED;
    reconcile_run(&fixture->core, monotime_now());
    assert_false(fixture->registry.should_run);
    assert_string_equal(fixture->registry.run_decision_reason,
                        "this node cannot become Active: drained");
}

/* This applies to the Active node as well as to all others. */
static void storage_failure_stops_active_active_registry(void **state)
{
    struct fixture *fixture = *state;

    fixture->registry.settings.mode = RUN_MODE_ACTIVE_ACTIVE;
    fixture->registry.is_config_read = fixture->registry.has_launcher_status =
        fixture->registry.should_run = true;
    fixture->router.eligibility_history.is_stopped_for_storage = true;
    reconcile_run(&fixture->core, monotime_now());
    assert_false(fixture->registry.should_run);
    assert_non_null(strstr(fixture->registry.run_decision_reason, "the storage is down"));
    fixture->router.eligibility_history.is_stopped_for_storage = false;
    reconcile_run(&fixture->core, monotime_now());
    assert_true(fixture->registry.should_run);
}

/*
 * A node that steps aside may be the next candidate if the chosen successor does not become ready.
 */
static void node_that_steps_aside_stays_eligible(void **state)
{
    struct fixture *fixture = *state;
    const struct monotime now = monotime_now();
    struct world_node other = {.is_reachable = true, .status_received_at = now}, *pointer = &other;

    other.status.routers[fixture->router.settings.params.vrid].handover_target_hash =
        peer_status_hash_name("n3");
    fixture->core.world.nodes = &pointer;
    fixture->core.world.node_count = 1;
    fixture->router.status.state = VRRP_BACKUP;
    fixture->registry.is_config_read = fixture->registry.has_launcher_status = true;
    fixture->core.world.processes[WORLD_PROCESS_LAUNCHER].is_connected = true;
    reconcile_run(&fixture->core, now);
    assert_int_equal(fixture->router.eligibility_verdict.cause, FAILOVER_REASON_PEER_HANDOVER);
    assert_true(fixture->router.is_eligible);
    fixture->core.world.node_count = 0;
}

/*
 * A disabled probe is neither run nor counted. A registry that uses it for readiness is ready once
 * it runs.
 */
static void disabled_probe_is_ignored(void **state)
{
    struct fixture *fixture = *state;
    struct core *core = &fixture->core;
    struct probe_params params = {.name = "ready",
                                  .type = PROBE_TYPE_TCP,
                                  .url = "tcp://127.0.0.1:1",
                                  .interval_ns = NS_PER_S,
                                  .timeout_ns = NS_PER_S,
                                  .rise = 1,
                                  .fall = 1};
    struct err err = {""};

    assert_int_equal(probe_set_reconfigure(core->world.probes, &params, 1, &err), 0);
    snprintf(fixture->registry.settings.readiness_probe, PROBE_NAME_BYTES, "ready");
    fixture->registry.status.state = REGISTRY_RUNNING;
    fixture->registry.status.pid = 7;
    reconcile_run(core, monotime_now());
    assert_int_equal(probe_set_get_state(core->world.probes, 0)->health, PROBE_HEALTH_UNKNOWN);
    assert_int_equal(fixture->registry.ready_pid, 0);
    assert_int_equal(core_operator_set_probe_enabled(core, "reddy", false, 0, &err), -ENOENT);
    assert_int_equal(core_operator_set_probe_enabled(core, "ready", false, 0, &err), 0);
    assert_true(core->needs_reconcile);
    reconcile_run(core, monotime_now());
    assert_int_equal(probe_set_get_state(core->world.probes, 0)->health,
                     PROBE_HEALTH_NOT_APPLICABLE);
    assert_int_equal(fixture->registry.ready_pid, 7);
    assert_int_equal(core_operator_set_probe_enabled(core, "ready", true, 0, &err), 0);
    reconcile_run(core, monotime_now());
    assert_int_equal(probe_set_get_state(core->world.probes, 0)->health, PROBE_HEALTH_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(registry_keeps_running_while_config_is_read, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(readonly_switch_restarts_registry_once, setup, teardown),
        cmocka_unit_test_setup_teardown(adopted_readonly_registry_stays_readonly, setup, teardown),
        cmocka_unit_test_setup_teardown(operator_override_beats_policy, setup, teardown),
        cmocka_unit_test_setup_teardown(late_launcher_gets_no_stale_desired_state, setup, teardown),
        cmocka_unit_test_setup_teardown(registry_keeps_running_until_vrrp_decides, setup, teardown),
        cmocka_unit_test_setup_teardown(clearing_failures_restores_eligibility, setup, teardown),
        cmocka_unit_test_setup_teardown(override_affects_only_its_registry, setup, teardown),
        cmocka_unit_test_setup_teardown(disabled_probe_is_ignored, setup, teardown),
        cmocka_unit_test_setup_teardown(storage_failure_stops_active_active_registry, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(stopped_active_active_registry_names_the_cause, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(node_that_steps_aside_stays_eligible, setup, teardown),
        cmocka_unit_test_setup_teardown(second_family_gets_verdict_of_first, setup, teardown),
        cmocka_unit_test_setup_teardown(registry_start_waits_for_its_config, setup, teardown),
        cmocka_unit_test_setup_teardown(registry_without_its_login_does_not_start_but_keeps_running,
                                        setup, teardown),
    };

    log_open("steer_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
