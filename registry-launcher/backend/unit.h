/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * unit - backend: a registry as the unit regha-registry@NAME.service.
 *
 * systemd starts the unit, as the bus asks it to, gives it a cgroup and a journal stream, and knows
 * how it ended. The unit begins as regha-launcher with the capabilities to change its user, reads
 * its goal from the state file and user and binary from root's policy, and becomes the registry in
 * place (regha-launcher --exec NAME); if it cannot, it leaves a report in the launcher's folder.
 * TERM, KILL and the news of its end go by its pidfd, for systemd may be busy.
 *
 * Signals of the bus may be lost, so a unit that starts or ends is asked about every half second.
 * While one process drains in its unit the next one is started in the other:
 * regha-registry@NAME:2.service.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_UNIT_H
#define REGISTRY_LAUNCHER_BACKEND_UNIT_H

#include "registry-launcher/backend/backend.h"
#include "registry-launcher/backend/bus.h"
#include "registry-launcher/backend/program.h"

/* Exit status of regha-launcher --exec NAME when it did not get to the registry. */
#define REGISTRY_UNIT_EXEC_FAILED 203 /* systemd's own EXEC */

/* Behind the name in the second unit; no name of a registry has a colon. */
#define REGISTRY_UNIT_SECOND_SUFFIX ":2"

enum registry_unit_phase {
    REGISTRY_UNIT_IDLE,
    REGISTRY_UNIT_STARTING,
    REGISTRY_UNIT_RUNNING, /* its main process is known */
    REGISTRY_UNIT_EXITING, /* it has ended; systemd will say how */
};

struct registry_unit {
    struct loop *loop;
    const char *state_dir; /* of state files */
    char name[REGISTRY_NAME_BYTES];
    bool is_second; /* it is, or will be, the second unit */
    const struct registry_backend_events *events;
    void *owner;
    enum registry_unit_phase phase;
    struct registry_process process;
    struct registry_bus_watch watch;
    struct loop_io exit_io;
    struct loop_timer poll_timer; /* a signal of the bus may be lost */
    int poll_count;               /* since the phase began */
    bool start_sent;              /* its start is on its way to the manager */
    bool start_queued; /* systemd has its start; the properties before are those of the last run */
};

void registry_unit_init(struct registry_unit *unit, struct loop *loop, const char *dir,
                        const struct registry_backend_events *events, void *owner);

/* Answers as registry_exec_start() does. `bus` may be NULL: that is refused. */
int registry_unit_start(struct registry_unit *unit, struct registry_bus *bus, const char *name,
                        struct err *err);
int registry_unit_adopt(struct registry_unit *unit, struct registry_bus *bus, const char *name,
                        const struct registry_process *process);

/* False: there is nothing to signal. */
bool registry_unit_term(struct registry_unit *unit);
bool registry_unit_kill(struct registry_unit *unit);

void registry_unit_detach(struct registry_unit *unit);

/*
 * The process drains in its unit and is the caller's from now on; the next start takes the other
 * unit.
 */
struct registry_process registry_unit_release_process(struct registry_unit *unit);

/* "NAME" or "NAME:2", the instance of a unit. False: neither. */
bool registry_unit_parse(const char *instance, char ret_name[REGISTRY_NAME_BYTES],
                         bool *ret_is_second);

/*
 * In the unit: where to write a registry_program_failure for the launcher; open it before the user
 * changes. Returns the descriptor or a negative errno.
 */
int registry_unit_open_report(const char *dir, const char *name);

#endif
