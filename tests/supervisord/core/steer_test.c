/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What goes to regha-launcher, and when: over a real channel, with a launcher that is a list. */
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
#include "supervisord/world/leader.h"

#define GIVE_UP_NS (20 * NS_PER_S)
#define GOALS_MAX  8

struct stage {
    struct core core;
    struct settings settings;
    struct world_router router;
    struct world_registry registry;
    struct world_router *routers[1];
    struct world_registry *registries[1];
    struct world_event events[WORLD_EVENTS];
    char folder[32];
    char path[48];
    struct loop *loop;
    struct channel_server *server;
    struct loop_timer give_up;
    struct registry_status found; /* what the launcher runs */
    size_t goal_count;
    bool runs[GOALS_MAX]; /* as asked, one after the other */
    bool readonly[GOALS_MAX];
    uint32_t serials[GOALS_MAX];
};

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct stage *stage = owner;

    assert_int_equal(channel_send(peer, &registry_message_status, &stage->found, -1), 0);
}

static void handle_wanted(void *owner, struct channel_peer *peer, const struct channel_goals *goals,
                          struct monotime now)
{
    struct stage *stage = owner;

    (void)peer;
    (void)now;
    for (size_t at = 0; at < goals->count && stage->goal_count < GOALS_MAX; at++) {
        const struct registry_goal *goal = goals->messages[at].value;
        stage->readonly[stage->goal_count] = goal->readonly;
        stage->serials[stage->goal_count] = goal->restart_serial;
        stage->runs[stage->goal_count++] = goal->run;
    }
    loop_stop(stage->loop, 0);
}

/* As the core does. */
static void handle_ready(void *owner, struct monotime now)
{
    struct stage *stage = owner;

    reports_handle_channel(&stage->core, WORLD_LAUNCHER, true, now);
    stage->core.needs_all_goals[WORLD_LAUNCHER] = true;
}

static void handle_received(void *owner, struct channel_message *state, struct monotime now)
{
    struct stage *stage = owner;

    reports_handle_launcher(&stage->core, state, now);
}

static void handle_pass_end(void *owner, struct monotime now)
{
    struct stage *stage = owner;

    if (stage->core.is_dirty)
        reconcile_run(&stage->core, now);
}

static void handle_give_up(struct loop_timer *timer, struct monotime now)
{
    struct stage *stage = timer->owner;

    (void)now;
    loop_stop(stage->loop, 1);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    (void)timer;
    (void)now;
}

static void open_server(struct stage *stage)
{
    static const struct wire_layout *const goals[] = {&registry_message_goal, NULL};
    const struct channel_server_params params = {
        .path = stage->path,
        .group = (gid_t)-1,
        .goals = goals,
        .owner = stage,
        .connected = handle_connected,
        .goals_received = handle_wanted,
    };
    struct err err;

    assert_int_equal(channel_server_open(stage->loop, &params, &stage->server, &err), 0);
}

static void open_client(struct stage *stage, enum world_process_kind kind, const char *path)
{
    const struct channel_client_params params = {
        .path = path,
        .server_user = geteuid(),
        .states = reports_launcher_states,
        .owner = stage,
        .received = handle_received,
        .ready = handle_ready,
    };
    struct err err;

    assert_int_equal(channel_client_open(stage->loop, &params, &stage->core.clients[kind], &err),
                     0);
}

static void set_names(struct stage *stage)
{
    snprintf(stage->router.settings.params.name, VRRP_PARAMS_NAME_BYTES, "registry");
    snprintf(stage->registry.settings.params.name, REGISTRY_NAME_BYTES, "registry");
    snprintf(stage->registry.settings.follows, VRRP_PARAMS_NAME_BYTES, "registry");
    snprintf(stage->found.name, REGISTRY_NAME_BYTES, "registry");
}

/* A reghad whose patience with those who are away is over, on a node that is Active. */
static int setup(void **ret_stage)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct core *core = &stage->core;
    struct err err;

    snprintf(stage->folder, sizeof(stage->folder), "/tmp/regha-steer.XXXXXX");
    assert_non_null(mkdtemp(stage->folder));
    snprintf(stage->path, sizeof(stage->path), "%s/socket", stage->folder);
    assert_int_equal(loop_new(NS_PER_S, &stage->loop, &err), 0);
    set_names(stage);
    stage->settings.self = SETTINGS_NO_NODE; /* no frames */
    core->world.settings = &stage->settings;
    stage->routers[0] = &stage->router;
    stage->registries[0] = &stage->registry;
    core->world.routers = stage->routers;
    core->world.registries = stage->registries;
    core->world.router_count = core->world.registry_count = 1;
    core->world.events = stage->events;
    world_leader_assign(&core->world);
    core->loop = stage->loop;
    core->may_send_goals = true;
    loop_timer_init(&core->recheck_timer, "again", handle_timer, core);
    loop_timer_init(&core->ready_poll_timer, "hurry", handle_timer, core);
    assert_int_equal(
        probe_set_new(stage->loop, reports_handle_probe, core, &core->world.probes, &err), 0);
    loop_timer_init(&stage->give_up, "give up", handle_give_up, stage);
    loop_timer_set(stage->loop, &stage->give_up, monotime_add(monotime_now(), GIVE_UP_NS));
    loop_set_pass_end(stage->loop, handle_pass_end, stage);
    stage->router.is_reported = true;
    stage->router.status.state = VRRP_ACTIVE;
    stage->router.is_decided = true;
    open_client(stage, WORLD_LAUNCHER, stage->path);
    open_client(stage, WORLD_VRRP, "/nowhere"); /* its states are set by hand */
    *ret_stage = stage;
    return 0;
}

static int teardown(void **slot)
{
    struct stage *stage = *slot;

    loop_timer_cancel(stage->loop, &stage->give_up);
    loop_timer_cancel(stage->loop, &stage->core.recheck_timer);
    loop_timer_cancel(stage->loop, &stage->core.ready_poll_timer);
    channel_client_close(stage->core.clients[WORLD_LAUNCHER]);
    channel_client_close(stage->core.clients[WORLD_VRRP]);
    channel_server_close(stage->server);
    probe_set_free(stage->core.world.probes);
    loop_free(stage->loop);
    rmdir(stage->folder);
    free(stage);
    return 0;
}

static void launcher_comes(struct stage *stage)
{
    open_server(stage);
    assert_int_equal(loop_run(stage->loop), 0);
}

/* Its configuration is read anew by a launcher that was restarted, which takes its time. */
static void a_running_registry_is_not_stopped_while_its_configuration_is_read(void **slot)
{
    struct stage *stage = *slot;

    stage->found.run = true;
    stage->found.state = REGISTRY_RUNNING;
    stage->found.pid = 7;
    launcher_comes(stage);
    assert_int_equal(stage->goal_count, 1);
    assert_true(stage->runs[0]);
}

/* What was judged without the launcher's snapshot says nothing of what it found running. */
static void a_late_launcher_is_not_told_what_was_judged_without_it(void **slot)
{
    struct stage *stage = *slot;

    stage->router.is_decided = false; /* regha-vrrp is away, too */
    stage->found.run = true;
    stage->found.state = REGISTRY_RUNNING;
    stage->found.pid = 7;
    reconcile_run(&stage->core, monotime_now());
    assert_false(stage->registry.should_run);
    launcher_comes(stage);
    assert_int_equal(stage->goal_count, 1);
    assert_true(stage->runs[0]);
}

/* regha-vrrp waits for regha-net before it knows whether it resumes. */
static void a_restarted_router_stops_nothing_before_it_has_decided(void **slot)
{
    struct stage *stage = *slot;
    struct vrrp_status status = {.name = "registry", .family = 0, .state = VRRP_INITIALIZE};
    struct channel_message message = {&vrrp_message_status, &status, -1};
    struct monotime now = monotime_now();

    stage->registry.facts_known = stage->registry.is_reported = stage->registry.should_run = true;
    stage->registry.status.run = true;
    reports_handle_channel(&stage->core, WORLD_VRRP, false, now);
    reports_handle_vrrp(&stage->core, &message, now);
    now = monotime_add(now, NS_PER_S);
    reconcile_run(&stage->core, now);
    assert_true(stage->registry.should_run);
    status.state = VRRP_BACKUP;
    reports_handle_vrrp(&stage->core, &message, now);
    reconcile_run(&stage->core, now);
    assert_false(stage->registry.should_run);
}

/* Of a virtual router of both families: the second election has no say, and wants what the first
 * one does. */
static void the_second_family_follows_the_first(void **slot)
{
    struct stage *stage = *slot;
    struct world_router routers[2] = {stage->router, stage->router};
    struct world_router *pointers[2] = {&routers[0], &routers[1]};

    routers[0].settings.params.family = AF_INET;
    routers[1].settings.params.family = AF_INET6;
    routers[1].settings.params.priority = 33; /* what it would be by itself */
    routers[1].status.state = VRRP_BACKUP;
    routers[1].verdict.priority = 77;
    stage->core.world.routers = pointers;
    stage->core.world.router_count = 2;
    world_leader_assign(&stage->core.world);
    stage->registry.facts_known = stage->registry.is_reported = true;
    reconcile_run(&stage->core, monotime_now());
    assert_true(stage->registry.should_run);
    assert_int_not_equal(routers[0].verdict.priority, 33);
    assert_memory_equal(&routers[1].verdict, &routers[0].verdict, sizeof(routers[0].verdict));
    assert_int_equal(routers[1].eligible, routers[0].eligible);
    stage->core.world.router_count = 1;
}

/* What comes of its configuration, its secret too, is missing yet. */
static void a_stopped_registry_waits_for_its_configuration(void **slot)
{
    struct stage *stage = *slot;

    launcher_comes(stage);
    assert_int_equal(stage->goal_count, 1);
    assert_false(stage->runs[0]);
    stage->registry.facts_known = true;
    stage->core.is_dirty = true;
    assert_int_equal(loop_run(stage->loop), 0);
    assert_int_equal(stage->goal_count, 2);
    assert_true(stage->runs[1]);
}

static void found_running(struct stage *stage, bool readonly)
{
    stage->found.run = true;
    stage->found.state = REGISTRY_RUNNING;
    stage->found.pid = 7;
    stage->found.readonly = readonly;
}

/* Another start, and one only: the launcher takes its time until it reports another process. */
static void a_registry_turns_read_only_by_one_restart(void **slot)
{
    struct stage *stage = *slot;

    stage->router.memory.readonly = true; /* as judged: writes fail */
    found_running(stage, false);
    launcher_comes(stage);
    assert_int_equal(stage->goal_count, 1);
    assert_true(stage->runs[0] && stage->readonly[0]);
    assert_int_equal(stage->serials[0], 0); /* the first set of a connection restarts nothing */
    stage->core.is_dirty = true;
    assert_int_equal(loop_run(stage->loop), 0);
    assert_int_equal(stage->goal_count, 2);
    assert_int_equal(stage->serials[1], 1);
    assert_int_equal(stage->registry.restart_serial, 1);
    stage->registry.status.readonly = true;
    stage->registry.status.pid = 8;
    reconcile_run(&stage->core, monotime_now());
    assert_int_equal(stage->registry.restart_serial, 1);
    stage->router.memory.readonly = false;
    reconcile_run(&stage->core, monotime_now());
    assert_int_equal(stage->registry.restart_serial, 2); /* and back */
}

/* A reghad that was restarted has not seen the store yet. */
static void what_is_found_read_only_stays_so(void **slot)
{
    struct stage *stage = *slot;

    found_running(stage, true);
    launcher_comes(stage);
    assert_true(stage->readonly[0]);
    assert_int_equal(stage->serials[0], 0);
    assert_true(stage->router.memory.readonly);
}

/* People's word goes before what is judged, either way. */
static void an_operator_decides_what_a_registry_does(void **slot)
{
    struct stage *stage = *slot;
    struct operator_registry *word = operator_add_registry(&stage->core.world.operator, "registry");

    found_running(stage, false);
    word->write = OPERATOR_WRITE_READONLY;
    launcher_comes(stage);
    assert_true(stage->runs[0] && stage->readonly[0]);
    word->write = OPERATOR_WRITE_READWRITE;
    stage->router.memory.readonly = true;
    reconcile_run(&stage->core, monotime_now());
    assert_false(stage->registry.readonly);
    word->run = OPERATOR_RUN_STOP;
    reconcile_run(&stage->core, monotime_now());
    assert_false(stage->registry.should_run);
    stage->router.memory.readonly = false; /* the store is well: that word has had its effect */
    reconcile_run(&stage->core, monotime_now());
    assert_int_equal(word->write, OPERATOR_WRITE_AUTO);
    assert_int_equal(word->run, OPERATOR_RUN_STOP);
}

/* Somebody freed the port that was taken. */
static void what_failed_here_is_cleared_by_people(void **slot)
{
    struct stage *stage = *slot;
    const struct monotime now = monotime_now();

    stage->core.world.processes[WORLD_LAUNCHER].connected = true;
    stage->router.status.state = VRRP_BACKUP; /* an Active with nobody beside it tries by itself */
    stage->settings.policy.forget_ns = 300 * NS_PER_S;
    stage->registry.settings.start_timeout_ns = 10 * NS_PER_S;
    stage->registry.facts_known = stage->registry.is_reported = true;
    stage->registry.status.state = REGISTRY_FAILED;
    reconcile_run(&stage->core, now);
    assert_false(stage->router.eligible);
    assert_int_not_equal(stage->registry.failed_at.ns, 0);
    core_operator_clear_failures(&stage->core, "another", 0);
    reconcile_run(&stage->core, now);
    assert_false(stage->router.eligible);
    assert_int_equal(stage->registry.restart_serial, 0);
    core_operator_clear_failures(&stage->core, NULL, 0);
    reconcile_run(&stage->core, now);
    assert_true(stage->router.eligible);
    assert_int_equal(stage->registry.failed_at.ns, 0); /* what the other nodes hear */
    assert_int_equal(stage->registry.restart_serial, 1);
}

/* The word that has had its effect makes room for the next one, which is another registry's. */
static void a_word_is_for_one_registry(void **slot)
{
    struct stage *stage = *slot;
    struct operator_state *said = &stage->core.world.operator;
    struct world_registry registries[2] = {stage->registry, stage->registry};
    struct world_registry *pointers[2] = {&registries[0], &registries[1]};

    snprintf(registries[1].settings.params.name, REGISTRY_NAME_BYTES, "second");
    operator_add_registry(said, "registry")->write = OPERATOR_WRITE_READWRITE;
    operator_add_registry(said, "second")->write = OPERATOR_WRITE_READONLY;
    stage->core.world.registries = pointers;
    stage->core.world.registry_count = 2;
    reconcile_run(&stage->core, monotime_now());
    assert_int_equal(said->registry_count, 1);
    assert_false(registries[0].readonly);
    assert_true(registries[1].readonly);
    stage->core.world.registry_count = 0;
}

/* On the Active node and everywhere else. */
static void what_runs_everywhere_stops_for_the_store(void **slot)
{
    struct stage *stage = *slot;

    stage->registry.settings.mode = RUN_MODE_ACTIVE_ACTIVE;
    stage->registry.facts_known = stage->registry.is_reported = stage->registry.should_run = true;
    stage->router.memory.store_stop = true;
    reconcile_run(&stage->core, monotime_now());
    assert_false(stage->registry.should_run);
    assert_non_null(strstr(stage->registry.reason, "the storage is out of order"));
    stage->router.memory.store_stop = false;
    reconcile_run(&stage->core, monotime_now());
    assert_true(stage->registry.should_run);
}

/* It may be the next one that is asked, if the one that is named does not get ready. */
static void who_steps_aside_for_others_is_eligible(void **slot)
{
    struct stage *stage = *slot;
    const struct monotime now = monotime_now();
    struct world_node other = {.reachable = true, .status_at = now}, *pointer = &other;

    other.status.routers[stage->router.settings.params.vrid].successor_hash =
        peer_status_hash("n3");
    stage->core.world.nodes = &pointer;
    stage->core.world.node_count = 1;
    stage->router.status.state = VRRP_BACKUP;
    stage->registry.facts_known = stage->registry.is_reported = true;
    stage->core.world.processes[WORLD_LAUNCHER].connected = true;
    reconcile_run(&stage->core, now);
    assert_int_equal(stage->router.verdict.cause, ROLE_STEPPING_ASIDE);
    assert_true(stage->router.eligible);
    stage->core.world.node_count = 0;
}

/* It is not asked and not counted, and whoever is ready by its word is so once it runs. */
static void a_disabled_probe_counts_for_nothing(void **slot)
{
    struct stage *stage = *slot;
    struct core *core = &stage->core;
    struct probe_params params = {.name = "ready",
                                  .type = PROBE_TYPE_TCP,
                                  .url = "tcp://127.0.0.1:1",
                                  .interval_ns = NS_PER_S,
                                  .timeout_ns = NS_PER_S,
                                  .rise = 1,
                                  .fall = 1};
    struct err err = {""};

    assert_int_equal(probe_set_apply(core->world.probes, &params, 1, &err), 0);
    snprintf(stage->registry.settings.ready, PROBE_NAME_BYTES, "ready");
    stage->registry.status.state = REGISTRY_RUNNING;
    stage->registry.status.pid = 7;
    reconcile_run(core, monotime_now());
    assert_int_equal(probe_set_state(core->world.probes, 0)->health, PROBE_UNKNOWN);
    assert_int_equal(stage->registry.ready_pid, 0);
    assert_int_equal(core_operator_enable_probe(core, "reddy", false, 0, &err), -ENOENT);
    assert_int_equal(core_operator_enable_probe(core, "ready", false, 0, &err), 0);
    assert_true(core->is_dirty);
    reconcile_run(core, monotime_now());
    assert_int_equal(probe_set_state(core->world.probes, 0)->health, PROBE_NOT_APPLICABLE);
    assert_int_equal(stage->registry.ready_pid, 7);
    assert_int_equal(core_operator_enable_probe(core, "ready", true, 0, &err), 0);
    reconcile_run(core, monotime_now());
    assert_int_equal(probe_set_state(core->world.probes, 0)->health, PROBE_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_running_registry_is_not_stopped_while_its_configuration_is_read, setup, teardown),
        cmocka_unit_test_setup_teardown(a_registry_turns_read_only_by_one_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(what_is_found_read_only_stays_so, setup, teardown),
        cmocka_unit_test_setup_teardown(an_operator_decides_what_a_registry_does, setup, teardown),
        cmocka_unit_test_setup_teardown(a_late_launcher_is_not_told_what_was_judged_without_it,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_restarted_router_stops_nothing_before_it_has_decided,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(what_failed_here_is_cleared_by_people, setup, teardown),
        cmocka_unit_test_setup_teardown(a_word_is_for_one_registry, setup, teardown),
        cmocka_unit_test_setup_teardown(a_disabled_probe_counts_for_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(what_runs_everywhere_stops_for_the_store, setup, teardown),
        cmocka_unit_test_setup_teardown(who_steps_aside_for_others_is_eligible, setup, teardown),
        cmocka_unit_test_setup_teardown(the_second_family_follows_the_first, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stopped_registry_waits_for_its_configuration, setup,
                                        teardown),
    };

    log_open("steer_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
