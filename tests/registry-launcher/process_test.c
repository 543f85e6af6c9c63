/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/process.h"

#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/monotime.h"

static int exit_with(void *argument)
{
    return *(const int *)argument;
}

static int wait_for_signal(void *argument)
{
    (void)argument;
    pause();
    return 0;
}

/* Starts a process group with one child in it, then writes a byte to signal readiness. */
static int start_process_group(void *argument)
{
    const int *fd = argument;

    setsid();
    if (fork() == 0)
        pause();
    (void)!write(*fd, "x", 1);
    pause();
    return 0;
}

static struct registry_process start_process(int (*work)(void *argument), void *argument,
                                             struct kept_fds kept)
{
    struct registry_process process;
    struct err err;

    assert_int_equal(registry_process_start(work, argument, kept, &process, &err), 0);
    return process;
}

static struct registry_process_exit_status wait_for_exit(struct registry_process *process)
{
    struct pollfd pfd = {.fd = process->pidfd, .events = POLLIN};
    struct registry_process_exit_status exit_info;

    assert_int_equal(poll(&pfd, 1, 10000), 1);
    assert_int_equal(registry_process_reap(process, &exit_info), 0);
    assert_int_equal(process->pid, 0);
    return exit_info;
}

static void reports_exit_status(void **state)
{
    int status = 42;
    struct registry_process process = start_process(exit_with, &status, KEPT_FDS_NONE);
    const struct registry_process_exit_status exit_info = wait_for_exit(&process);

    (void)state;
    assert_true(exit_info.is_status_known);
    assert_false(exit_info.was_signaled);
    assert_int_equal(exit_info.status_or_signal, 42);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* No child is left to reap. */
}

static void reports_fatal_signal(void **state)
{
    struct registry_process process = start_process(wait_for_signal, NULL, KEPT_FDS_NONE);
    struct registry_process_exit_status exit_info;

    (void)state;
    assert_int_equal(registry_process_reap(&process, &exit_info), -EAGAIN);
    assert_int_equal(registry_process_signal(&process, SIGKILL), 0);
    exit_info = wait_for_exit(&process);
    assert_true(exit_info.was_signaled);
    assert_int_equal(exit_info.status_or_signal, SIGKILL);
    assert_int_equal(registry_process_signal(&process, SIGKILL), -ESRCH);
}

/*
 * A PID alone does not identify a process: the start time must match, and the process must be
 * alive.
 */
static void finds_process_by_pid_and_start_time(void **state)
{
    struct registry_process process = start_process(wait_for_signal, NULL, KEPT_FDS_NONE), found;
    const pid_t pid = process.pid;
    const uint64_t ticks = process.start_time_ticks;

    (void)state;
    assert_true(ticks > 0);
    assert_int_equal(registry_process_open(pid, ticks, &found), 0);
    assert_false(found.is_child);
    registry_process_detach(&found);
    assert_int_equal(registry_process_open(pid, ticks + 1, &found), -ESRCH);
    assert_int_equal(registry_process_open(pid, 0, &found), -ESRCH);
    assert_int_equal(registry_process_open(0, ticks, &found), -ESRCH);

    assert_int_equal(registry_process_signal(&process, SIGKILL), 0);
    struct pollfd pfd = {.fd = process.pidfd, .events = POLLIN};
    assert_int_equal(poll(&pfd, 1, 10000), 1);
    /* A zombie does not count as alive. */
    assert_int_equal(registry_process_open(pid, ticks, &found), -ESRCH);
    (void)wait_for_exit(&process);
}

/*
 * A restarted launcher is not the parent of an adopted process. Another process reaps it, and the
 * kernel reports the exit status through the pidfd.
 */
static void reports_exit_of_adopted_process(void **state)
{
    struct registry_process process = start_process(wait_for_signal, NULL, KEPT_FDS_NONE), found;
    struct registry_process_exit_status exit_info = {.is_status_known = false};

    (void)state;
    assert_int_equal(registry_process_open(process.pid, process.start_time_ticks, &found), 0);
    assert_int_equal(registry_process_reap(&found, &exit_info), -EAGAIN);
    assert_int_equal(registry_process_signal(&found, SIGTERM), 0);
    struct pollfd pfd = {.fd = found.pidfd, .events = POLLIN};
    assert_int_equal(poll(&pfd, 1, 10000), 1);
    const int early = registry_process_reap(&found, &exit_info);
    if (early == 0 && !exit_info.is_status_known) { /* Requires Linux 6.15. */
        (void)wait_for_exit(&process);
        skip();
    }
    assert_int_equal(early, -EAGAIN);
    (void)wait_for_exit(&process);
    assert_int_equal(registry_process_reap(&found, &exit_info), 0);
    assert_true(exit_info.is_status_known && exit_info.was_signaled);
    assert_int_equal(exit_info.status_or_signal, SIGTERM);
}

/* The process group is killed even if its leader has already exited. */
static void kills_group_after_leader_exit(void **state)
{
    int pipe_fds[2];
    char byte;

    (void)state;
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
    assert_int_equal(pipe(pipe_fds), 0);
    struct registry_process process =
        start_process(start_process_group, &pipe_fds[1], KEPT_FDS(pipe_fds[1]));
    assert_int_equal(read(pipe_fds[0], &byte, 1), 1);
    assert_int_equal(registry_process_signal(&process, SIGKILL), 0);
    struct pollfd pfd = {.fd = process.pidfd, .events = POLLIN};
    assert_int_equal(poll(&pfd, 1, 10000), 1);
    registry_process_signal_group(&process, SIGKILL);
    (void)wait_for_exit(&process);
    /* The grandchild, which was reparented to this process. */
    assert_true(waitpid(-1, NULL, 0) > 0);
    close(pipe_fds[0]);
    close(pipe_fds[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_exit_status),
        cmocka_unit_test(reports_fatal_signal),
        cmocka_unit_test(finds_process_by_pid_and_start_time),
        cmocka_unit_test(reports_exit_of_adopted_process),
        cmocka_unit_test(kills_group_after_leader_exit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
