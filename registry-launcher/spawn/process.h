/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/process - tracks one process, spawned or adopted, by its pidfd.
 *
 * A PID can be reused, but a pidfd always refers to the same process. waitid(2) gives the exit
 * status of a child. For other processes the status is available only with PIDFD_GET_INFO (Linux
 * 6.15).
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_PROCESS_H
#define REGISTRY_LAUNCHER_SPAWN_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/os/kept_fds.h"

struct registry_process {
    pid_t pid; /* 0 if there is no process. */
    /*
     * Becomes readable when the process exits. If the kernel has no pidfds, this is a pipe instead;
     * see process_open_exit_fd().
     */
    int pidfd;
    bool is_child; /* The launcher is the parent and must reap the process. */
    /*
     * Process start time (field 22 of /proc/PID/stat). Together with the PID it identifies the
     * process until reboot.
     */
    uint64_t start_time_ticks;
};

struct registry_process_exit_status {
    bool is_status_known; /* False if the kernel did not provide the exit status. */
    bool was_signaled;
    int status_or_signal; /* Signal number or exit status. */
};

#define REGISTRY_PROCESS_NONE ((struct registry_process){.pidfd = -1})

/*
 * Forks a child that runs `child_main` and exits with its return value. Returns 0, or a negative
 * errno if the child could not be started.
 */
int registry_process_start(int (*child_main)(void *argument), void *argument, struct kept_fds kept,
                           struct registry_process *ret_process, struct err *err);

/* Opens an existing process. Returns -ESRCH if it is gone or its PID has been reused. */
int registry_process_open(pid_t pid, uint64_t start_time_ticks,
                          struct registry_process *ret_process);

/*
 * Like registry_process_open(), for whichever process has this PID now; also reads its start time.
 */
int registry_process_open_by_pid(pid_t pid, struct registry_process *ret_process);

/*
 * Sends `signal` to the process. Returns 0 or a negative errno; -ESRCH if the process has exited.
 */
int registry_process_signal(const struct registry_process *process, int signal);

/* Signals the whole process group, even if its leader has exited but is not reaped yet. */
void registry_process_signal_group(const struct registry_process *process, int signal);

/*
 * Gets the exit status and closes the pidfd. Returns -EAGAIN if the process is still running or its
 * parent has not reaped it; then retry or call registry_process_detach().
 */
int registry_process_reap(struct registry_process *process,
                          struct registry_process_exit_status *ret_exit);

/* Kills and reaps a child. Gives up after one second if the child is stuck in the kernel. */
void registry_process_kill_child(struct registry_process *process);

/* Closes the pidfd and leaves the process running. */
void registry_process_detach(struct registry_process *process);

#endif
