/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/child_job.h"

#include <assert.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/directory_lock.h"
#include "base/os/process.h"

#define WRITER_EXIT_TIMEOUT_MS 10000

struct launch {
    const struct child_job *job;
    pid_t parent_pid;
};

static int run_in_child(void *argument)
{
    const struct launch *launch = argument;
    const struct child_job *job = launch->job;

    /* The parent may have died before the prctl(). */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) < 0 || getppid() != launch->parent_pid)
        (void)raise(SIGKILL);
    if (!job->locked_dir)
        return job->run(job->argument);
    CLEANUP(cleanup_close) const int lock_fd = directory_lock_wait(job->locked_dir);
    return lock_fd < 0 ? -lock_fd : job->run(job->argument);
}

static int reap_child(struct child_job *child_job)
{
    const int fd = child_job->child_exit_io.fd;

    loop_io_stop(child_job->loop, &child_job->child_exit_io);
    loop_timer_cancel(child_job->loop, &child_job->timeout_timer);
    child_job->child_exit_io.fd = -1;
    return process_reap_child(fd);
}

static void handle_child_exit(struct loop_io *io, unsigned events, struct monotime now)
{
    struct child_job *child_job = io->owner;
    const int status = reap_child(child_job);

    (void)events;
    child_job->on_done(child_job->argument, status, now);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    const struct child_job *child_job = timer->owner;

    (void)now;
    /* Kill the child; handle_child_exit() reaps it and reports the result. */
    (void)kill(child_job->pid, SIGKILL);
}

void child_job_init(struct child_job *child_job, struct loop *loop, const char *name)
{
    *child_job = (struct child_job){.loop = loop};
    child_job->child_exit_io =
        (struct loop_io){.name = name, .fd = -1, .handler = handle_child_exit, .owner = child_job};
    loop_timer_init(&child_job->timeout_timer, name, handle_timeout, child_job);
}

/* A writer may hang on the disk, or wait for the lock of one that does, so its time is limited. */
static bool wait_for_exit(const struct child_job *child_job)
{
    struct pollfd exit_event = {.fd = child_job->child_exit_io.fd, .events = POLLIN};

    return poll(&exit_event, 1, WRITER_EXIT_TIMEOUT_MS) > 0;
}

void child_job_fini(struct child_job *child_job)
{
    if (!child_job->loop || !child_job_is_busy(child_job))
        return;
    if (child_job->timeout_ns == CHILD_JOB_NO_TIMEOUT && wait_for_exit(child_job)) {
        (void)reap_child(child_job);
        return;
    }
    (void)kill(child_job->pid, SIGKILL);
    loop_io_stop(child_job->loop, &child_job->child_exit_io);
    loop_timer_cancel(child_job->loop, &child_job->timeout_timer);
    close(child_job->child_exit_io.fd); /* Do not wait for the killed child; init reaps it. */
    child_job->child_exit_io.fd = -1;
}

bool child_job_is_busy(const struct child_job *child_job)
{
    return child_job->child_exit_io.fd >= 0;
}

int child_job_start(struct child_job *child_job, struct monotime now)
{
    assert(!child_job_is_busy(child_job));
    struct launch launch = {child_job, getpid()};
    const int fd = process_start_child(run_in_child, &launch, child_job->kept_fds, &child_job->pid);

    if (fd < 0)
        return fd;
    /*
     * A child that is stopped right after the fork still has all descriptors. The kernel continues it
     * when the parent's death orphans its process group; see _exit(2).
     */
    (void)setpgid(child_job->pid, child_job->pid);
    child_job->child_exit_io.fd = fd;
    int r = loop_io_start(child_job->loop, &child_job->child_exit_io, LOOP_READ);
    if (r == 0 && child_job->timeout_ns != CHILD_JOB_NO_TIMEOUT)
        r = loop_timer_set(child_job->loop, &child_job->timeout_timer,
                           monotime_add(now, child_job->timeout_ns));
    if (r < 0) {
        if (child_job->timeout_ns != CHILD_JOB_NO_TIMEOUT)
            (void)kill(child_job->pid, SIGKILL);
        /* Block until the child exits, because the event loop is not watching it. */
        (void)reap_child(child_job);
    }
    return r;
}
