/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fsm - state machine that decides when a registry is started, stopped and restarted.
 *
 * Pure: no I/O, clock or global state. The caller passes in events with their time; the state
 * machine returns actions and a deadline.
 *
 *     STOPPED -> STARTING -> RUNNING -> STOPPING -> STOPPED  as the desired state requires
 *     STARTING or RUNNING -> BACKOFF -> STARTING             after a crash; see restart.h
 *     any -> FAILED                                          restart limit hit, or cannot run
 *
 * A start counts only as an attempt until the registry binary has been executed. During an attempt
 * from FAILED the state stays FAILED, so that reghad does not rely on the registry yet.
 *
 * In an overlapping restart (the key "handover"), the old process releases its port at once and
 * drains in its slot; see drain/drain.h. The new one starts in a free slot as soon as it can bind
 * the port. If no slot is free, the restart is deferred and the current process keeps serving. A
 * registry that does not support the overlap is stopped first.
 *
 * Only crashes count against the restart limit: a start that fails because of a busy port, the
 * allowlist or a missing binary is retried indefinitely. An inert process would not drain, so it is
 * killed at once, which counts as a crash.
 */
#ifndef REGISTRY_LAUNCHER_FSM_H
#define REGISTRY_LAUNCHER_FSM_H

#include "base/monotime.h"
#include "registry-launcher/drain/drain.h"
#include "registry-launcher/message.h"
#include "registry-launcher/restart.h"

/* A process that stays alive this long counts as successfully started. */
#define REGISTRY_FSM_UPTIME_UNTIL_RUNNING_NS (1 * NS_PER_S)
/*
 * Maximum time from the start attempt until the registry binary is executed. It expires, for
 * example, if the user lookup hangs. It doubles after each expiry, so that the start eventually
 * succeeds on an overloaded machine.
 */
#define REGISTRY_FSM_SPAWN_TIMEOUT_NS     (10 * NS_PER_S)
#define REGISTRY_FSM_SPAWN_TIMEOUT_MAX_NS (160 * NS_PER_S)
/*
 * Shortened drain timeout for a stopping registry that is requested to run again. It is short
 * because no client is served until the old process exits.
 */
#define REGISTRY_FSM_SHORT_DRAIN_TIMEOUT_NS (2 * NS_PER_S)
/*
 * Intervals for polling whether the old, draining process has released the listen port. That
 * normally takes under a millisecond, so polling slows down after a while.
 */
#define REGISTRY_FSM_PORT_FAST_POLL_NS        (2 * NS_PER_MS)
#define REGISTRY_FSM_PORT_SLOW_POLL_NS        (50 * NS_PER_MS)
#define REGISTRY_FSM_PORT_FAST_POLL_WINDOW_NS (200 * NS_PER_MS)
/* Retry interval for a start that failed for a reason outside the registry. */
#define REGISTRY_FSM_START_RETRY_NS (1 * NS_PER_S)
/*
 * Retry interval for a start that fails until an operator fixes the allowlist or installs the
 * binary.
 */
#define REGISTRY_FSM_SLOW_START_RETRY_NS (5 * NS_PER_S)

enum registry_fsm_event_kind {
    REGISTRY_FSM_EVENT_DESIRED_STATE,
    REGISTRY_FSM_EVENT_PROCESS_ADOPTED, /* A process started by the previous launcher was found running. */
    REGISTRY_FSM_EVENT_SPAWNED,         /* The registry binary was executed. */
    REGISTRY_FSM_EVENT_CANNOT_START, /* The attempt failed before exec; see `cause`. */
    REGISTRY_FSM_EVENT_EXITED,       /* The process exited; see `cause`. */
    /* The start attempt was skipped because the old, draining process still listens on the port. */
    REGISTRY_FSM_EVENT_PORT_BUSY,
    /* A draining process of the previous launcher was found. */
    REGISTRY_FSM_EVENT_DRAINING_PROCESS_ADOPTED,
    REGISTRY_FSM_EVENT_DRAINING_PROCESS_EXITED, /* An old process has exited. */
    REGISTRY_FSM_EVENT_ACTIVITY, /* The connections of a draining process were measured. */
    REGISTRY_FSM_EVENT_INERT,    /* The current process has stopped running; see inert.h. */
    REGISTRY_FSM_EVENT_TIMER,
};

struct registry_fsm_desired_state {
    bool should_run;
    /* The parameters or the configuration bundle differ from the previously requested ones. */
    bool config_changed;
    /*
     * This is the first desired state received since reghad connected. Its restart_serial is only
     * recorded and does not trigger a restart.
     */
    bool is_first_since_connect;
    /* The running process may drain its connections while its successor starts. */
    bool can_start_while_draining;
    uint32_t restart_generation;
    int64_t drain_timeout_ns, stall_timeout_ns;
    struct registry_restart_policy restart_policy;
};

struct registry_fsm_event {
    enum registry_fsm_event_kind kind;
    /* Desired state; valid only for REGISTRY_FSM_EVENT_DESIRED_STATE. */
    struct registry_fsm_desired_state desired_state;
    /* Valid only for REGISTRY_FSM_EVENT_CANNOT_START and REGISTRY_FSM_EVENT_EXITED. */
    enum registry_exit_cause cause;
    uint8_t slot; /* Valid only for the events of draining processes. */
    /* Start and end of the drain; valid only for REGISTRY_FSM_EVENT_DRAINING_PROCESS_ADOPTED. */
    struct monotime started_at, deadline;
    struct registry_drain_activity activity; /* Valid only for REGISTRY_FSM_EVENT_ACTIVITY. */
};

/* Actions that the caller performs, lowest bit first. */
enum registry_fsm_action {
    REGISTRY_FSM_ACTION_READ_CONFIG = 1 << 0, /* Read the registry's configuration files again. */
    /* Kill each old process whose drain has `sigkill_sent`. */
    REGISTRY_FSM_ACTION_KILL_DRAINING_PROCESS = 1 << 1,
    /*
     * Send SIGTERM. The caller must report REGISTRY_FSM_EVENT_EXITED afterward, even if there was
     * no process yet.
     */
    REGISTRY_FSM_ACTION_SEND_SIGTERM = 1 << 2,
    /* Let the process in `previous_slot` drain in the background, so that a new one can start. */
    REGISTRY_FSM_ACTION_DRAIN_IN_BACKGROUND = 1 << 3,
    REGISTRY_FSM_ACTION_SEND_SIGKILL = 1 << 4,
    /*
     * Start the process. The caller must then report one of the events SPAWNED, CANNOT_START,
     * EXITED or PORT_BUSY.
     */
    REGISTRY_FSM_ACTION_SPAWN = 1 << 5,
};

struct registry_fsm {
    enum registry_state state;
    bool should_run;   /* The desired state is that the registry runs. */
    bool is_spawning;  /* A start attempt is in progress. */
    bool sigkill_sent; /* The launcher has sent SIGKILL to the current process. */
    bool was_inert;    /* That was the reason for the SIGKILL. Valid until the next process runs. */
    bool waits_for_port; /* The next attempt waits for the draining process to release the port. */
    unsigned spawn_timeout_count; /* Attempts that have timed out since the last successful one. */
    struct monotime overlap_started_at; /* When the last overlapping restart began. */
    bool is_restart_deferred;           /* A restart waits for a free slot. */
    uint8_t slot;                       /* Slot of the current or next process. */
    uint8_t previous_slot; /* Slot of the process that last began to drain in the background. */
    /* By slot. The drain of the current process is active in the state STOPPING. */
    struct registry_drain drains[REGISTRY_SLOT_COUNT];
    uint32_t restart_generation;
    int64_t drain_timeout_ns, stall_timeout_ns;
    struct registry_restart_policy restart_policy;
    struct registry_restart_history restart_history;
    /* Cause of the last exit or failed attempt, as counted in the metrics. */
    enum registry_exit_cause exit_cause;
    struct monotime deadline; /* Deadline of the current state. */
};

void registry_fsm_init(struct registry_fsm *fsm);

/* Returns the time at which the TIMER event is due. */
struct monotime registry_fsm_get_deadline(const struct registry_fsm *fsm);

bool registry_fsm_has_old_process(const struct registry_fsm *fsm);

/* Returns true if the registry is stopped and no process is draining. */
bool registry_fsm_is_fully_stopped(const struct registry_fsm *fsm);

/*
 * Handles one event and returns a bit set of enum registry_fsm_action. A TIMER event before the
 * deadline is ignored.
 */
unsigned registry_fsm_handle_event(struct registry_fsm *fsm, const struct registry_fsm_event *event,
                                   struct monotime now);

#endif
