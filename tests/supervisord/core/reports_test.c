/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the other processes report, and what becomes of it: counters, events, histograms. */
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
#include "supervisord/world/leader.h"

#define S NS_PER_S

static const struct monotime now = {1000 * S};

struct stage {
    struct core core;
    struct world_router router;
    struct world_registry registry;
    struct world_router *routers[1];
    struct world_registry *registries[1];
    struct world_event events[WORLD_EVENTS];
};

static int setup(void **ret_stage)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct world *world = &stage->core.world;

    snprintf(stage->router.settings.params.name, VRRP_PARAMS_NAME_BYTES, "registry");
    stage->router.settings.params.family = AF_INET;
    snprintf(stage->registry.settings.params.name, REGISTRY_NAME_BYTES, "registry");
    snprintf(stage->registry.settings.follows, VRRP_PARAMS_NAME_BYTES, "registry");
    snprintf(stage->registry.settings.ready, PROBE_NAME_BYTES, "registry-read");
    stage->routers[0] = &stage->router;
    stage->registries[0] = &stage->registry;
    world->routers = stage->routers;
    world->registries = stage->registries;
    world->router_count = world->registry_count = 1;
    world->events = stage->events;
    world_leader_assign(world);
    *ret_stage = stage;
    return 0;
}

static int teardown(void **slot)
{
    free(*slot);
    return 0;
}

static void tell_vrrp(struct stage *stage, const struct wire_layout *layout, const void *value)
{
    struct channel_message message = {layout, value, -1};

    reports_handle_vrrp(&stage->core, &message, now);
}

static void tell_launcher(struct stage *stage, const struct wire_layout *layout, const void *value)
{
    struct channel_message message = {layout, value, -1};

    reports_handle_launcher(&stage->core, &message, now);
}

static const struct world_event *last_event(const struct stage *stage)
{
    return world_event_at(&stage->core.world, stage->core.world.event_count);
}

static struct vrrp_transition became_active(int64_t at_ns, int64_t heard_ns)
{
    return (struct vrrp_transition){
        .name = "registry",
        .family = AF_INET,
        .from = VRRP_BACKUP,
        .to = VRRP_ACTIVE,
        .reason = VRRP_REASON_TIMEOUT,
        .at_ns = at_ns,
        .last_advert_ns = heard_ns,
    };
}

/* A new connection tells the last ones again. */
static void a_transition_counts_once(void **slot)
{
    struct stage *stage = *slot;
    const struct vrrp_transition first = became_active(5 * S, 0);
    const struct vrrp_transition second = became_active(6 * S, 0);

    tell_vrrp(stage, &vrrp_message_transition, &first);
    tell_vrrp(stage, &vrrp_message_transition, &first);
    tell_vrrp(stage, &vrrp_message_transition, &second);
    tell_vrrp(stage, &vrrp_message_transition, &first);
    assert_int_equal(stage->router.transitions[VRRP_BACKUP][VRRP_ACTIVE][VRRP_REASON_TIMEOUT], 2);
    assert_int_equal(stage->core.world.event_count, 2);
    assert_string_equal(last_event(stage)->to, "active");
    assert_string_equal(last_event(stage)->text, "timeout");
}

static void what_is_not_ours_is_not_taken(void **slot)
{
    struct stage *stage = *slot;
    struct vrrp_transition foreign = became_active(5 * S, 0);
    struct vrrp_transition broken = became_active(5 * S, 0);

    foreign.family = AF_INET6;
    broken.to = VRRP_STATES;
    tell_vrrp(stage, &vrrp_message_transition, &foreign);
    tell_vrrp(stage, &vrrp_message_transition, &broken);
    assert_int_equal(stage->core.world.event_count, 0);
}

static void leaving_active_is_remembered(void **slot)
{
    struct stage *stage = *slot;
    struct vrrp_status status = {.name = "registry", .family = AF_INET, .state = VRRP_BACKUP};

    tell_vrrp(stage, &vrrp_message_status, &status);
    assert_int_equal(stage->router.left_active_at.ns, 0);
    status.state = VRRP_ACTIVE;
    tell_vrrp(stage, &vrrp_message_status, &status);
    assert_int_equal(stage->router.left_active_at.ns, 0);
    status.state = VRRP_BACKUP;
    tell_vrrp(stage, &vrrp_message_status, &status);
    assert_int_equal(stage->router.left_active_at.ns, now.ns);
    assert_true(stage->core.is_dirty);
}

/* Its addresses are gone; nobody knows who has them. */
static void a_last_word_does_not_count_for_ever(void **slot)
{
    struct stage *stage = *slot;
    const struct vrrp_status active = {.name = "registry", .family = AF_INET, .state = VRRP_ACTIVE};

    tell_vrrp(stage, &vrrp_message_status, &active);
    reports_handle_channel(&stage->core, WORLD_VRRP, false, now);
    reports_expire(&stage->core, monotime_add(now, 14 * NS_PER_S));
    assert_int_equal(stage->router.status.state, VRRP_ACTIVE); /* it may resume */
    assert_false(stage->router.is_decided);
    reports_expire(&stage->core, monotime_add(now, 15 * NS_PER_S));
    assert_int_equal(stage->router.status.state, VRRP_INITIALIZE);
    assert_true(stage->router.is_decided);
    assert_int_equal(stage->router.left_active_at.ns, now.ns + 15 * NS_PER_S);
    reports_handle_channel(&stage->core, WORLD_VRRP, true, now);
    assert_false(stage->router.is_decided); /* until it says whether it resumes */
}

/* What a regha-net that is gone said last is no news of the addresses. */
static void addresses_are_known_of_who_is_there(void **slot)
{
    struct stage *stage = *slot;
    const struct kernel_status status = {.name = "registry", .family = AF_INET, .hold = true};
    struct channel_message message = {&kernel_message_status, &status, -1};

    reports_handle_net(&stage->core, &message, now);
    assert_true(stage->router.kernel_known);
    reports_handle_channel(&stage->core, WORLD_VRRP, false, now);
    assert_true(stage->router.kernel_known);
    reports_handle_channel(&stage->core, WORLD_NET, false, now);
    assert_false(stage->router.kernel_known);
}

static void a_process_that_is_another_one_was_restarted(void **slot)
{
    struct stage *stage = *slot;
    struct process_state state = {.pid = 10, .started_ns = 1};

    tell_vrrp(stage, &process_state_layout, &state);
    tell_vrrp(stage, &process_state_layout, &state);
    assert_int_equal(stage->core.world.processes[WORLD_VRRP].restarts, 0);
    state.started_ns = 2; /* the same number may come again */
    tell_vrrp(stage, &process_state_layout, &state);
    assert_int_equal(stage->core.world.processes[WORLD_VRRP].restarts, 1);
    assert_string_equal(last_event(stage)->object, "regha-vrrp");
}

static struct probe_state success_at(int64_t started_ns, int64_t ended_ns)
{
    return (struct probe_state){
        .params = {.name = "registry-read"},
        .health = PROBE_UP,
        .outcome = PROBE_OUTCOME_SUCCESS,
        .started = {started_ns},
        .ended = {ended_ns},
    };
}

/* From the last advert of the former Active, and from the start, to the first answer; once each. */
static void a_failover_is_measured_to_its_first_answer(void **slot)
{
    struct stage *stage = *slot;
    const struct vrrp_transition transition = became_active(100 * S, 99 * S);
    const struct registry_status status = {
        .name = "registry", .state = REGISTRY_RUNNING, .pid = 7, .started_ns = 101 * S};
    struct probe_state state = success_at(100 * S, 102 * S);

    tell_vrrp(stage, &vrrp_message_transition, &transition);
    tell_launcher(stage, &registry_message_status, &status);
    reports_handle_probe(&stage->core, &state, false, now); /* asked before the start: not of it */
    assert_int_equal(stage->registry.time_to_ready.count, 0);
    state = success_at(101 * S, 102 * S);
    reports_handle_probe(&stage->core, &state, true, now);
    state = success_at(103 * S, 104 * S);
    reports_handle_probe(&stage->core, &state, false, now);
    assert_int_equal(stage->registry.time_to_ready.count, 1);
    assert_int_equal(stage->registry.time_to_ready.sum_ns, 1 * S);
    assert_int_equal(stage->router.failover_times.count, 1);
    assert_int_equal(stage->router.failover_times.sum_ns, 3 * S);
}

/* A reghad that was restarted sees a success, but not the first one; nor is a later start its end. */
static void a_start_before_our_time_is_not_measured(void **slot)
{
    struct stage *stage = *slot;
    const struct vrrp_transition transition = became_active(100 * S, 99 * S);
    struct registry_status status = {
        .name = "registry", .state = REGISTRY_RUNNING, .pid = 7, .started_ns = 101 * S};
    struct probe_state state = success_at(901 * S, 902 * S);

    stage->core.world.started.ns = 900 * S;
    tell_vrrp(stage, &vrrp_message_transition, &transition);
    tell_launcher(stage, &registry_message_status, &status);
    reports_handle_probe(&stage->core, &state, true, now);
    assert_int_equal(stage->registry.time_to_ready.count, 0);
    assert_int_equal(stage->router.failover_times.count, 0);
    assert_int_equal(stage->registry.ready_pid, 7);
    status.pid = 8;
    status.started_ns = 910 * S;
    tell_launcher(stage, &registry_message_status, &status);
    state = success_at(911 * S, 912 * S);
    reports_handle_probe(&stage->core, &state, true, now);
    assert_int_equal(stage->registry.time_to_ready.sum_ns, 2 * S);
    assert_int_equal(stage->router.failover_times.count, 0);
}

/* What only people can mend is told once, not at each attempt. */
static void a_probe_that_is_refused_is_told_once(void **slot)
{
    struct stage *stage = *slot;
    struct probe_state state = {.params = {.name = "store", .fall = 3},
                                .outcome = PROBE_OUTCOME_UNKNOWN,
                                .reason = PROBE_REASON_DENIED,
                                .text = "403 in 3 ms, AccessDenied"};
    const uint64_t before = stage->core.world.event_count;

    for (state.misconfigured_streak = 1; state.misconfigured_streak < 10;
         state.misconfigured_streak++)
        reports_handle_probe(&stage->core, &state, false, now);
    assert_int_equal(stage->core.world.event_count, before + 1);
    assert_string_equal(last_event(stage)->text, "needs attention: 403 in 3 ms, AccessDenied");
}

/* How the last one ended is the cause of its end, and of a start only if nobody had asked for it. */
static void each_state_of_a_registry_has_its_own_cause(void **slot)
{
    struct stage *stage = *slot;
    static const struct {
        enum registry_state state;
        int64_t pid;
        enum registry_cause cause;
        const char *detail, *want;
    } rows[] = {
        {REGISTRY_STARTING, 7, REGISTRY_CAUSE_NONE, "", "registry is active here"},
        {REGISTRY_RUNNING, 7, REGISTRY_CAUSE_NONE, "", "pid 7"},
        {REGISTRY_STOPPING, 7, REGISTRY_CAUSE_NONE, "", "to be started anew"},
        {REGISTRY_STOPPED, 0, REGISTRY_CAUSE_ASKED, "ended as asked", "ended as asked"},
        {REGISTRY_STARTING, 8, REGISTRY_CAUSE_ASKED, "ended as asked", "registry is active here"},
        {REGISTRY_RUNNING, 8, REGISTRY_CAUSE_ASKED, "ended as asked", "pid 8"},
        {REGISTRY_STARTING, 9, REGISTRY_CAUSE_SIGNALLED, "was killed", "was killed"},
        {REGISTRY_BACKOFF, 0, REGISTRY_CAUSE_SIGNALLED, "was killed", "was killed"},
        {REGISTRY_STARTING, 10, REGISTRY_CAUSE_SIGNALLED, "was killed", "registry is active here"},
    };
    struct registry_status status = {.name = "registry"};

    tell_launcher(stage, &registry_message_status, &status);
    stage->registry.should_run = true;
    snprintf(stage->registry.reason, sizeof(stage->registry.reason), "registry is active here");
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        status.state = (uint8_t)rows[at].state;
        status.exits[rows[at].cause] += status.pid != 0 && status.pid != rows[at].pid;
        status.pid = rows[at].pid;
        status.cause = (uint8_t)rows[at].cause;
        snprintf(status.detail, sizeof(status.detail), "%s", rows[at].detail);
        tell_launcher(stage, &registry_message_status, &status);
        assert_string_equal(last_event(stage)->text, rows[at].want);
    }
}

static void what_a_probe_said_before_is_told(void **slot)
{
    struct stage *stage = *slot;
    struct probe_state state = success_at(101 * S, 102 * S);

    state.health = PROBE_UP;
    reports_handle_probe(&stage->core, &state, true, now);
    assert_string_equal(last_event(stage)->from, "");
    state.health = PROBE_DOWN;
    reports_handle_probe(&stage->core, &state, true, now);
    assert_string_equal(last_event(stage)->from, "up");
    assert_string_equal(last_event(stage)->to, "down");
}

/* A registry that cannot be run here is judged at once, not with the next event. */
static void a_configuration_that_makes_no_sense_is_judged(void **slot)
{
    struct stage *stage = *slot;
    const struct registry_bundle capture = {.name = "registry", .bundle_bytes = 0};

    tell_launcher(stage, &registry_message_bundle, &capture);
    assert_true(stage->registry.facts_error[0] != '\0');
    assert_true(stage->core.is_dirty);
}

/* It died while the launcher was away, and that is still told. */
static void a_death_in_the_launchers_absence_is_told(void **slot)
{
    struct stage *stage = *slot;
    struct registry_status status = {.name = "registry", .state = REGISTRY_RUNNING, .pid = 7};

    tell_launcher(stage, &registry_message_status, &status);
    reports_handle_channel(&stage->core, WORLD_LAUNCHER, false, now);
    assert_false(stage->registry.is_reported);
    status.state = REGISTRY_BACKOFF;
    status.pid = 0;
    snprintf(status.detail, sizeof(status.detail), "killed by signal 9");
    tell_launcher(stage, &registry_message_status, &status);
    assert_string_equal(last_event(stage)->from, "running");
    assert_string_equal(last_event(stage)->to, registry_message_state_name(REGISTRY_BACKOFF));
    assert_string_equal(last_event(stage)->text, "killed by signal 9");
    assert_true(stage->registry.is_reported);
}

static void tell_net(struct stage *stage, const struct kernel_status *status)
{
    struct channel_message message = {&kernel_message_status, status, -1};

    reports_handle_net(&stage->core, &message, now);
}

static void an_address_put_back_is_told(void **slot)
{
    struct stage *stage = *slot;
    struct kernel_status status = {
        .name = "registry", .interface = "eth0", .family = AF_INET, .restored = 3};

    tell_net(stage, &status); /* history of before we came */
    assert_int_equal(stage->core.world.event_count, 0);
    status.restored = 4;
    tell_net(stage, &status);
    assert_int_equal(stage->core.world.event_count, 1);
    assert_non_null(strstr(last_event(stage)->text, "is back"));
}

static void tell_rival(struct stage *stage, const struct vrrp_address_conflict *rival)
{
    struct channel_message message = {&vrrp_message_address_conflict, rival, -1};

    reports_handle_vrrp(&stage->core, &message, now);
}

static void another_host_with_the_address_is_told_seldom(void **slot)
{
    struct stage *stage = *slot;
    struct vrrp_address_conflict rival = {
        .name = "registry",
        .interface = "eth0",
        .family = AF_INET,
        .held = true,
        .address = {AF_INET, 32, {10, 0, 0, 100}},
        .mac = {2, 0, 0, 0, 0, 7},
        .count = 1,
        .at_ns = NS_PER_S,
    };

    tell_rival(stage, &rival);
    assert_int_equal(stage->core.world.event_count, 1);
    assert_non_null(strstr(last_event(stage)->text, "02:00:00:00:00:07 on eth0"));
    tell_rival(stage, &rival); /* on connect */
    rival.count = 2;
    rival.at_ns += 10 * NS_PER_S;
    tell_rival(stage, &rival);
    assert_int_equal(stage->core.world.event_count, 1);
    tell_rival(stage, &rival);
    assert_int_equal(world_find_conflicting_host(&stage->router, &rival.address)->count, 2);
    assert_int_equal(stage->core.world.routers[0]->conflicts[0].previous_ns, NS_PER_S);
    rival.mac[5] = 8;
    rival.at_ns += 10 * NS_PER_S;
    tell_rival(stage, &rival);
    assert_int_equal(stage->core.world.event_count, 2);
}

static void the_ring_keeps_the_newest_events(void **slot)
{
    struct stage *stage = *slot;

    for (int64_t at = 1; at <= WORLD_EVENTS + 10; at++) {
        const struct vrrp_transition transition = became_active(at, 0);
        tell_vrrp(stage, &vrrp_message_transition, &transition);
    }
    assert_null(world_event_at(&stage->core.world, 10));
    assert_int_equal(world_event_at(&stage->core.world, 11)->number, 11);
    assert_int_equal(last_event(stage)->number, WORLD_EVENTS + 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_transition_counts_once, setup, teardown),
        cmocka_unit_test_setup_teardown(what_is_not_ours_is_not_taken, setup, teardown),
        cmocka_unit_test_setup_teardown(leaving_active_is_remembered, setup, teardown),
        cmocka_unit_test_setup_teardown(a_last_word_does_not_count_for_ever, setup, teardown),
        cmocka_unit_test_setup_teardown(addresses_are_known_of_who_is_there, setup, teardown),
        cmocka_unit_test_setup_teardown(a_process_that_is_another_one_was_restarted, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_failover_is_measured_to_its_first_answer, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_start_before_our_time_is_not_measured, setup, teardown),
        cmocka_unit_test_setup_teardown(a_probe_that_is_refused_is_told_once, setup, teardown),
        cmocka_unit_test_setup_teardown(each_state_of_a_registry_has_its_own_cause, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(what_a_probe_said_before_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(a_configuration_that_makes_no_sense_is_judged, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_death_in_the_launchers_absence_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(an_address_put_back_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(another_host_with_the_address_is_told_seldom, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_ring_keeps_the_newest_events, setup, teardown),
    };

    log_open("reports_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
