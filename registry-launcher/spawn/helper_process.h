/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/helper_process - runs a job in a child process because the job needs the registry's user or
 * may block.
 *
 * The child switches to that user, does the job and replies with one message and at most one file
 * descriptor. At the deadline the child is killed and the caller's on_done() callback receives a
 * failure. A killed child may linger in uninterruptible sleep, and no new one is started until it
 * is gone.
 *
 * The deadline is meant for a child that hangs. It is extended, a limited number of times, for one
 * that is only short of CPU time or reads from a slow disk.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_HELPER_PROCESS_H
#define REGISTRY_LAUNCHER_SPAWN_HELPER_PROCESS_H

#include <stddef.h>

#include "base/loop.h"
#include "registry-launcher/spawn/process.h"

#define REGISTRY_HELPER_PROCESS_REPLY_BYTES 1024

/*
 * The reply of a helper process. The helper runs as another user, so validate `bytes` before use.
 */
struct registry_helper_process_reply {
    const char *error_message; /* NULL if the child replied, otherwise the reason why not. */
    const void *bytes;
    size_t length_bytes;
    /*
     * Received file descriptor, or -1. It is closed after the on_done() callback; to keep it, the
     * callback sets this to -1.
     */
    int fd;
};

struct registry_helper_process {
    struct loop *loop;
    const char *name;
    void *owner;
    void (*on_done)(void *owner, struct registry_helper_process_reply *reply, struct monotime now);
    /* Optional: called when the child is gone and another can start. */
    void (*on_child_reaped)(void *owner, struct monotime now);
    bool is_result_delivered; /* on_done() has been called for the current child. */
    struct registry_process process;
    struct loop_io reply_io;
    struct loop_io exit_io;
    struct loop_timer timeout_timer;
    int64_t timeout_ns;
    unsigned extension_count;
    int64_t cpu_time_ns; /* What the child had used at the last extension of its deadline. */
};

/*
 * A job for the helper process. run() sends its result with registry_helper_process_send_reply().
 */
struct registry_helper_process_job {
    const char *user;
    void (*run)(const void *argument, int socket);
    const void *argument;
    /* Optional: runs in the child before it switches user. */
    void (*before_user_switch)(const void *argument);
};

void registry_helper_process_init(struct registry_helper_process *helper, struct loop *loop,
                                  const char *name, void *owner);

/* Returns true if the previous child has not been reaped yet. */
bool registry_helper_process_is_busy(const struct registry_helper_process *helper);

/*
 * Starts `job` in a helper process. Returns 0 or a negative errno. On error, on_done() is not
 * called.
 */
int registry_helper_process_start(struct registry_helper_process *helper,
                                  const struct registry_helper_process_job *job, int64_t timeout_ns,
                                  struct monotime now, struct err *err);

/* Cancels the running job without calling on_done(). */
void registry_helper_process_cancel(struct registry_helper_process *helper);

/*
 * Cancels the job and releases its resources. A child that has not exited yet is left for init to
 * reap.
 */
void registry_helper_process_fini(struct registry_helper_process *helper);

/* Sends the reply from the child. `fd` is attached unless it is -1. */
void registry_helper_process_send_reply(int socket, const void *bytes, size_t length_bytes, int fd);

#endif
