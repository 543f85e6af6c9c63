/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/fsm.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/macro.h"

#define SECOND        NS_PER_S
#define DRAIN_NS      (30 * SECOND)
#define NEVER         INT64_C(-1) /* No deadline. */
#define SERIAL        7
#define START_ACTIONS (REGISTRY_FSM_ACTION_READ_CONFIG | REGISTRY_FSM_ACTION_SPAWN)

static const struct monotime now = {1000 * SECOND};

/* The situation before the event: a state and how it was reached. */
enum situation {
    STOPPED,
    SPAWNING,
    STARTING,
    RUNNING,
    STOPPING,
    STOPPING_SPAWNING,
    BACKOFF,
    BUDGET_SPENT,    /* Failed permanently: the restart budget is spent. */
    FAILED,          /* Failed, with periodic retries. */
    FAILED_RETRYING, /* A retry from FAILED is in progress. */
};

struct row {
    const char *description;
    enum situation situation;
    struct registry_fsm_event event;
    enum registry_state state;
    unsigned actions;
    int64_t wake_after_ns;
};

#define DESIRED_STATE(run_, serial_, changed_, first_)                                             \
    {                                                                                              \
        .kind = REGISTRY_FSM_EVENT_DESIRED_STATE, .desired_state = {                               \
            .should_run = run_,                                                                    \
            .restart_generation = serial_,                                                         \
            .config_changed = changed_,                                                            \
            .is_first_since_connect = first_,                                                      \
            .drain_timeout_ns = DRAIN_NS,                                                          \
            .restart_policy = {3, 60 * SECOND, 100 * NS_PER_MS, SECOND}                            \
        }                                                                                          \
    }
#define RUN         DESIRED_STATE(true, SERIAL, false, false)
#define STOP        DESIRED_STATE(false, SERIAL, false, false)
#define RESTART     DESIRED_STATE(true, SERIAL + 1, false, false)
#define FIRST       DESIRED_STATE(true, 0, false, true)
#define CHANGED     DESIRED_STATE(true, SERIAL, true, false)
#define CHANGED_OFF DESIRED_STATE(false, SERIAL, true, false)
#define EVENT(name)                                                                                \
    {                                                                                              \
        .kind = REGISTRY_FSM_EVENT_##name                                                          \
    }
#define ENDED(name, why)                                                                           \
    {                                                                                              \
        .kind = REGISTRY_FSM_EVENT_##name, .cause = REGISTRY_EXIT_##why                            \
    }

static const struct row rows[] = {
    {"wanted: start", STOPPED, RUN, REGISTRY_STARTING, START_ACTIONS,
     REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"not wanted: nothing", STOPPED, STOP, REGISTRY_STOPPED, 0, NEVER},
    {"changed, not wanted: its identity is read", STOPPED, CHANGED_OFF, REGISTRY_STOPPED,
     REGISTRY_FSM_ACTION_READ_CONFIG, NEVER},
    {"inert: killed without a drain", RUNNING, EVENT(INERT), REGISTRY_RUNNING,
     REGISTRY_FSM_ACTION_SEND_SIGKILL, NEVER},
    {"inert, but already gone: nothing", STOPPED, EVENT(INERT), REGISTRY_STOPPED, 0, NEVER},
    {"found running: runs on", STOPPED, EVENT(PROCESS_ADOPTED), REGISTRY_RUNNING, 0, NEVER},

    {"spawned: must survive", SPAWNING, EVENT(SPAWNED), REGISTRY_STARTING, 0,
     REGISTRY_FSM_UPTIME_UNTIL_RUNNING_NS},
    {"cannot start: slowly again", SPAWNING, ENDED(CANNOT_START, EXEC_FAILED), REGISTRY_FAILED, 0,
     REGISTRY_FSM_SLOW_START_RETRY_NS},
    {"refused: slowly again", SPAWNING, ENDED(CANNOT_START, START_REFUSED), REGISTRY_FAILED, 0,
     REGISTRY_FSM_SLOW_START_RETRY_NS},
    {"port taken: slowly again", SPAWNING, ENDED(CANNOT_START, PORT_IN_USE), REGISTRY_FAILED, 0,
     REGISTRY_FSM_START_RETRY_NS},
    {"systemd is not responding: soon again", SPAWNING, ENDED(CANNOT_START, CAUSE_UNKNOWN),
     REGISTRY_FAILED, 0, REGISTRY_FSM_START_RETRY_NS},
    {"died before its program: no crash", SPAWNING, ENDED(EXITED, SIGNALLED), REGISTRY_FAILED, 0,
     REGISTRY_FSM_START_RETRY_NS},
    {"a spawn that hangs is killed", SPAWNING, EVENT(TIMER), REGISTRY_STARTING,
     REGISTRY_FSM_ACTION_SEND_SIGKILL, REGISTRY_DRAIN_KILL_RETRY_NS},
    {"not wanted while spawning: stop", SPAWNING, STOP, REGISTRY_STOPPING,
     REGISTRY_FSM_ACTION_SEND_SIGTERM, DRAIN_NS},
    {"wanted again: nothing", SPAWNING, RUN, REGISTRY_STARTING, 0, 0},

    {"survived: runs", STARTING, EVENT(TIMER), REGISTRY_RUNNING, 0, NEVER},
    {"first crash: restart at once", STARTING, ENDED(EXITED, ON_ITS_OWN), REGISTRY_STARTING,
     START_ACTIONS, REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"exit because of the port: slowly again", STARTING, ENDED(EXITED, PORT_IN_USE),
     REGISTRY_FAILED, 0, REGISTRY_FSM_START_RETRY_NS},
    {"a late report of a failed start is none", STARTING, ENDED(CANNOT_START, START_REFUSED),
     REGISTRY_STARTING, 0, 0},

    {"crash: restart at once", RUNNING, ENDED(EXITED, SIGNALLED), REGISTRY_STARTING, START_ACTIONS,
     REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"out of memory: restart at once", RUNNING, ENDED(EXITED, OOM), REGISTRY_STARTING,
     START_ACTIONS, REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"not wanted: drain", RUNNING, STOP, REGISTRY_STOPPING, REGISTRY_FSM_ACTION_SEND_SIGTERM,
     DRAIN_NS},
    {"the same goal: nothing", RUNNING, RUN, REGISTRY_RUNNING, 0, NEVER},
    {"another serial: restart", RUNNING, RESTART, REGISTRY_STOPPING,
     REGISTRY_FSM_ACTION_SEND_SIGTERM, DRAIN_NS},
    {"the serial of a new sender restarts nothing", RUNNING, FIRST, REGISTRY_RUNNING, 0, NEVER},
    {"other parameters restart nothing", RUNNING, CHANGED, REGISTRY_RUNNING,
     REGISTRY_FSM_ACTION_READ_CONFIG, NEVER},

    {"drained: stopped", STOPPING, ENDED(EXITED, ON_ITS_OWN), REGISTRY_STOPPED, 0, NEVER},
    {"drain deadline: KILL", STOPPING, EVENT(TIMER), REGISTRY_STOPPING,
     REGISTRY_FSM_ACTION_SEND_SIGKILL, REGISTRY_DRAIN_KILL_RETRY_NS},
    {"wanted while it drains: later", STOPPING, RUN, REGISTRY_STOPPING, 0, 0},
    {"started after the stop was asked for: still stops", STOPPING_SPAWNING, EVENT(SPAWNED),
     REGISTRY_STOPPING, 0, 0},
    {"could not start after the stop was asked for: stopped", STOPPING_SPAWNING,
     ENDED(CANNOT_START, EXEC_FAILED), REGISTRY_STOPPED, 0, NEVER},

    {"back-off is over: start", BACKOFF, EVENT(TIMER), REGISTRY_STARTING, START_ACTIONS,
     REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"not wanted in back-off: stopped", BACKOFF, STOP, REGISTRY_STOPPED, 0, NEVER},
    {"the same goal in back-off: waits on", BACKOFF, RUN, REGISTRY_BACKOFF, 0, 0},
    {"another serial in back-off: at once", BACKOFF, RESTART, REGISTRY_STARTING, START_ACTIONS,
     REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"other parameters in back-off: at once", BACKOFF, CHANGED, REGISTRY_STARTING, START_ACTIONS,
     REGISTRY_FSM_SPAWN_TIMEOUT_NS},

    {"budget spent: the same goal changes nothing", BUDGET_SPENT, RUN, REGISTRY_FAILED, 0, NEVER},
    {"budget spent: no timer starts it", BUDGET_SPENT, EVENT(TIMER), REGISTRY_FAILED, 0, NEVER},
    {"budget spent: another serial starts it", BUDGET_SPENT, RESTART, REGISTRY_STARTING,
     START_ACTIONS, REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"budget spent: other parameters start it", BUDGET_SPENT, CHANGED, REGISTRY_STARTING,
     START_ACTIONS, REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"budget spent, not wanted: stopped", BUDGET_SPENT, STOP, REGISTRY_STOPPED, 0, NEVER},

    {"failed: the next attempt is no life yet", FAILED, EVENT(TIMER), REGISTRY_FAILED,
     START_ACTIONS, REGISTRY_FSM_SPAWN_TIMEOUT_NS},
    {"failed again: slowly again", FAILED_RETRYING, ENDED(CANNOT_START, PORT_IN_USE),
     REGISTRY_FAILED, 0, REGISTRY_FSM_START_RETRY_NS},
    {"spawned out of failed: must survive", FAILED_RETRYING, EVENT(SPAWNED), REGISTRY_STARTING, 0,
     REGISTRY_FSM_UPTIME_UNTIL_RUNNING_NS},
    {"not wanted in an attempt out of failed: stop", FAILED_RETRYING, STOP, REGISTRY_STOPPING,
     REGISTRY_FSM_ACTION_SEND_SIGTERM, DRAIN_NS},
};

static void send_event(struct registry_fsm *fsm, struct registry_fsm_event event,
                       struct monotime when)
{
    registry_fsm_handle_event(fsm, &event, when);
}

static void crash(struct registry_fsm *fsm, struct monotime when)
{
    send_event(fsm, (struct registry_fsm_event)EVENT(SPAWNED), when);
    send_event(fsm, (struct registry_fsm_event)ENDED(EXITED, ON_ITS_OWN), when);
}

/* Drives the state machine into the given situation. Its timer, if any, is then due at `now`. */
static void init_situation(struct registry_fsm *fsm, enum situation situation)
{
    const struct registry_fsm_event run = RUN, stop = STOP, spawned = EVENT(SPAWNED),
                                    timer = EVENT(TIMER),
                                    port_taken = ENDED(CANNOT_START, PORT_IN_USE);

    registry_fsm_init(fsm);
    send_event(fsm, (struct registry_fsm_event)STOP, now);
    if (situation == STOPPED)
        return;
    send_event(fsm, run, now);
    if (situation == STOPPING_SPAWNING)
        send_event(fsm, stop, now);
    if (situation == STARTING || situation == RUNNING || situation == STOPPING)
        send_event(fsm, spawned, now);
    if (situation == RUNNING || situation == STOPPING)
        send_event(fsm, timer, monotime_add(now, REGISTRY_FSM_UPTIME_UNTIL_RUNNING_NS));
    if (situation == STOPPING)
        send_event(fsm, stop, now);
    if (situation == BACKOFF || situation == BUDGET_SPENT)
        for (int i = 0; i < 2; i++)
            crash(fsm, now);
    while (situation == BUDGET_SPENT && fsm->deadline.ns != MONOTIME_NEVER.ns) {
        send_event(fsm, timer, fsm->deadline);
        crash(fsm, now);
    }
    if (situation == FAILED || situation == FAILED_RETRYING)
        send_event(fsm, port_taken, now);
    if (situation == FAILED_RETRYING)
        send_event(fsm, timer, fsm->deadline);
    if (fsm->deadline.ns != MONOTIME_NEVER.ns)
        fsm->deadline = now;
    fsm->drains[fsm->slot].deadline = now;
}

static void check_row(const struct row *row)
{
    struct registry_fsm fsm;

    init_situation(&fsm, row->situation);
    const unsigned actions = registry_fsm_handle_event(&fsm, &row->event, now);
    const struct monotime deadline = registry_fsm_get_deadline(&fsm);
    const int64_t wake_ns =
        deadline.ns == MONOTIME_NEVER.ns ? NEVER : monotime_since(now, deadline);

    if (actions != row->actions || fsm.state != row->state || wake_ns != row->wake_after_ns)
        print_error("%s\n", row->description);
    assert_int_equal(fsm.state, row->state);
    assert_int_equal(actions, row->actions);
    assert_int_equal(wake_ns, row->wake_after_ns);
}

static void follows_transition_table(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_row(&rows[i]);
}

static void ignores_early_timer(void **state)
{
    static const struct registry_fsm_event timer = EVENT(TIMER);

    (void)state;
    for (unsigned situation = STOPPED; situation <= FAILED_RETRYING; situation++) {
        struct registry_fsm fsm, unchanged;

        init_situation(&fsm, situation);
        unchanged = fsm;
        assert_int_equal(registry_fsm_handle_event(&fsm, &timer, monotime_add(now, -1)), 0);
        assert_memory_equal(&fsm, &unchanged, sizeof(fsm));
    }
}

/* A start or restart during a stop takes effect after the process has exited, however it exited. */
static void start_during_stop_waits_for_exit(void **state)
{
    static const struct registry_fsm_event exited = ENDED(EXITED, SIGNALLED), run = RUN,
                                           restart = RESTART;
    struct registry_fsm fsm;

    (void)state;
    init_situation(&fsm, STOPPING);
    send_event(&fsm, run, now);
    assert_int_equal(registry_fsm_handle_event(&fsm, &exited, now), START_ACTIONS);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
    assert_int_equal(fsm.exit_cause, REGISTRY_EXIT_STOP_REQUESTED);

    init_situation(&fsm, RUNNING);
    send_event(&fsm, restart, now);
    assert_int_equal(registry_fsm_handle_event(&fsm, &exited, now), START_ACTIONS);
}

/*
 * No client is served while the old process drains, so a new start request limits the drain to 2 s.
 */
static void start_request_shortens_drain(void **state)
{
    static const struct registry_fsm_event run = RUN, stop = STOP, restart = RESTART;
    struct registry_fsm fsm;

    (void)state;
    init_situation(&fsm, RUNNING);
    send_event(&fsm, stop, now);
    send_event(&fsm, run, now);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns - now.ns,
                     REGISTRY_FSM_SHORT_DRAIN_TIMEOUT_NS);
    send_event(&fsm, run, monotime_add(now, SECOND));
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns - now.ns,
                     REGISTRY_FSM_SHORT_DRAIN_TIMEOUT_NS);

    init_situation(&fsm, RUNNING);
    send_event(&fsm, restart, now);
    send_event(&fsm, restart, now);
    /* A planned restart gets the full drain time. */
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns - now.ns, DRAIN_NS);

    init_situation(&fsm, STOPPING); /* The deadline is already due. */
    send_event(&fsm, run, now);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns, now.ns);
}

static void lowered_timeout_shortens_running_drains(void **state)
{
    struct registry_fsm_event restart = RESTART;
    struct registry_fsm fsm;

    (void)state;
    for (int overlaps = 0; overlaps < 2; overlaps++) {
        init_situation(&fsm, RUNNING);
        restart.desired_state.can_start_while_draining = overlaps;
        restart.desired_state.drain_timeout_ns = DRAIN_NS;
        registry_fsm_handle_event(&fsm, &restart, now);
        restart.desired_state.drain_timeout_ns = 0;
        registry_fsm_handle_event(&fsm, &restart, now);
        restart.desired_state.drain_timeout_ns = DRAIN_NS;
        registry_fsm_handle_event(&fsm, &restart, now);
        assert_int_equal(
            registry_fsm_handle_event(&fsm, &(struct registry_fsm_event)EVENT(TIMER), now),
            overlaps ? REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS
                     : REGISTRY_FSM_ACTION_SEND_SIGKILL);
    }
}

/* After the launcher's SIGKILL, the cause is "killed" regardless of the wait status. */
static void reports_kill_after_drain_timeout(void **state)
{
    static const struct registry_fsm_event exited = ENDED(EXITED, SIGNALLED);
    struct registry_fsm fsm;

    (void)state;
    init_situation(&fsm, STOPPING);
    send_event(&fsm, (struct registry_fsm_event)EVENT(TIMER), now);
    registry_fsm_handle_event(&fsm, &exited, now);
    assert_int_equal(fsm.exit_cause, REGISTRY_EXIT_KILLED_BY_LAUNCHER);
}

/*
 * With a budget of 3, restarts follow after 0, 100 and 200 ms, then the registry has failed. A
 * restart request resets the budget.
 */
static void backs_off_until_budget_is_spent(void **state)
{
    static const struct registry_fsm_event timer = EVENT(TIMER), restart = RESTART;
    struct registry_fsm fsm;

    (void)state;
    init_situation(&fsm, RUNNING);
    crash(&fsm, now);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
    crash(&fsm, now);
    assert_int_equal(fsm.state, REGISTRY_BACKOFF);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns - now.ns, 100 * NS_PER_MS);
    send_event(&fsm, timer, fsm.deadline);
    crash(&fsm, now);
    assert_int_equal(registry_fsm_get_deadline(&fsm).ns - now.ns, 200 * NS_PER_MS);
    send_event(&fsm, timer, fsm.deadline);
    crash(&fsm, now);
    assert_int_equal(fsm.state, REGISTRY_FAILED);
    send_event(&fsm, restart, now);
    crash(&fsm, now);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
}

/* A port that is in use is not the registry's fault and does not consume the restart budget. */
static void busy_port_does_not_spend_budget(void **state)
{
    static const struct registry_fsm_event timer = EVENT(TIMER),
                                           port_taken = ENDED(CANNOT_START, PORT_IN_USE);
    struct registry_fsm fsm;

    (void)state;
    init_situation(&fsm, FAILED);
    for (int i = 0; i < 100; i++) {
        send_event(&fsm, timer, fsm.deadline);
        send_event(&fsm, port_taken, now);
    }
    assert_int_equal(fsm.restart_history.count, 0);
    send_event(&fsm, timer, fsm.deadline);
    crash(&fsm, now);
    assert_int_equal(fsm.state, REGISTRY_STARTING);
}

static void spawn_timeout_doubles_until_a_start_succeeds(void **state)
{
    static const int timeouts_s[] = {20, 40, 80, 160, 160};
    const struct registry_fsm_event timer = EVENT(TIMER), killed = ENDED(EXITED, SIGNALLED);
    struct monotime started_at = now;
    struct registry_fsm fsm;

    (void)state;
    init_situation(&fsm, SPAWNING);
    for (size_t i = 0; i < ARRAY_SIZE(timeouts_s); i++) {
        send_event(&fsm, timer, fsm.deadline);
        send_event(&fsm, timer, fsm.deadline); /* SIGKILL is repeated. */
        send_event(&fsm, killed, fsm.deadline);
        started_at = fsm.deadline;
        send_event(&fsm, timer, started_at);
        assert_int_equal(monotime_since(started_at, fsm.deadline), timeouts_s[i] * SECOND);
    }
    crash(&fsm, started_at);
    assert_int_equal(monotime_since(started_at, fsm.deadline), REGISTRY_FSM_SPAWN_TIMEOUT_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spawn_timeout_doubles_until_a_start_succeeds),
        cmocka_unit_test(follows_transition_table),
        cmocka_unit_test(ignores_early_timer),
        cmocka_unit_test(start_during_stop_waits_for_exit),
        cmocka_unit_test(start_request_shortens_drain),
        cmocka_unit_test(lowered_timeout_shortens_running_drains),
        cmocka_unit_test(reports_kill_after_drain_timeout),
        cmocka_unit_test(backs_off_until_budget_is_spent),
        cmocka_unit_test(busy_port_does_not_spend_budget),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
