/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/os/system.h"

/* Definitions from linux/pidfd.h of Linux 6.15, which older headers lack. */
#define COMPAT_PIDFD_INFO_EXIT    (UINT64_C(1) << 3)
#define COMPAT_PIDFD_SIGNAL_GROUP (1U << 2) /* PIDFD_SIGNAL_PROCESS_GROUP, Linux 6.9 */

struct pidfd_exit_info {
    uint64_t mask;
    uint64_t cgroup_id;
    uint32_t unused_ids[11];
    int32_t exit_code; /* In the format of waitpid(2); set once the process has been reaped. */
};
#define COMPAT_PIDFD_GET_INFO _IOWR(0xFF, 11, struct pidfd_exit_info)
static_assert(sizeof(struct pidfd_exit_info) == 64,
              "the first published size of the kernel's struct");

/* Maximum wait for a killed process, which may be stuck in the kernel. */
#define KILL_TIMEOUT_MS 1000

/* Returns 0, which is never a valid start time, if the process is gone. */
static uint64_t read_start_time_ticks(pid_t pid)
{
    const int64_t ticks = process_read_start_time_ticks(pid);

    return ticks < 0 ? 0 : (uint64_t)ticks;
}

int registry_process_start(int (*child_main)(void *argument), void *argument, struct kept_fds kept,
                           struct registry_process *ret_process, struct err *err)
{
    const pid_t pid = process_fork(kept);

    if (pid < 0)
        return err_set_from_errno(err, "cannot start a process");
    if (pid == 0)
        _exit(child_main(argument));

    struct registry_process process = {
        .pid = pid, .is_child = true, .start_time_ticks = read_start_time_ticks(pid)};
    process.pidfd = process_open_exit_fd(pid);
    if (process.pidfd < 0) {
        const int r = err_set(err, -process.pidfd, "cannot monitor a child process: %s",
                              strerror(-process.pidfd));
        (void)kill(pid, SIGKILL);
        (void)waitpid(pid, NULL, 0); /* Returns quickly because the child was just killed. */
        return r;
    }
    *ret_process = process;
    return 0;
}

static bool has_exited(int pidfd)
{
    struct pollfd poll_fd = {.fd = pidfd, .events = POLLIN};

    return poll(&poll_fd, 1, 0) > 0;
}

int registry_process_open_by_pid(pid_t pid, struct registry_process *ret_process)
{
    struct registry_process process = {.pid = pid};

    if (pid <= 0)
        return -ESRCH;
    CLEANUP(cleanup_close)
    int pidfd = process_open_exit_fd(pid);
    if (pidfd < 0)
        return pidfd;
    /*
     * Read the start time before the liveness check. If the process is still alive afterward, its
     * PID was not reused and the start time is its own.
     */
    process.start_time_ticks = read_start_time_ticks(pid);
    if (process.start_time_ticks == 0 || has_exited(pidfd))
        return -ESRCH;
    process.pidfd = cleanup_take_fd(&pidfd);
    *ret_process = process;
    return 0;
}

int registry_process_open(pid_t pid, uint64_t start_time_ticks,
                          struct registry_process *ret_process)
{
    struct registry_process process;
    const int r = registry_process_open_by_pid(pid, &process);

    if (r < 0)
        return r;
    if (process.start_time_ticks != start_time_ticks) {
        close(process.pidfd);
        return -ESRCH;
    }
    *ret_process = process;
    return 0;
}

int registry_process_signal(const struct registry_process *process, int signal)
{
    if (process->pid <= 0)
        return -ESRCH;
    return process_send_signal(process->pidfd, process->pid, (int64_t)process->start_time_ticks,
                               signal);
}

void registry_process_signal_group(const struct registry_process *process, int signal)
{
    if (process->pid <= 0)
        return;
    /*
     * Signal the process group through the pidfd. Unlike kill(), this cannot reach an unrelated
     * group after the PID has been reused.
     */
    if (pidfd_send_signal(process->pidfd, signal, NULL, COMPAT_PIDFD_SIGNAL_GROUP) == 0 ||
        errno == ESRCH)
        return;
    /*
     * Fallback for older kernels or without a pidfd. An unreaped child keeps its PID, so the group
     * ID is still valid.
     */
    if (process->is_child || !has_exited(process->pidfd))
        (void)kill(-process->pid, signal);
}

static void decode_wait_status(struct registry_process_exit_status *exit_status, int status)
{
    exit_status->is_status_known = true;
    exit_status->was_signaled = WIFSIGNALED(status);
    exit_status->status_or_signal =
        exit_status->was_signaled ? WTERMSIG(status) : WEXITSTATUS(status);
}

static int reap_child(const struct registry_process *process,
                      struct registry_process_exit_status *exit_status)
{
    siginfo_t info = {.si_pid = 0};

    /* The PID of a child cannot be reused before it is reaped. */
    if (waitid(P_PID, (id_t)process->pid, &info, WEXITED | WNOHANG) < 0)
        return errno == ECHILD ? 0 : -errno;
    if (info.si_pid == 0)
        return -EAGAIN;
    exit_status->is_status_known = true;
    exit_status->was_signaled = info.si_code != CLD_EXITED;
    exit_status->status_or_signal = info.si_status;
    return 0;
}

static int query_pidfd_exit_status(const struct registry_process *process,
                                   struct registry_process_exit_status *exit_status)
{
    struct pidfd_exit_info info = {.mask = COMPAT_PIDFD_INFO_EXIT};

    if (!has_exited(process->pidfd))
        return -EAGAIN;
    /* ENOTTY or EINVAL: the kernel is too old to provide the status. */
    if (ioctl(process->pidfd, COMPAT_PIDFD_GET_INFO, &info) < 0)
        return errno == ESRCH ? -EAGAIN : 0;
    if ((info.mask & COMPAT_PIDFD_INFO_EXIT) == 0)
        return -EAGAIN;
    decode_wait_status(exit_status, info.exit_code);
    return 0;
}

int registry_process_reap(struct registry_process *process,
                          struct registry_process_exit_status *ret_exit)
{
    struct registry_process_exit_status exit_status = {.is_status_known = false};
    const int r = process->is_child ? reap_child(process, &exit_status)
                                    : query_pidfd_exit_status(process, &exit_status);

    if (r < 0)
        return r;
    registry_process_detach(process);
    *ret_exit = exit_status;
    return 0;
}

void registry_process_kill_child(struct registry_process *process)
{
    struct pollfd poll_fd = {.fd = process->pidfd, .events = POLLIN};

    if (process->pid > 0 && process->is_child) {
        (void)registry_process_signal(process, SIGKILL);
        if (poll(&poll_fd, 1, KILL_TIMEOUT_MS) > 0)
            (void)waitid(P_PID, (id_t)process->pid, NULL, WEXITED | WNOHANG);
    }
    registry_process_detach(process);
}

void registry_process_detach(struct registry_process *process)
{
    cleanup_close(&process->pidfd);
    *process = REGISTRY_PROCESS_NONE;
}
