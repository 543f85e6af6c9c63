/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/exec - backend that runs a registry as a child process of the launcher.
 *
 * The registry gets its own session and, if possible, its own cgroup. It survives if the launcher
 * is killed, and the next launcher finds it by PID and start time. The child waits until its PID is
 * saved and exits if the launcher dies first, so there is never a registry that no launcher can
 * find.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_EXEC_H
#define REGISTRY_LAUNCHER_BACKEND_EXEC_H

#include "base/loop.h"
#include "registry-launcher/backend/backend.h"
#include "registry-launcher/backend/program.h"
#include "registry-launcher/spawn/cgroup.h"

struct registry_exec_backend {
    struct loop *loop;
    const struct registry_backend_callbacks *callbacks;
    void *owner;
    struct registry_process process;
    /*
     * Suffix of the cgroup name. It keeps a registry's new process apart from its old, draining
     * one.
     */
    const char *cgroup_suffix;
    char cgroup[REGISTRY_CGROUP_PATH_BYTES];
    bool sigkill_sent;
    /* Why the exec failed; the process is about to exit. */
    struct registry_program_exec_failure exec_failure;
    /*
     * The host's OOM kill count at the second-to-last periodic sample. The last sample is no safe
     * baseline, because it may already include the kill of this process. A higher count at exit
     * indicates an OOM kill.
     */
    uint64_t oom_kills_baseline;
    /*
     * The host's OOM kill count at the last sample; it may already include the kill of this
     * process.
     */
    uint64_t oom_kills_latest;
    int reap_attempts;       /* Number of attempts to get the exit status. */
    struct loop_io pidfd_io; /* Watches the pidfd. */
    /* Socket to the child: data means the start failed, EOF means exec succeeded. */
    struct loop_io exec_result_io;
    /*
     * Timer for retrying to read the exit status of an adopted process, which is available only
     * after its parent has reaped it.
     */
    struct loop_timer reap_timer;
};

void registry_exec_backend_init(struct registry_exec_backend *exec, struct loop *loop,
                                const struct registry_backend_callbacks *callbacks, void *owner);

/*
 * Forks the registry process. Calls on_forked() now, and on_spawned() or on_exited() later. Returns
 * 0, or a negative errno if no process was started.
 */
int registry_exec_backend_start(struct registry_exec_backend *exec,
                                const struct registry_cgroups *cgroups,
                                const struct registry_backend_start_params *start_params,
                                struct err *err);

/*
 * Adopts a process that already runs in `cgroup` and reports its exit. Takes ownership of
 * `process`.
 */
int registry_exec_backend_adopt(struct registry_exec_backend *exec,
                                const struct registry_process *process, const char *cgroup);

/* Send SIGTERM and SIGKILL respectively. They return false if there is no process. */
bool registry_exec_backend_terminate(struct registry_exec_backend *exec);
bool registry_exec_backend_kill(struct registry_exec_backend *exec);

/*
 * Samples the OOM kill count, which distinguishes an OOM kill from other SIGKILLs. Call this
 * periodically.
 */
void registry_exec_backend_sample_oom_kills(struct registry_exec_backend *exec);

/* Stops watching the process and leaves it running. */
void registry_exec_backend_detach(struct registry_exec_backend *exec);

#endif
