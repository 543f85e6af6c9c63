/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/launcher_policy.h"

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
#include "base/log.h"
#include "base/os/file_save.h"
#include "supervisord/tools/init/spawn.h"

#define POLICY_GENERATION_TIMEOUT_NS (10 * NS_PER_S)

/* The file is on a tmpfs, so neither the write nor the rename blocks on a disk. */
static int replace_policy_file(const struct init_launcher_policy_generator *generator,
                               struct err *err)
{
    char temp_path[PATH_MAX];
    const struct file_replace_params target = {.path = generator->path,
                                               .temporary_path = temp_path,
                                               .mode = 0644,
                                               .flags = FILE_REPLACE_IGNORE_UMASK};

    /*
     * Several systemd units or containers may write the policy at the same time. The PID alone is
     * not unique, because it is 1 in each container.
     */
    snprintf(temp_path, sizeof(temp_path), "%s.%d.%lld", generator->path, (int)getpid(),
             (long long)monotime_now().ns);
    return file_save_bytes(&target, generator->text, generator->used_bytes, err);
}

static int save_policy_if_successful(const struct init_launcher_policy_generator *generator,
                                     struct err *err)
{
    if (generator->spawn_errno != 0) {
        err_set(err, generator->spawn_errno, "cannot run %s --policy: %s", generator->reghad_path,
                strerror(generator->spawn_errno));
        return 1;
    }
    if (WIFSIGNALED(generator->wait_status)) {
        err_set(err, EIO, "reghad --policy was killed by signal %d",
                WTERMSIG(generator->wait_status));
        return 1;
    }
    if (WEXITSTATUS(generator->wait_status) != 0) {
        err_set(err, EINVAL, "reghad refused the configuration %s", generator->config_path);
        return WEXITSTATUS(generator->wait_status);
    }
    if (generator->used_bytes == INIT_LAUNCHER_POLICY_BYTES_MAX) {
        err_set(err, EFBIG, "the local policy is longer than %d bytes",
                INIT_LAUNCHER_POLICY_BYTES_MAX);
        return 1;
    }
    return replace_policy_file(generator, err) < 0 ? 1 : 0;
}

/*
 * Saves the policy file and calls on_done(), once reghad has exited and its output pipe is closed.
 */
static void finish_generation_if_done(struct init_launcher_policy_generator *generator,
                                      struct monotime now)
{
    struct err err;

    if (init_launcher_policy_is_generating(generator))
        return;
    loop_timer_cancel(generator->loop, &generator->timeout_timer);
    const int status = save_policy_if_successful(generator, &err);
    if (status != 0)
        log_err("cannot write the local policy for regha-launcher", "reason=\"%s\" status=%d",
                err.text, status);
    generator->on_done(generator->owner, status, now);
}

static void handle_generator_output(struct loop_io *io, unsigned events, struct monotime now)
{
    struct init_launcher_policy_generator *generator = io->owner;

    (void)events;
    const ssize_t read_bytes = read(io->fd, generator->text + generator->used_bytes,
                                    INIT_LAUNCHER_POLICY_BYTES_MAX - generator->used_bytes);
    if (read_bytes < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (read_bytes > 0)
        generator->used_bytes += (size_t)read_bytes;
    if (read_bytes > 0 && generator->used_bytes < INIT_LAUNCHER_POLICY_BYTES_MAX)
        return;
    loop_io_close(generator->loop, &generator->stdout_io);
    finish_generation_if_done(generator, now);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct init_launcher_policy_generator *generator = timer->owner;

    if (generator->spawn_errno == 0)
        log_warning("reghad --policy timed out and is being killed", "pid=%d", (int)generator->pid);
    if (generator->pid != 0)
        (void)kill(generator->pid, SIGKILL);
    if (generator->stdout_io.watch != NULL)
        loop_io_close(generator->loop, &generator->stdout_io);
    finish_generation_if_done(generator, now);
}

static int spawn_policy_generator(struct init_launcher_policy_generator *generator,
                                  bool discard_stderr)
{
    char name[] = "reghad";
    char option[] = "--policy";
    char config_option[] = "-c";
    char *const argv[] = {name, option, config_option, generator->config_path, NULL};
    int pipe_fds[2];

    if (pipe2(pipe_fds, O_CLOEXEC) < 0)
        return -errno;
    const struct init_spawn_params spawn_params = {generator->reghad_path, argv, pipe_fds[1],
                                                   discard_stderr, NULL};
    int r = init_spawn_child(&spawn_params, &generator->pid);
    close(pipe_fds[1]);
    generator->stdout_io.fd = pipe_fds[0];
    if (r == 0)
        r = fcntl(pipe_fds[0], F_SETFL, O_NONBLOCK) < 0 ? -errno : 0;
    if (r == 0)
        r = loop_io_start(generator->loop, &generator->stdout_io, LOOP_READ);
    if (r == 0)
        return 0;
    close(pipe_fds[0]);
    if (generator->pid != 0)
        (void)kill(generator->pid, SIGKILL); /* The SIGCHLD handler reaps the killed child later. */
    generator->pid = 0;
    return r;
}

void init_launcher_policy_generate(struct init_launcher_policy_generator *generator,
                                   bool discard_stderr, struct monotime now)
{
    generator->used_bytes = 0;
    generator->pid = 0;
    generator->stdout_io = (struct loop_io){
        .name = "policy", .fd = -1, .handler = handle_generator_output, .owner = generator};
    if (generator->timeout_timer.name !=
        NULL) /* The timer may still be armed to report an earlier failed start. */
        loop_timer_cancel(generator->loop, &generator->timeout_timer);
    loop_timer_init(&generator->timeout_timer, "policy", handle_timeout, generator);
    /*
     * If reghad cannot be started, the timer fires at once, so that on_done() is still called from
     * the event loop.
     */
    generator->spawn_errno = -spawn_policy_generator(generator, discard_stderr);
    (void)loop_timer_set(
        generator->loop, &generator->timeout_timer,
        generator->spawn_errno == 0 ? monotime_add(now, POLICY_GENERATION_TIMEOUT_NS) : now);
}

bool init_launcher_policy_handle_child_exit(struct init_launcher_policy_generator *generator,
                                            pid_t pid, int wait_status, struct monotime now)
{
    if (generator->pid == 0 || pid != generator->pid)
        return false;
    generator->pid = 0;
    generator->wait_status = wait_status;
    finish_generation_if_done(generator, now);
    return true;
}
