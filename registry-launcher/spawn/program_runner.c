/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/program_runner.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "registry-launcher/spawn/child.h"

struct child_args {
    const struct registry_program_runner_job *job;
    int output_fd;
};

static int redirect_stdio(int output_fd, struct err *err)
{
    CLEANUP(cleanup_close)
    int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

    if (null_fd < 0 || dup2(null_fd, STDIN_FILENO) < 0 || dup2(output_fd, STDOUT_FILENO) < 0 ||
        dup2(output_fd, STDERR_FILENO) < 0)
        return err_set_from_errno(err, "cannot redirect the program's input and output");
    return 0;
}

/* Runs in the child. */
static int child_main(void *argument)
{
    const struct child_args *child_args = argument;
    const struct registry_program_runner_job *job = child_args->job;
    struct err err;

    if (redirect_stdio(child_args->output_fd, &err) < 0)
        return REGISTRY_PROGRAM_EXIT_EXEC_FAILED;
    if (registry_child_reset_inherited_state(&err) < 0 ||
        registry_child_switch_user(job->user, &err) < 0) {
        dprintf(STDERR_FILENO, "%s\n", err.text);
        return REGISTRY_PROGRAM_EXIT_EXEC_FAILED;
    }
    /* Set this after switching user, which clears the parent-death signal. */
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
    if (job->custom_exec != NULL) {
        job->custom_exec(job->argument);
        return REGISTRY_PROGRAM_EXIT_EXEC_FAILED;
    }
    const int r = registry_child_execute(job->argv, job->environment);
    dprintf(STDERR_FILENO, "cannot execute %s: %s\n", job->argv[0], strerror(-r));
    return REGISTRY_PROGRAM_EXIT_EXEC_FAILED;
}

static bool offer_last_line(struct registry_program_runner *runner)
{
    const char *newline = memrchr(runner->output, '\n', runner->output_bytes);
    const char *line = newline ? newline + 1 : runner->output;

    runner->output[runner->output_bytes] = '\0';
    if (!runner->take_line || !runner->take_line(runner->owner, line))
        return false;
    runner->output_bytes = (size_t)(line - runner->output);
    return true;
}

static void append_output(struct registry_program_runner *runner, const char *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        const unsigned char byte = (unsigned char)bytes[i];

        if (byte == '\n' && offer_last_line(runner))
            continue;
        if (runner->output_bytes == REGISTRY_PROGRAM_OUTPUT_BYTES_MAX)
            runner->dropped_output_bytes++;
        else
            runner->output[runner->output_bytes++] =
                (byte < ' ' && byte != '\n') || byte == 0x7f ? ' ' : (char)byte;
    }
    runner->output[runner->output_bytes] = '\0';
}

/*
 * Reads one chunk per call, so that a program with endless output cannot stall the loop. Returns
 * false at EOF; the program may still be running.
 */
static bool read_output(struct registry_program_runner *runner)
{
    char bytes[64 * 1024]; /* The capacity of a pipe, so one read gets the final output. */
    const ssize_t length = read(runner->output_io.fd, bytes, sizeof(bytes));

    if (length > 0)
        append_output(runner, bytes, (size_t)length);
    return length > 0 || (length < 0 && (errno == EAGAIN || errno == EINTR));
}

static void handle_output(struct loop_io *io, unsigned events, struct monotime now)
{
    struct registry_program_runner *runner = io->owner;

    (void)events;
    (void)now;
    if (!read_output(runner))
        loop_io_close(runner->loop, &runner->output_io);
}

static void handle_program_exit(struct loop_io *io, unsigned events, struct monotime now)
{
    struct registry_program_runner *runner = io->owner;
    struct registry_process_exit_status exit_info = {.is_status_known = false};

    (void)events;
    loop_io_stop(runner->loop, io);
    if (registry_process_reap(&runner->process, &exit_info) < 0)
        registry_process_detach(&runner->process);
    io->fd = -1;
    if (runner->output_io.fd >= 0)
        (void)read_output(runner); /* Read the final output. */
    loop_io_close(runner->loop, &runner->output_io);
    loop_timer_cancel(runner->loop, &runner->timeout_timer);
    const struct registry_program_result result = {
        .is_status_known = exit_info.is_status_known,
        .timed_out = runner->timed_out,
        .was_signaled = exit_info.was_signaled,
        .status_or_signal = exit_info.status_or_signal,
        .output = runner->output,
        .dropped_output_bytes = runner->dropped_output_bytes,
    };
    runner->on_done(runner->owner, &result, now);
}

void registry_program_runner_kill(struct registry_program_runner *runner)
{
    if (!registry_program_runner_is_busy(runner))
        return;
    runner->timed_out = true;
    registry_process_signal_group(&runner->process, SIGKILL);
    (void)registry_process_signal(&runner->process, SIGKILL);
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    registry_program_runner_kill(timer->owner);
}

void registry_program_runner_init(struct registry_program_runner *runner, struct loop *loop,
                                  const char *name, void *owner)
{
    *runner = (struct registry_program_runner){
        .loop = loop,
        .name = name,
        .owner = owner,
        .process = REGISTRY_PROCESS_NONE,
        .output_io = {.name = name, .fd = -1, .handler = handle_output, .owner = runner},
        .exit_io = {.name = name, .fd = -1, .handler = handle_program_exit, .owner = runner},
    };
    loop_timer_init(&runner->timeout_timer, name, handle_timeout, runner);
}

bool registry_program_runner_is_busy(const struct registry_program_runner *runner)
{
    return runner->process.pid != 0;
}

static int watch_process(struct registry_program_runner *runner, int64_t timeout_ns,
                         struct monotime now)
{
    int r = loop_io_start(runner->loop, &runner->output_io, LOOP_READ);

    runner->exit_io.fd = runner->process.pidfd;
    if (r == 0)
        r = loop_io_start(runner->loop, &runner->exit_io, LOOP_READ);
    if (r == 0)
        r = loop_timer_set(runner->loop, &runner->timeout_timer, monotime_add(now, timeout_ns));
    return r;
}

int registry_program_runner_start(struct registry_program_runner *runner,
                                  const struct registry_program_runner_job *job,
                                  struct monotime now, struct err *err)
{
    int pipe_fds[2];

    if (pipe2(pipe_fds, O_CLOEXEC) < 0)
        return err_set_from_errno(err, "cannot create a pipe");
    CLEANUP(cleanup_close)
    int write_fd = pipe_fds[1];
    struct child_args child_args = {job, write_fd};

    runner->output_io.fd = pipe_fds[0];
    runner->timed_out = false;
    runner->output_bytes = runner->dropped_output_bytes = 0;
    runner->output[0] = '\0';
    int r = fcntl(pipe_fds[0], F_SETFL, O_NONBLOCK) < 0 ? -errno : 0;
    if (r == 0)
        r = registry_process_start(child_main, &child_args, KEPT_FDS(write_fd, job->custom_exec_fd),
                                   &runner->process, err);
    if (r == 0)
        r = watch_process(runner, job->timeout_ns, now);
    if (r == 0)
        return 0;
    registry_program_runner_fini(runner);
    return err_set(err, -r, "cannot run %s: %s", job->argv[0], strerror(-r));
}

void registry_program_runner_fini(struct registry_program_runner *runner)
{
    loop_timer_cancel(runner->loop, &runner->timeout_timer);
    loop_io_close(runner->loop, &runner->output_io);
    loop_io_stop(runner->loop, &runner->exit_io);
    runner->exit_io.fd = -1;
    /*
     * Kill the whole group, because the program's children would otherwise run without a timeout.
     */
    registry_process_signal_group(&runner->process, SIGKILL);
    registry_process_kill_child(&runner->process);
}
