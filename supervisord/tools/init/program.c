/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/program.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "supervisord/tools/init/spawn.h"

/*
 * Protects the program from the OOM killer. Failure is harmless; a container may forbid the change.
 */
static void set_oom_score(const struct init_program *program)
{
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/oom_score_adj", (int)program->pid);
    CLEANUP(cleanup_close)
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || dprintf(fd, "%d", program->oom_score_adjust) < 0)
        log_debug("cannot set the OOM score of a program", "program=%s", program->name);
}

static void handle_restart_timer(struct loop_timer *timer, struct monotime now)
{
    init_program_start(timer->owner, now);
}

static void schedule_restart(struct init_program *program, struct monotime now)
{
    const int64_t restart_delay_ns =
        init_restart_next_delay_ns(&program->restart_backoff, program->started_at, now);

    loop_timer_init(&program->restart_timer, program->name, handle_restart_timer, program);
    if (restart_delay_ns > 0)
        log_info("delaying the restart of a program", "program=%s wait_ms=%lld", program->name,
                 (long long)(restart_delay_ns / NS_PER_MS));
    if (loop_timer_set(program->loop, &program->restart_timer,
                       monotime_add(now, restart_delay_ns)) < 0)
        log_err("cannot restart a program: out of memory", "program=%s", program->name);
}

void init_program_start(struct init_program *program, struct monotime now)
{
    const struct init_spawn_params spawn_params = {program->path, program->argv, -1, false,
                                                   program->extra_env};
    const int r = init_spawn_child(&spawn_params, &program->pid);

    program->is_misconfigured = false;
    program->started_at = now;
    if (r < 0) {
        program->pid = 0;
        log_err("cannot start a program", "program=%s path=%s reason=\"%s\"", program->name,
                program->path, strerror(-r));
        schedule_restart(program, now);
        return;
    }
    program->start_count++;
    set_oom_score(program);
    log_info("a program was started", "program=%s pid=%d starts=%u", program->name,
             (int)program->pid, program->start_count);
}

void init_program_send_signal(const struct init_program *program, int signo)
{
    if (program->pid != 0)
        (void)kill(program->pid, signo);
}

static void log_exit(const struct init_program *program, int wait_status, bool is_stopping)
{
    const enum log_level level = is_stopping ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING;

    if (WIFSIGNALED(wait_status))
        log_write(level, "a program was killed", "program=%s pid=%d signal=%d", program->name,
                  (int)program->pid, WTERMSIG(wait_status));
    else
        log_write(level, "a program exited", "program=%s pid=%d status=%d", program->name,
                  (int)program->pid, WEXITSTATUS(wait_status));
}

void init_program_handle_exit(struct init_program *program, int wait_status, bool is_stopping,
                              struct monotime now)
{
    log_exit(program, wait_status, is_stopping);
    program->pid = 0;
    if (is_stopping)
        return;
    program->is_misconfigured =
        WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == INIT_PROGRAM_EXIT_MISCONFIGURED;
    if (program->is_misconfigured)
        log_err(
            "a program has an invalid configuration and stays down until the next reload" LOG_ID(
                "a program is misconfigured and not started again before a reload"),
            "program=%s", program->name);
    else
        schedule_restart(program, now);
}
