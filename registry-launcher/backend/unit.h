/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/unit - backend that runs a registry as the systemd unit regha-registry@NAME.service.
 *
 * The launcher starts the unit over D-Bus. systemd provides the cgroup and the journal stream and
 * records the exit status. The unit runs "regha-launcher --exec NAME" with the capabilities to
 * switch user. That process reads the desired state from the state file and the user and binary
 * from the allowlist, then executes the registry. If it fails, it leaves a failure report in the
 * launcher's state directory. SIGTERM, SIGKILL and exit detection use the pidfd, because systemd
 * may be busy.
 *
 * D-Bus signals can be lost, so a unit that is starting or stopping is polled every half second.
 * Each slot has its own unit: the instance NAME, then NAME:2 and so on. Registry names cannot
 * contain a colon.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_UNIT_H
#define REGISTRY_LAUNCHER_BACKEND_UNIT_H

#include "registry-launcher/backend/backend.h"
#include "registry-launcher/backend/dbus.h"
#include "registry-launcher/backend/program.h"

/* Exit status of "regha-launcher --exec NAME" if it could not execute the registry. */
#define REGISTRY_UNIT_EXIT_STATUS_EXEC_FAILED 203 /* Same as systemd's EXIT_EXEC. */

enum registry_unit_phase {
    REGISTRY_UNIT_IDLE,
    REGISTRY_UNIT_STARTING,
    /* systemd has reported the unit's main process, and the launcher watches it. */
    REGISTRY_UNIT_RUNNING,
    REGISTRY_UNIT_EXITING, /* The process has exited; waiting for its status from systemd. */
};

struct registry_unit {
    struct loop *loop;
    const char *state_dir; /* Directory of the state files. */
    char name[REGISTRY_NAME_BYTES];
    uint8_t slot; /* Selects the unit of the next start or adoption. */
    const struct registry_backend_callbacks *callbacks;
    void *owner;
    enum registry_unit_phase phase;
    struct registry_process process;
    struct registry_dbus_watch watch;
    struct loop_io pidfd_io;
    struct loop_timer poll_timer; /* Polls the unit in case a bus signal was lost. */
    int poll_count;               /* Number of polls in the current phase. */
    bool start_request_sent;      /* The start request has been sent to systemd. */
    /*
     * systemd has queued the start job. Unit properties received before that describe the unit's
     * previous run.
     */
    bool start_job_queued;
};

void registry_unit_init(struct registry_unit *unit, struct loop *loop, const char *dir,
                        const struct registry_backend_callbacks *callbacks, void *owner);

/*
 * Starts the registry's systemd unit and reports the outcome through `unit->callbacks`. Fails if
 * `bus` is NULL.
 */
int registry_unit_start(struct registry_unit *unit, struct registry_dbus *bus, const char *name,
                        struct err *err);
int registry_unit_adopt(struct registry_unit *unit, struct registry_dbus *bus, const char *name,
                        const struct registry_process *process);

/* Send SIGTERM and SIGKILL respectively. They return false if there is no process. */
bool registry_unit_terminate(struct registry_unit *unit);
bool registry_unit_kill(struct registry_unit *unit);

void registry_unit_detach(struct registry_unit *unit);

/* Hands the unit's main process, which is draining, over to the caller. */
struct registry_process registry_unit_take_draining_process(struct registry_unit *unit);

/* Parses a unit instance of the form "NAME" or "NAME:N". Returns false if it is invalid. */
bool registry_unit_parse_instance_name(const char *instance, char ret_name[REGISTRY_NAME_BYTES],
                                       uint8_t *ret_slot);

/*
 * Opens the file in which the unit reports a registry_program_exec_failure to the launcher. Call
 * this before switching user. Returns the descriptor or a negative errno.
 */
int registry_unit_open_exec_failure_file(const char *dir, const char *name);

#endif
