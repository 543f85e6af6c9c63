/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/instance.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "registry-launcher/goal_check.h"
#include "registry-launcher/report.h"
#include "registry-launcher/spawn/allowlist.h"

static const struct registry_backend_exit unknown_exit = {REGISTRY_CAUSE_UNKNOWN, 0, "", false};

/* `exit_info` is set for EXITED and CANNOT_START events and is NULL otherwise. */
static void dispatch_event(struct registry_instance *instance,
                           const struct registry_fsm_event *event,
                           const struct registry_backend_exit *exit_info, struct monotime now);

static enum registry_backend effective_backend(const struct registry_instance *instance)
{
    return instance->goal.params.backend == REGISTRY_BACKEND_AUTO
               ? instance->context->default_backend
               : (enum registry_backend)instance->goal.params.backend;
}

/* Writes the state file for the next launcher. Returns 0 or a negative errno. */
static int save_state(struct registry_instance *instance, struct err *err)
{
    memcpy(instance->saved.cgroup, instance->pair.serving->cgroup, sizeof(instance->saved.cgroup));
    instance->saved.second_unit = instance->unit.is_second;
    return registry_state_file_write(instance->context->state_dir, &instance->saved,
                                     &instance->goal, err);
}

/*
 * Saves the state if there is a process. If that fails, for example because /run is full, the next
 * launcher cannot adopt the process.
 */
static void try_save_state(struct registry_instance *instance)
{
    const bool has_process = instance->saved.pid != 0 || instance->saved.draining.pid != 0;
    struct err err;

    if (has_process && save_state(instance, &err) < 0)
        log_warning("the state file of the registry cannot be written" LOG_ID(
                        "a restart of the launcher would not find the registry"),
                    "registry=%s reason=\"%s\"", instance->status.name, err.text);
}

/* Clears the record of the serving process after it has exited or begun to drain. */
static void clear_process(struct registry_instance *instance)
{
    instance->waits_for_bundle = false;
    instance->saved.pid = 0;
    instance->saved.start_ticks = 0;
    instance->saved.readonly = false;
    memset(instance->saved.digest, 0, sizeof(instance->saved.digest));
}

static void dispatch_exit(struct registry_instance *instance,
                          const struct registry_backend_exit *exit_info, struct monotime now)
{
    const struct registry_fsm_event event = {
        .kind = exit_info->never_started ? REGISTRY_FSM_CANNOT_START : REGISTRY_FSM_EXITED,
        .cause = exit_info->cause};

    dispatch_event(instance, &event, exit_info, now);
}

static void fail_start(struct registry_instance *instance, enum registry_cause cause,
                       const char *reason, struct monotime now)
{
    dispatch_exit(instance, &(struct registry_backend_exit){cause, 0, reason, true}, now);
}

/*
 * Selects the configuration bundle to start with, and records its digest. Returns false if the
 * bundle is not on disk yet or could not be written.
 */
static bool choose_bundle(struct registry_instance *instance, struct monotime now)
{
    char digest[REGISTRY_DIGEST_BYTES];
    const enum registry_bundle_choice_state state =
        registry_bundle_choice_select(&instance->bundle, now, digest);

    instance->waits_for_bundle = state == REGISTRY_BUNDLE_WAIT;
    if (state == REGISTRY_BUNDLE_FAILED)
        fail_start(instance, REGISTRY_CAUSE_REFUSED, instance->bundle.error, now);
    if (state == REGISTRY_BUNDLE_WAIT || state == REGISTRY_BUNDLE_FAILED)
        return false;
    memcpy(instance->saved.digest, digest, sizeof(digest));
    snprintf(instance->saved.bundle, sizeof(instance->saved.bundle), "%s",
             state == REGISTRY_BUNDLE_READY ? digest : "");
    registry_bundle_choice_mark_in_use(&instance->bundle, instance->saved.bundle);
    return true;
}

/*
 * Returns true if the registry's listen port is free. Otherwise ends the start attempt and returns
 * false.
 */
static bool is_port_free(struct registry_instance *instance, struct monotime now)
{
    static const struct registry_fsm_event port_held_event = {.kind = REGISTRY_FSM_PORT_HELD};

    if (!registry_port_is_taken(&instance->port))
        return true;
    if (instance->fsm.is_draining)
        dispatch_event(instance, &port_held_event, NULL, now);
    else
        fail_start(instance, REGISTRY_CAUSE_PORT_TAKEN,
                   registry_port_describe_owner(&instance->port, now), now);
    return false;
}

/* Starts the registry with the configured backend. Returns 0 or a negative errno. */
static int start_backend(struct registry_instance *instance,
                         const struct registry_backend_start *start, struct monotime now,
                         struct err *err)
{
    const struct registry_context *context = instance->context;

    instance->saved.backend = (uint8_t)effective_backend(instance);
    instance->saved.started_ns = now.ns;
    instance->saved.readonly = instance->goal.readonly;
    instance->saved.no_purging = instance->goal.no_purging;
    instance->saved.no_cache = instance->goal.no_cache;
    if (instance->saved.backend != REGISTRY_BACKEND_SYSTEMD)
        return registry_process_pair_start(&instance->pair, &context->cgroups, start, err);
    /* Save first, because the systemd unit reads its start parameters from the state file. */
    const int r = save_state(instance, err);
    return r < 0 ? r
                 : registry_unit_start(&instance->unit, context->bus, instance->status.name, err);
}

static void spawn(struct registry_instance *instance, struct monotime now)
{
    struct registry_allowlist_entry allowlist_entry;
    const struct registry_backend_start start = {.params = &instance->goal.params,
                                                 .allowlist_entry = &allowlist_entry,
                                                 .bundle_dir = instance->context->bundle_dir,
                                                 .digest = instance->saved.bundle,
                                                 .readonly = instance->goal.readonly,
                                                 .no_purging = instance->goal.no_purging,
                                                 .no_cache = instance->goal.no_cache};
    struct registry_program_failure failure;
    struct err err;

    /* This start attempt replaces an earlier one that was waiting for its configuration bundle. */
    instance->waits_for_bundle = false;
    if (registry_allowlist_lookup(instance->context->allowlist_path, instance->status.name, NULL,
                                  &allowlist_entry, &err) < 0)
        fail_start(instance, REGISTRY_CAUSE_REFUSED, err.text, now);
    else if (!registry_program_is_allowed(&start, &failure))
        fail_start(instance, failure.cause, failure.detail, now);
    else if (is_port_free(instance, now) && choose_bundle(instance, now) &&
             start_backend(instance, &start, now, &err) < 0)
        fail_start(instance, REGISTRY_CAUSE_UNKNOWN, err.text, now);
}

/*
 * Resumes the start of a systemd unit that the previous launcher requested. The unit may already
 * listen on the port, so this skips the usual checks and repeats the idempotent start request.
 */
static void resume_unit_start(struct registry_instance *instance, struct monotime now)
{
    struct err err;

    instance->was_starting = false;
    if (registry_unit_start(&instance->unit, instance->context->bus, instance->status.name, &err) <
        0)
        fail_start(instance, REGISTRY_CAUSE_UNKNOWN, err.text, now);
}

/* The draining process was stopped on purpose, so its exit never counts as a crash. */
static void handle_drained(void *owner, const struct registry_backend_exit *exit_info,
                           struct monotime now)
{
    static const struct registry_fsm_event drained_event = {.kind = REGISTRY_FSM_DRAINED};
    struct registry_instance *instance = owner;
    const bool is_killed = instance->fsm.draining_killed;

    instance->status.exits[is_killed ? REGISTRY_CAUSE_KILLED : REGISTRY_CAUSE_STOP_REQUESTED]++;
    log_info(is_killed ? "the registry that drained was killed at the end of its time"
                       : "the registry that drained has ended",
             "registry=%s pid=%lld code=%d", instance->status.name,
             (long long)instance->saved.draining.pid, exit_info->code);
    memset(&instance->saved.draining, 0, sizeof(instance->saved.draining));
    instance->pair.draining = NULL;
    try_save_state(instance);
    dispatch_event(instance, &drained_event, NULL, now);
}

/* Lets the serving process drain until its deadline, making way for the next process. */
static void hand_over(struct registry_instance *instance, struct monotime now)
{
    struct registry_state_file *saved = &instance->saved;
    bool is_watched = true;

    log_info("the registry drains while the next one is started", "registry=%s pid=%lld",
             instance->status.name, (long long)saved->pid);
    saved->draining = (struct registry_draining){
        .pid = saved->pid,
        .start_ticks = saved->start_ticks,
        .deadline_ns = instance->fsm.drain_deadline.ns,
    };
    memcpy(saved->draining.cgroup, instance->pair.serving->cgroup, sizeof(saved->draining.cgroup));
    clear_process(instance);
    if (instance->unit.process.pid != 0) {
        struct registry_process process = registry_unit_release_process(&instance->unit);

        is_watched = registry_process_pair_drain_unit(&instance->pair, &process) == 0;
    } else {
        registry_process_pair_hand_over(&instance->pair);
    }
    try_save_state(instance);
    if (!is_watched)
        handle_drained(instance, &unknown_exit, now);
}

static void perform_actions(struct registry_instance *instance, unsigned actions,
                            struct monotime now)
{
    struct registry_exec *const serving = instance->pair.serving;
    bool has_process = true;

    if (actions & REGISTRY_FSM_CAPTURE_FILES)
        registry_capture_refresh(&instance->capture, now);
    if ((actions & REGISTRY_FSM_KILL_DRAINING) && instance->pair.draining != NULL)
        (void)registry_exec_kill(instance->pair.draining);
    if (actions & REGISTRY_FSM_TERM)
        has_process = registry_exec_term(serving) || registry_unit_term(&instance->unit);
    if (actions & REGISTRY_FSM_HAND_OVER)
        hand_over(instance, now);
    if (actions & REGISTRY_FSM_KILL)
        has_process = registry_exec_kill(serving) || registry_unit_kill(&instance->unit);
    if (!has_process)
        dispatch_exit(instance, &unknown_exit, now);
    else if ((actions & REGISTRY_FSM_SPAWN) && instance->was_starting)
        resume_unit_start(instance, now);
    else if (actions & REGISTRY_FSM_SPAWN)
        spawn(instance, now);
}

static void dispatch_event(struct registry_instance *instance,
                           const struct registry_fsm_event *event,
                           const struct registry_backend_exit *exit_info, struct monotime now)
{
    const unsigned actions = registry_fsm_handle(&instance->fsm, event, now);

    if (exit_info != NULL) {
        clear_process(instance);
        registry_report_exit(instance, exit_info);
    }
    perform_actions(instance, actions, now);
    if (registry_fsm_is_fully_stopped(&instance->fsm))
        registry_state_file_remove(instance->context->state_dir, instance->status.name);
    const struct monotime deadline = registry_fsm_deadline(&instance->fsm);
    if (deadline.ns == MONOTIME_NEVER.ns)
        loop_timer_cancel(instance->context->loop, &instance->timer);
    else if (loop_timer_set(instance->context->loop, &instance->timer, deadline) < 0)
        log_err("no memory for a deadline of the registry", "registry=%s", instance->status.name);
    registry_report_status(instance);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    static const struct registry_fsm_event event = {.kind = REGISTRY_FSM_TIMER};

    dispatch_event(timer->owner, &event, NULL, now);
}

static void handle_forked(void *owner, const struct registry_process *process)
{
    struct registry_instance *instance = owner;

    instance->saved.pid = process->pid;
    instance->saved.start_ticks = process->start_ticks;
    try_save_state(instance);
}

static void handle_spawned(void *owner, struct monotime now)
{
    static const struct registry_fsm_event event = {.kind = REGISTRY_FSM_SPAWNED};
    struct registry_instance *instance = owner;

    instance->status.starts++;
    registry_port_clear_owner(&instance->port, now);
    dispatch_event(instance, &event, NULL, now);
}

static void handle_exited(void *owner, const struct registry_backend_exit *exit_info,
                          struct monotime now)
{
    struct registry_instance *instance = owner;
    struct registry_backend_exit adjusted_exit = *exit_info;

    /* Another program bound the port between the launcher's check and the registry's bind. */
    if (exit_info->cause == REGISTRY_CAUSE_EXITED && instance->fsm.state == REGISTRY_STARTING &&
        registry_port_is_taken(&instance->port)) {
        adjusted_exit.cause = REGISTRY_CAUSE_PORT_TAKEN;
        adjusted_exit.detail = registry_port_describe_owner(&instance->port, now);
    }
    dispatch_exit(instance, &adjusted_exit, now);
}

static const struct registry_backend_events draining_events = {.exited = handle_drained};

static const struct registry_backend_events events = {
    .forked = handle_forked, .spawned = handle_spawned, .exited = handle_exited};

/*
 * Resumes a start that was waiting for its configuration bundle. If no start is waiting, prepares
 * the bundle for the next start.
 */
static void continue_start(void *owner, struct monotime now)
{
    struct registry_instance *instance = owner;
    char digest[REGISTRY_DIGEST_BYTES];

    if (instance->waits_for_bundle)
        spawn(instance, now);
    else
        (void)registry_bundle_choice_select(&instance->bundle, now, digest);
    registry_report_status(instance);
}

void registry_instance_receive_bundle(struct registry_instance *instance,
                                      const struct registry_bundle *bundle, int fd,
                                      struct monotime now)
{
    registry_bundle_choice_receive(&instance->bundle, bundle, fd);
    continue_start(instance, now);
}

static void handle_capture(void *owner, bool is_fresh, struct monotime now)
{
    struct registry_instance *instance = owner;
    const struct registry_context *context = instance->context;
    const struct registry_capture *capture = &instance->capture;

    if (capture->last_result.error[0] != '\0' &&
        strcmp(instance->status.capture_error, capture->last_result.error) != 0)
        log_warning("the files of the registry cannot be read", "registry=%s reason=\"%s\"",
                    instance->status.name, capture->last_result.error);
    if (capture->bundle_changed)
        context->report(context->owner, &registry_message_bundle, &capture->captured_bundle,
                        capture->bundle_fd);
    if (is_fresh)
        continue_start(instance, now);
    registry_report_status(instance);
}

void registry_instance_init(struct registry_instance *instance,
                            const struct registry_context *context,
                            const struct registry_goal *goal)
{
    *instance = (struct registry_instance){.context = context, .goal = *goal};
    memcpy(instance->status.name, goal->params.name, sizeof(instance->status.name));
    instance->saved.backend = (uint8_t)effective_backend(instance);
    registry_fsm_init(&instance->fsm);
    registry_process_pair_init(&instance->pair, context->loop, &events, &draining_events, instance);
    registry_unit_init(&instance->unit, context->loop, context->state_dir, &events, instance);
    registry_capture_init(&instance->capture, context, &instance->goal.params, instance);
    instance->capture.changed = handle_capture;
    registry_bundle_choice_init(&instance->bundle, context, &instance->goal, &instance->capture,
                                instance);
    instance->bundle.done = continue_start;
    registry_port_init(&instance->port, context, instance->status.name, instance);
    instance->port.owner_found = registry_report_port_owner;
    loop_timer_init(&instance->timer, "registry", handle_timer, instance);
}

/*
 * Serializes only the parameters and the bundle digest of `goal`, so that two goals can be compared
 * with memcmp(). Serializing drops the unused bytes of lists and strings.
 */
static int encode_for_compare(const struct registry_goal *goal,
                              uint8_t bytes[WIRE_MESSAGE_BYTES_MAX])
{
    struct registry_goal relevant_part = {.params = goal->params};

    memcpy(relevant_part.bundle, goal->bundle, sizeof(relevant_part.bundle));
    return wire_encode(&registry_message_goal, &relevant_part, bytes, WIRE_MESSAGE_BYTES_MAX);
}

static bool is_same_config(const struct registry_goal *a, const struct registry_goal *b)
{
    uint8_t left[WIRE_MESSAGE_BYTES_MAX], right[WIRE_MESSAGE_BYTES_MAX];
    const int length = encode_for_compare(a, left);

    return length > 0 && length == encode_for_compare(b, right) &&
           memcmp(left, right, (size_t)length) == 0;
}

static void apply_goal(struct registry_instance *instance, const struct registry_goal *goal,
                       bool is_first, struct monotime now)
{
    registry_port_set(&instance->port, &goal->params);
    const struct registry_fsm_event event = {
        .kind = REGISTRY_FSM_GOAL,
        .goal = {.should_run = goal->run,
                 .config_changed = !instance->has_goal || !is_same_config(&instance->goal, goal),
                 .is_first = is_first,
                 .can_hand_over = goal->params.handover && instance->saved.pid != 0 &&
                                  instance->port.listen_addresses[0].port != 0,
                 .restart_serial = goal->restart_serial,
                 .drain_ns = goal->params.drain_ns,
                 .restart = goal->params.restart},
    };

    instance->has_goal = true;
    instance->goal = *goal;
    registry_bundle_choice_retry(&instance->bundle);
    dispatch_event(instance, &event, NULL, now);
    continue_start(instance, now);
    try_save_state(instance);
}

void registry_instance_set_goal(struct registry_instance *instance,
                                const struct registry_goal *goal, bool is_first,
                                struct monotime now)
{
    instance->is_configured = true;
    apply_goal(instance, goal, is_first, now);
}

void registry_instance_drop(struct registry_instance *instance, struct monotime now)
{
    struct registry_goal goal = instance->goal;

    goal.run = false;
    instance->is_configured = false;
    apply_goal(instance, &goal, false, now);
    registry_capture_stop(&instance->capture);
    /* If the registry is added again later, this makes the launcher read its files again. */
    instance->has_goal = false;
}

static int adopt_process(struct registry_instance *instance)
{
    const struct registry_state_file *saved = &instance->saved;
    struct registry_process process;
    int r = registry_process_find((pid_t)saved->pid, saved->start_ticks, &process);

    if (r < 0)
        return r;
    if (saved->backend == REGISTRY_BACKEND_SYSTEMD)
        r = registry_unit_adopt(&instance->unit, instance->context->bus, instance->status.name,
                                &process);
    else
        r = registry_exec_adopt(instance->pair.serving, &process, saved->cgroup);
    if (r < 0)
        registry_process_detach(&process);
    return r;
}

static void adopt_draining(struct registry_instance *instance, struct monotime now)
{
    struct registry_draining *draining = &instance->saved.draining;
    const struct registry_fsm_event found_event = {.kind = REGISTRY_FSM_DRAINING_FOUND,
                                                   .deadline = {draining->deadline_ns}};

    if (draining->pid != 0 && registry_process_pair_adopt(&instance->pair, draining) == 0)
        dispatch_event(instance, &found_event, NULL, now);
    else
        memset(draining, 0, sizeof(*draining));
}

void registry_instance_adopt(struct registry_instance *instance,
                             const struct registry_state_file *saved, struct monotime now)
{
    static const struct registry_fsm_event adopted_event = {.kind = REGISTRY_FSM_ADOPTED};
    const struct registry_goal goal = instance->goal;

    instance->is_configured = true;
    instance->has_goal = saved->has_goal;
    instance->was_starting =
        goal.run && saved->pid == 0 && saved->backend == REGISTRY_BACKEND_SYSTEMD;
    instance->saved = *saved;
    instance->unit.is_second = saved->second_unit;
    registry_bundle_choice_mark_in_use(&instance->bundle, saved->bundle);
    adopt_draining(instance, now);
    if (saved->pid != 0 && adopt_process(instance) == 0) {
        log_info("the running registry is adopted" LOG_ID(
                     "the registry of a launcher before is adopted"),
                 "registry=%s pid=%lld", instance->status.name, (long long)saved->pid);
        dispatch_event(instance, &adopted_event, NULL, now);
    } else if (saved->pid != 0) {
        clear_process(instance);
        /* The registry exited while no launcher was running. It is restarted below. */
        if (goal.run) {
            instance->fsm.cause = unknown_exit.cause;
            registry_report_exit(instance, &unknown_exit);
        }
    }
    if (!saved->has_goal) {
        registry_report_status(instance);
        return; /* The parameters arrive with reghad's next goal. */
    }
    apply_goal(instance, &goal, true, now);
    registry_capture_refresh(&instance->capture, now);
}

void registry_instance_tick(struct registry_instance *instance, struct monotime now)
{
    registry_process_pair_tick(&instance->pair, instance->fsm.state == REGISTRY_STOPPED);
    registry_report_startable(instance, now);
}

bool registry_instance_is_idle(const struct registry_instance *instance)
{
    return registry_fsm_is_fully_stopped(&instance->fsm) &&
           !registry_helper_is_busy(&instance->capture.helper) &&
           !registry_helper_is_busy(&instance->bundle.helper) &&
           !registry_helper_is_busy(&instance->port.helper);
}

void registry_instance_fini(struct registry_instance *instance)
{
    loop_timer_cancel(instance->context->loop, &instance->timer);
    registry_process_pair_detach(&instance->pair);
    registry_unit_detach(&instance->unit);
    registry_capture_fini(&instance->capture);
    registry_bundle_choice_fini(&instance->bundle);
    registry_helper_fini(&instance->port.helper);
}
