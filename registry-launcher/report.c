/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/report.h"

#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/log.h"
#include "base/os/system.h"

#define PART_BYTES     160
#define CHECK_EVERY_NS (10 * NS_PER_S)

static void name_signal(int number, char text[PART_BYTES])
{
    const char *name = sigabbrev_np(number);

    snprintf(text, PART_BYTES, "was killed by signal %d%s%s%s, which regha did not send", number,
             name != NULL ? " (" : "", name != NULL ? name : "", name != NULL ? ")" : "");
}

static void name_end(const struct registry_backend_end *end, const struct registry_fsm *fsm,
                     char text[PART_BYTES])
{
    const struct duration drain = duration_of(fsm->drain_ns);

    switch (end->cause) {
    case REGISTRY_CAUSE_ASKED:
        /*
         * docker-registry and Distribution: http.draintimeout was over, and a client still
         * connected.
         */
        snprintf(text, PART_BYTES, "ended as asked%s",
                 end->code == 1 ? ", still busy at the end of its own drain" : "");
        return;
    case REGISTRY_CAUSE_KILLED:
        snprintf(text, PART_BYTES, "did not end within %lld%s after TERM, was killed",
                 (long long)drain.count, drain.unit);
        return;
    case REGISTRY_CAUSE_EXITED:
        snprintf(text, PART_BYTES, "exited with status %d", end->code);
        return;
    case REGISTRY_CAUSE_SIGNALLED:
        name_signal(end->code, text);
        return;
    case REGISTRY_CAUSE_OOM:
        snprintf(text, PART_BYTES, "was killed by the kernel, out of memory");
        return;
    case REGISTRY_CAUSE_NONE:
    case REGISTRY_CAUSE_NO_BINARY:
    case REGISTRY_CAUSE_PORT_TAKEN:
    case REGISTRY_CAUSE_REFUSED:
        snprintf(text, PART_BYTES, "cannot be started");
        return;
    case REGISTRY_CAUSE_UNKNOWN:
    case REGISTRY_CAUSES:
        snprintf(text, PART_BYTES, "is gone, and nobody could say how it ended");
        return;
    }
}

void registry_report_write(const struct registry_backend_end *end, const char *files_error,
                           const struct registry_fsm *fsm, char text[REGISTRY_REPORT_BYTES])
{
    const bool spent = fsm->state == REGISTRY_FAILED && fsm->deadline.ns == MONOTIME_NEVER.ns;
    const bool by_itself =
        end->cause == REGISTRY_CAUSE_EXITED || end->cause == REGISTRY_CAUSE_SIGNALLED;
    const struct duration window = duration_of(fsm->restart.window_ns);
    char what[PART_BYTES], budget[64] = "";

    name_end(end, fsm, what);
    if (spent)
        snprintf(budget, sizeof(budget), "; %u restarts within %lld%s are spent",
                 fsm->restart.budget, (long long)window.count, window.unit);
    if (end->words[0] != '\0')
        snprintf(what, sizeof(what), "%.*s", REGISTRY_REPORT_BYTES - 66, end->words);
    const int left = REGISTRY_REPORT_BYTES - 3 - (int)(strlen(what) + strlen(budget));
    if (end->words[0] == '\0' && by_itself && files_error[0] != '\0' && left > 0)
        snprintf(text, REGISTRY_REPORT_BYTES, "%.80s%.64s; %.*s", what, budget, left, files_error);
    else
        snprintf(text, REGISTRY_REPORT_BYTES, "%.126s%.64s", what, budget);
}

void registry_report_end(struct registry_instance *instance, const struct registry_backend_end *end)
{
    struct registry_status *status = &instance->status;
    const enum registry_cause cause = instance->fsm.cause;
    const bool is_asked = cause == REGISTRY_CAUSE_ASKED;
    const struct registry_backend_end counted = {cause, end->code, is_asked ? "" : end->words,
                                                 end->never_started};
    char before[REGISTRY_REPORT_BYTES], quoted[2 * REGISTRY_REPORT_BYTES];

    memcpy(before, status->detail, sizeof(before));
    status->exits[cause]++;
    status->cause = (uint8_t)cause;
    status->code = end->code;
    registry_report_write(&counted, status->captured_error, &instance->fsm, status->detail);
    if (strcmp(before, status->detail) == 0 && instance->fsm.state == REGISTRY_FAILED)
        return; /* each attempt ends in the same way */
    if (is_asked)
        log_info("the registry ended as asked", "registry=%s", status->name);
    else
        log_warning("the registry ended or cannot start",
                    "registry=%s cause=%s code=%d reason=\"%s\"", status->name,
                    registry_message_cause_name(cause), end->code,
                    log_quote(status->detail, quoted, sizeof(quoted)));
}

void registry_report_status(struct registry_instance *instance)
{
    const struct registry_state_file *saved = &instance->saved;
    const struct registry_files *files = &instance->files;
    struct registry_status *status = &instance->status;

    status->state = (uint8_t)instance->fsm.state;
    status->run = instance->fsm.run;
    status->backend = saved->backend;
    status->readonly = saved->readonly;
    status->no_purging = saved->no_purging;
    status->no_cache = saved->no_cache;
    status->pid = saved->pid;
    status->draining_pid = saved->draining.pid;
    status->started_ns = saved->started_ns;
    memcpy(status->digest, saved->digest, sizeof(status->digest));
    memcpy(status->captured_digest, files->last.digest, sizeof(status->captured_digest));
    memcpy(status->captured_error, files->last.error, sizeof(status->captured_error));
    memcpy(status->binary, files->last.binary.digest, sizeof(status->binary));
    memcpy(status->bundle_error, instance->bundle.error, sizeof(status->bundle_error));
    status->read_serial = files->read_serial;
    status->certificate_end_s = files->last.certificate_end_s;
    if (memcmp(status, &instance->sent, sizeof(*status)) == 0)
        return;
    if (status->state != instance->sent.state)
        log_info("the registry changed its state", "registry=%s from=%s to=%s pid=%lld",
                 status->name, registry_message_state_name(instance->sent.state),
                 registry_message_state_name(status->state), (long long)status->pid);
    instance->sent = *status;
    instance->context->report(instance->context->owner, &registry_message_status, status, -1);
}

void registry_report_port_owner(void *owner, struct monotime now)
{
    struct registry_instance *instance = owner;
    struct registry_status *status = &instance->status;

    (void)now;
    if (status->cause != REGISTRY_CAUSE_PORT_TAKEN ||
        strcmp(status->detail, instance->port.words) == 0)
        return;
    memcpy(status->detail, instance->port.words, sizeof(status->detail));
    log_warning("the port of the registry is taken", "registry=%s reason=\"%s\"", status->name,
                status->detail);
    registry_report_status(instance);
}

/* The reason that would end a start now; NULL: nothing that can be known before it. */
static const char *find_obstacle(struct registry_instance *instance, struct monotime now,
                                 enum registry_cause *ret_cause)
{
    *ret_cause = REGISTRY_CAUSE_PORT_TAKEN;
    if (registry_port_is_taken(&instance->port))
        return registry_port_owner(&instance->port, now);
    *ret_cause = REGISTRY_CAUSE_REFUSED;
    return instance->saved.backend == REGISTRY_BACKEND_SYSTEMD
               ? registry_bus_refusal(instance->context->bus)
               : NULL;
}

void registry_report_outlook(struct registry_instance *instance, struct monotime now)
{
    struct registry_status *status = &instance->status;
    enum registry_cause cause;

    if (!registry_fsm_is_over(&instance->fsm) || !monotime_reached(instance->check_outlook, now))
        return;
    instance->check_outlook = monotime_add(now, CHECK_EVERY_NS);
    const char *const obstacle = find_obstacle(instance, now, &cause);
    if (obstacle != NULL) {
        if (cause == REGISTRY_CAUSE_REFUSED && strcmp(status->detail, obstacle) != 0)
            log_warning("the registry could not be started now", "registry=%s reason=\"%s\"",
                        status->name, obstacle);
        status->cause = (uint8_t)cause;
        snprintf(status->detail, sizeof(status->detail), "%s", obstacle);
    } else if (status->cause == REGISTRY_CAUSE_PORT_TAKEN ||
               status->cause == REGISTRY_CAUSE_REFUSED) {
        status->cause = REGISTRY_CAUSE_NONE;
        memset(status->detail, 0, sizeof(status->detail));
        registry_port_forget(&instance->port, now);
    }
    registry_report_status(instance);
}
