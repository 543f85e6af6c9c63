/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/init/policy.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/err.h"
#include "base/file.h"
#include "base/log.h"
#include "supervisord/init/spawn.h"

#define GENERATION_TIMEOUT_NS (10 * NS_PER_S)

/* The file is on a tmpfs, so neither the write nor the rename blocks on a disk. */
static int replace_policy_file(const struct init_policy_generator *policy, struct err *err)
{
    char temp_path[PATH_MAX];
    const struct file_replace_params target = {.path = policy->path,
                                               .temporary_path = temp_path,
                                               .mode = 0644,
                                               .flags = FILE_REPLACE_IGNORE_UMASK};

    /*
     * Include the PID in the name, because several systemd units may write the policy at the same
     * time.
     */
    snprintf(temp_path, sizeof(temp_path), "%s.%d", policy->path, (int)getpid());
    const int r = file_replace(AT_FDCWD, &target, policy->text, policy->used_bytes);
    return r < 0 ? err_set(err, -r, "cannot write %s: %s", policy->path, strerror(-r)) : 0;
}

static int save_policy_if_successful(const struct init_policy_generator *policy, struct err *err)
{
    if (policy->start_error != 0) {
        err_set(err, policy->start_error, "cannot run %s --policy: %s", policy->reghad_path,
                strerror(policy->start_error));
        return 1;
    }
    if (WIFSIGNALED(policy->wait_status)) {
        err_set(err, EIO, "reghad --policy was killed by signal %d", WTERMSIG(policy->wait_status));
        return 1;
    }
    if (WEXITSTATUS(policy->wait_status) != 0) {
        err_set(err, EINVAL, "reghad refused the configuration %s", policy->config_path);
        return WEXITSTATUS(policy->wait_status);
    }
    if (policy->used_bytes == INIT_POLICY_BYTES_MAX) {
        err_set(err, EFBIG, "the local policy is longer than %d bytes", INIT_POLICY_BYTES_MAX);
        return 1;
    }
    return replace_policy_file(policy, err) < 0 ? 1 : 0;
}

/*
 * Saves the policy file and calls on_done(), once reghad has exited and its output pipe is closed.
 */
static void finish_if_done(struct init_policy_generator *policy, struct monotime now)
{
    struct err err;

    if (init_policy_is_running(policy))
        return;
    loop_timer_cancel(policy->loop, &policy->timeout_timer);
    const int status = save_policy_if_successful(policy, &err);
    if (status != 0)
        log_err("the launcher's local policy was not written", "reason=\"%s\" status=%d", err.text,
                status);
    policy->on_done(policy->owner, status, now);
}

static void close_output(struct init_policy_generator *policy)
{
    loop_io_stop(policy->loop, &policy->output);
    close(policy->output.fd);
    policy->output.fd = -1;
}

static void handle_output(struct loop_io *io, unsigned events, struct monotime now)
{
    struct init_policy_generator *policy = io->owner;

    (void)events;
    const ssize_t read_bytes =
        read(io->fd, policy->text + policy->used_bytes, INIT_POLICY_BYTES_MAX - policy->used_bytes);
    if (read_bytes < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (read_bytes > 0)
        policy->used_bytes += (size_t)read_bytes;
    if (read_bytes > 0 && policy->used_bytes < INIT_POLICY_BYTES_MAX)
        return;
    close_output(policy);
    finish_if_done(policy, now);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct init_policy_generator *policy = timer->owner;

    if (policy->start_error == 0)
        log_warning("reghad --policy takes too long and is killed", "pid=%d", (int)policy->pid);
    if (policy->pid != 0)
        (void)kill(policy->pid, SIGKILL);
    if (policy->output.watch != NULL)
        close_output(policy);
    finish_if_done(policy, now);
}

static int run_reghad(struct init_policy_generator *policy, bool discard_stderr)
{
    char name[] = "reghad";
    char option[] = "--policy";
    char config_option[] = "-c";
    char *const argv[] = {name, option, config_option, policy->config_path, NULL};
    int pipe_fds[2];

    if (pipe2(pipe_fds, O_CLOEXEC) < 0)
        return -errno;
    const struct init_spawn_params spawn = {policy->reghad_path, argv, pipe_fds[1], discard_stderr,
                                            NULL};
    int r = init_spawn_start(&spawn, &policy->pid);
    close(pipe_fds[1]);
    policy->output.fd = pipe_fds[0];
    if (r == 0)
        r = fcntl(pipe_fds[0], F_SETFL, O_NONBLOCK) < 0 ? -errno : 0;
    if (r == 0)
        r = loop_io_start(policy->loop, &policy->output, LOOP_READ);
    if (r == 0)
        return 0;
    close(pipe_fds[0]);
    if (policy->pid != 0)
        (void)kill(policy->pid, SIGKILL); /* The SIGCHLD handler reaps the killed child later. */
    policy->pid = 0;
    return r;
}

void init_policy_start(struct init_policy_generator *policy, bool discard_stderr,
                       struct monotime now)
{
    policy->used_bytes = 0;
    policy->pid = 0;
    policy->output =
        (struct loop_io){.name = "policy", .fd = -1, .handler = handle_output, .owner = policy};
    if (policy->timeout_timer.name !=
        NULL) /* The timer may still be armed to report an earlier failed start. */
        loop_timer_cancel(policy->loop, &policy->timeout_timer);
    loop_timer_init(&policy->timeout_timer, "policy", handle_timeout, policy);
    /*
     * If reghad cannot be started, the timer fires at once, so that on_done() is still called from
     * the event loop.
     */
    policy->start_error = -run_reghad(policy, discard_stderr);
    (void)loop_timer_set(policy->loop, &policy->timeout_timer,
                         policy->start_error == 0 ? monotime_add(now, GENERATION_TIMEOUT_NS) : now);
}

bool init_policy_handle_exit(struct init_policy_generator *policy, pid_t pid, int wait_status,
                             struct monotime now)
{
    if (policy->pid == 0 || pid != policy->pid)
        return false;
    policy->pid = 0;
    policy->wait_status = wait_status;
    finish_if_done(policy, now);
    return true;
}
