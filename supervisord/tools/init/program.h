/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * program - one of the programs that regha-init keeps running.
 */
#ifndef SUPERVISORD_INIT_PROGRAM_H
#define SUPERVISORD_INIT_PROGRAM_H

#include <limits.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/loop.h"
#include "supervisord/tools/init/restart.h"

#define INIT_PROGRAM_ARGUMENTS_MAX 8

/* Exit status for an invalid configuration (EX_CONFIG); restarting would not help. */
#define INIT_PROGRAM_EXIT_MISCONFIGURED 78

struct init_program {
    const char *name;
    int stop_phase; /* Stop order, starting at 0; programs of the same phase stop together. */
    int64_t stop_timeout_ns; /* Time between SIGTERM and SIGKILL. */
    /*
     * Value for /proc/PID/oom_score_adj. regha-init sets it because lowering it needs root.
     * regha-launcher resets it for the registry process, which would otherwise inherit it.
     */
    int oom_score_adjust;
    struct loop *loop;
    char path[PATH_MAX];
    char *argv[INIT_PROGRAM_ARGUMENTS_MAX + 1];
    char *extra_env;      /* An extra environment variable, "NAME=value", or NULL. */
    pid_t pid;            /* 0 while not running. */
    uint32_t start_count; /* Number of successful starts. */
    /*
     * The program exited with INIT_PROGRAM_EXIT_MISCONFIGURED and is not restarted until the next
     * reload.
     */
    bool is_misconfigured;
    struct monotime started_at;
    struct init_restart_backoff restart_backoff;
    struct loop_timer restart_timer;
};

/* Starts the program. A failure is logged and retried like a crash. */
void init_program_start(struct init_program *program, struct monotime now);

/* Sends a signal, if the program is running. */
void init_program_send_signal(const struct init_program *program, int signo);

/*
 * Logs the program's exit and schedules its restart, unless it is misconfigured or `is_stopping` is
 * set. `wait_status` comes from waitpid(2).
 */
void init_program_handle_exit(struct init_program *program, int wait_status, bool is_stopping,
                              struct monotime now);

#endif
