/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/exec.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/memory.h"

/*
 * Retries for reading the exit status of an adopted process. The status is available once its
 * parent has reaped it, which normally happens at once.
 */
#define REAP_ATTEMPTS_MAX      20
#define REAP_RETRY_INTERVAL_NS (5 * NS_PER_MS)

struct child {
    const struct registry_backend_start_params *start_params;
    const char *cgroup;
    int socket;
};

/*
 * Runs in the child. The socket closes on exec, which shows the launcher that the registry binary
 * is running.
 */
static int child_main(void *argument)
{
    const struct child *child = argument;
    struct registry_program_exec_failure exec_failure = {.cause = REGISTRY_EXIT_CAUSE_NONE};
    char unpause_byte;

    if (recv(child->socket, &unpause_byte, sizeof(unpause_byte), 0) != sizeof(unpause_byte))
        return 1; /* The launcher died before it saved this PID. */
    /*
     * If joining the cgroup fails, leftover processes are killed through the process group instead.
     */
    (void)registry_cgroup_join(child->cgroup);
    registry_program_exec(child->start_params, false, &exec_failure);
    (void)send(child->socket, &exec_failure, sizeof(exec_failure), MSG_NOSIGNAL);
    return 1;
}

/*
 * Kills the processes that the registry left behind. Call this before reaping, while the PID cannot
 * be reused.
 */
static void kill_leftover_processes(struct registry_exec_backend *exec)
{
    registry_process_signal_group(&exec->process, SIGKILL);
    (void)registry_cgroup_kill(exec->cgroup);
}

static struct registry_backend_exit_info
classify_exit(const struct registry_exec_backend *exec,
              const struct registry_process_exit_status *exit_info)
{
    struct registry_backend_exit_info result = {REGISTRY_EXIT_CAUSE_UNKNOWN,
                                                exit_info->status_or_signal, "", false};

    if (!exit_info->is_status_known)
        return result;
    result.cause = exit_info->was_signaled ? REGISTRY_EXIT_SIGNALLED : REGISTRY_EXIT_ON_ITS_OWN;
    /*
     * If the launcher did not send the SIGKILL and the host's OOM kill count has risen, the OOM
     * killer sent it. The kernel increments the count before it sends the signal.
     */
    if (exit_info->was_signaled && exit_info->status_or_signal == SIGKILL && !exec->sigkill_sent &&
        memory_count_oom_kills("") != exec->oom_kills_baseline)
        result.cause = REGISTRY_EXIT_OOM;
    return result;
}

static void report_exit(struct registry_exec_backend *exec,
                        const struct registry_process_exit_status *exit_info, struct monotime now)
{
    const struct registry_program_exec_failure exec_failure = exec->exec_failure;
    const struct registry_backend_exit_info result =
        exec_failure.cause == REGISTRY_EXIT_CAUSE_NONE
            ? classify_exit(exec, exit_info)
            : (struct registry_backend_exit_info){exec_failure.cause, 0, exec_failure.detail, true};

    loop_io_stop(exec->loop, &exec->pidfd_io);
    loop_timer_cancel(exec->loop, &exec->reap_timer);
    loop_io_close(exec->loop, &exec->exec_result_io);
    registry_process_detach(&exec->process);
    registry_cgroup_remove(exec->cgroup);
    exec->callbacks->on_exited(exec->owner, &result, now);
}

static void reap_process(struct registry_exec_backend *exec, struct monotime now)
{
    struct registry_process_exit_status exit_info = {.is_status_known = false};
    /* Reaping closes the pidfd, so remove it from the loop first. */
    loop_io_stop(exec->loop, &exec->pidfd_io);
    const int r = registry_process_reap(&exec->process, &exit_info);

    if (r != -EAGAIN || ++exec->reap_attempts > REAP_ATTEMPTS_MAX)
        report_exit(exec, &exit_info, now);
    else if (loop_timer_set(exec->loop, &exec->reap_timer,
                            monotime_add(now, REAP_RETRY_INTERVAL_NS)) < 0)
        report_exit(exec, &exit_info, now);
}

static void handle_reap_timer(struct loop_timer *timer, struct monotime now)
{
    reap_process(timer->owner, now);
}

static void handle_exec_result(struct loop_io *io, unsigned callbacks, struct monotime now)
{
    struct registry_exec_backend *exec = io->owner;
    struct registry_program_exec_failure exec_failure;

    (void)callbacks;
    const ssize_t length = recv(io->fd, &exec_failure, sizeof(exec_failure), MSG_DONTWAIT);
    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    loop_io_close(exec->loop, &exec->exec_result_io);
    if (length == (ssize_t)sizeof(exec_failure) && exec_failure.cause < REGISTRY_EXIT_CAUSE_COUNT) {
        exec_failure.detail[sizeof(exec_failure.detail) - 1] = '\0';
        /* The failure is reported once the process has exited. */
        exec->exec_failure = exec_failure;
        return;
    }
    exec->callbacks->on_spawned(exec->owner, now);
}

static void handle_exit(struct loop_io *io, unsigned callbacks, struct monotime now)
{
    struct registry_exec_backend *exec = io->owner;

    (void)callbacks;
    if (exec->exec_result_io.fd >= 0)
        handle_exec_result(&exec->exec_result_io, LOOP_READ, now);
    kill_leftover_processes(exec);
    reap_process(exec, now);
}

void registry_exec_backend_init(struct registry_exec_backend *exec, struct loop *loop,
                                const struct registry_backend_callbacks *callbacks, void *owner)
{
    *exec = (struct registry_exec_backend){
        .loop = loop,
        .callbacks = callbacks,
        .owner = owner,
        .cgroup_suffix = "",
        .process = REGISTRY_PROCESS_NONE,
        .pidfd_io = {.name = "registry-end", .fd = -1, .handler = handle_exit, .owner = exec},
        .exec_result_io = {.name = "registry-start",
                           .fd = -1,
                           .handler = handle_exec_result,
                           .owner = exec},
    };
    loop_timer_init(&exec->reap_timer, "registry-reap", handle_reap_timer, exec);
}

static int watch_process(struct registry_exec_backend *exec)
{
    exec->sigkill_sent = false;
    exec->exec_failure.cause = REGISTRY_EXIT_CAUSE_NONE;
    exec->reap_attempts = 0;
    exec->oom_kills_baseline = exec->oom_kills_latest = memory_count_oom_kills("");
    exec->pidfd_io.fd = exec->process.pidfd;
    return loop_io_start(exec->loop, &exec->pidfd_io, LOOP_READ);
}

/*
 * Starts watching the paused child, lets the owner save its PID, and then lets the child continue.
 */
static int unpause_child(struct registry_exec_backend *exec, struct err *err)
{
    int r = watch_process(exec);

    if (r == 0)
        r = loop_io_start(exec->loop, &exec->exec_result_io, LOOP_READ);
    if (r < 0)
        return err_set(err, -r, "cannot monitor the registry process");
    exec->callbacks->on_forked(exec->owner, &exec->process);
    if (send(exec->exec_result_io.fd, "g", 1, MSG_NOSIGNAL | MSG_DONTWAIT) < 0)
        return err_set_from_errno(err, "cannot signal the registry process to start");
    return 0;
}

int registry_exec_backend_start(struct registry_exec_backend *exec,
                                const struct registry_cgroups *cgroups,
                                const struct registry_backend_start_params *start_params,
                                struct err *err)
{
    int sockets[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
        return err_set_from_errno(err, "cannot create a socket pair");
    CLEANUP(cleanup_close)
    int child_socket = sockets[1];
    struct child child = {start_params, exec->cgroup, child_socket};

    exec->exec_result_io.fd = sockets[0];
    registry_cgroup_create(cgroups, start_params->params->name, exec->cgroup_suffix, exec->cgroup);
    int r = registry_process_start(child_main, &child, KEPT_FDS(child_socket), &exec->process, err);
    if (r == 0)
        r = unpause_child(exec, err);
    if (r < 0) {
        registry_process_kill_child(&exec->process);
        registry_exec_backend_detach(exec);
    }
    return r;
}

int registry_exec_backend_adopt(struct registry_exec_backend *exec,
                                const struct registry_process *process, const char *cgroup)
{
    const size_t length = strlen(cgroup);

    if (length >= sizeof(exec->cgroup))
        return -ENAMETOOLONG;
    memcpy(exec->cgroup, cgroup, length + 1);
    exec->process = *process;
    const int r = watch_process(exec);
    if (r < 0)
        exec->process = REGISTRY_PROCESS_NONE;
    return r;
}

bool registry_exec_backend_terminate(struct registry_exec_backend *exec)
{
    if (exec->process.pid == 0)
        return false;
    /* If the process has already exited, its pidfd reports that. */
    (void)registry_process_signal(&exec->process, SIGTERM);
    return true;
}

bool registry_exec_backend_kill(struct registry_exec_backend *exec)
{
    if (exec->process.pid == 0)
        return false;
    exec->sigkill_sent = true;
    (void)registry_process_signal(&exec->process, SIGKILL);
    kill_leftover_processes(exec);
    return true;
}

void registry_exec_backend_sample_oom_kills(struct registry_exec_backend *exec)
{
    if (exec->process.pid == 0)
        return;
    exec->oom_kills_baseline = exec->oom_kills_latest;
    exec->oom_kills_latest = memory_count_oom_kills("");
}

void registry_exec_backend_detach(struct registry_exec_backend *exec)
{
    loop_io_stop(exec->loop, &exec->pidfd_io);
    loop_timer_cancel(exec->loop, &exec->reap_timer);
    loop_io_close(exec->loop, &exec->exec_result_io);
    registry_process_detach(&exec->process);
}
