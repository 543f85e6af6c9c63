/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/instance.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "registry-launcher/report.h"
#include "registry-launcher/spawn/allowlist.h"

/* For this long after its start, the time that a process waits for a CPU is measured. */
#define CPU_WAIT_WINDOW_NS (2 * NS_PER_MINUTE)

static const struct registry_backend_exit_info unknown_exit_info = {REGISTRY_EXIT_CAUSE_UNKNOWN, 0,
                                                                    "", false};

/* `exit_info` is set for EXITED and CANNOT_START events and is NULL otherwise. */
static void dispatch_event(struct registry_instance *instance,
                           const struct registry_fsm_event *event,
                           const struct registry_backend_exit_info *exit_info, struct monotime now);

static enum registry_backend get_effective_backend(const struct registry_instance *instance)
{
    return instance->desired_state.params.backend == REGISTRY_BACKEND_AUTO
               ? instance->context->default_backend
               : (enum registry_backend)instance->desired_state.params.backend;
}

static struct registry_exec_backend *get_current_process(struct registry_instance *instance)
{
    return &instance->processes.slots[instance->fsm.slot].exec;
}

/* Writes the state file for the next launcher. Returns 0 or a negative errno. */
static int save_state(struct registry_instance *instance, struct err *err)
{
    memcpy(instance->saved_state.cgroup, get_current_process(instance)->cgroup,
           sizeof(instance->saved_state.cgroup));
    instance->saved_state.slot = instance->fsm.slot;
    return registry_state_file_write(instance->context->state_dir, &instance->saved_state,
                                     &instance->desired_state, err);
}

/*
 * Saves the state if there is a process. If that fails, for example because /run is full, the next
 * launcher cannot adopt the process.
 */
static void try_save_state(struct registry_instance *instance)
{
    const bool has_process =
        instance->saved_state.pid != 0 || registry_fsm_has_old_process(&instance->fsm);
    struct err err;

    if (has_process && save_state(instance, &err) < 0)
        log_warning("cannot write the registry's state file", "registry=%s reason=\"%s\"",
                    instance->status.name, err.text);
}

/* Forgets the registry's current process after it has exited or begun to drain. */
static void forget_current_process(struct registry_instance *instance)
{
    instance->waits_for_bundle = false;
    instance->saved_state.pid = 0;
    instance->saved_state.start_time_ticks = 0;
    instance->saved_state.readonly = false;
    memset(instance->saved_state.config_digest, 0, sizeof(instance->saved_state.config_digest));
}

static void dispatch_exit_event(struct registry_instance *instance,
                                const struct registry_backend_exit_info *exit_info,
                                struct monotime now)
{
    const struct registry_fsm_event event = {.kind = exit_info->failed_before_exec
                                                         ? REGISTRY_FSM_EVENT_CANNOT_START
                                                         : REGISTRY_FSM_EVENT_EXITED,
                                             .cause = exit_info->cause};

    dispatch_event(instance, &event, exit_info, now);
}

static void fail_start(struct registry_instance *instance, enum registry_exit_cause cause,
                       const char *reason, struct monotime now)
{
    dispatch_exit_event(instance, &(struct registry_backend_exit_info){cause, 0, reason, true},
                        now);
}

/*
 * Selects the configuration bundle to start with, and records its digest. Returns false if the
 * bundle is not on disk yet or could not be written.
 */
static bool choose_bundle(struct registry_instance *instance, struct monotime now)
{
    char digest[REGISTRY_DIGEST_BYTES];
    const enum registry_bundle_selector_result selection =
        registry_bundle_selector_select(&instance->bundle_selector, now, digest);

    instance->waits_for_bundle = selection == REGISTRY_BUNDLE_NOT_ON_DISK_YET;
    if (selection == REGISTRY_BUNDLE_WRITE_FAILED)
        fail_start(instance, REGISTRY_EXIT_START_REFUSED, instance->bundle_selector.error, now);
    if (selection == REGISTRY_BUNDLE_NOT_ON_DISK_YET || selection == REGISTRY_BUNDLE_WRITE_FAILED)
        return false;
    memcpy(instance->saved_state.config_digest, digest, sizeof(digest));
    snprintf(instance->saved_state.bundle_dir_digest,
             sizeof(instance->saved_state.bundle_dir_digest), "%s",
             selection == REGISTRY_BUNDLE_READY ? digest : "");
    registry_bundle_selector_mark_in_use(&instance->bundle_selector,
                                         instance->saved_state.bundle_dir_digest);
    return true;
}

/*
 * An old process keeps its debug port until it exits. If it has transfers to finish, the new process
 * starts without a debug server, and reghad restarts it later.
 */
static bool must_disable_debug_server(const struct registry_instance *instance, struct monotime now)
{
    const struct registry_port_checker *checker = &instance->port_checker;
    const bool is_client_port_free =
        checker->busy_address.port != checker->listen_addresses[0].port;

    return is_client_port_free && registry_fsm_has_old_process(&instance->fsm) &&
           monotime_since(instance->fsm.overlap_started_at, now) >=
               REGISTRY_FSM_PORT_FAST_POLL_WINDOW_NS;
}

/*
 * Returns true if the ports that the registry needs are free. Otherwise ends the start attempt and
 * returns false.
 */
static bool ensure_port_is_free(struct registry_instance *instance, struct monotime now)
{
    static const struct registry_fsm_event port_busy_event = {.kind = REGISTRY_FSM_EVENT_PORT_BUSY};
    const bool is_busy = registry_port_checker_is_any_port_busy(&instance->port_checker);

    instance->saved_state.disable_debug_server =
        is_busy && must_disable_debug_server(instance, now);
    if (!is_busy || instance->saved_state.disable_debug_server)
        return true;
    if (registry_fsm_has_old_process(&instance->fsm))
        dispatch_event(instance, &port_busy_event, NULL, now);
    else
        fail_start(instance, REGISTRY_EXIT_PORT_IN_USE,
                   registry_port_checker_describe_port_owner(&instance->port_checker, now), now);
    return false;
}

/* Starts the registry with the configured backend. Returns 0 or a negative errno. */
static int start_backend(struct registry_instance *instance,
                         struct registry_backend_start_params *start_params, struct monotime now,
                         struct err *err)
{
    const struct registry_launcher_context *context = instance->context;

    instance->saved_state.backend = (uint8_t)get_effective_backend(instance);
    instance->saved_state.started_ns = now.ns;
    instance->saved_state.readonly = instance->desired_state.readonly;
    instance->saved_state.disable_upload_purging = instance->desired_state.disable_upload_purging;
    instance->saved_state.disable_descriptor_cache =
        instance->desired_state.disable_descriptor_cache;
    instance->saved_state.disable_redirects = start_params->disable_redirects;
    start_params->disable_debug_server = instance->saved_state.disable_debug_server;
    if (instance->saved_state.backend != REGISTRY_BACKEND_SYSTEMD)
        return registry_process_tracker_start(&instance->processes, instance->fsm.slot,
                                              &context->cgroups, start_params, err);
    /* Save first, because the systemd unit reads its start parameters from the state file. */
    const int r = save_state(instance, err);
    return r < 0 ? r
                 : registry_unit_start(&instance->unit, context->bus, instance->status.name, err);
}

static void spawn_registry(struct registry_instance *instance, struct monotime now)
{
    struct registry_allowlist_entry allowlist_entry;
    struct registry_backend_start_params start_params = {
        .params = &instance->desired_state.params,
        .allowlist_entry = &allowlist_entry,
        .bundle_dir = instance->context->bundle_dir,
        .bundle_digest = instance->saved_state.bundle_dir_digest,
        .readonly = instance->desired_state.readonly,
        .disable_upload_purging = instance->desired_state.disable_upload_purging,
        .disable_descriptor_cache = instance->desired_state.disable_descriptor_cache,
        .disable_redirects = instance->desired_state.disable_redirects};
    struct registry_program_exec_failure failure;
    struct err err;

    /* This start attempt replaces an earlier one that was waiting for its configuration bundle. */
    instance->waits_for_bundle = false;
    if (registry_allowlist_lookup(instance->context->allowlist_path, instance->status.name, NULL,
                                  &allowlist_entry, &err) < 0)
        fail_start(instance, REGISTRY_EXIT_START_REFUSED, err.text, now);
    else if (!registry_program_is_allowed(&start_params, &failure))
        fail_start(instance, failure.cause, failure.detail, now);
    else if (ensure_port_is_free(instance, now) && choose_bundle(instance, now) &&
             start_backend(instance, &start_params, now, &err) < 0)
        fail_start(instance, REGISTRY_EXIT_CAUSE_UNKNOWN, err.text, now);
}

/*
 * Resumes the start of a systemd unit that the previous launcher requested. The unit may already
 * listen on the port, so this skips the usual checks and repeats the idempotent start request.
 */
static void resume_unit_start(struct registry_instance *instance, struct monotime now)
{
    struct err err;

    instance->unit_start_interrupted = false;
    if (registry_unit_start(&instance->unit, instance->context->bus, instance->status.name, &err) <
        0)
        fail_start(instance, REGISTRY_EXIT_CAUSE_UNKNOWN, err.text, now);
}

/* The draining process was stopped on purpose, so its exit never counts as a crash. */
static void handle_drained(void *owner, uint8_t slot, int exit_code, struct monotime now)
{
    const struct registry_fsm_event event = {.kind = REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED,
                                             .slot = slot};
    struct registry_instance *instance = owner;

    registry_report_drained(instance, slot, exit_code);
    instance->saved_state.draining_processes[slot] = (struct registry_draining_process){.pid = 0};
    try_save_state(instance);
    dispatch_event(instance, &event, NULL, now);
}

/* Moves the process that was current to the background, so that the next process can start. */
static void drain_in_background(struct registry_instance *instance, struct monotime now)
{
    const uint8_t slot = instance->fsm.previous_slot;
    struct registry_state_file *saved_state = &instance->saved_state;
    struct registry_draining_process *record = &saved_state->draining_processes[slot];
    int r = 0;

    log_info("starting a new registry process while the old one drains", "registry=%s pid=%lld",
             instance->status.name, (long long)saved_state->pid);
    *record = (struct registry_draining_process){
        .pid = saved_state->pid,
        .start_time_ticks = saved_state->start_time_ticks,
        .started_ns = instance->fsm.drains[slot].started_at.ns,
        .deadline_ns = instance->fsm.drains[slot].deadline.ns,
    };
    memcpy(record->cgroup, instance->processes.slots[slot].exec.cgroup, sizeof(record->cgroup));
    forget_current_process(instance);
    if (instance->unit.process.pid != 0) {
        struct registry_process process = registry_unit_take_draining_process(&instance->unit);

        r = registry_process_tracker_watch_draining_unit(&instance->processes, slot, &process);
    } else if (instance->processes.slots[slot].exec.process.pid != 0) {
        registry_process_tracker_begin_drain(&instance->processes, slot);
    } else {
        registry_unit_detach(&instance->unit); /* The unit's process has just exited. */
        r = -ESRCH;
    }
    instance->unit.slot = instance->fsm.slot;
    try_save_state(instance);
    if (r < 0)
        handle_drained(instance, slot, 0, now);
}

static void kill_old_processes(struct registry_instance *instance)
{
    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        if (instance->saved_state.draining_processes[slot].pid != 0 &&
            instance->fsm.drains[slot].sigkill_sent)
            (void)registry_exec_backend_kill(&instance->processes.slots[slot].exec);
}

static void perform_actions(struct registry_instance *instance, unsigned actions,
                            struct monotime now)
{
    const uint8_t slot = actions & REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND
                             ? instance->fsm.previous_slot
                             : instance->fsm.slot;
    struct registry_exec_backend *const current_process = &instance->processes.slots[slot].exec;
    bool has_process = true;

    if (actions & REGISTRY_FSM_ACTION_READ_CONFIG)
        registry_config_capture_refresh(&instance->config_capture, now);
    if (actions & REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS)
        kill_old_processes(instance);
    if (actions & REGISTRY_FSM_ACTION_SEND_SIGTERM)
        has_process = registry_exec_backend_terminate(current_process) ||
                      registry_unit_terminate(&instance->unit);
    if (actions & REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND)
        drain_in_background(instance, now);
    if (actions & REGISTRY_FSM_ACTION_SEND_SIGKILL)
        has_process =
            registry_exec_backend_kill(current_process) || registry_unit_kill(&instance->unit);
    if (!has_process)
        dispatch_exit_event(instance, &unknown_exit_info, now);
    else if ((actions & REGISTRY_FSM_ACTION_SPAWN) && instance->unit_start_interrupted)
        resume_unit_start(instance, now);
    else if (actions & REGISTRY_FSM_ACTION_SPAWN)
        spawn_registry(instance, now);
}

static void dispatch_event(struct registry_instance *instance,
                           const struct registry_fsm_event *event,
                           const struct registry_backend_exit_info *exit_info, struct monotime now)
{
    const unsigned actions = registry_fsm_handle_event(&instance->fsm, event, now);

    if (exit_info != NULL) {
        forget_current_process(instance);
        registry_report_exit(instance, exit_info);
    }
    perform_actions(instance, actions, now);
    if (registry_fsm_is_fully_stopped(&instance->fsm))
        registry_state_file_remove(instance->context->state_dir, instance->status.name);
    if (loop_timer_set(instance->context->loop, &instance->timer,
                       registry_fsm_get_deadline(&instance->fsm)) < 0)
        log_err("out of memory for a registry timer", "registry=%s", instance->status.name);
    registry_report_status(instance);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    static const struct registry_fsm_event event = {.kind = REGISTRY_FSM_EVENT_TIMER};

    dispatch_event(timer->owner, &event, NULL, now);
}

static void handle_forked(void *owner, const struct registry_process *process)
{
    struct registry_instance *instance = owner;

    instance->saved_state.pid = process->pid;
    instance->saved_state.start_time_ticks = process->start_time_ticks;
    try_save_state(instance);
}

static void handle_spawned(void *owner, struct monotime now)
{
    static const struct registry_fsm_event event = {.kind = REGISTRY_FSM_EVENT_SPAWNED};
    struct registry_instance *instance = owner;

    instance->status.start_count++;
    registry_port_checker_forget_port_owner(&instance->port_checker, now);
    dispatch_event(instance, &event, NULL, now);
}

static void handle_exited(void *owner, const struct registry_backend_exit_info *exit_info,
                          struct monotime now)
{
    struct registry_instance *instance = owner;
    struct registry_backend_exit_info adjusted_exit_info = *exit_info;

    /* Another program bound the port between the launcher's check and the registry's bind. */
    if (exit_info->cause == REGISTRY_EXIT_ON_ITS_OWN && instance->fsm.state == REGISTRY_STARTING &&
        registry_port_checker_is_any_port_busy(&instance->port_checker)) {
        adjusted_exit_info.cause = REGISTRY_EXIT_PORT_IN_USE;
        adjusted_exit_info.detail =
            registry_port_checker_describe_port_owner(&instance->port_checker, now);
    }
    dispatch_exit_event(instance, &adjusted_exit_info, now);
}

static const struct registry_backend_callbacks backend_callbacks = {
    .on_forked = handle_forked, .on_spawned = handle_spawned, .on_exited = handle_exited};

/* Writes the bundle for the next start. That may also put it into effect in the current process. */
static void prepare_bundle(struct registry_instance *instance, struct monotime now)
{
    struct registry_state_file *saved_state = &instance->saved_state;
    char digest[REGISTRY_DIGEST_BYTES];
    const enum registry_bundle_selector_result selection =
        registry_bundle_selector_select(&instance->bundle_selector, now, digest);

    if (instance->desired_state.users_item == 0 || selection == REGISTRY_BUNDLE_NOT_ON_DISK_YET ||
        saved_state->config_digest[0] == '\0' || strcmp(saved_state->config_digest, digest) == 0)
        return;
    if (selection == REGISTRY_BUNDLE_READY && saved_state->bundle_dir_digest[0] != '\0' &&
        strcmp(saved_state->bundle_dir_digest, instance->bundle_selector.equivalent_dir_digest) ==
            0) {
        memcpy(saved_state->config_digest, digest, sizeof(digest));
        try_save_state(instance);
    } else {
        memcpy(instance->restart_digest, digest, sizeof(digest));
    }
}

/*
 * Resumes a start that was waiting for its configuration bundle. If no start is waiting, prepares
 * the bundle for the next start.
 */
static void resume_start_or_prepare_bundle(void *owner, struct monotime now)
{
    struct registry_instance *instance = owner;

    memset(instance->restart_digest, 0, sizeof(instance->restart_digest));
    if (instance->waits_for_bundle)
        spawn_registry(instance, now);
    else
        prepare_bundle(instance, now);
    registry_report_status(instance);
}

void registry_instance_receive_bundle(struct registry_instance *instance,
                                      const struct registry_bundle_info *bundle, int fd,
                                      struct monotime now)
{
    registry_bundle_selector_receive(&instance->bundle_selector, bundle, fd);
    resume_start_or_prepare_bundle(instance, now);
}

static void handle_config_captured(void *owner, bool is_up_to_date, struct monotime now)
{
    struct registry_instance *instance = owner;
    const struct registry_launcher_context *context = instance->context;
    const struct registry_config_capture *capture = &instance->config_capture;

    if (capture->last_result.error[0] != '\0' &&
        strcmp(instance->status.config_read_error, capture->last_result.error) != 0)
        log_warning("cannot read the registry's configuration files", "registry=%s reason=\"%s\"",
                    instance->status.name, capture->last_result.error);
    if (capture->bundle_changed)
        context->send_to_reghad(context->owner, &registry_message_bundle_layout,
                                &capture->captured_bundle, capture->bundle_fd);
    if (is_up_to_date)
        resume_start_or_prepare_bundle(instance, now);
    registry_report_status(instance);
}

static void handle_activity(void *owner, uint8_t slot, pid_t pid,
                            const struct registry_drain_activity *activity, struct monotime now)
{
    const struct registry_fsm_event event = {
        .kind = REGISTRY_FSM_EVENT_ACTIVITY, .slot = slot, .activity = *activity};

    if (pid == registry_report_get_draining_pid(owner, slot))
        dispatch_event(owner, &event, NULL, now);
}

static void handle_inert(void *owner, pid_t pid, struct monotime now)
{
    static const struct registry_fsm_event event = {.kind = REGISTRY_FSM_EVENT_INERT};
    struct registry_instance *instance = owner;

    if (pid == instance->saved_state.pid)
        dispatch_event(instance, &event, NULL, now);
}

void registry_instance_init(struct registry_instance *instance,
                            const struct registry_launcher_context *context,
                            const struct registry_desired_state *desired_state)
{
    *instance = (struct registry_instance){.context = context, .desired_state = *desired_state};
    memcpy(instance->status.name, desired_state->params.name, sizeof(instance->status.name));
    instance->saved_state.backend = (uint8_t)get_effective_backend(instance);
    registry_fsm_init(&instance->fsm);
    registry_process_tracker_init(&instance->processes, context->loop, &backend_callbacks,
                                  instance);
    instance->processes.on_drained = handle_drained;
    registry_drain_meter_init(&instance->drain_meter, context->loop, instance);
    instance->drain_meter.on_measured = handle_activity;
    registry_inert_check_init(&instance->inert_check, context->loop, instance);
    instance->inert_check.on_inert = handle_inert;
    registry_unit_init(&instance->unit, context->loop, context->state_dir, &backend_callbacks,
                       instance);
    registry_config_capture_init(&instance->config_capture, context,
                                 &instance->desired_state.params, instance);
    instance->config_capture.on_captured = handle_config_captured;
    registry_bundle_selector_init(&instance->bundle_selector, context, &instance->desired_state,
                                  &instance->config_capture, instance);
    instance->bundle_selector.on_write_done = resume_start_or_prepare_bundle;
    registry_port_checker_init(&instance->port_checker, context, instance->status.name, instance);
    instance->port_checker.on_port_owner_found = registry_report_process_using_port;
    loop_timer_init(&instance->timer, "registry", handle_timer, instance);
}

/*
 * Serializes only the parameters and the bundle digest of the desired state `desired_state`, so
 * that two configurations can be compared with memcmp(). Serializing drops the unused bytes of
 * lists and strings.
 */
static int encode_config_for_comparison(const struct registry_desired_state *desired_state,
                                        uint8_t bytes[WIRE_MESSAGE_BYTES_MAX])
{
    struct registry_desired_state config_only = {.params = desired_state->params};

    memcpy(config_only.bundle_digest, desired_state->bundle_digest,
           sizeof(config_only.bundle_digest));
    return wire_encode(&registry_message_desired_state_layout, &config_only, bytes,
                       WIRE_MESSAGE_BYTES_MAX);
}

static bool is_same_config(const struct registry_desired_state *a,
                           const struct registry_desired_state *b)
{
    uint8_t left[WIRE_MESSAGE_BYTES_MAX], right[WIRE_MESSAGE_BYTES_MAX];
    const int length = encode_config_for_comparison(a, left);

    return length > 0 && length == encode_config_for_comparison(b, right) &&
           memcmp(left, right, (size_t)length) == 0;
}

static void apply_desired_state(struct registry_instance *instance,
                                const struct registry_desired_state *desired_state,
                                bool is_first_since_connect, struct monotime now)
{
    registry_port_checker_set_addresses(&instance->port_checker, &desired_state->params);
    const struct registry_fsm_event event = {
        .kind = REGISTRY_FSM_EVENT_DESIRED_STATE,
        .desired_state = {.should_run = desired_state->should_run,
                          .config_changed =
                              !instance->has_desired_state ||
                              !is_same_config(&instance->desired_state, desired_state),
                          .is_first_since_connect = is_first_since_connect,
                          .can_start_while_draining =
                              desired_state->params.supports_overlapping_restart &&
                              instance->saved_state.pid != 0 &&
                              instance->port_checker.listen_addresses[0].port != 0,
                          .restart_generation = desired_state->restart_generation,
                          .drain_timeout_ns = desired_state->params.drain_timeout_ns,
                          .stall_timeout_ns = desired_state->params.stall_timeout_ns,
                          .restart_policy = desired_state->params.restart_policy},
    };

    instance->has_desired_state = true;
    instance->desired_state = *desired_state;
    if (is_first_since_connect)
        instance->last_sent_drain_status.name[0] = '\0';
    registry_bundle_selector_clear_write_failure(&instance->bundle_selector);
    dispatch_event(instance, &event, NULL, now);
    resume_start_or_prepare_bundle(instance, now);
    try_save_state(instance);
}

void registry_instance_set_desired_state(struct registry_instance *instance,
                                         const struct registry_desired_state *desired_state,
                                         bool is_first_since_connect, struct monotime now)
{
    if (desired_state->unanswered_ns > instance->desired_state.unanswered_ns)
        registry_inert_check_start(&instance->inert_check, instance->context,
                                   &desired_state->params, (pid_t)instance->saved_state.pid, now);
    instance->is_configured = true;
    apply_desired_state(instance, desired_state, is_first_since_connect, now);
}

void registry_instance_stop_for_removal(struct registry_instance *instance, struct monotime now)
{
    struct registry_desired_state desired_state = instance->desired_state;

    desired_state.should_run = false;
    instance->is_configured = false;
    apply_desired_state(instance, &desired_state, false, now);
    registry_config_capture_stop(&instance->config_capture);
    /*
     * Forget the desired state, so that the configuration files are read again if the registry is
     * added back later.
     */
    instance->has_desired_state = false;
}

static int adopt_process(struct registry_instance *instance)
{
    const struct registry_state_file *saved_state = &instance->saved_state;
    struct registry_process process;
    int r = registry_process_open((pid_t)saved_state->pid, saved_state->start_time_ticks, &process);

    if (r < 0)
        return r;
    if (saved_state->backend == REGISTRY_BACKEND_SYSTEMD)
        r = registry_unit_adopt(&instance->unit, instance->context->bus, instance->status.name,
                                &process);
    else
        r = registry_exec_backend_adopt(get_current_process(instance), &process,
                                        saved_state->cgroup);
    if (r < 0)
        registry_process_detach(&process);
    return r;
}

static void adopt_draining_processes(struct registry_instance *instance, struct monotime now)
{
    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        struct registry_draining_process *record = &instance->saved_state.draining_processes[slot];
        const struct registry_fsm_event event = {.kind =
                                                     REGISTRY_FSM_EVENT_DRAINING_PROCESS_ADOPTED,
                                                 .slot = slot,
                                                 .started_at = {record->started_ns},
                                                 .deadline = {record->deadline_ns}};

        if (record->pid != 0 && slot != instance->fsm.slot &&
            registry_process_tracker_adopt_draining(&instance->processes, slot, record) == 0)
            dispatch_event(instance, &event, NULL, now);
        else
            *record = (struct registry_draining_process){.pid = 0};
    }
}

void registry_instance_adopt(struct registry_instance *instance,
                             const struct registry_state_file *saved_state, struct monotime now)
{
    static const struct registry_fsm_event adopted_event = {.kind =
                                                                REGISTRY_FSM_EVENT_PROCESS_ADOPTED};
    struct registry_desired_state desired_state = instance->desired_state;

    instance->is_configured = true;
    instance->has_desired_state = saved_state->has_desired_state;
    instance->unit_start_interrupted = desired_state.should_run && saved_state->pid == 0 &&
                                       saved_state->backend == REGISTRY_BACKEND_SYSTEMD;
    instance->saved_state = *saved_state;
    instance->fsm.slot = instance->unit.slot = saved_state->slot;
    registry_bundle_selector_mark_in_use(&instance->bundle_selector,
                                         saved_state->bundle_dir_digest);
    adopt_draining_processes(instance, now);
    if (saved_state->pid != 0 && adopt_process(instance) == 0) {
        log_info("adopted the registry process that was already running", "registry=%s pid=%lld",
                 instance->status.name, (long long)saved_state->pid);
        dispatch_event(instance, &adopted_event, NULL, now);
    } else if (saved_state->pid != 0) {
        forget_current_process(instance);
        /* The registry exited while no launcher was running. It is restarted below. */
        if (desired_state.should_run) {
            instance->fsm.exit_cause = unknown_exit_info.cause;
            registry_report_exit(instance, &unknown_exit_info);
        }
    }
    if (!saved_state->has_desired_state) {
        registry_report_status(instance);
        /* The state file has no usable parameters; wait for reghad to send the desired state. */
        return;
    }
    apply_desired_state(instance, &desired_state, true, now);
    registry_config_capture_refresh(&instance->config_capture, now);
}

static void measure_draining_processes(struct registry_instance *instance, struct monotime now)
{
    pid_t pids[REGISTRY_SLOT_COUNT];
    bool has_process = false;

    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        pids[slot] = registry_report_get_draining_pid(instance, slot);
        has_process |= pids[slot] != 0;
    }
    if (has_process)
        registry_drain_meter_start(&instance->drain_meter, instance->context,
                                   &instance->desired_state.params, pids, now);
}

/* reghad needs this time for a trial, but cannot see the processes of other users. */
static void measure_start_cpu_wait(struct registry_instance *instance, struct monotime now)
{
    const int64_t pid = instance->saved_state.pid;
    const int64_t age_ns = monotime_since((struct monotime){instance->saved_state.started_ns}, now);

    if (pid == 0 || age_ns > CPU_WAIT_WINDOW_NS)
        return;
    const int64_t counted_ns =
        pid == instance->start_cpu_wait.pid ? instance->start_cpu_wait.process_ns : 0;
    const int64_t threads_ns = process_read_cpu_wait_ns((pid_t)pid);
    /* Several threads can wait at once, and one that exits takes its time with it. */
    const int64_t capped_ns = MIN(threads_ns, age_ns);
    const int64_t process_ns = MAX(capped_ns, counted_ns);

    instance->start_cpu_wait.pid = pid;
    instance->start_cpu_wait.process_ns = process_ns;
    instance->start_cpu_wait.total_ns += process_ns - counted_ns;
    registry_report_status(instance);
}

void registry_instance_run_periodic_checks(struct registry_instance *instance, struct monotime now)
{
    registry_process_tracker_maintain_cgroups(&instance->processes);
    measure_draining_processes(instance, now);
    measure_start_cpu_wait(instance, now);
    registry_report_check_start_preconditions(instance, now);
}

bool registry_instance_is_idle(const struct registry_instance *instance)
{
    return registry_fsm_is_fully_stopped(&instance->fsm) &&
           !registry_helper_process_is_busy(&instance->config_capture.helper) &&
           !registry_helper_process_is_busy(&instance->drain_meter.helper) &&
           !registry_helper_process_is_busy(&instance->inert_check.helper) &&
           !registry_helper_process_is_busy(&instance->bundle_selector.helper) &&
           !registry_helper_process_is_busy(&instance->port_checker.owner_search_helper);
}

void registry_instance_fini(struct registry_instance *instance)
{
    loop_timer_cancel(instance->context->loop, &instance->timer);
    registry_process_tracker_detach(&instance->processes);
    registry_unit_detach(&instance->unit);
    registry_helper_process_fini(&instance->drain_meter.helper);
    registry_helper_process_fini(&instance->inert_check.helper);
    registry_config_capture_fini(&instance->config_capture);
    registry_bundle_selector_fini(&instance->bundle_selector);
    registry_helper_process_fini(&instance->port_checker.owner_search_helper);
}
