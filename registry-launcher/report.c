/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/report.h"

#include <string.h>

#include "base/duration.h"
#include "base/log.h"
#include "base/os/system.h"
#include "base/strbuf.h"

#define START_CHECK_INTERVAL_NS (10 * NS_PER_S)

static void describe_exit(const struct registry_backend_exit_info *exit_info,
                          const struct registry_fsm *fsm, struct strbuf *text)
{
    const struct duration drain_timeout = duration_from_ns(fsm->drain_timeout_ns);

    switch (exit_info->cause) {
    case REGISTRY_EXIT_STOP_REQUESTED:
        /*
         * docker-registry and Distribution exit with 1 if a client is still connected after
         * http.draintimeout.
         */
        strbuf_format(text, "stopped on request%s",
                      exit_info->code == 1 ? ", with requests still open after http.draintimeout"
                                           : "");
        return;
    case REGISTRY_EXIT_KILLED_BY_LAUNCHER:
        if (fsm->was_inert)
            strbuf_add(text,
                       "was killed, because it had stopped running and accepted no connection");
        else if (fsm->drains[fsm->slot].is_stalled)
            strbuf_add(text, "was killed after SIGTERM, because its connections had stalled");
        else
            strbuf_format(text, "did not exit within %lld%s of SIGTERM and was killed",
                          (long long)drain_timeout.count, drain_timeout.unit);
        return;
    case REGISTRY_EXIT_ON_ITS_OWN:
        strbuf_format(text, "exited with status %d", exit_info->code);
        return;
    case REGISTRY_EXIT_SIGNALLED:
        strbuf_format(text, "was killed by signal %d", exit_info->code);
        if (sigabbrev_np(exit_info->code) != NULL)
            strbuf_format(text, " (%s)", sigabbrev_np(exit_info->code));
        strbuf_add(text, ", which regha did not send");
        return;
    case REGISTRY_EXIT_OOM:
        strbuf_add(text, "was killed by the kernel's OOM killer");
        return;
    case REGISTRY_EXIT_CAUSE_NONE:
    case REGISTRY_EXIT_EXEC_FAILED:
    case REGISTRY_EXIT_PORT_IN_USE:
    case REGISTRY_EXIT_START_REFUSED:
        strbuf_add(text, "cannot be started");
        return;
    case REGISTRY_EXIT_CAUSE_UNKNOWN:
    case REGISTRY_EXIT_CAUSE_COUNT:
        strbuf_add(text, "exited with an unknown status");
        return;
    }
}

void registry_report_format_exit(const struct registry_backend_exit_info *exit_info,
                                 const char *config_read_error, const struct registry_fsm *fsm,
                                 char text[REGISTRY_REPORT_TEXT_BYTES])
{
    const bool restart_limit_reached =
        fsm->state == REGISTRY_FAILED && fsm->deadline.ns == MONOTIME_NEVER.ns;
    const bool has_crashed =
        exit_info->cause == REGISTRY_EXIT_ON_ITS_OWN || exit_info->cause == REGISTRY_EXIT_SIGNALLED;
    const struct duration restart_window = duration_from_ns(fsm->restart_policy.window_ns);
    char full_text[3 * REGISTRY_REPORT_TEXT_BYTES];
    struct strbuf full = strbuf_from_buffer(full_text, sizeof(full_text));

    if (exit_info->detail[0] != '\0')
        strbuf_add(&full, exit_info->detail);
    else
        describe_exit(exit_info, fsm, &full);
    if (restart_limit_reached)
        strbuf_format(&full, "; reached the limit of %u restarts in %lld%s",
                      fsm->restart_policy.max_restarts, (long long)restart_window.count,
                      restart_window.unit);
    if (exit_info->detail[0] == '\0' && has_crashed && config_read_error[0] != '\0')
        strbuf_format(&full, "; %s", config_read_error);
    strbuf_format_message(text, REGISTRY_REPORT_TEXT_BYTES, "%s", full_text);
}

void registry_report_exit(struct registry_instance *instance,
                          const struct registry_backend_exit_info *exit_info)
{
    struct registry_status *status = &instance->status;
    const enum registry_exit_cause cause = instance->fsm.exit_cause;
    const bool stop_requested = cause == REGISTRY_EXIT_STOP_REQUESTED;
    const struct registry_backend_exit_info classified_exit = {
        cause, exit_info->code, stop_requested ? "" : exit_info->detail,
        exit_info->failed_before_exec};
    char previous_detail[REGISTRY_REPORT_TEXT_BYTES], quoted_detail[2 * REGISTRY_REPORT_TEXT_BYTES];

    memcpy(previous_detail, status->detail, sizeof(previous_detail));
    status->exit_counts[cause]++;
    status->exit_cause = (uint8_t)cause;
    status->exit_code = exit_info->code;
    registry_report_format_exit(&classified_exit, status->config_read_error, &instance->fsm,
                                status->detail);
    if (strcmp(previous_detail, status->detail) == 0 && instance->fsm.state == REGISTRY_FAILED)
        return; /* Do not log the same failure for every retry. */
    if (stop_requested)
        log_info("the registry stopped on request", "registry=%s", status->name);
    else
        log_warning("the registry exited or failed to start",
                    "registry=%s cause=%s code=%d reason=\"%s\"", status->name,
                    registry_message_exit_cause_name(cause), exit_info->code,
                    log_quote(status->detail, quoted_detail, sizeof(quoted_detail)));
}

void registry_report_drained(struct registry_instance *instance, uint8_t slot, int exit_code)
{
    const struct registry_drain *drain = &instance->fsm.drains[slot];
    const long long pid = instance->saved_state.draining_processes[slot].pid;

    instance->status.exit_counts[drain->sigkill_sent ? REGISTRY_EXIT_KILLED_BY_LAUNCHER
                                                     : REGISTRY_EXIT_STOP_REQUESTED]++;
    if (drain->is_stalled)
        log_info("killed the old registry process because its connections had stalled",
                 "registry=%s pid=%lld connections=%u idle_s=%lld", instance->status.name, pid,
                 drain->client_count, (long long)(drain->idle_ns / NS_PER_S));
    else
        log_info(drain->sigkill_sent
                     ? "killed the old registry process because its drain timeout expired"
                     : "the old registry process finished draining and exited",
                 "registry=%s pid=%lld code=%d", instance->status.name, pid, exit_code);
}

pid_t registry_report_get_draining_pid(const struct registry_instance *instance, uint8_t slot)
{
    if (!instance->fsm.drains[slot].is_active)
        return 0;
    return (pid_t)(slot == instance->fsm.slot ? instance->saved_state.pid
                                              : instance->saved_state.draining_processes[slot].pid);
}

static void send_drain_status(struct registry_instance *instance)
{
    struct registry_drain_status status;

    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(&status, 0, sizeof(status));
    memcpy(status.name, instance->status.name, sizeof(status.name));
    status.pid = instance->saved_state.pid;
    status.disable_redirects = instance->saved_state.disable_redirects;
    status.can_disable_redirects = true;
    status.lacks_debug_server =
        instance->saved_state.disable_debug_server &&
        !registry_port_checker_is_address_busy(&instance->port_checker.listen_addresses[1]);
    memcpy(status.restart_digest, instance->restart_digest, sizeof(status.restart_digest));
    status.is_restart_deferred = instance->fsm.is_restart_deferred;
    status.start_cpu_wait_s = (uint32_t)(instance->start_cpu_wait.total_ns / NS_PER_S);
    for (uint8_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++) {
        const struct registry_drain *drain = &instance->fsm.drains[slot];
        struct registry_drain_status_process *process = &status.processes[status.process_count];

        process->pid = registry_report_get_draining_pid(instance, slot);
        if (process->pid == 0)
            continue;
        process->started_ns = drain->started_at.ns;
        process->idle_ns = drain->idle_ns;
        process->client_count = drain->client_count;
        status.process_count++;
    }
    if (memcmp(&status, &instance->last_sent_drain_status, sizeof(status)) == 0)
        return;
    memcpy(&instance->last_sent_drain_status, &status, sizeof(status));
    instance->context->send_to_reghad(instance->context->owner,
                                      &registry_message_drain_status_layout, &status, -1);
}

void registry_report_status(struct registry_instance *instance)
{
    const struct registry_state_file *saved_state = &instance->saved_state;
    const struct registry_config_capture *capture = &instance->config_capture;
    struct registry_status *status = &instance->status;

    status->state = (uint8_t)instance->fsm.state;
    status->should_run = instance->fsm.should_run;
    status->backend = saved_state->backend;
    status->readonly = saved_state->readonly;
    status->disable_upload_purging = saved_state->disable_upload_purging;
    status->disable_descriptor_cache = saved_state->disable_descriptor_cache;
    status->pid = saved_state->pid;
    status->draining_pid = 0;
    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT && status->draining_pid == 0; slot++)
        status->draining_pid = saved_state->draining_processes[slot].pid;
    status->started_ns = saved_state->started_ns;
    memcpy(status->running_config_digest, saved_state->config_digest,
           sizeof(status->running_config_digest));
    memcpy(status->local_config_digest, capture->last_result.digest,
           sizeof(status->local_config_digest));
    memcpy(status->config_read_error, capture->last_result.error,
           sizeof(status->config_read_error));
    memcpy(status->binary_digest, capture->last_result.binary.digest,
           sizeof(status->binary_digest));
    memcpy(status->bundle_write_error, instance->bundle_selector.error,
           sizeof(status->bundle_write_error));
    status->config_read_request_id = capture->completed_request_id;
    status->certificate_expiry_s = capture->last_result.certificate_expiry_s;
    send_drain_status(instance);
    if (memcmp(status, &instance->last_sent_status, sizeof(*status)) == 0)
        return;
    if (status->state != instance->last_sent_status.state)
        log_info("the registry changed its state", "registry=%s from=%s to=%s pid=%lld",
                 status->name, registry_message_state_name(instance->last_sent_status.state),
                 registry_message_state_name(status->state), (long long)status->pid);
    instance->last_sent_status = *status;
    instance->context->send_to_reghad(instance->context->owner, &registry_message_status_layout,
                                      status, -1);
}

void registry_report_process_using_port(void *owner, struct monotime now)
{
    struct registry_instance *instance = owner;
    struct registry_status *status = &instance->status;

    (void)now;
    if (status->exit_cause != REGISTRY_EXIT_PORT_IN_USE ||
        strcmp(status->detail, instance->port_checker.owner_description) == 0)
        return;
    memcpy(status->detail, instance->port_checker.owner_description, sizeof(status->detail));
    log_warning("the registry's port is already in use", "registry=%s reason=\"%s\"", status->name,
                status->detail);
    registry_report_status(instance);
}

/* Returns the reason why a start would fail now, or NULL if none is known in advance. */
static const char *find_start_problem(struct registry_instance *instance, struct monotime now,
                                      enum registry_exit_cause *ret_cause)
{
    *ret_cause = REGISTRY_EXIT_PORT_IN_USE;
    if (registry_port_checker_is_any_port_busy(&instance->port_checker))
        return registry_port_checker_describe_port_owner(&instance->port_checker, now);
    *ret_cause = REGISTRY_EXIT_START_REFUSED;
    return instance->saved_state.backend == REGISTRY_BACKEND_SYSTEMD
               ? registry_dbus_get_permission_error(instance->context->bus)
               : NULL;
}

void registry_report_check_start_preconditions(struct registry_instance *instance,
                                               struct monotime now)
{
    struct registry_status *status = &instance->status;
    enum registry_exit_cause cause;

    if (!registry_fsm_is_fully_stopped(&instance->fsm) ||
        !monotime_is_deadline_reached(instance->next_start_check_at, now))
        return;
    instance->next_start_check_at = monotime_add(now, START_CHECK_INTERVAL_NS);
    const char *const problem = find_start_problem(instance, now, &cause);
    if (problem != NULL) {
        if (cause == REGISTRY_EXIT_START_REFUSED && strcmp(status->detail, problem) != 0)
            log_warning("the registry would fail to start if this node needed it",
                        "registry=%s reason=\"%s\"", status->name, problem);
        status->exit_cause = (uint8_t)cause;
        strbuf_format_message(status->detail, sizeof(status->detail), "%s", problem);
    } else if (status->exit_cause == REGISTRY_EXIT_PORT_IN_USE ||
               status->exit_cause == REGISTRY_EXIT_START_REFUSED) {
        status->exit_cause = REGISTRY_EXIT_CAUSE_NONE;
        memset(status->detail, 0, sizeof(status->detail));
        registry_port_checker_forget_port_owner(&instance->port_checker, now);
    }
    registry_report_status(instance);
}
