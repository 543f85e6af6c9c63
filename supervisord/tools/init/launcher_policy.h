/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * launcher_policy - generates regha-launcher's policy file, which lists what the launcher may run.
 *
 * Runs `reghad --policy` as root without blocking, and replaces the file atomically with its
 * output.
 */
#ifndef SUPERVISORD_INIT_LAUNCHER_POLICY_H
#define SUPERVISORD_INIT_LAUNCHER_POLICY_H

#include <sys/types.h>

#include "base/loop.h"

#define INIT_LAUNCHER_POLICY_PATH      "/run/regha/policy"
#define INIT_LAUNCHER_POLICY_BYTES_MAX (64 * 1024)

struct init_launcher_policy_generator {
    struct loop *loop;
    const char *reghad_path; /* Path of reghad. */
    char *config_path;
    const char *path; /* Path of the file to write. */
    void *owner;
    /*
     * Called when reghad has finished. `status` is reghad's exit status, or 1 if reghad could not
     * be run or its output could not be saved.
     */
    void (*on_done)(void *owner, int status, struct monotime now);
    int spawn_errno; /* errno from starting reghad; 0 if it started. */
    pid_t pid;       /* 0 while not running. */
    int wait_status; /* Status from waitpid(2). */
    struct loop_io stdout_io;
    struct loop_timer timeout_timer;
    size_t used_bytes;
    char text[INIT_LAUNCHER_POLICY_BYTES_MAX];
};

/*
 * Starts `reghad --policy`; on_done() is called once, later. `discard_stderr` is set for reloads,
 * where the reghad daemon logs the same errors.
 */
void init_launcher_policy_generate(struct init_launcher_policy_generator *generator,
                                   bool discard_stderr, struct monotime now);

static inline bool
init_launcher_policy_is_generating(const struct init_launcher_policy_generator *generator)
{
    return generator->reghad_path != NULL &&
           (generator->pid != 0 || generator->stdout_io.watch != NULL);
}

/* Handles the exit of child `pid`. Returns true if the child was the `reghad --policy` process. */
bool init_launcher_policy_handle_child_exit(struct init_launcher_policy_generator *generator,
                                            pid_t pid, int wait_status, struct monotime now);

#endif
