/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/process_tracker - tracks the two processes that a registry can have: the current one, and
 * an old one that is draining its connections.
 *
 * During a zero-downtime restart the old process drains in its own cgroup while the new one starts.
 * There is never a third process; the state machine enforces a deadline on the draining one.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_PROCESS_TRACKER_H
#define REGISTRY_LAUNCHER_BACKEND_PROCESS_TRACKER_H

#include "registry-launcher/backend/exec.h"
#include "registry-launcher/backend/state_file.h"

struct registry_process_tracker {
    struct registry_exec_backend backends[2];
    struct registry_exec_backend *current_process;
    /*
     * The old process while it drains, or NULL. The caller resets this to NULL when that process
     * exits.
     */
    struct registry_exec_backend *draining_process;
    const struct registry_backend_callbacks *draining_callbacks;
};

/*
 * In `draining_callbacks`, only on_exited() is used; it is called when the draining process exits.
 */
void registry_process_tracker_init(struct registry_process_tracker *tracker, struct loop *loop,
                                   const struct registry_backend_callbacks *callbacks,
                                   const struct registry_backend_callbacks *draining_callbacks,
                                   void *owner);

/*
 * Returns the cgroup name suffix for the next process: "" or "+2", whichever the draining process
 * does not use. No valid registry name ends with "+2".
 */
const char *
registry_process_tracker_next_cgroup_suffix(const struct registry_process_tracker *tracker);

/* Starts the registry's new process; see registry_exec_backend_start(). */
int registry_process_tracker_start(struct registry_process_tracker *tracker,
                                   const struct registry_cgroups *cgroups,
                                   const struct registry_backend_start_params *start_params,
                                   struct err *err);

/* Marks the current process, which has received SIGTERM, as the draining one. */
void registry_process_tracker_begin_drain(struct registry_process_tracker *tracker);

/*
 * Takes ownership of `process`, the main process of a systemd unit, and watches it as the draining
 * process. On error the process is killed, because its exit could not be detected.
 */
int registry_process_tracker_watch_draining_unit(struct registry_process_tracker *tracker,
                                                 struct registry_process *process);

/*
 * Adopts a process that was already draining under the previous launcher. Returns 0 or a negative
 * errno.
 */
int registry_process_tracker_adopt_draining(struct registry_process_tracker *tracker,
                                            const struct registry_draining_process *draining);

/*
 * Samples OOM kills and removes unused cgroups; call this once per second. If `is_registry_stopped`
 * is set, the empty cgroup of the last process is removed too.
 */
void registry_process_tracker_maintain_cgroups(struct registry_process_tracker *tracker,
                                               bool is_registry_stopped);

/* Stops watching both processes and leaves them running. */
void registry_process_tracker_detach(struct registry_process_tracker *tracker);

#endif
