/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/program_runner - runs a short-lived program: a hook, the command of an exec probe, or
 * regha-gc.
 *
 * A runner runs one program at a time. Each exec probe has its own runner, and so do the hooks of
 * each virtual router or registry. The child switches to the user from the allowlist and has none
 * of regha's privileges. It gets no input and has a timeout. The start of its output is kept, and
 * the rest is read and discarded so that a full pipe does not block it. on_done() is called after
 * it exits.
 *
 * The child is killed when the launcher dies, because nothing else would enforce its timeout.
 * Processes that it leaves behind keep running, but their output is no longer read.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_PROGRAM_RUNNER_H
#define REGISTRY_LAUNCHER_SPAWN_PROGRAM_RUNNER_H

#include "base/loop.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_PROGRAM_OUTPUT_BYTES_MAX 2048

/* PATH for hooks and probe commands. */
#define REGISTRY_PROGRAM_PATH_ENV_VARIABLE                                                         \
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Exit status if the program cannot be executed, as in a shell. The output contains the reason. */
#define REGISTRY_PROGRAM_EXIT_EXEC_FAILED 127

struct registry_program_result {
    bool is_status_known; /* False if the kernel did not provide the exit status. */
    bool timed_out;
    bool was_signaled;
    int status_or_signal; /* Exit status or signal number. */
    /*
     * The first part of the program's output; control characters other than newline become spaces.
     */
    const char *output;
    size_t dropped_output_bytes;
};

struct registry_program_runner {
    struct loop *loop;
    const char *name;
    void *owner;
    void (*on_done)(void *owner, const struct registry_program_result *exit_info,
                    struct monotime now);
    /* Optional. Gets each line of the output, and returns true if the line need not be kept. */
    bool (*take_line)(void *owner, const char *line);
    struct registry_process process;
    struct loop_io output_io;
    struct loop_io exit_io;
    struct loop_timer timeout_timer;
    bool timed_out;
    size_t output_bytes, dropped_output_bytes;
    char output[REGISTRY_PROGRAM_OUTPUT_BYTES_MAX + 1];
};

/* `argv` and `environment` are NULL-terminated and need to be valid only during the call. */
struct registry_program_runner_job {
    const char *user;
    const char *const *argv;
    const char *const *environment;
    int64_t timeout_ns;
    /*
     * Optional replacement for the exec step, called after switching user. Returns only on failure.
     */
    void (*custom_exec)(const void *argument);
    const void *argument;
    int custom_exec_fd; /* Optional. A descriptor of the launcher that custom_exec() needs. */
};

void registry_program_runner_init(struct registry_program_runner *runner, struct loop *loop,
                                  const char *name, void *owner);

bool registry_program_runner_is_busy(const struct registry_program_runner *runner);

/*
 * Starts the program of `job`; no other program may be running. Returns 0 or a negative errno; on
 * error, on_done() is not called.
 */
int registry_program_runner_start(struct registry_program_runner *runner,
                                  const struct registry_program_runner_job *job,
                                  struct monotime now, struct err *err);

/* Kills the running program and its process group early. on_done() is called after the exit. */
void registry_program_runner_kill(struct registry_program_runner *runner);

/* Kills the running program without calling on_done(). */
void registry_program_runner_fini(struct registry_program_runner *runner);

#endif
