/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/process_tracker - watches the processes of a registry: the current one, and the old ones
 * that drain their connections.
 *
 * Each process has a slot, which names its cgroup. The current process of the systemd backend is
 * watched by backend/unit until it begins to drain.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_PROCESS_TRACKER_H
#define REGISTRY_LAUNCHER_BACKEND_PROCESS_TRACKER_H

#include "registry-launcher/backend/exec.h"
#include "registry-launcher/backend/state_file.h"

struct registry_process_tracker {
    const struct registry_backend_callbacks *callbacks; /* For the current process. */
    void *owner;
    void (*on_drained)(void *owner, uint8_t slot, int exit_code, struct monotime now);
    struct registry_process_slot {
        struct registry_process_tracker *tracker;
        struct registry_exec_backend exec;
    } slots[REGISTRY_SLOT_COUNT];
};

/* The caller sets `on_drained` afterwards. */
void registry_process_tracker_init(struct registry_process_tracker *tracker, struct loop *loop,
                                   const struct registry_backend_callbacks *callbacks, void *owner);

/* Starts the registry's new process; see registry_exec_backend_start(). */
int registry_process_tracker_start(struct registry_process_tracker *tracker, uint8_t slot,
                                   const struct registry_cgroups *cgroups,
                                   const struct registry_backend_start_params *start_params,
                                   struct err *err);

/* From now on, the exit of the process in `slot` is reported to on_drained(). */
void registry_process_tracker_begin_drain(struct registry_process_tracker *tracker, uint8_t slot);

/*
 * Takes ownership of `process`, the main process of a systemd unit, and watches it as a draining
 * process. On error the process is killed, because its exit could not be detected.
 */
int registry_process_tracker_watch_draining_unit(struct registry_process_tracker *tracker,
                                                 uint8_t slot, struct registry_process *process);

/*
 * Adopts a process that was already draining under the previous launcher. Returns 0 or a negative
 * errno.
 */
int registry_process_tracker_adopt_draining(struct registry_process_tracker *tracker, uint8_t slot,
                                            const struct registry_draining_process *draining);

/* Samples OOM kills and removes the cgroups of empty slots; call this once per second. */
void registry_process_tracker_maintain_cgroups(struct registry_process_tracker *tracker);

/* Stops watching all processes and leaves them running. */
void registry_process_tracker_detach(struct registry_process_tracker *tracker);

#endif
