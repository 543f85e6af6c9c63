/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/child_job - runs a blocking job, such as disk I/O, in a child process so that the event loop
 * keeps running.
 *
 * One job runs at a time. A job that may be abandoned has a time limit, after which the child is
 * killed. A job that must complete has none, and the program waits for it before exiting.
 *
 * If the program dies, the child is killed unless it has changed its user, so a job must tolerate
 * that as it would a crash. Only the system call that it has begun can still take effect; see
 * os/directory_lock.
 */
#ifndef SUPERVISORD_BASE_OS_CHILD_JOB_H
#define SUPERVISORD_BASE_OS_CHILD_JOB_H

#include <sys/types.h>

#include "base/loop.h"
#include "base/os/kept_fds.h"

#define CHILD_JOB_NO_TIMEOUT 0

struct child_job {
    struct loop *loop;            /* NULL until initialised. */
    struct loop_io child_exit_io; /* fd is -1 while no job is running. */
    pid_t pid; /* Cannot be reused by another process until the child is reaped. */
    struct loop_timer timeout_timer;
    int64_t timeout_ns;
    int (*run)(void *argument); /* Runs in the child; the result (0 to 255) is its exit status. */
    void *argument;
    struct kept_fds kept_fds;
    /*
     * The directory whose files the job changes, or NULL. The child waits for its lock. If locking
     * fails, the exit status is the errno.
     */
    const char *locked_dir;
    /*
     * Receives the exit status, or a negative errno (-EINTR if the child was killed). It may start
     * the next job.
     */
    void (*on_done)(void *argument, int status, struct monotime now);
};

/*
 * Initializes the job; the caller must then set `run`, `on_done` and `argument`. `name` is not
 * copied.
 */
void child_job_init(struct child_job *child_job, struct loop *loop, const char *name);
/*
 * Waits up to 10 s for a running job that has no time limit. Kills a job that still runs. Also
 * accepts a zeroed struct.
 */
void child_job_fini(struct child_job *child_job);

/*
 * Whether the child process still exists. A child that was killed at its time limit can remain for
 * a while if it is stuck in the kernel.
 */
bool child_job_is_busy(const struct child_job *child_job);

/*
 * Starts the job; no other job may be running. Returns 0, or a negative errno, in which case
 * `on_done` is not called.
 */
int child_job_start(struct child_job *child_job, struct monotime now);

#endif
