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
#define DRAIN_NS      (3600 * SECOND)
#define STALL_NS      (60 * SECOND)
#define START_ACTIONS (REGISTRY_FSM_ACTION_READ_CONFIG | REGISTRY_FSM_ACTION_SPAWN)
#define KILL_OLD      REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS
#define OVERLAP_ACTIONS                                                                            \
    (REGISTRY_FSM_ACTION_SEND_SIGTERM | REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND | START_ACTIONS)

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
                          .stall_timeout_ns = STALL_NS,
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
    assert_true(registry_fsm_has_old_process(&fsm));
    assert_int_equal(fsm.drains[0].deadline.ns, now.ns + DRAIN_NS);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_SPAWNED), 0);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED), 0);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
    assert_false(registry_fsm_has_old_process(&fsm));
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
    assert_int_equal(send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, fsm.drains[0].deadline),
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
    assert_int_equal(fsm.drains[0].deadline.ns, now.ns + DRAIN_NS);
}

static unsigned send_activity(struct registry_fsm *fsm, uint8_t slot, int64_t idle_ns,
                              int64_t after_ns)
{
    const struct registry_fsm_event event = {
        .kind = REGISTRY_FSM_EVENT_ACTIVITY,
        .slot = slot,
        .activity = {.is_known = true, .client_count = 1, .idle_ns = idle_ns}};

    return registry_fsm_handle_event(fsm, &event, monotime_add(now, after_ns));
}

/* Restarts until an old process drains in each slot but the last. Returns the next serial. */
static uint32_t fill_slots(struct registry_fsm *fsm)
{
    uint32_t serial = 2;

    init_running(fsm);
    for (uint8_t slot = 1; slot < REGISTRY_SLOT_COUNT; slot++) {
        assert_int_equal(send_desired_state(fsm, true, serial++, true), OVERLAP_ACTIONS);
        assert_int_equal(fsm->slot, slot);
        send_event(fsm, REGISTRY_FSM_EVENT_SPAWNED);
    }
    send_event_at(fsm, REGISTRY_FSM_EVENT_TIMER, fsm->deadline);
    return serial;
}

static void restart_waits_for_a_slot_while_transfers_progress(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    assert_int_equal(send_desired_state(&fsm, true, fill_slots(&fsm), true), 0);
    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        assert_int_equal(send_activity(&fsm, slot, SECOND, 100 * SECOND), 0);
    assert_int_equal(fsm.state, REGISTRY_RUNNING);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED), OVERLAP_ACTIONS);
    assert_int_equal(fsm.slot, 0);
    assert_false(fsm.is_restart_deferred);
}

static void kills_idle_processes_early_while_many_drain(void **state)
{
    struct registry_fsm fsm;
    unsigned killed_count = 0;

    (void)state;
    fill_slots(&fsm);
    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        killed_count += send_activity(&fsm, slot, REGISTRY_DRAIN_CROWDED_STALL_NS, 0) == KILL_OLD;
    assert_int_equal(killed_count, REGISTRY_SLOT_COUNT - 1 - REGISTRY_DRAIN_CROWDED_COUNT);
}

static void stop_cancels_a_deferred_restart(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    const uint32_t serial = fill_slots(&fsm);
    send_desired_state(&fsm, true, serial, true);
    assert_int_equal(send_desired_state(&fsm, false, serial, true),
                     REGISTRY_FSM_ACTION_SEND_SIGTERM);
    assert_int_equal(send_event(&fsm, REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED), 0);
}

static void kills_a_process_only_when_it_has_stalled(void **state)
{
    static const struct {
        const char *description;
        struct registry_drain_activity activity;
        bool is_killed;
    } rows[] = {
        {"progress", {true, false, 2, STALL_NS - 1}, false},
        {"no progress", {true, false, 2, STALL_NS}, true},
        {"a commit in the storage", {true, true, 1, 5 * STALL_NS}, false},
        {"no measurement", {false, false, 0, 0}, false},
        {"no client", {true, true, 0, 0}, true},
    };

    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(rows); i++) {
        const bool is_restart = i % 2 == 0;
        const struct registry_fsm_event event = {.kind = REGISTRY_FSM_EVENT_ACTIVITY,
                                                 .activity = rows[i / 2].activity};
        const unsigned kill_action = is_restart ? KILL_OLD : REGISTRY_FSM_ACTION_SEND_SIGKILL;
        struct registry_fsm fsm;

        init_running(&fsm);
        send_desired_state(&fsm, is_restart, 2, true);
        if (registry_fsm_handle_event(&fsm, &event, monotime_add(now, 10 * STALL_NS)) !=
            (rows[i / 2].is_killed ? kill_action : 0))
            fail_msg("%s", rows[i / 2].description);
    }
}

static void limits_a_drain_that_blocks_the_next_process(void **state)
{
    const int64_t limit_ns = now.ns + REGISTRY_BLOCKING_DRAIN_TIMEOUT_NS;
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, false);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns, limit_ns);

    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    send_event(&fsm, REGISTRY_FSM_EVENT_PORT_BUSY);
    send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, (struct monotime){limit_ns});
    send_event_at(&fsm, REGISTRY_FSM_EVENT_PORT_BUSY, (struct monotime){limit_ns});
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns, limit_ns);
}

static void brief_wait_for_the_port_keeps_the_full_drain(void **state)
{
    struct registry_fsm fsm;

    (void)state;
    init_running(&fsm);
    send_desired_state(&fsm, true, 2, true);
    send_event(&fsm, REGISTRY_FSM_EVENT_PORT_BUSY);
    send_event_at(&fsm, REGISTRY_FSM_EVENT_TIMER, fsm.deadline);
    send_event(&fsm, REGISTRY_FSM_EVENT_SPAWNED);
    assert_int_equal(fsm.drains[0].deadline.ns, now.ns + DRAIN_NS);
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
                                             .slot = 1,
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
        cmocka_unit_test(restart_waits_for_a_slot_while_transfers_progress),
        cmocka_unit_test(kills_idle_processes_early_while_many_drain),
        cmocka_unit_test(stop_cancels_a_deferred_restart),
        cmocka_unit_test(kills_a_process_only_when_it_has_stalled),
        cmocka_unit_test(limits_a_drain_that_blocks_the_next_process),
        cmocka_unit_test(brief_wait_for_the_port_keeps_the_full_drain),
        cmocka_unit_test(stop_waits_for_both_processes),
        cmocka_unit_test(stop_cancels_wait_for_port),
        cmocka_unit_test(adopts_draining_process),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
