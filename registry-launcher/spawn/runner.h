/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * runner - runs a short program of the operator's: a hook, or the command of an exec probe.
 *
 * The collector of garbage runs in the same way.
 *
 * hooks and exec_probes own one runner for each virtual router, registry or probe, so that its
 * programs run one at a time. The child becomes the user that root's policy names, so that it has
 * none of regha's rights. It has no input and a deadline; the first bytes of its output are kept,
 * and the rest is read and dropped, so that a full pipe does not stop it. done() is called when it
 * has ended.
 *
 * It dies with the launcher, for nothing would end it at its deadline. Processes that it leaves
 * behind run on, but their output is not read any more.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_RUNNER_H
#define REGISTRY_LAUNCHER_SPAWN_RUNNER_H

#include "base/loop.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_RUNNER_OUTPUT_BYTES 2048

/* In the environment of each of these programs. */
#define REGISTRY_RUNNER_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Exit status where the program cannot be executed, as of a shell; the output has the reason. */
#define REGISTRY_RUNNER_EXEC_FAILED 127

struct registry_runner_exit {
    bool known; /* else the kernel did not say how it ended */
    bool timed_out;
    bool signalled;
    int code;           /* exit status, or signal */
    const char *output; /* its first bytes, without control bytes but line ends */
    size_t dropped_bytes;
};

struct registry_runner {
    struct loop *loop;
    const char *name;
    void *owner;
    void (*done)(void *owner, const struct registry_runner_exit *exit_info, struct monotime now);
    struct registry_process process;
    struct loop_io output_io;
    struct loop_io exit_io;
    struct loop_timer deadline;
    bool timed_out;
    size_t used_bytes, dropped_bytes;
    char output[REGISTRY_RUNNER_OUTPUT_BYTES + 1];
};

/* Both lists end with NULL; they live during the call. */
struct registry_runner_job {
    const char *user;
    const char *const *argv;
    const char *const *environment;
    int64_t timeout_ns;
    /* Or NULL: called as the user, to execute the program itself; comes back only with a failure. */
    void (*execute)(const void *argument);
    const void *argument;
};

void registry_runner_init(struct registry_runner *runner, struct loop *loop, const char *name,
                          void *owner);

bool registry_runner_is_busy(const struct registry_runner *runner);

/* Not while it is busy. Returns 0 or a negative errno; done() is not called then. */
int registry_runner_start(struct registry_runner *runner, const struct registry_runner_job *job,
                          struct monotime now, struct err *err);

/* End what runs, with all of its group, before its deadline; done() says so when it has ended. */
void registry_runner_kill(struct registry_runner *runner);

/* Kill what runs, and forget it; done() is not called. */
void registry_runner_fini(struct registry_runner *runner);

#endif
