/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/report.h"

#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/log.h"
#include "base/os/system.h"

#define DESCRIPTION_BYTES              160
#define PRECONDITION_CHECK_INTERVAL_NS (10 * NS_PER_S)

static void describe_signal(int signal_number, char text[DESCRIPTION_BYTES])
{
    const char *name = sigabbrev_np(signal_number);

    snprintf(text, DESCRIPTION_BYTES, "was killed by signal %d%s%s%s, which regha did not send",
             signal_number, name != NULL ? " (" : "", name != NULL ? name : "",
             name != NULL ? ")" : "");
}

static void describe_exit(const struct registry_backend_exit_info *exit_info,
                          const struct registry_fsm *fsm, char text[DESCRIPTION_BYTES])
{
    const struct duration drain_timeout = duration_from_ns(fsm->drain_timeout_ns);

    switch (exit_info->cause) {
    case REGISTRY_EXIT_STOP_REQUESTED:
        /*
         * docker-registry and Distribution exit with 1 if a client is still connected after
         * http.draintimeout.
         */
        snprintf(text, DESCRIPTION_BYTES, "ended as asked%s",
                 exit_info->code == 1 ? ", still busy at the end of its own drain" : "");
        return;
    case REGISTRY_EXIT_KILLED_BY_LAUNCHER:
        snprintf(text, DESCRIPTION_BYTES, "did not end within %lld%s after TERM, was killed",
                 (long long)drain_timeout.count, drain_timeout.unit);
        return;
    case REGISTRY_EXIT_ON_ITS_OWN:
        snprintf(text, DESCRIPTION_BYTES, "exited with status %d", exit_info->code);
        return;
    case REGISTRY_EXIT_SIGNALLED:
        describe_signal(exit_info->code, text);
        return;
    case REGISTRY_EXIT_OOM:
        snprintf(text, DESCRIPTION_BYTES, "was killed by the kernel, out of memory");
        return;
    case REGISTRY_EXIT_CAUSE_NONE:
    case REGISTRY_EXIT_EXEC_FAILED:
    case REGISTRY_EXIT_PORT_TAKEN:
    case REGISTRY_EXIT_START_REFUSED:
        snprintf(text, DESCRIPTION_BYTES, "cannot be started");
        return;
    case REGISTRY_EXIT_CAUSE_UNKNOWN:
    case REGISTRY_EXIT_CAUSE_COUNT:
        snprintf(text, DESCRIPTION_BYTES, "is gone, and nobody could say how it ended");
        return;
    }
}

void registry_report_format_exit(const struct registry_backend_exit_info *exit_info,
                                 const char *config_read_error, const struct registry_fsm *fsm,
                                 char text[REGISTRY_REPORT_TEXT_BYTES])
{
    const bool restart_limit_reached =
        fsm->state == REGISTRY_FAILED && fsm->deadline.ns == MONOTIME_NEVER.ns;
    const bool crashed =
        exit_info->cause == REGISTRY_EXIT_ON_ITS_OWN || exit_info->cause == REGISTRY_EXIT_SIGNALLED;
    const struct duration window = duration_from_ns(fsm->restart_policy.window_ns);
    char description[DESCRIPTION_BYTES], limit_text[64] = "";

    describe_exit(exit_info, fsm, description);
    if (restart_limit_reached)
        snprintf(limit_text, sizeof(limit_text), "; %u restarts within %lld%s are spent",
                 fsm->restart_policy.max_restarts, (long long)window.count, window.unit);
    if (exit_info->detail[0] != '\0')
        snprintf(description, sizeof(description), "%.*s", REGISTRY_REPORT_TEXT_BYTES - 66,
                 exit_info->detail);
    const int space_left =
        REGISTRY_REPORT_TEXT_BYTES - 3 - (int)(strlen(description) + strlen(limit_text));
    if (exit_info->detail[0] == '\0' && crashed && config_read_error[0] != '\0' && space_left > 0)
        snprintf(text, REGISTRY_REPORT_TEXT_BYTES, "%.80s%.64s; %.*s", description, limit_text,
                 space_left, config_read_error);
    else
        snprintf(text, REGISTRY_REPORT_TEXT_BYTES, "%.126s%.64s", description, limit_text);
}

void registry_report_exit(struct registry_instance *instance,
                          const struct registry_backend_exit_info *exit_info)
{
    struct registry_status *status = &instance->status;
    const enum registry_exit_cause cause = instance->fsm.cause;
    const bool stop_requested = cause == REGISTRY_EXIT_STOP_REQUESTED;
    const struct registry_backend_exit_info classified_exit = {
        cause, exit_info->code, stop_requested ? "" : exit_info->detail, exit_info->never_started};
    char previous_detail[REGISTRY_REPORT_TEXT_BYTES], quoted[2 * REGISTRY_REPORT_TEXT_BYTES];

    memcpy(previous_detail, status->detail, sizeof(previous_detail));
    status->exit_counts[cause]++;
    status->cause = (uint8_t)cause;
    status->code = exit_info->code;
    registry_report_format_exit(&classified_exit, status->config_read_error, &instance->fsm,
                                status->detail);
    if (strcmp(previous_detail, status->detail) == 0 && instance->fsm.state == REGISTRY_FAILED)
        return; /* Do not log the same failure for every retry. */
    if (stop_requested)
        log_info("the registry ended as asked", "registry=%s", status->name);
    else
        log_warning("the registry ended or cannot start",
                    "registry=%s cause=%s code=%d reason=\"%s\"", status->name,
                    registry_message_cause_name(cause), exit_info->code,
                    log_quote(status->detail, quoted, sizeof(quoted)));
}

void registry_report_status(struct registry_instance *instance)
{
    const struct registry_state_file *saved = &instance->saved_state;
    const struct registry_config_capture *capture = &instance->config_capture;
    struct registry_status *status = &instance->status;

    status->state = (uint8_t)instance->fsm.state;
    status->should_run = instance->fsm.should_run;
    status->backend = saved->backend;
    status->readonly = saved->readonly;
    status->no_upload_purging = saved->no_upload_purging;
    status->no_descriptor_cache = saved->no_descriptor_cache;
    status->pid = saved->pid;
    status->draining_pid = saved->draining.pid;
    status->started_ns = saved->started_ns;
    memcpy(status->digest, saved->digest, sizeof(status->digest));
    memcpy(status->local_config_digest, capture->last_result.digest,
           sizeof(status->local_config_digest));
    memcpy(status->config_read_error, capture->last_result.error,
           sizeof(status->config_read_error));
    memcpy(status->binary_digest, capture->last_result.binary.digest,
           sizeof(status->binary_digest));
    memcpy(status->bundle_write_error, instance->bundle_selector.error,
           sizeof(status->bundle_write_error));
    status->config_read_serial = capture->completed_serial;
    status->certificate_expiry_s = capture->last_result.certificate_expiry_s;
    if (memcmp(status, &instance->last_sent_status, sizeof(*status)) == 0)
        return;
    if (status->state != instance->last_sent_status.state)
        log_info("the registry changed its state", "registry=%s from=%s to=%s pid=%lld",
                 status->name, registry_message_state_name(instance->last_sent_status.state),
                 registry_message_state_name(status->state), (long long)status->pid);
    instance->last_sent_status = *status;
    instance->context->send_report(instance->context->owner, &registry_message_status_layout,
                                   status, -1);
}

void registry_report_port_owner(void *owner, struct monotime now)
{
    struct registry_instance *instance = owner;
    struct registry_status *status = &instance->status;

    (void)now;
    if (status->cause != REGISTRY_EXIT_PORT_TAKEN ||
        strcmp(status->detail, instance->port.owner_description) == 0)
        return;
    memcpy(status->detail, instance->port.owner_description, sizeof(status->detail));
    log_warning("the port of the registry is taken", "registry=%s reason=\"%s\"", status->name,
                status->detail);
    registry_report_status(instance);
}

/* Returns the reason why a start would fail now, or NULL if none is known in advance. */
static const char *find_start_problem(struct registry_instance *instance, struct monotime now,
                                      enum registry_exit_cause *ret_cause)
{
    *ret_cause = REGISTRY_EXIT_PORT_TAKEN;
    if (registry_port_is_any_in_use(&instance->port))
        return registry_port_describe_owner(&instance->port, now);
    *ret_cause = REGISTRY_EXIT_START_REFUSED;
    return instance->saved_state.backend == REGISTRY_BACKEND_SYSTEMD
               ? registry_dbus_permission_error(instance->context->bus)
               : NULL;
}

void registry_report_start_problems(struct registry_instance *instance, struct monotime now)
{
    struct registry_status *status = &instance->status;
    enum registry_exit_cause cause;

    if (!registry_fsm_is_fully_stopped(&instance->fsm) ||
        !monotime_is_deadline_reached(instance->next_precondition_check, now))
        return;
    instance->next_precondition_check = monotime_add(now, PRECONDITION_CHECK_INTERVAL_NS);
    const char *const problem = find_start_problem(instance, now, &cause);
    if (problem != NULL) {
        if (cause == REGISTRY_EXIT_START_REFUSED && strcmp(status->detail, problem) != 0)
            log_warning("the registry could not be started now", "registry=%s reason=\"%s\"",
                        status->name, problem);
        status->cause = (uint8_t)cause;
        snprintf(status->detail, sizeof(status->detail), "%s", problem);
    } else if (status->cause == REGISTRY_EXIT_PORT_TAKEN ||
               status->cause == REGISTRY_EXIT_START_REFUSED) {
        status->cause = REGISTRY_EXIT_CAUSE_NONE;
        memset(status->detail, 0, sizeof(status->detail));
        registry_port_clear_owner(&instance->port, now);
    }
    registry_report_status(instance);
}
