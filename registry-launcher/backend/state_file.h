/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/state_file - persists what a restarted launcher needs to adopt a running registry.
 *
 * The file is NAME.state in the launcher's runtime directory, with mode 0600 because it contains
 * the registry's environment. It contains the process record (PID and start time), followed by the
 * desired state. Every launcher version can read the process record. If the desired state was
 * written by another version, the launcher waits for reghad to send a new one. A registry's systemd
 * unit (regha-launcher --exec NAME) also reads the desired state from this file.
 *
 * The boot ID only decides whether a registry that is gone is restarted. It does not identify the
 * process, because a container may show a different boot ID in each mount namespace.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_STATE_FILE_H
#define REGISTRY_LAUNCHER_BACKEND_STATE_FILE_H

#include "base/err.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/cgroup.h"

#define REGISTRY_INSTANCES_MAX 64 /* Maximum number of registries on one host. */

struct registry_draining_process {
    int64_t pid; /* 0 if no process is draining. */
    uint64_t start_time_ticks;
    int64_t started_ns, deadline_ns; /* CLOCK_MONOTONIC times of SIGTERM and SIGKILL. */
    char cgroup[REGISTRY_CGROUP_PATH_BYTES];
};

struct registry_state_file {
    char boot_id[40]; /* Set by registry_state_file_write(). */
    int64_t pid;      /* 0 if there is no process or the unit is still starting. */
    uint64_t start_time_ticks;
    int64_t started_ns;
    uint8_t backend;
    /* Options that the process was started with. */
    bool readonly, disable_upload_purging, disable_descriptor_cache;
    bool disable_debug_server, disable_redirects;
    bool reserved;
    /* Digest of the configuration that the process was started with, or whose users it took. */
    char config_digest[REGISTRY_DIGEST_BYTES];
    /* Digest that names the directory of the configuration bundle in use; "" if none. */
    char bundle_dir_digest[REGISTRY_DIGEST_BYTES];
    char cgroup[REGISTRY_CGROUP_PATH_BYTES];
    uint8_t slot; /* Slot of the current or next process. */
    struct registry_draining_process draining_processes[REGISTRY_SLOT_COUNT]; /* By slot. */
    /*
     * Set by registry_state_file_write(). A launcher that has only two slots writes and reads
     * nothing but `first_draining_process` and `uses_second_slot`, and leaves `slot_count` at 0.
     */
    uint8_t slot_count;
    struct registry_draining_process first_draining_process;
    bool uses_second_slot;
    /* Not stored in the file; set by registry_state_file_read(). */
    bool has_desired_state;
    bool is_from_previous_boot;
};

/* Replaces the file atomically. Returns 0 or a negative errno. */
int registry_state_file_write(const char *dir, struct registry_state_file *state,
                              const struct registry_desired_state *desired_state, struct err *err);

/*
 * Reads the state file of registry `name`; returns -ENOENT if there is none. If the file has no
 * valid desired state, `has_desired_state` is false and `ret_desired_state` is a default that keeps
 * the registry running.
 */
int registry_state_file_read(const char *dir, const char *name,
                             struct registry_state_file *ret_state,
                             struct registry_desired_state *ret_desired_state, struct err *err);

void registry_state_file_remove(const char *dir, const char *name);

/* Lists the registries that have a state file, up to REGISTRY_INSTANCES_MAX. */
size_t registry_state_file_list(const char *dir,
                                char names[REGISTRY_INSTANCES_MAX][REGISTRY_NAME_BYTES]);

/* Returns true if the registry's current process or one of its old, draining processes is alive. */
bool registry_state_file_has_live_process(const struct registry_state_file *state);

#endif
