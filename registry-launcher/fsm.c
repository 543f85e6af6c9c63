/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/fsm.h"

#include "base/duration.h"

void registry_fsm_init(struct registry_fsm *fsm)
{
    *fsm = (struct registry_fsm){.state = REGISTRY_STOPPED, .deadline = MONOTIME_NEVER};
}

static unsigned begin_start_attempt(struct registry_fsm *fsm, struct monotime now)
{
    const int64_t timeout_ns = duration_nth_backoff_ns(
        fsm->spawn_timeout_count, REGISTRY_FSM_SPAWN_TIMEOUT_NS, REGISTRY_FSM_SPAWN_TIMEOUT_MAX_NS);

    fsm->is_spawning = true;
    fsm->sigkill_sent = false;
    fsm->waits_for_port = false;
    fsm->is_restart_deferred = false;
    fsm->deadline = monotime_add(now, timeout_ns);
    return REGISTRY_FSM_ACTION_READ_CONFIG | REGISTRY_FSM_ACTION_SPAWN;
}

static unsigned enter_starting(struct registry_fsm *fsm, struct monotime now)
{
    fsm->state = REGISTRY_STARTING;
    return begin_start_attempt(fsm, now);
}

static void enter_running(struct registry_fsm *fsm)
{
    fsm->state = REGISTRY_RUNNING;
    fsm->is_spawning = false;
    fsm->deadline = MONOTIME_NEVER;
}

static unsigned enter_stopping(struct registry_fsm *fsm, struct monotime now)
{
    fsm->state = REGISTRY_STOPPING;
    fsm->sigkill_sent = false;
    fsm->is_restart_deferred = false;
    fsm->deadline = MONOTIME_NEVER;
    fsm->drains[fsm->slot] = registry_drain_begin(fsm->drain_timeout_ns, now);
    return REGISTRY_FSM_ACTION_SEND_SIGTERM;
}

static bool is_old_process(const struct registry_fsm *fsm, uint8_t slot)
{
    return slot != fsm->slot && fsm->drains[slot].is_active;
}

bool registry_fsm_has_old_process(const struct registry_fsm *fsm)
{
    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        if (is_old_process(fsm, slot))
            return true;
    return false;
}

/* Returns REGISTRY_SLOT_COUNT if all slots are in use. */
static uint8_t find_free_slot(const struct registry_fsm *fsm)
{
    uint8_t slot = 0;

    while (slot < REGISTRY_SLOT_COUNT && (slot == fsm->slot || fsm->drains[slot].is_active))
        slot++;
    return slot;
}

/* Starts a new process while the current one, which has received SIGTERM, keeps draining. */
static unsigned start_in_free_slot(struct registry_fsm *fsm, struct monotime now)
{
    fsm->previous_slot = fsm->slot;
    fsm->slot = find_free_slot(fsm);
    fsm->overlap_started_at = now;
    return REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND | enter_starting(fsm, now);
}

static unsigned restart_with_overlap(struct registry_fsm *fsm, struct monotime now)
{
    if (find_free_slot(fsm) == REGISTRY_SLOT_COUNT) {
        fsm->is_restart_deferred = true;
        return 0;
    }
    fsm->drains[fsm->slot] = registry_drain_begin(fsm->drain_timeout_ns, now);
    return REGISTRY_FSM_ACTION_SEND_SIGTERM | start_in_free_slot(fsm, now);
}

static void enter_stopped(struct registry_fsm *fsm)
{
    fsm->state = REGISTRY_STOPPED;
    fsm->drains[fsm->slot].is_active = false;
    fsm->is_spawning = false;
    fsm->waits_for_port = false;
    fsm->deadline = MONOTIME_NEVER;
}

static unsigned kill_overdue_spawn(struct registry_fsm *fsm, struct monotime now)
{
    if (!fsm->sigkill_sent)
        fsm->spawn_timeout_count++;
    fsm->sigkill_sent = true;
    fsm->deadline = monotime_add(now, REGISTRY_DRAIN_KILL_RETRY_NS);
    return REGISTRY_FSM_ACTION_SEND_SIGKILL;
}

static void enter_backoff(struct registry_fsm *fsm, struct monotime deadline)
{
    fsm->state = REGISTRY_BACKOFF;
    fsm->deadline = deadline;
}

static void enter_failed(struct registry_fsm *fsm, struct monotime deadline)
{
    fsm->state = REGISTRY_FAILED;
    fsm->is_spawning = false;
    fsm->deadline = deadline;
}

/*
 * Enters FAILED and schedules a retry. A failed start is not a crash, so it does not count against
 * the restart limit.
 */
static void enter_failed_and_schedule_retry(struct registry_fsm *fsm, struct monotime now)
{
    const bool needs_operator_action = fsm->exit_cause == REGISTRY_EXIT_START_REFUSED ||
                                       fsm->exit_cause == REGISTRY_EXIT_EXEC_FAILED;

    enter_failed(fsm, monotime_add(now, needs_operator_action ? REGISTRY_FSM_SLOW_START_RETRY_NS
                                                              : REGISTRY_FSM_START_RETRY_NS));
}

/* Applies a new desired state in BACKOFF or FAILED, where no registry is running. */
static unsigned handle_desired_state_while_down(struct registry_fsm *fsm, bool retry_now,
                                                struct monotime now)
{
    if (!fsm->should_run && fsm->is_spawning)
        return enter_stopping(fsm, now);
    if (!fsm->should_run)
        enter_stopped(fsm);
    else if (retry_now && !fsm->is_spawning)
        return enter_starting(fsm, now);
    return 0;
}

/* Applies a new desired state while the registry is STARTING or RUNNING. */
static unsigned
handle_desired_state_while_up(struct registry_fsm *fsm,
                              const struct registry_fsm_desired_state *desired_state,
                              bool restart_requested, struct monotime now)
{
    /* Changed parameters alone do not restart the registry. Only a new restart_serial does. */
    if (fsm->should_run && !restart_requested)
        return 0;
    if (fsm->waits_for_port) {
        if (!fsm->should_run)
            enter_stopped(fsm); /* There is no process yet. */
        return 0;
    }
    if (fsm->should_run && desired_state->can_start_while_draining && !fsm->is_spawning)
        return restart_with_overlap(fsm, now);
    const unsigned actions = enter_stopping(fsm, now);
    if (fsm->should_run)
        registry_drain_shorten(&fsm->drains[fsm->slot],
                               monotime_add(now, REGISTRY_BLOCKING_DRAIN_TIMEOUT_NS));
    return actions;
}

/* Handles a request to run the registry while its previous process is still stopping. */
static unsigned
handle_run_request_while_stopping(struct registry_fsm *fsm,
                                  const struct registry_fsm_desired_state *desired_state,
                                  struct monotime now)
{
    if (desired_state->can_start_while_draining && find_free_slot(fsm) < REGISTRY_SLOT_COUNT &&
        !fsm->is_spawning && !fsm->sigkill_sent)
        return start_in_free_slot(fsm, now);
    /* The registry starts again when the old process has exited. */
    registry_drain_shorten(&fsm->drains[fsm->slot],
                           monotime_add(now, REGISTRY_FSM_SHORT_DRAIN_TIMEOUT_NS));
    return 0;
}

/* A lowered drain timeout also applies to the processes that are already draining. */
static void limit_running_drains(struct registry_fsm *fsm)
{
    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        registry_drain_shorten(&fsm->drains[slot],
                               monotime_add(fsm->drains[slot].started_at, fsm->drain_timeout_ns));
}

static unsigned handle_desired_state(struct registry_fsm *fsm,
                                     const struct registry_fsm_desired_state *desired_state,
                                     struct monotime now)
{
    const bool restart_requested = !desired_state->is_first_since_connect &&
                                   desired_state->restart_generation != fsm->restart_generation;
    const bool is_start_requested = desired_state->should_run && !fsm->should_run;
    const unsigned actions = desired_state->config_changed ? REGISTRY_FSM_ACTION_READ_CONFIG : 0;

    fsm->should_run = desired_state->should_run;
    fsm->restart_generation = desired_state->restart_generation;
    fsm->drain_timeout_ns = desired_state->drain_timeout_ns;
    fsm->stall_timeout_ns = desired_state->stall_timeout_ns;
    fsm->restart_policy = desired_state->restart_policy;
    limit_running_drains(fsm);
    if (restart_requested || desired_state->config_changed)
        registry_restart_reset_history(&fsm->restart_history);

    switch (fsm->state) {
    case REGISTRY_STOPPED:
        registry_restart_reset_history(&fsm->restart_history);
        return actions | (fsm->should_run ? enter_starting(fsm, now) : 0);
    case REGISTRY_STARTING:
    case REGISTRY_RUNNING:
        return actions | handle_desired_state_while_up(fsm, desired_state, restart_requested, now);
    case REGISTRY_BACKOFF:
    case REGISTRY_FAILED:
        return actions | handle_desired_state_while_down(
                             fsm, restart_requested || desired_state->config_changed, now);
    case REGISTRY_STOPPING:
        return actions |
               (is_start_requested ? handle_run_request_while_stopping(fsm, desired_state, now)
                                   : 0);
    case REGISTRY_STATE_COUNT:
        return actions;
    }
    return actions;
}

/* Kills the draining processes at their deadlines, and repeats SIGKILL until they exit. */
static unsigned check_drain_deadlines(struct registry_fsm *fsm, struct monotime now)
{
    unsigned actions = 0;

    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        if (!registry_drain_take_kill(&fsm->drains[slot], now))
            continue;
        fsm->sigkill_sent |= slot == fsm->slot;
        actions |= slot == fsm->slot ? REGISTRY_FSM_ACTION_SEND_SIGKILL
                                     : REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS;
    }
    return actions;
}

static unsigned handle_timer(struct registry_fsm *fsm, struct monotime now)
{
    if (!monotime_is_deadline_reached(fsm->deadline, now))
        return 0;
    if (fsm->waits_for_port)
        return begin_start_attempt(fsm, now);
    if (fsm->is_spawning)
        return kill_overdue_spawn(fsm, now);

    switch (fsm->state) {
    case REGISTRY_STARTING:
        enter_running(fsm);
        return 0;
    case REGISTRY_BACKOFF:
        return enter_starting(fsm, now);
    case REGISTRY_FAILED:
        return begin_start_attempt(fsm, now);
    case REGISTRY_STOPPED:
    case REGISTRY_RUNNING:
    case REGISTRY_STOPPING:
    case REGISTRY_STATE_COUNT:
        return 0;
    }
    return 0;
}

/* Returns true if the process failed before the registry itself could run. */
static bool failed_before_startup(const struct registry_fsm *fsm, enum registry_exit_cause cause)
{
    return fsm->is_spawning || cause == REGISTRY_EXIT_PORT_IN_USE ||
           cause == REGISTRY_EXIT_EXEC_FAILED || cause == REGISTRY_EXIT_START_REFUSED;
}

/* Handles the exit of a process that the launcher stopped. */
static unsigned handle_requested_exit(struct registry_fsm *fsm, struct monotime now)
{
    enter_stopped(fsm);
    return fsm->should_run ? enter_starting(fsm, now) : 0;
}

static unsigned handle_process_exit(struct registry_fsm *fsm, enum registry_exit_cause cause,
                                    struct monotime now)
{
    fsm->exit_cause = cause;
    fsm->is_restart_deferred = false;
    if (fsm->state == REGISTRY_STOPPING) {
        fsm->exit_cause =
            fsm->sigkill_sent ? REGISTRY_EXIT_KILLED_BY_LAUNCHER : REGISTRY_EXIT_STOP_REQUESTED;
        return handle_requested_exit(fsm, now);
    }
    if (failed_before_startup(fsm, cause)) {
        enter_failed_and_schedule_retry(fsm, now);
        return 0;
    }
    if (fsm->state != REGISTRY_STARTING && fsm->state != REGISTRY_RUNNING)
        return 0;
    if (fsm->was_inert)
        fsm->exit_cause = REGISTRY_EXIT_KILLED_BY_LAUNCHER;

    const int64_t restart_delay_ns =
        registry_restart_record_crash(&fsm->restart_history, &fsm->restart_policy, now);
    if (restart_delay_ns == 0)
        return enter_starting(fsm, now);
    if (restart_delay_ns < 0)
        enter_failed(fsm, MONOTIME_NEVER);
    else
        enter_backoff(fsm, monotime_add(now, restart_delay_ns));
    return 0;
}

static unsigned handle_start_failure(struct registry_fsm *fsm, enum registry_exit_cause cause,
                                     struct monotime now)
{
    if (!fsm->is_spawning)
        return 0;
    if (fsm->state == REGISTRY_STOPPING)
        return handle_process_exit(fsm, cause, now);
    fsm->exit_cause = cause;
    enter_failed_and_schedule_retry(fsm, now);
    return 0;
}

/* Schedules another start attempt, because the draining process still listens on the port. */
static void handle_port_busy(struct registry_fsm *fsm, struct monotime now)
{
    const int64_t waited_ns = monotime_since(fsm->overlap_started_at, now);
    const bool poll_fast = waited_ns < REGISTRY_FSM_PORT_FAST_POLL_WINDOW_NS;

    if (!fsm->is_spawning || fsm->state == REGISTRY_STOPPING)
        return;
    fsm->is_spawning = false;
    fsm->waits_for_port = true;
    if (waited_ns >= REGISTRY_BLOCKING_DRAIN_TIMEOUT_NS)
        registry_drain_shorten(&fsm->drains[fsm->previous_slot], now);
    fsm->deadline = monotime_add(now, poll_fast ? REGISTRY_FSM_PORT_FAST_POLL_NS
                                                : REGISTRY_FSM_PORT_SLOW_POLL_NS);
}

static unsigned handle_draining_process_exit(struct registry_fsm *fsm, uint8_t slot,
                                             struct monotime now)
{
    if (!is_old_process(fsm, slot))
        return 0;
    fsm->drains[slot].is_active = false;
    if (fsm->is_restart_deferred)
        return restart_with_overlap(fsm, now);
    return fsm->waits_for_port ? begin_start_attempt(fsm, now) : 0;
}

static void adopt_draining_process(struct registry_fsm *fsm, const struct registry_fsm_event *event,
                                   struct monotime now)
{
    struct registry_drain *drain = &fsm->drains[event->slot];

    if (event->slot == fsm->slot)
        return;
    *drain = registry_drain_begin(0, now);
    drain->started_at = event->started_at;
    if (event->started_at.ns >= fsm->overlap_started_at.ns) {
        fsm->previous_slot = event->slot;
        fsm->overlap_started_at = event->started_at;
    }
    drain->deadline = event->deadline;
}

static unsigned handle_activity(struct registry_fsm *fsm, const struct registry_fsm_event *event,
                                struct monotime now)
{
    registry_drain_record_activity(&fsm->drains[event->slot], &event->activity,
                                   fsm->stall_timeout_ns, now);
    registry_drain_evict_idlest(fsm->drains, now);
    return check_drain_deadlines(fsm, now);
}

static unsigned handle_inert_process(struct registry_fsm *fsm)
{
    if (fsm->state != REGISTRY_RUNNING)
        return 0;
    fsm->sigkill_sent = fsm->was_inert = true;
    return REGISTRY_FSM_ACTION_SEND_SIGKILL;
}

struct monotime registry_fsm_get_deadline(const struct registry_fsm *fsm)
{
    struct monotime deadline = fsm->deadline;

    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        if (fsm->drains[slot].is_active)
            deadline = monotime_min(deadline, fsm->drains[slot].deadline);
    return deadline;
}

bool registry_fsm_is_fully_stopped(const struct registry_fsm *fsm)
{
    return fsm->state == REGISTRY_STOPPED && !registry_fsm_has_old_process(fsm);
}

static void handle_spawned(struct registry_fsm *fsm, struct monotime now)
{
    if (!fsm->is_spawning)
        return;
    fsm->is_spawning = false;
    fsm->was_inert = false;
    if (!fsm->sigkill_sent)
        fsm->spawn_timeout_count = 0;
    if (fsm->state == REGISTRY_STOPPING)
        return;
    fsm->state = REGISTRY_STARTING;
    fsm->deadline = monotime_add(now, REGISTRY_FSM_UPTIME_UNTIL_RUNNING_NS);
}

unsigned registry_fsm_handle_event(struct registry_fsm *fsm, const struct registry_fsm_event *event,
                                   struct monotime now)
{
    switch (event->kind) {
    case REGISTRY_FSM_EVENT_DESIRED_STATE:
        return handle_desired_state(fsm, &event->desired_state, now);
    case REGISTRY_FSM_EVENT_PROCESS_ADOPTED:
        if (fsm->state == REGISTRY_STOPPED) {
            fsm->should_run = true;
            enter_running(fsm);
        }
        return 0;
    case REGISTRY_FSM_EVENT_SPAWNED:
        handle_spawned(fsm, now);
        return 0;
    case REGISTRY_FSM_EVENT_CANNOT_START:
        return handle_start_failure(fsm, event->cause, now);
    case REGISTRY_FSM_EVENT_EXITED:
        return handle_process_exit(fsm, event->cause, now);
    case REGISTRY_FSM_EVENT_PORT_BUSY:
        handle_port_busy(fsm, now);
        return 0;
    case REGISTRY_FSM_EVENT_DRAINING_PROCESS_ADOPTED:
        adopt_draining_process(fsm, event, now);
        return 0;
    case REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED:
        return handle_draining_process_exit(fsm, event->slot, now);
    case REGISTRY_FSM_EVENT_ACTIVITY:
        return handle_activity(fsm, event, now);
    case REGISTRY_FSM_EVENT_INERT:
        return handle_inert_process(fsm);
    case REGISTRY_FSM_EVENT_TIMER:
        return check_drain_deadlines(fsm, now) | handle_timer(fsm, now);
    }
    return 0;
}
