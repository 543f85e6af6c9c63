/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/fsm.h"

void registry_fsm_init(struct registry_fsm *fsm)
{
    *fsm = (struct registry_fsm){.state = REGISTRY_STOPPED, .deadline = MONOTIME_NEVER};
}

static unsigned begin_attempt(struct registry_fsm *fsm, struct monotime now)
{
    fsm->spawning = true;
    fsm->killed = false;
    fsm->waits_for_port = false;
    fsm->deadline = monotime_add(now, REGISTRY_FSM_SPAWN_TIMEOUT_NS);
    return REGISTRY_FSM_CAPTURE_FILES | REGISTRY_FSM_SPAWN;
}

static unsigned enter_starting(struct registry_fsm *fsm, struct monotime now)
{
    fsm->state = REGISTRY_STARTING;
    return begin_attempt(fsm, now);
}

static void enter_running(struct registry_fsm *fsm)
{
    fsm->state = REGISTRY_RUNNING;
    fsm->spawning = false;
    fsm->deadline = MONOTIME_NEVER;
}

static unsigned enter_stopping(struct registry_fsm *fsm, struct monotime now)
{
    fsm->state = REGISTRY_STOPPING;
    fsm->killed = false;
    fsm->deadline = monotime_add(now, fsm->drain_ns);
    return REGISTRY_FSM_TERM;
}

static void begin_drain(struct registry_fsm *fsm, struct monotime deadline, struct monotime now)
{
    fsm->is_draining = true;
    fsm->draining_killed = false;
    fsm->drain_deadline = deadline;
    fsm->handover_time = now;
}

/* Starts the new process while the old one keeps draining. */
static unsigned hand_over(struct registry_fsm *fsm, struct monotime deadline, struct monotime now)
{
    begin_drain(fsm, deadline, now);
    return REGISTRY_FSM_HAND_OVER | enter_starting(fsm, now);
}

/* Shortens the drain, because the next process cannot start until this one has exited. */
static void shorten_drain(struct registry_fsm *fsm, struct monotime now)
{
    fsm->deadline = monotime_min(fsm->deadline, monotime_add(now, REGISTRY_FSM_SHORT_DRAIN_NS));
}

static void enter_stopped(struct registry_fsm *fsm)
{
    fsm->state = REGISTRY_STOPPED;
    fsm->spawning = false;
    fsm->waits_for_port = false;
    fsm->deadline = MONOTIME_NEVER;
}

static unsigned kill_with_retry(struct registry_fsm *fsm, struct monotime now)
{
    fsm->killed = true;
    fsm->deadline = monotime_add(now, REGISTRY_FSM_KILL_RETRY_NS);
    return REGISTRY_FSM_KILL;
}

static void enter_backoff(struct registry_fsm *fsm, struct monotime deadline)
{
    fsm->state = REGISTRY_BACKOFF;
    fsm->deadline = deadline;
}

static void enter_failed(struct registry_fsm *fsm, struct monotime deadline)
{
    fsm->state = REGISTRY_FAILED;
    fsm->spawning = false;
    fsm->deadline = deadline;
}

/*
 * Enters FAILED and schedules a retry. A failed start is not a crash, so it does not count against
 * the restart limit.
 */
static void fail_and_retry(struct registry_fsm *fsm, struct monotime now)
{
    const bool needs_operator =
        fsm->cause == REGISTRY_CAUSE_REFUSED || fsm->cause == REGISTRY_CAUSE_NO_BINARY;

    enter_failed(fsm, monotime_add(now, needs_operator ? REGISTRY_FSM_REFUSED_RETRY_NS
                                                       : REGISTRY_FSM_RETRY_NS));
}

/* Applies a new desired state in BACKOFF or FAILED, where no registry is running. */
static unsigned handle_goal_while_down(struct registry_fsm *fsm, bool retry_now,
                                       struct monotime now)
{
    if (!fsm->should_run && fsm->spawning)
        return enter_stopping(fsm, now);
    if (!fsm->should_run)
        enter_stopped(fsm);
    else if (retry_now && !fsm->spawning)
        return enter_starting(fsm, now);
    return 0;
}

/* Applies a new desired state while the registry is STARTING or RUNNING. */
static unsigned handle_goal_while_up(struct registry_fsm *fsm, const struct registry_fsm_goal *goal,
                                     bool restart, struct monotime now)
{
    /*
     * Changed parameters alone do not restart the registry; they are only reported as configuration
     * drift.
     */
    if (fsm->should_run && !restart)
        return 0;
    if (fsm->waits_for_port) {
        if (!fsm->should_run)
            enter_stopped(fsm); /* There is no process yet. */
        return 0;
    }
    if (fsm->should_run && goal->can_hand_over && !fsm->is_draining && !fsm->spawning)
        return REGISTRY_FSM_TERM | hand_over(fsm, monotime_add(now, fsm->drain_ns), now);
    return enter_stopping(fsm, now);
}

/* Handles a request to run the registry while its previous process is still stopping. */
static unsigned handle_goal_while_stopping(struct registry_fsm *fsm,
                                           const struct registry_fsm_goal *goal,
                                           struct monotime now)
{
    if (goal->can_hand_over && !fsm->is_draining && !fsm->spawning && !fsm->killed)
        return hand_over(fsm, fsm->deadline, now);
    shorten_drain(fsm, now); /* The registry starts again when the old process has exited. */
    return 0;
}

static unsigned handle_goal(struct registry_fsm *fsm, const struct registry_fsm_goal *goal,
                            struct monotime now)
{
    const bool restart = !goal->is_first && goal->restart_serial != fsm->restart_serial;
    const bool is_requested_again = goal->should_run && !fsm->should_run;
    const unsigned actions = goal->config_changed ? REGISTRY_FSM_CAPTURE_FILES : 0;

    fsm->should_run = goal->should_run;
    fsm->restart_serial = goal->restart_serial;
    fsm->drain_ns = goal->drain_ns;
    fsm->restart = goal->restart;
    if (restart || goal->config_changed)
        registry_restart_reset(&fsm->history);

    switch (fsm->state) {
    case REGISTRY_STOPPED:
        registry_restart_reset(&fsm->history);
        return actions | (fsm->should_run ? enter_starting(fsm, now) : 0);
    case REGISTRY_STARTING:
    case REGISTRY_RUNNING:
        return actions | handle_goal_while_up(fsm, goal, restart, now);
    case REGISTRY_BACKOFF:
    case REGISTRY_FAILED:
        return actions | handle_goal_while_down(fsm, restart || goal->config_changed, now);
    case REGISTRY_STOPPING:
        return actions | (is_requested_again ? handle_goal_while_stopping(fsm, goal, now) : 0);
    case REGISTRY_STATES:
        return actions;
    }
    return actions;
}

/* Kills the draining process at its deadline, and repeats SIGKILL until it exits. */
static unsigned check_drain_deadline(struct registry_fsm *fsm, struct monotime now)
{
    if (!fsm->is_draining || !monotime_reached(fsm->drain_deadline, now))
        return 0;
    fsm->draining_killed = true;
    fsm->drain_deadline = monotime_add(now, REGISTRY_FSM_KILL_RETRY_NS);
    return REGISTRY_FSM_KILL_DRAINING;
}

static unsigned handle_timer(struct registry_fsm *fsm, struct monotime now)
{
    if (!monotime_reached(fsm->deadline, now))
        return 0;
    if (fsm->waits_for_port)
        return begin_attempt(fsm, now);
    if (fsm->spawning || fsm->state == REGISTRY_STOPPING)
        return kill_with_retry(fsm, now);

    switch (fsm->state) {
    case REGISTRY_STARTING:
        enter_running(fsm);
        return 0;
    case REGISTRY_BACKOFF:
        return enter_starting(fsm, now);
    case REGISTRY_FAILED:
        return begin_attempt(fsm, now);
    case REGISTRY_STOPPED:
    case REGISTRY_RUNNING:
    case REGISTRY_STOPPING:
    case REGISTRY_STATES:
        return 0;
    }
    return 0;
}

/* Returns true if the process failed before the registry itself could run. */
static bool never_ran(const struct registry_fsm *fsm, enum registry_cause cause)
{
    return fsm->spawning || cause == REGISTRY_CAUSE_PORT_TAKEN ||
           cause == REGISTRY_CAUSE_NO_BINARY || cause == REGISTRY_CAUSE_REFUSED;
}

/* Handles the exit of a process that the launcher stopped. */
static unsigned handle_stopped(struct registry_fsm *fsm, struct monotime now)
{
    enter_stopped(fsm);
    return fsm->should_run ? enter_starting(fsm, now) : 0;
}

static unsigned handle_exited(struct registry_fsm *fsm, enum registry_cause cause,
                              struct monotime now)
{
    fsm->cause = cause;
    if (fsm->state == REGISTRY_STOPPING) {
        fsm->cause = fsm->killed ? REGISTRY_CAUSE_KILLED : REGISTRY_CAUSE_STOP_REQUESTED;
        return handle_stopped(fsm, now);
    }
    if (never_ran(fsm, cause)) {
        fail_and_retry(fsm, now);
        return 0;
    }
    if (fsm->state != REGISTRY_STARTING && fsm->state != REGISTRY_RUNNING)
        return 0;

    const int64_t wait_ns = registry_restart_wait_ns(&fsm->history, &fsm->restart, now);
    if (wait_ns == 0)
        return enter_starting(fsm, now);
    if (wait_ns < 0)
        enter_failed(fsm, MONOTIME_NEVER);
    else
        enter_backoff(fsm, monotime_add(now, wait_ns));
    return 0;
}

static unsigned handle_cannot_start(struct registry_fsm *fsm, enum registry_cause cause,
                                    struct monotime now)
{
    if (!fsm->spawning)
        return 0;
    if (fsm->state == REGISTRY_STOPPING)
        return handle_exited(fsm, cause, now);
    fsm->cause = cause;
    fail_and_retry(fsm, now);
    return 0;
}

/* Schedules another start attempt, because the draining process still listens on the port. */
static void handle_port_held(struct registry_fsm *fsm, struct monotime now)
{
    const bool poll_fast =
        monotime_since(fsm->handover_time, now) < REGISTRY_FSM_PORT_SLOW_AFTER_NS;

    if (!fsm->spawning || fsm->state == REGISTRY_STOPPING)
        return;
    fsm->spawning = false;
    fsm->waits_for_port = true;
    fsm->deadline =
        monotime_add(now, poll_fast ? REGISTRY_FSM_PORT_POLL_NS : REGISTRY_FSM_PORT_SLOW_POLL_NS);
}

static unsigned handle_drained(struct registry_fsm *fsm, struct monotime now)
{
    fsm->is_draining = false;
    return fsm->waits_for_port ? begin_attempt(fsm, now) : 0;
}

struct monotime registry_fsm_deadline(const struct registry_fsm *fsm)
{
    return fsm->is_draining ? monotime_min(fsm->deadline, fsm->drain_deadline) : fsm->deadline;
}

bool registry_fsm_is_fully_stopped(const struct registry_fsm *fsm)
{
    return fsm->state == REGISTRY_STOPPED && !fsm->is_draining;
}

static void handle_spawned(struct registry_fsm *fsm, struct monotime now)
{
    if (!fsm->spawning)
        return;
    fsm->spawning = false;
    if (fsm->state == REGISTRY_STOPPING)
        return;
    fsm->state = REGISTRY_STARTING;
    fsm->deadline = monotime_add(now, REGISTRY_FSM_MIN_UPTIME_NS);
}

unsigned registry_fsm_handle(struct registry_fsm *fsm, const struct registry_fsm_event *event,
                             struct monotime now)
{
    switch (event->kind) {
    case REGISTRY_FSM_GOAL:
        return handle_goal(fsm, &event->goal, now);
    case REGISTRY_FSM_ADOPTED:
        if (fsm->state == REGISTRY_STOPPED) {
            fsm->should_run = true;
            enter_running(fsm);
        }
        return 0;
    case REGISTRY_FSM_SPAWNED:
        handle_spawned(fsm, now);
        return 0;
    case REGISTRY_FSM_CANNOT_START:
        return handle_cannot_start(fsm, event->cause, now);
    case REGISTRY_FSM_EXITED:
        return handle_exited(fsm, event->cause, now);
    case REGISTRY_FSM_PORT_HELD:
        handle_port_held(fsm, now);
        return 0;
    case REGISTRY_FSM_DRAINING_FOUND:
        begin_drain(fsm, event->deadline, now);
        return 0;
    case REGISTRY_FSM_DRAINED:
        return handle_drained(fsm, now);
    case REGISTRY_FSM_TIMER:
        return check_drain_deadline(fsm, now) | handle_timer(fsm, now);
    }
    return 0;
}
