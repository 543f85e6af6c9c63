/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the registry state machine during a handover, when the draining process and its successor
 * overlap.
 */
#include "registry-launcher/fsm.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SECOND        NS_PER_S
#define DRAIN_NS      (30 * SECOND)
#define START_ACTIONS (REGISTRY_FSM_ACTION_READ_CONFIG | REGISTRY_FSM_ACTION_SPAWN)

static const struct monotime now = {1000 * SECOND};

static unsigned send_desired_state(struct registry_fsm *fsm, bool should_run, uint32_t serial,
                                   bool can_hand_over)
{
    const struct registry_fsm_event event = {
        .kind = REGISTRY_FSM_EVENT_DESIRED_STATE,
        .desired_state = {.should_run = should_run,
                          .restart_generation = serial,
                          .can_start_while_draining = can_hand_over,
                          .drain_timeout_ns = DRAIN_NS,
                          .restart_policy = {3, 60 * SECOND, 100 * NS_PER_MS, SECOND}},
    };

    return registry_fsm_handle_event(fsm, &event, now);
}

static unsigned send_event_at(struct registry_fsm *fsm, enum registry_fsm_event_kind kind,
                              struct monotime when)
{
    const struct registry_fsm_event event = {.kind = kind, .cause = REGISTRY_EXIT_ON_ITS_OWN};

    return registry_fsm_handle_event(fsm, &event, when);
}

static unsigned send_event(struct registry_fsm *fsm, enum registry_fsm_event_kind kind)
{
    return send_event_at(fsm, kind, now);
}

static void init_running(struct registry_fsm *fsm)
{
    registry_fsm_init(fsm);
    send_desired_state(fsm, true, 1, false);
    send_event(fsm, REGISTRY_FSM_EVENT_SPAWNED);
    send_event_at(fsm, REGISTRY_FSM_EVENT_TIMER, fsm->deadline);
    assert_int_equal(fsm->state, REGISTRY_RUNNING);
}

static void restart_starts_successor_immediately(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    assert_int_equal(send_desired_state(&fsm, true, 2, true),
                     REGISTRY_FSM_ACTION_SEND_SIGTERM | REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND |
                         START_ACTIONS);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
    assert_true(fsm.has_draining_process);
    assert_int_equal(fsm.drain_deadline.ns, now.ns + DRAIN_NS);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_SPAWNED), 0);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED), 0);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
    assert_false(fsm.has_draining_process);
}

static void restart_without_handover_waits_for_exit(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    assert_int_equal(send_desired_state(&fsm, true, 2, false), REGISTRY_FSM_ACTION_SEND_SIGTERM);
    assert_int_equal(fsm.state, REGISTRY_STOPPING);
}

static void polls_port_until_free(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_PORT_BUSY), 0);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
    assert_int_equal(fsm.deadline.ns - now.ns, REGISTRY_FSM_PORT_FAST_POLL_NS);
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, fsm.deadline), START_ACTIONS);
    const struct monotime late = monotime_add(now, SECOND);
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_PORT_BUSY, late), 0);
    assert_int_equal(fsm.deadline.ns - late.ns, REGISTRY_FSM_PORT_SLOW_POLL_NS);
    /* Starts immediately, without waiting for the next port check. */
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED, late),
                     START_ACTIONS);
    assert_int_equal(fsm.restart_history.count, 0);
}

static void kills_draining_process_at_deadline(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    send_event(&fsm, REGISTRY_FSM_EVENT_SPAWNED);
    send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, fsm.deadline);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns, now.ns + DRAIN_NS);
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, monotime_add(now, DRAIN_NS - 1)),
                     0);
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, monotime_add(now, DRAIN_NS)),
                     REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS);
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, fsm.drain_deadline),
                     REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS);
    assert_int_equal(fsm.state, REGISTRY_RUNNING);
    send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns, MONOTIME_NEVER.ns);
}

static void start_during_stop_keeps_draining(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, false, 1, true);
    assert_int_equal(fsm.state, REGISTRY_STOPPING);
    assert_int_equal(send_desired_state(&fsm, true, 1, true),
                     REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND |
                         START_ACTIONS); /* No second SIGTERM. */
    assert_int_equal(fsm.drain_deadline.ns, now.ns + DRAIN_NS);
}

static void never_runs_three_processes(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    send_event(&fsm, REGISTRY_FSM_EVENT_SPAWNED);
    assert_int_equal(send_desired_state(&fsm, true, 3, true), REGISTRY_FSM_ACTION_SEND_SIGTERM);
    assert_int_equal(fsm.state, REGISTRY_STOPPING);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_EXITED), START_ACTIONS);
}

static void stop_waits_for_both_processes(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    send_event(&fsm, REGISTRY_FSM_EVENT_SPAWNED);
    assert_int_equal(send_desired_state(&fsm, false, 2, true), REGISTRY_FSM_ACTION_SEND_SIGTERM);
    send_event(&fsm, REGISTRY_FSM_EVENT_EXITED);
    assert_int_equal(fsm.state, REGISTRY_STOPPED);
    assert_false(registry_fsm_is_fully_stopped(&fsm));
    send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED);
    assert_true(registry_fsm_is_fully_stopped(&fsm));
}

static void stop_cancels_wait_for_port(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    send_event(&fsm, REGISTRY_FSM_EVENT_PORT_BUSY);
    assert_int_equal(send_desired_state(&fsm, true, 3, true), 0);
    assert_int_equal(send_desired_state(&fsm, false, 3, true), 0);
    assert_int_equal(fsm.state, REGISTRY_STOPPED);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED), 0);
    assert_true(registry_fsm_is_fully_stopped(&fsm));
}

static void adopts_draining_process(void **state)
{
    const struct registry_fsm_event found = {.kind = REGISTRY_FSM_EVENT_DRAINING_PROCESS_ADOPTED,
                                             .deadline = {1001 * SECOND}};
    struct registry_fsm fsm;

    (void)state;
    registry_fsm_init(&fsm);
    registry_fsm_handle_event(&fsm, &found, now);
    send_event(&fsm, REGISTRY_FSM_EVENT_PROCESS_ADOPTED);
    assert_int_equal(fsm.state, REGISTRY_RUNNING);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns, 1001 * SECOND);
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, found.deadline),
                     REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restart_starts_successor_immediately),
        cmocka_unit_test(restart_without_handover_waits_for_exit),
        cmocka_unit_test(polls_port_until_free),
        cmocka_unit_test(kills_draining_process_at_deadline),
        cmocka_unit_test(start_during_stop_keeps_draining),
        cmocka_unit_test(never_runs_three_processes),
        cmocka_unit_test(stop_waits_for_both_processes),
        cmocka_unit_test(stop_cancels_wait_for_port),
        cmocka_unit_test(adopts_draining_process),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
