/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/report.h"

#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/log.h"
#include "base/os/system.h"

#define DESCRIPTION_BYTES           160
#define STARTABLE_CHECK_INTERVAL_NS (10 * NS_PER_S)

static void describe_signal(int signal_number, char text[DESCRIPTION_BYTES])
{
    const char *name = sigabbrev_np(signal_number);

    snprintf(text, DESCRIPTION_BYTES, "was killed by signal %d%s%s%s, which regha did not send",
             signal_number, name != NULL ? " (" : "", name != NULL ? name : "",
             name != NULL ? ")" : "");
}

static void describe_exit(const struct registry_backend_exit *exit_info,
                          const struct registry_fsm *fsm, char text[DESCRIPTION_BYTES])
{
    const struct duration drain = duration_from_ns(fsm->drain_ns);

    switch (exit_info->cause) {
    case REGISTRY_CAUSE_STOP_REQUESTED:
        /*
         * docker-registry and Distribution exit with 1 if a client is still connected after
         * http.draintimeout.
         */
        snprintf(text, DESCRIPTION_BYTES, "ended as asked%s",
                 exit_info->code == 1 ? ", still busy at the end of its own drain" : "");
        return;
    case REGISTRY_CAUSE_KILLED:
        snprintf(text, DESCRIPTION_BYTES, "did not end within %lld%s after TERM, was killed",
                 (long long)drain.count, drain.unit);
        return;
    case REGISTRY_CAUSE_EXITED:
        snprintf(text, DESCRIPTION_BYTES, "exited with status %d", exit_info->code);
        return;
    case REGISTRY_CAUSE_SIGNALLED:
        describe_signal(exit_info->code, text);
        return;
    case REGISTRY_CAUSE_OOM:
        snprintf(text, DESCRIPTION_BYTES, "was killed by the kernel, out of memory");
        return;
    case REGISTRY_CAUSE_NONE:
    case REGISTRY_CAUSE_NO_BINARY:
    case REGISTRY_CAUSE_PORT_TAKEN:
    case REGISTRY_CAUSE_REFUSED:
        snprintf(text, DESCRIPTION_BYTES, "cannot be started");
        return;
    case REGISTRY_CAUSE_UNKNOWN:
    case REGISTRY_CAUSES:
        snprintf(text, DESCRIPTION_BYTES, "is gone, and nobody could say how it ended");
        return;
    }
}

void registry_report_format_exit(const struct registry_backend_exit *exit_info,
                                 const char *capture_error, const struct registry_fsm *fsm,
                                 char text[REGISTRY_REPORT_BYTES])
{
    const bool budget_spent =
        fsm->state == REGISTRY_FAILED && fsm->deadline.ns == MONOTIME_NEVER.ns;
    const bool crashed =
        exit_info->cause == REGISTRY_CAUSE_EXITED || exit_info->cause == REGISTRY_CAUSE_SIGNALLED;
    const struct duration window = duration_from_ns(fsm->restart.window_ns);
    char description[DESCRIPTION_BYTES], budget[64] = "";

    describe_exit(exit_info, fsm, description);
    if (budget_spent)
        snprintf(budget, sizeof(budget), "; %u restarts within %lld%s are spent",
                 fsm->restart.budget, (long long)window.count, window.unit);
    if (exit_info->detail[0] != '\0')
        snprintf(description, sizeof(description), "%.*s", REGISTRY_REPORT_BYTES - 66,
                 exit_info->detail);
    const int space_left = REGISTRY_REPORT_BYTES - 3 - (int)(strlen(description) + strlen(budget));
    if (exit_info->detail[0] == '\0' && crashed && capture_error[0] != '\0' && space_left > 0)
        snprintf(text, REGISTRY_REPORT_BYTES, "%.80s%.64s; %.*s", description, budget, space_left,
                 capture_error);
    else
        snprintf(text, REGISTRY_REPORT_BYTES, "%.126s%.64s", description, budget);
}

void registry_report_exit(struct registry_instance *instance,
                          const struct registry_backend_exit *exit_info)
{
    struct registry_status *status = &instance->status;
    const enum registry_cause cause = instance->fsm.cause;
    const bool was_requested = cause == REGISTRY_CAUSE_STOP_REQUESTED;
    const struct registry_backend_exit classified_exit = {
        cause, exit_info->code, was_requested ? "" : exit_info->detail, exit_info->never_started};
    char previous_detail[REGISTRY_REPORT_BYTES], quoted[2 * REGISTRY_REPORT_BYTES];

    memcpy(previous_detail, status->detail, sizeof(previous_detail));
    status->exits[cause]++;
    status->cause = (uint8_t)cause;
    status->code = exit_info->code;
    registry_report_format_exit(&classified_exit, status->capture_error, &instance->fsm,
                                status->detail);
    if (strcmp(previous_detail, status->detail) == 0 && instance->fsm.state == REGISTRY_FAILED)
        return; /* Do not log the same failure for every retry. */
    if (was_requested)
        log_info("the registry ended as asked", "registry=%s", status->name);
    else
        log_warning("the registry ended or cannot start",
                    "registry=%s cause=%s code=%d reason=\"%s\"", status->name,
                    registry_message_cause_name(cause), exit_info->code,
                    log_quote(status->detail, quoted, sizeof(quoted)));
}

void registry_report_status(struct registry_instance *instance)
{
    const struct registry_state_file *saved = &instance->saved;
    const struct registry_capture *capture = &instance->capture;
    struct registry_status *status = &instance->status;

    status->state = (uint8_t)instance->fsm.state;
    status->run = instance->fsm.should_run;
    status->backend = saved->backend;
    status->readonly = saved->readonly;
    status->no_purging = saved->no_purging;
    status->no_cache = saved->no_cache;
    status->pid = saved->pid;
    status->draining_pid = saved->draining.pid;
    status->started_ns = saved->started_ns;
    memcpy(status->digest, saved->digest, sizeof(status->digest));
    memcpy(status->captured_digest, capture->last_result.digest, sizeof(status->captured_digest));
    memcpy(status->capture_error, capture->last_result.error, sizeof(status->capture_error));
    memcpy(status->binary_digest, capture->last_result.binary.digest,
           sizeof(status->binary_digest));
    memcpy(status->bundle_error, instance->bundle.error, sizeof(status->bundle_error));
    status->read_serial = capture->read_serial;
    status->certificate_expiry_s = capture->last_result.certificate_expiry_s;
    if (memcmp(status, &instance->last_sent, sizeof(*status)) == 0)
        return;
    if (status->state != instance->last_sent.state)
        log_info("the registry changed its state", "registry=%s from=%s to=%s pid=%lld",
                 status->name, registry_message_state_name(instance->last_sent.state),
                 registry_message_state_name(status->state), (long long)status->pid);
    instance->last_sent = *status;
    instance->context->report(instance->context->owner, &registry_message_status, status, -1);
}

void registry_report_port_owner(void *owner, struct monotime now)
{
    struct registry_instance *instance = owner;
    struct registry_status *status = &instance->status;

    (void)now;
    if (status->cause != REGISTRY_CAUSE_PORT_TAKEN ||
        strcmp(status->detail, instance->port.description) == 0)
        return;
    memcpy(status->detail, instance->port.description, sizeof(status->detail));
    log_warning("the port of the registry is taken", "registry=%s reason=\"%s\"", status->name,
                status->detail);
    registry_report_status(instance);
}

/* Returns the reason why a start would fail now, or NULL if none is known in advance. */
static const char *find_start_blocker(struct registry_instance *instance, struct monotime now,
                                      enum registry_cause *ret_cause)
{
    *ret_cause = REGISTRY_CAUSE_PORT_TAKEN;
    if (registry_port_is_taken(&instance->port))
        return registry_port_describe_owner(&instance->port, now);
    *ret_cause = REGISTRY_CAUSE_REFUSED;
    return instance->saved.backend == REGISTRY_BACKEND_SYSTEMD
               ? registry_bus_permission_error(instance->context->bus)
               : NULL;
}

void registry_report_startable(struct registry_instance *instance, struct monotime now)
{
    struct registry_status *status = &instance->status;
    enum registry_cause cause;

    if (!registry_fsm_is_fully_stopped(&instance->fsm) ||
        !monotime_reached(instance->next_startable_check, now))
        return;
    instance->next_startable_check = monotime_add(now, STARTABLE_CHECK_INTERVAL_NS);
    const char *const blocker = find_start_blocker(instance, now, &cause);
    if (blocker != NULL) {
        if (cause == REGISTRY_CAUSE_REFUSED && strcmp(status->detail, blocker) != 0)
            log_warning("the registry could not be started now", "registry=%s reason=\"%s\"",
                        status->name, blocker);
        status->cause = (uint8_t)cause;
        snprintf(status->detail, sizeof(status->detail), "%s", blocker);
    } else if (status->cause == REGISTRY_CAUSE_PORT_TAKEN ||
               status->cause == REGISTRY_CAUSE_REFUSED) {
        status->cause = REGISTRY_CAUSE_NONE;
        memset(status->detail, 0, sizeof(status->detail));
        registry_port_clear_owner(&instance->port, now);
    }
    registry_report_status(instance);
}
