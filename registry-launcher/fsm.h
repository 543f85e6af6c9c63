/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fsm - when a registry is started, stopped and started again.
 *
 * Pure. An instance says what happened and when; the machine answers what to do and when to wake
 * it.
 *
 *     STOPPED -> STARTING -> RUNNING -> STOPPING -> STOPPED  as its goal wants
 *     STARTING or RUNNING -> BACKOFF -> STARTING             it crashed; restart has the wait
 *     any -> FAILED                                          the budget is spent, or it cannot run
 *
 * A start is an attempt until SPAWNED is reported; attempts out of FAILED stay FAILED until then,
 * so that reghad does not count on them.
 *
 * Restarted without a gap, a registry has two processes for a while: the one that served drains,
 * with a deadline of its own, and frees its port at once; the next one starts as soon as it can
 * bind that. A registry that cannot do so is stopped first. The budget is for crashes: a start that
 * fails by a taken port, a policy or a missing program spends none of it, and is tried again for
 * ever.
 */
#ifndef REGISTRY_LAUNCHER_FSM_H
#define REGISTRY_LAUNCHER_FSM_H

#include "base/monotime.h"
#include "registry-launcher/message.h"
#include "registry-launcher/restart.h"

/* A process that lives that long has survived its start. */
#define REGISTRY_FSM_MIN_UPTIME_NS (1 * NS_PER_S)
/* From the attempt to the running program; a user data base that hangs ends here. */
#define REGISTRY_FSM_SPAWN_TIMEOUT_NS (10 * NS_PER_S)
/* Wanted again while it is stopped: no client is served until that has ended, so it must hurry. */
#define REGISTRY_FSM_SHORT_DRAIN_NS (2 * NS_PER_S)
/*
 * A draining process frees its port within a millisecond; after a while it is checked less often.
 */
#define REGISTRY_FSM_PORT_POLL_NS       (2 * NS_PER_MS)
#define REGISTRY_FSM_PORT_SLOW_POLL_NS  (50 * NS_PER_MS)
#define REGISTRY_FSM_PORT_SLOW_AFTER_NS (200 * NS_PER_MS)
/* A KILL that did not end it (it waits for a disk) is repeated. */
#define REGISTRY_FSM_KILL_RETRY_NS (1 * NS_PER_S)
/* The pace at which a start is tried again that failed by no fault of the registry. */
#define REGISTRY_FSM_RETRY_NS (1 * NS_PER_S)
#define REGISTRY_FSM_REFUSED_RETRY_NS                                                              \
    (5 * NS_PER_S) /* until an operator changes a policy or a package */

enum registry_fsm_event_kind {
    REGISTRY_FSM_GOAL,
    REGISTRY_FSM_ADOPTED,      /* found running, started by the launcher before this one */
    REGISTRY_FSM_SPAWNED,      /* the program runs */
    REGISTRY_FSM_CANNOT_START, /* the attempt ended before that; `cause` */
    REGISTRY_FSM_EXITED,       /* `cause` */
    REGISTRY_FSM_PORT_HELD, /* the attempt was not made: the draining process still has the port */
    REGISTRY_FSM_DRAINING_FOUND, /* as ADOPTED, of a process that drains; `deadline` */
    REGISTRY_FSM_DRAINED,        /* the draining process is gone */
    REGISTRY_FSM_TIMER,
};

struct registry_fsm_goal {
    bool should_run;
    bool changed;       /* other parameters or another bundle than before */
    bool is_first;      /* of its sender: the serial is noted, and restarts nothing */
    bool can_hand_over; /* the process that serves now may drain beside the next one */
    uint32_t restart_serial;
    int64_t drain_ns;
    struct registry_restart restart;
};

struct registry_fsm_event {
    enum registry_fsm_event_kind kind;
    struct registry_fsm_goal goal; /* only of GOAL */
    enum registry_cause cause;     /* only of CANNOT_START and EXITED */
    struct monotime deadline;      /* only of DRAINING_FOUND */
};

/* Work for the caller, in the order of the bits. */
enum registry_fsm_action {
    REGISTRY_FSM_CAPTURE = 1 << 0, /* read its files anew */
    REGISTRY_FSM_KILL_DRAINING = 1 << 1,
    REGISTRY_FSM_TERM = 1 << 2,      /* answered by EXITED, also where there is no process yet */
    REGISTRY_FSM_HAND_OVER = 1 << 3, /* from now on the process is the draining one */
    REGISTRY_FSM_KILL = 1 << 4,
    REGISTRY_FSM_SPAWN = 1 << 5, /* answered by SPAWNED, CANNOT_START, EXITED or PORT_HELD */
};

struct registry_fsm {
    enum registry_state state;
    bool should_run;   /* as wanted */
    bool spawning;     /* an attempt is under way */
    bool killed;       /* our KILL was sent */
    bool port_is_held; /* by the draining process: the next attempt waits for it */
    struct monotime handover_time;
    bool is_draining; /* a process before this one drains */
    bool draining_killed;
    struct monotime drain_deadline;
    uint32_t restart_serial;
    int64_t drain_ns;
    struct registry_restart restart;
    struct registry_restart_history history;
    enum registry_cause cause; /* of the last end or failed attempt, as it is to be counted */
    struct monotime deadline;  /* of the present state */
};

void registry_fsm_init(struct registry_fsm *fsm);

/* When TIMER is due. */
struct monotime registry_fsm_deadline(const struct registry_fsm *fsm);

/* No process of it is left, neither serving nor draining. */
bool registry_fsm_is_fully_stopped(const struct registry_fsm *fsm);

/* Handle one event; returns the set of enum registry_fsm_action. An early TIMER does nothing. */
unsigned registry_fsm_handle(struct registry_fsm *fsm, const struct registry_fsm_event *event,
                             struct monotime now);

#endif
