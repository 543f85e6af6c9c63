/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/process_pair - the two processes that a registry can have: the current one, and an old
 * one that is draining its connections.
 *
 * During a zero-downtime restart the old process drains in its own cgroup while the new one starts.
 * There is never a third process; the state machine enforces a deadline on the draining one.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_PROCESS_PAIR_H
#define REGISTRY_LAUNCHER_BACKEND_PROCESS_PAIR_H

#include "registry-launcher/backend/exec.h"
#include "registry-launcher/backend/state_file.h"

struct registry_process_pair {
    struct registry_exec_backend backends[2];
    struct registry_exec_backend *current;
    /*
     * The old process while it drains, or NULL. The caller resets this to NULL when that process
     * exits.
     */
    struct registry_exec_backend *draining;
    const struct registry_backend_callbacks *draining_events;
};

/* In `draining_events`, only on_exited() is used; it is called when the draining process exits. */
void registry_process_pair_init(struct registry_process_pair *pair, struct loop *loop,
                                const struct registry_backend_callbacks *events,
                                const struct registry_backend_callbacks *draining_events,
                                void *owner);

/*
 * Returns the cgroup name suffix for the next process: "" or "+2", whichever the draining process
 * does not use. No valid registry name ends with "+2".
 */
const char *registry_process_pair_cgroup_suffix(const struct registry_process_pair *pair);

/* Starts the registry's new process; see registry_exec_backend_start(). */
int registry_process_pair_start(struct registry_process_pair *pair,
                                const struct registry_cgroups *cgroups,
                                const struct registry_backend_start_params *start, struct err *err);

/* Marks the current process, which has received SIGTERM, as the draining one. */
void registry_process_pair_begin_drain(struct registry_process_pair *pair);

/*
 * Takes ownership of `process`, the main process of a systemd unit, and watches it as the draining
 * process. On error the process is killed, because its exit could not be detected.
 */
int registry_process_pair_drain_unit_process(struct registry_process_pair *pair,
                                             struct registry_process *process);

/*
 * Adopts a process that was already draining under the previous launcher. Returns 0 or a negative
 * errno.
 */
int registry_process_pair_adopt(struct registry_process_pair *pair,
                                const struct registry_draining_process *draining);

/*
 * Samples OOM kills and removes unused cgroups; call this once per second. If `is_stopped` is set,
 * the empty cgroup of the last process is removed too.
 */
void registry_process_pair_tick(struct registry_process_pair *pair, bool is_stopped);

/* Stops watching both processes and leaves them running. */
void registry_process_pair_detach(struct registry_process_pair *pair);

#endif
