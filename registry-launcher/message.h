/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the goals of regha-launcher, and its reports.
 *
 * reghad sends one registry_goal per registry. Users and programs are not in the goal but in the
 * local policy, a file of root's, so that a reghad that was broken into cannot run programs of its
 * choice.
 */
#ifndef REGISTRY_LAUNCHER_MESSAGE_H
#define REGISTRY_LAUNCHER_MESSAGE_H

#include <stdbool.h>

#include "base/ipc/wire.h"
#include "registry-launcher/params.h"

/*
 * Written by root before the launcher starts: "NAME USER BINARY", a line each; '#' comments.
 * "@hook USER PROGRAM" and "@exec USER PROGRAM" allow a hook and the command of a probe.
 */
#define REGISTRY_ALLOWLIST_PATH "/run/regha/policy"

enum registry_state {
    REGISTRY_STOPPED,
    REGISTRY_STARTING, /* spawned; not yet known to have survived its first second */
    REGISTRY_RUNNING,
    REGISTRY_STOPPING, /* TERM sent, draining */
    REGISTRY_BACKOFF,  /* died, waits for its next start */
    REGISTRY_FAILED,   /* budget spent, or it cannot be started; `detail` has the reason */
    REGISTRY_STATES,
};

/* Why it ended or could not start; label `cause` of regha_registry_exits_total. */
enum registry_cause {
    REGISTRY_CAUSE_NONE,
    REGISTRY_CAUSE_ASKED,      /* ended after our TERM, in time */
    REGISTRY_CAUSE_KILLED,     /* did not end in time: our KILL */
    REGISTRY_CAUSE_EXITED,     /* by itself, with a status */
    REGISTRY_CAUSE_SIGNALLED,  /* by a signal that regha did not send */
    REGISTRY_CAUSE_OOM,        /* by the kernel, out of memory */
    REGISTRY_CAUSE_NO_BINARY,  /* exec failed */
    REGISTRY_CAUSE_PORT_TAKEN, /* another program listens there */
    REGISTRY_CAUSE_REFUSED,    /* the local policy does not allow it */
    REGISTRY_CAUSE_UNKNOWN,    /* gone, and the kernel does not say how */
    REGISTRY_CAUSES,
};

struct registry_goal {
    struct registry_params params;
    bool run;
    uint32_t restart_serial; /* another number than before: restart it, forget its failures */
    /* The mode of the next start, no part of its identity. */
    bool readonly;
    bool no_purging;                    /* another node purges uploads */
    bool no_cache;                      /* start without the blob descriptor cache */
    char bundle[REGISTRY_DIGEST_BYTES]; /* to be started; "": its own files, as they are */
};

struct registry_status {
    char name[REGISTRY_NAME_BYTES];
    uint8_t state;
    uint8_t backend;      /* the one in use, never AUTO */
    bool run;             /* as wanted */
    bool readonly;        /* as it was started; false without a process */
    bool no_purging;      /* as it was started */
    bool no_cache;        /* the process was started without the blob descriptor cache */
    int64_t pid;          /* 0: none */
    int64_t draining_pid; /* of the one before, which drains beside it; 0: none */
    int64_t started_ns;   /* CLOCK_MONOTONIC; 0: never */
    uint32_t starts;
    uint32_t exits[REGISTRY_CAUSES];
    uint8_t cause;                      /* of the last end */
    int32_t code;                       /* exit status or signal of the last end */
    char detail[192];                   /* one sentence about the last end or refusal, "" if none */
    char digest[REGISTRY_DIGEST_BYTES]; /* of what the running process was started with */
    char captured_digest[REGISTRY_DIGEST_BYTES]; /* of what a start would use; "" if unknown */
    char binary_digest
        [REGISTRY_DIGEST_BYTES]; /* of the program a start would run; "": not read yet */
    char capture_error[192];     /* why it cannot be read, "" if it can */
    char bundle_error[192]; /* why the bundle to be started is not in its folder, "" if it is */
    uint32_t read_serial;   /* of the last registry_read_goal that was done */
    int64_t certificate_expiry_s; /* since 1970; 0: it has none, or it cannot be read */
};

/* A goal by itself: read the files of this registry now; what is new comes before read_serial. */
struct registry_read_goal {
    char name[REGISTRY_NAME_BYTES];
    uint32_t serial; /* greater than any before */
};

/* A goal by itself: run regha-gc for it, with the socket that comes along. */
struct registry_collect_goal {
    char name[REGISTRY_NAME_BYTES];
};

/*
 * A bundle (base/bundle.h): all that decides how a registry behaves. Its bytes are in the sealed
 * memory file that comes with the message. The launcher sends what it captured from the files here,
 * on connect and whenever that changed; reghad sends the bundle that a goal names, if that is
 * another one.
 */
struct registry_bundle {
    char name[REGISTRY_NAME_BYTES];
    char path
        [REGISTRY_PATH_BYTES]; /* of the configuration that it was captured from; "": from reghad */
    char digest[REGISTRY_DIGEST_BYTES];
    uint32_t bundle_bytes;
};

#define REGISTRY_CONFIG_BYTES_MAX (1024 * 1024) /* of the configuration alone */

/* Hooks and the commands of probes: the local policy says which may run, and as which user. */

/* Those of a virtual router have keepalived's names; behind them come the states of a registry. */
enum registry_hook_state {
    REGISTRY_HOOK_NONE, /* not known yet: no program runs */
    REGISTRY_HOOK_MASTER,
    REGISTRY_HOOK_BACKUP,
    REGISTRY_HOOK_FAULT,
    REGISTRY_HOOK_STOP,
    REGISTRY_HOOK_REGISTRY, /* the first of enum registry_state */
    REGISTRY_HOOK_STATES = REGISTRY_HOOK_REGISTRY + REGISTRY_STATES,
};

struct registry_hook_goal {
    char name[REGISTRY_HOOK_NAME_BYTES]; /* of the virtual router, or of the registry */
    uint8_t vrid;                        /* of a registry: of the one that it follows */
    bool is_registry;
    uint8_t state;
    uint8_t previous_state;
    uint8_t priority;
    int64_t since_ns; /* CLOCK_MONOTONIC; with the state the identity of the change */
    int64_t timeout_ns;
    char node[REGISTRY_HOOK_NAME_BYTES];
    char interface[16];
    char reason[REGISTRY_HOOK_NAME_BYTES];
    char addresses[REGISTRY_HOOK_TEXT_BYTES]; /* separated by blanks */
    uint16_t programs_bytes;
    char programs[REGISTRY_LIST_BYTES]; /* absolute paths, as in a registry_goal */
};

struct registry_hook_status {
    char name[REGISTRY_HOOK_NAME_BYTES];
    bool is_registry;
    uint8_t state;    /* the last one told, or being told */
    int64_t since_ns; /* the same */
    bool running;
    uint32_t runs;
    uint32_t failures;  /* of those: another status than 0, out of time, not to be started */
    uint32_t coalesced; /* changes that were dropped, for a newer one came */
    char last_error[REGISTRY_HOOK_ERROR_BYTES]; /* about the last failure; "": none */
};

struct registry_exec_goal {
    char name[REGISTRY_HOOK_NAME_BYTES]; /* of the probe */
    uint32_t serial;                     /* another number: another attempt */
    int64_t timeout_ns;
    uint16_t argv_bytes;
    char argv[REGISTRY_LIST_BYTES];
};

enum registry_exec_outcome {
    REGISTRY_EXEC_OUTCOME_STATUS, /* with `code` */
    REGISTRY_EXEC_OUTCOME_SIGNAL, /* `code` is the signal */
    REGISTRY_EXEC_OUTCOME_TIMEOUT,
    REGISTRY_EXEC_OUTCOME_REFUSED, /* the policy does not allow it, or it cannot be executed */
    REGISTRY_EXEC_OUTCOMES,
};

struct registry_exec_status {
    char name[REGISTRY_HOOK_NAME_BYTES];
    uint32_t serial;
    uint8_t outcome;
    int32_t code;
    char output[REGISTRY_HOOK_OUTPUT_BYTES]; /* the first line of its output */
};

enum registry_message_type {
    REGISTRY_MESSAGE_GOAL = 32,
    REGISTRY_MESSAGE_STATUS,
    REGISTRY_MESSAGE_BUNDLE,
    REGISTRY_MESSAGE_HOOK_GOAL,
    REGISTRY_MESSAGE_HOOK_STATUS,
    REGISTRY_MESSAGE_EXEC_GOAL,
    REGISTRY_MESSAGE_EXEC_STATUS,
    REGISTRY_MESSAGE_READ_GOAL,
    REGISTRY_MESSAGE_COLLECT_GOAL,
};

extern const struct wire_layout registry_message_goal;
extern const struct wire_layout registry_message_status;
extern const struct wire_layout registry_message_bundle;
extern const struct wire_layout registry_message_hook_goal;
extern const struct wire_layout registry_message_hook_status;
extern const struct wire_layout registry_message_exec_goal;
extern const struct wire_layout registry_message_exec_status;
extern const struct wire_layout registry_message_read_goal, registry_message_collect_goal;

const char *registry_message_state_name(enum registry_state state); /* "running" */
const char *registry_message_cause_name(enum registry_cause cause); /* "port-taken" */
const char *registry_message_hook_name(unsigned state);             /* "MASTER", "running" */

#endif
