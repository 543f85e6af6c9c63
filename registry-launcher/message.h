/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the desired-state messages that regha-launcher receives and the reports that it
 * sends.
 *
 * reghad sends one registry_desired_state per registry. The users and permitted programs do not
 * come from reghad but from a root-owned allowlist, so that a compromised reghad cannot run
 * arbitrary programs. Log messages and the manual call this allowlist the "local policy".
 */
#ifndef REGISTRY_LAUNCHER_MESSAGE_H
#define REGISTRY_LAUNCHER_MESSAGE_H

#include "base/ipc/wire.h"
#include "registry-launcher/params.h"

/*
 * The allowlist, written by root before the launcher starts. Each line is "NAME USER BINARY", and
 * '#' starts a comment. "@hook USER PROGRAM" allows a hook and "@exec USER PROGRAM" allows a probe
 * command.
 */
#define REGISTRY_ALLOWLIST_PATH "/run/regha/policy"

enum registry_state {
    REGISTRY_STOPPED,
    REGISTRY_STARTING, /* Spawned, but not yet up for one second. */
    REGISTRY_RUNNING,
    REGISTRY_STOPPING, /* SIGTERM was sent and the process is draining. */
    REGISTRY_BACKOFF,  /* Crashed and waiting for its restart. */
    /*
     * The restart limit is reached or the registry cannot start; registry_status.detail has the
     * reason.
     */
    REGISTRY_FAILED,
    REGISTRY_STATE_COUNT,
};

/*
 * Why a registry exited or could not start. Used as the label `cause` of
 * regha_registry_exits_total.
 */
enum registry_exit_cause {
    REGISTRY_EXIT_CAUSE_NONE,
    REGISTRY_EXIT_STOP_REQUESTED,     /* Exited in time after the launcher's SIGTERM. */
    REGISTRY_EXIT_KILLED_BY_LAUNCHER, /* Killed when its drain ended, or as inert. */
    REGISTRY_EXIT_ON_ITS_OWN,         /* Exited on its own with an exit status. */
    REGISTRY_EXIT_SIGNALLED,          /* Killed by a signal that regha did not send. */
    REGISTRY_EXIT_OOM,                /* Killed by the OOM killer. */
    REGISTRY_EXIT_EXEC_FAILED,        /* execve() failed. */
    REGISTRY_EXIT_PORT_IN_USE,        /* Another program listens on the port. */
    REGISTRY_EXIT_START_REFUSED,      /* Not permitted by the allowlist. */
    REGISTRY_EXIT_CAUSE_UNKNOWN,      /* Exited, but the exit status is not available. */
    REGISTRY_EXIT_CAUSE_COUNT,
};

struct registry_desired_state {
    struct registry_params params;
    bool should_run;
    /* Changing this number restarts the registry and resets its crash history. */
    uint32_t restart_generation;
    /*
     * `readonly` and the disable_* members are options for the registry's next start. Changing
     * them does not count as a configuration change.
     */
    bool readonly;
    /*
     * Disables the registry's periodic purging of abandoned uploads, because another node does the
     * purging.
     */
    bool disable_upload_purging;
    bool disable_descriptor_cache; /* Starts the registry without its blob descriptor cache. */
    /* Digest of the configuration bundle to start with; "" selects the local files. */
    char bundle_digest[REGISTRY_DIGEST_BYTES];
    bool wants_drain_status; /* Always set. Only the launcher of 0.7.0 reads it. */
    /*
     * Index of the htpasswd file among the items of that bundle, or 0. If it is set, the running
     * processes get these users without a restart.
     */
    uint16_t users_item;
    /*
     * When the registry last left a probe unanswered, on CLOCK_MONOTONIC, or 0. At each new time,
     * the launcher kills the process if it is inert; see inert.h.
     */
    int64_t unanswered_ns;
    bool disable_redirects; /* Starts the registry so that it serves all downloads itself. */
    bool reserved;
};

struct registry_status {
    char name[REGISTRY_NAME_BYTES];
    uint8_t state;
    uint8_t backend;               /* Backend in use; never AUTO. */
    bool should_run;               /* The desired state is that the registry runs. */
    bool readonly;                 /* The process was started read-only; false if there is none. */
    bool disable_upload_purging;   /* The process was started with upload purging disabled. */
    bool disable_descriptor_cache; /* The process was started without the blob descriptor cache. */
    int64_t pid;                   /* 0 if there is no process. */
    int64_t draining_pid;          /* PID of an old process that drains, or 0. */
    int64_t started_ns; /* Time of the last start on CLOCK_MONOTONIC; 0 if never started. */
    uint32_t start_count;
    uint32_t exit_counts[REGISTRY_EXIT_CAUSE_COUNT];
    uint8_t exit_cause; /* Cause of the last exit. */
    int32_t exit_code;  /* Exit status or signal of the last exit. */
    char detail[192];   /* Describes the last exit or failed start; "" if none. */
    /* Digest of the configuration bundle that the running process uses. */
    char running_config_digest[REGISTRY_DIGEST_BYTES];
    /*
     * Digest of the registry's local configuration files when they were last read; "" if unknown.
     */
    char local_config_digest[REGISTRY_DIGEST_BYTES];
    /* Digest of the registry binary on disk; "" if not read yet. */
    char binary_digest[REGISTRY_DIGEST_BYTES];
    /* Why the local configuration files cannot be read; "" if they can. */
    char config_read_error[192];
    /* Why the configuration bundle could not be written to disk; "" on success. */
    char bundle_write_error[192];
    /* ID of the last completed registry_read_config_request. */
    uint32_t config_read_request_id;
    int64_t certificate_expiry_s; /* Certificate expiry as Unix time; 0 if missing or unreadable. */
};

/* Sent at each change, which is once per second while a process drains. */
struct registry_drain_status {
    char name[REGISTRY_NAME_BYTES];
    int64_t pid; /* The current process, which `lacks_debug_server` describes. */
    bool reserved;
    bool lacks_debug_server;  /* The debug port was busy at the start, and is free now. */
    bool is_restart_deferred; /* A restart waits because all slots are in use. */
    uint8_t process_count;
    /* The processes that have received SIGTERM. */
    struct registry_drain_status_process {
        int64_t pid;
        int64_t started_ns; /* Start of the drain, on CLOCK_MONOTONIC. */
        int64_t idle_ns;    /* Time without progress. */
        uint32_t client_count;
    } processes[REGISTRY_SLOT_COUNT];
    /* The desired bundle, if replacing the users was not enough to put it into effect; else "". */
    char restart_digest[REGISTRY_DIGEST_BYTES];
    /* How long all processes of this registry have waited for a CPU shortly after their starts. */
    uint32_t start_cpu_wait_s;
    bool disable_redirects; /* The current process was started with this option. */
    /* Always set. The launcher of 0.7.0, which sends no such field, ignores that option. */
    bool can_disable_redirects;
};

/*
 * One-shot request to read this registry's configuration files now. If they have changed, the
 * launcher first sends their content as a configuration bundle. It then sends a status whose
 * `config_read_request_id` is `request_id`.
 */
struct registry_read_config_request {
    char name[REGISTRY_NAME_BYTES];
    uint32_t request_id; /* Must be greater than all previous request IDs. */
};

/* One-shot request to run regha-gc for this registry, connected to the attached socket. */
struct registry_run_gc_request {
    char name[REGISTRY_NAME_BYTES];
};

/*
 * Describes a configuration bundle: a registry's configuration file, environment and other files.
 * The content is in the sealed memfd attached to the message.
 *
 * The launcher sends the bundle of the local files on connect and after every change. reghad sends
 * a bundle if the registry is to start with one that differs from the local files.
 */
struct registry_bundle_info {
    char name[REGISTRY_NAME_BYTES];
    /* Path of the configuration file that the launcher read; "" if the bundle is sent by reghad. */
    char path[REGISTRY_PATH_BYTES];
    char digest[REGISTRY_DIGEST_BYTES];
    uint32_t bundle_bytes;
};

#define REGISTRY_CONFIG_BYTES_MAX (1024 * 1024) /* Maximum size of the configuration file. */

/*
 * Messages for hooks and probe commands. The allowlist determines which programs may run and as
 * which user.
 */

/*
 * States passed to hooks: first those of a virtual router, with keepalived's names, then those of a
 * registry.
 */
enum registry_hook_state {
    REGISTRY_HOOK_STATE_NONE, /* State not known yet; no program runs. */
    REGISTRY_HOOK_STATE_MASTER,
    REGISTRY_HOOK_STATE_BACKUP,
    REGISTRY_HOOK_STATE_FAULT,
    REGISTRY_HOOK_STATE_STOP,
    /*
     * Hook states from here on describe a registry: each is this offset plus an enum
     * registry_state.
     */
    REGISTRY_HOOK_REGISTRY_STATE_OFFSET,
    REGISTRY_HOOK_STATE_COUNT = REGISTRY_HOOK_REGISTRY_STATE_OFFSET + REGISTRY_STATE_COUNT,
};

struct registry_hook_desired_state {
    char name[REGISTRY_HOOK_NAME_BYTES]; /* Name of the virtual router or registry. */
    /*
     * VRID of the virtual router. For a registry's hook: VRID of the virtual router whose state the
     * registry tracks.
     */
    uint8_t vrid;
    bool is_registry_hook;
    uint8_t state;
    uint8_t previous_state;
    uint8_t priority;
    /*
     * Time of the state change on CLOCK_MONOTONIC. Together with `state` it identifies the change.
     */
    int64_t state_changed_ns;
    int64_t timeout_ns;
    char node_name[REGISTRY_HOOK_NAME_BYTES];
    char interface[16];
    char reason[REGISTRY_HOOK_NAME_BYTES];
    char addresses[REGISTRY_HOOK_ADDRESSES_BYTES]; /* Virtual IP addresses, separated by spaces. */
    uint16_t programs_bytes;
    char programs[REGISTRY_STRING_LIST_BYTES]; /* NUL-separated list of absolute paths. */
};

struct registry_hook_status {
    char name[REGISTRY_HOOK_NAME_BYTES];
    bool is_registry_hook;
    /* The enum registry_hook_state for which the hook programs are running or last ran. */
    uint8_t state;
    int64_t state_changed_ns; /* Time of the change to `state`. */
    bool is_running;
    uint32_t run_count;
    /* Number of hook runs that exited nonzero, timed out or could not start. */
    uint32_t failure_count;
    /* Number of state changes that were skipped because a newer change arrived. */
    uint32_t skipped_state_change_count;
    char last_error[REGISTRY_HOOK_ERROR_BYTES]; /* Describes the last failure; "" if none. */
};

struct registry_exec_probe_desired_state {
    char name[REGISTRY_HOOK_NAME_BYTES]; /* Name of the probe. */
    uint32_t attempt_id; /* A changed value makes the launcher run the probe command again. */
    int64_t timeout_ns;
    uint16_t argv_bytes;
    char argv[REGISTRY_STRING_LIST_BYTES];
};

enum registry_exec_probe_outcome {
    REGISTRY_EXEC_PROBE_OUTCOME_EXITED, /* The command exited; `code` is its exit status. */
    REGISTRY_EXEC_PROBE_OUTCOME_SIGNAL, /* The command was killed; `code` is the signal. */
    REGISTRY_EXEC_PROBE_OUTCOME_TIMEOUT,
    REGISTRY_EXEC_PROBE_OUTCOME_REFUSED, /* The command is not in the allowlist or cannot be executed. */
    REGISTRY_EXEC_PROBE_OUTCOME_COUNT,
};

struct registry_exec_probe_status {
    char name[REGISTRY_HOOK_NAME_BYTES];
    uint32_t attempt_id;
    uint8_t outcome;
    int32_t code;
    char output[REGISTRY_HOOK_OUTPUT_BYTES]; /* First line of the command's output. */
};

enum registry_message_type {
    REGISTRY_MESSAGE_DESIRED_STATE = 32,
    REGISTRY_MESSAGE_STATUS,
    REGISTRY_MESSAGE_CONFIG_BUNDLE,
    REGISTRY_MESSAGE_HOOK_DESIRED_STATE,
    REGISTRY_MESSAGE_HOOK_STATUS,
    REGISTRY_MESSAGE_EXEC_PROBE_DESIRED_STATE,
    REGISTRY_MESSAGE_EXEC_PROBE_STATUS,
    REGISTRY_MESSAGE_READ_CONFIG,
    REGISTRY_MESSAGE_RUN_GC,
    REGISTRY_MESSAGE_DRAIN_STATUS,
    REGISTRY_MESSAGE_TRIM_CACHE,
};

extern const struct wire_layout registry_message_desired_state_layout;
extern const struct wire_layout registry_message_status_layout;
extern const struct wire_layout registry_message_drain_status_layout;
extern const struct wire_layout registry_message_bundle_layout;
extern const struct wire_layout registry_message_hook_desired_state_layout;
extern const struct wire_layout registry_message_hook_status_layout;
extern const struct wire_layout registry_message_exec_probe_desired_state_layout;
extern const struct wire_layout registry_message_exec_probe_status_layout;
extern const struct wire_layout registry_message_read_config_layout, registry_message_run_gc_layout;
/* Also a struct registry_run_gc_request. Its regha-gc runs beside that of the other message. */
extern const struct wire_layout registry_message_trim_cache_layout;

const char *registry_message_state_name(enum registry_state state); /* For example "running". */
/* For example "port-taken". */
const char *registry_message_exit_cause_name(enum registry_exit_cause cause);
/* For example "MASTER" or "running". */
const char *registry_message_hook_state_name(unsigned state);

#endif
