/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/runner - runs a short-lived program: a hook, the command of an exec probe, or regha-gc.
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
#ifndef REGISTRY_LAUNCHER_SPAWN_RUNNER_H
#define REGISTRY_LAUNCHER_SPAWN_RUNNER_H

#include "base/loop.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_RUNNER_OUTPUT_BYTES 2048

/* PATH for hooks and probe commands. */
#define REGISTRY_RUNNER_PATH_VARIABLE                                                              \
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Exit status if the program cannot be executed, as in a shell. The output contains the reason. */
#define REGISTRY_RUNNER_EXEC_FAILED 127

struct registry_runner_exit {
    bool is_status_known; /* False if the kernel did not provide the exit status. */
    bool timed_out;
    bool was_signaled;
    int code; /* Exit status or signal number. */
    /*
     * The first part of the program's output; control characters other than newline become spaces.
     */
    const char *output;
    size_t dropped_bytes;
};

struct registry_runner {
    struct loop *loop;
    const char *name;
    void *owner;
    void (*on_done)(void *owner, const struct registry_runner_exit *exit_info, struct monotime now);
    struct registry_process process;
    struct loop_io output_io;
    struct loop_io exit_io;
    struct loop_timer timeout_timer;
    bool timed_out;
    size_t used_bytes, dropped_bytes;
    char output[REGISTRY_RUNNER_OUTPUT_BYTES + 1];
};

/* `argv` and `environment` are NULL-terminated and need to be valid only during the call. */
struct registry_runner_job {
    const char *user;
    const char *const *argv;
    const char *const *environment;
    int64_t timeout_ns;
    /*
     * Optional replacement for the exec step, called after switching user. Returns only on failure.
     */
    void (*execute)(const void *argument);
    const void *argument;
};

void registry_runner_init(struct registry_runner *runner, struct loop *loop, const char *name,
                          void *owner);

bool registry_runner_is_busy(const struct registry_runner *runner);

/*
 * Starts the program of `job`; no other program may be running. Returns 0 or a negative errno; on
 * error, on_done() is not called.
 */
int registry_runner_start(struct registry_runner *runner, const struct registry_runner_job *job,
                          struct monotime now, struct err *err);

/* Kills the running program and its process group early. on_done() is called after the exit. */
void registry_runner_kill(struct registry_runner *runner);

/* Kills the running program without calling on_done(). */
void registry_runner_fini(struct registry_runner *runner);

#endif
