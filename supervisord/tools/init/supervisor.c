/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/supervisor.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/process.h"
#include "supervisord/tools/init/credential.h"
#include "supervisord/tools/init/pidfile.h"
#include "supervisord/tools/init/spawn.h"

#define REGHAD_PROGRAM_INDEX 3
#define ISSUER_PROGRAM_INDEX 4
/*
 * Number of phases in which the programs are stopped. An additional last phase stops orphaned
 * processes.
 */
#define STOP_PHASE_COUNT       3
#define ORPHAN_STOP_TIMEOUT_NS (5 * NS_PER_S)

/*
 * The programs in start order. IPC servers start before their clients, although each tolerates the
 * other's absence. The launcher's stop timeout exceeds the longest drain_timeout, which it
 * enforces itself.
 */
static const struct init_program program_defaults[INIT_PROGRAM_COUNT] = {
    {.name = "regha-net",
     .stop_phase = 2,
     .stop_timeout_ns = 5 * NS_PER_S,
     .oom_score_adjust = -900},
    {.name = "regha-vrrp",
     .stop_phase = 1,
     .stop_timeout_ns = 5 * NS_PER_S,
     .oom_score_adjust = -900},
    [INIT_LAUNCHER_PROGRAM_INDEX] = {.name = "regha-launcher",
                                     .stop_phase = 2,
                                     .stop_timeout_ns = 25 * NS_PER_HOUR,
                                     .oom_score_adjust = -500},
    [REGHAD_PROGRAM_INDEX] = {.name = "reghad",
                              .stop_phase = 0,
                              .stop_timeout_ns = 5 * NS_PER_S,
                              .oom_score_adjust = -500},
    [ISSUER_PROGRAM_INDEX] = {.name = "regha-issuer",
                              .stop_phase = 2,
                              .stop_timeout_ns = 5 * NS_PER_S},
};

const char *init_supervisor_program_name(size_t program_index)
{
    return program_index < INIT_PROGRAM_COUNT ? program_defaults[program_index].name : NULL;
}

/*
 * Sends `signo` to all children of regha-init, including adopted orphans, and returns their count.
 * Signal 0 only counts them. See proc(5), /proc/PID/task/TID/children.
 */
static int signal_all_children(int signo)
{
    char path[64];
    int pid;
    int count = 0;

    snprintf(path, sizeof(path), "/proc/self/task/%d/children", (int)getpid());
    FILE *children = fopen(path, "re");
    if (children == NULL)
        return 0;
    for (; fscanf(children, "%d", &pid) == 1; count++)
        (void)kill((pid_t)pid, signo);
    fclose(children);
    return count;
}

static bool is_stop_phase_done(const struct init_supervisor *supervisor)
{
    if (supervisor->stop_phase == STOP_PHASE_COUNT)
        return signal_all_children(0) == 0;
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (supervisor->programs[i].stop_phase == supervisor->stop_phase &&
            supervisor->programs[i].pid != 0)
            return false;
    return true;
}

static void signal_stopping_programs(struct init_supervisor *supervisor, int signo)
{
    if (supervisor->stop_phase == STOP_PHASE_COUNT)
        (void)signal_all_children(signo);
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (supervisor->programs[i].stop_phase == supervisor->stop_phase)
            init_program_send_signal(&supervisor->programs[i], signo);
}

static int64_t get_stop_phase_timeout_ns(const struct init_supervisor *supervisor)
{
    int64_t longest_timeout_ns =
        supervisor->stop_phase == STOP_PHASE_COUNT ? ORPHAN_STOP_TIMEOUT_NS : 0;

    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++) {
        const struct init_program *program = &supervisor->programs[i];
        if (program->stop_phase == supervisor->stop_phase && program->pid != 0 &&
            program->stop_timeout_ns > longest_timeout_ns)
            longest_timeout_ns = program->stop_timeout_ns;
    }
    return longest_timeout_ns;
}

static void begin_stop_phase(struct init_supervisor *supervisor, struct monotime now)
{
    supervisor->has_sent_sigkill = false;
    signal_stopping_programs(supervisor, SIGTERM);
    (void)loop_timer_set(supervisor->loop, &supervisor->stop_timer,
                         monotime_add(now, get_stop_phase_timeout_ns(supervisor)));
}

static void advance_stop_phase(struct init_supervisor *supervisor, struct monotime now)
{
    if (!is_stop_phase_done(supervisor))
        return;
    while (supervisor->stop_phase <= STOP_PHASE_COUNT && is_stop_phase_done(supervisor))
        supervisor->stop_phase++;
    if (supervisor->stop_phase <= STOP_PHASE_COUNT) {
        begin_stop_phase(supervisor, now);
        return;
    }
    loop_timer_cancel(supervisor->loop, &supervisor->stop_timer);
    log_info("all programs have stopped", "status=%d", supervisor->exit_status);
    loop_stop(supervisor->loop, supervisor->exit_status);
}

static void kill_stopping_programs(struct init_supervisor *supervisor)
{
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (supervisor->programs[i].stop_phase == supervisor->stop_phase &&
            supervisor->programs[i].pid != 0)
            log_warning("a program did not stop in time and is being killed", "program=%s pid=%d",
                        supervisor->programs[i].name, (int)supervisor->programs[i].pid);
    supervisor->has_sent_sigkill = true;
    signal_stopping_programs(supervisor, SIGKILL);
}

static void handle_stop_deadline(struct loop_timer *timer, struct monotime now)
{
    struct init_supervisor *supervisor = timer->owner;

    kill_stopping_programs(supervisor);
    /*
     * Repeat every second: when a process is killed, regha-init adopts its children and must kill
     * those too.
     */
    (void)loop_timer_set(supervisor->loop, timer, monotime_add(now, NS_PER_S));
    advance_stop_phase(supervisor, now);
}

static void begin_shutdown(struct init_supervisor *supervisor, int status, struct monotime now)
{
    supervisor->is_stopping = true;
    supervisor->exit_status = status;
    supervisor->stop_phase = 0;
    if (!supervisor->params.runs_only_launcher)
        init_admin_stop(&supervisor->admin);
    systemd_notify_stopping(&supervisor->systemd_notifier);
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        loop_timer_cancel(supervisor->loop, &supervisor->programs[i].restart_timer);
    begin_stop_phase(supervisor, now);
    advance_stop_phase(supervisor, now);
}

/*
 * Runs the command of regha-drain.service, which moves the VIPs away and waits for the transfers.
 * Returns false if there is nothing to drain or the command cannot be run.
 */
static bool start_drain(struct init_supervisor *supervisor)
{
    static char timeout[] = "--timeout=5m", command[] = "drain", once[] = "--once";
    char *const argv[] = {supervisor->reghactl_path, timeout, command, once, NULL};
    const struct init_spawn_params params = {
        .path = argv[0], .argv = argv, .stdout_fd = STDERR_FILENO};

    if (supervisor->programs[REGHAD_PROGRAM_INDEX].pid == 0 || argv[0][0] == '\0' ||
        init_spawn_child(&params, &supervisor->drain_pid) < 0)
        return false;
    log_info("draining this node before stopping; a second signal ends the wait", "");
    systemd_notify_stopping(&supervisor->systemd_notifier);
    return true;
}

static void handle_stop_signal(struct init_supervisor *supervisor, int signo, struct monotime now)
{
    if (supervisor->is_stopping) {
        /* A further signal immediately kills the programs that are being stopped. */
        if (!supervisor->has_sent_sigkill)
            kill_stopping_programs(supervisor);
    } else if (supervisor->drain_pid != 0) {
        (void)kill(supervisor->drain_pid, SIGKILL);
    } else if (signo != SIGTERM || !start_drain(supervisor)) {
        begin_shutdown(supervisor, 0, now);
    }
}

/*
 * Copies the secrets for reghad, unless the container engine has already set
 * $CREDENTIALS_DIRECTORY.
 */
static void refresh_credentials(struct init_supervisor *supervisor)
{
    static char variable[] = "CREDENTIALS_DIRECTORY=" INIT_CREDENTIAL_DIR;
    struct err err;

    if (supervisor->params.runs_only_launcher || getenv("CREDENTIALS_DIRECTORY") != NULL)
        return;
    supervisor->programs[REGHAD_PROGRAM_INDEX].extra_env = variable;
    if (init_credential_copy_all(&err) < 0)
        log_err("reghad did not get all secrets", "reason=\"%s\"", err.text);
}

static void start_programs(struct init_supervisor *supervisor, struct monotime now)
{
    supervisor->is_started = true;
    refresh_credentials(supervisor);
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (supervisor->params.is_program_selected[i])
            init_program_start(&supervisor->programs[i], now);
    if (supervisor->params.is_program_selected[REGHAD_PROGRAM_INDEX])
        init_admin_start(&supervisor->admin, now);
    systemd_notify_ready(&supervisor->systemd_notifier);
}

/*
 * Sends SIGHUP to reghad, and starts the programs that exited because of an invalid configuration.
 */
static void apply_reload(struct init_supervisor *supervisor, struct monotime now)
{
    const bool was_misconfigured = supervisor->programs[REGHAD_PROGRAM_INDEX].is_misconfigured;

    refresh_credentials(supervisor);
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (supervisor->programs[i].is_misconfigured)
            init_program_start(&supervisor->programs[i], now);
    if (!was_misconfigured)
        init_program_send_signal(&supervisor->programs[REGHAD_PROGRAM_INDEX], SIGHUP);
}

static void handle_launcher_policy_done(void *owner, int status, struct monotime now)
{
    struct init_supervisor *supervisor = owner;

    if (supervisor->is_stopping)
        return;
    if (supervisor->is_reload_pending) {
        supervisor->is_reload_pending = false;
        init_launcher_policy_generate(&supervisor->policy_generator, supervisor->is_started, now);
        return;
    }
    /*
     * Reload even if generating the policy failed, because reghad rejects an invalid configuration
     * itself.
     */
    if (supervisor->is_started)
        apply_reload(supervisor, now);
    else if (status == 0)
        start_programs(supervisor, now);
    else
        begin_shutdown(supervisor, status, now);
}

static void begin_reload(struct init_supervisor *supervisor, struct monotime now)
{
    if (init_launcher_policy_is_generating(&supervisor->policy_generator))
        supervisor->is_reload_pending = true;
    else if (!supervisor->is_stopping)
        init_launcher_policy_generate(&supervisor->policy_generator, true, now);
}

static void handle_program_exit(struct init_supervisor *supervisor, struct init_program *program,
                                int wait_status, struct monotime now)
{
    const bool is_first_reghad_exit =
        program == &supervisor->programs[REGHAD_PROGRAM_INDEX] && program->start_count == 1;

    init_program_handle_exit(program, wait_status, supervisor->is_stopping, now);
    if (is_first_reghad_exit && program->is_misconfigured)
        begin_shutdown(supervisor, INIT_PROGRAM_EXIT_MISCONFIGURED, now);
}

static void handle_child_exit(struct init_supervisor *supervisor, pid_t pid, int wait_status,
                              struct monotime now)
{
    if (pid == supervisor->drain_pid) {
        supervisor->drain_pid = 0;
        if (!supervisor->is_stopping)
            begin_shutdown(supervisor, 0, now);
        return;
    }
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (supervisor->programs[i].pid == pid) {
            handle_program_exit(supervisor, &supervisor->programs[i], wait_status, now);
            return;
        }
    if (!init_admin_handle_child_exit(&supervisor->admin, pid, wait_status, now) &&
        !init_launcher_policy_handle_child_exit(&supervisor->policy_generator, pid, wait_status,
                                                now))
        log_debug("an orphaned process exited", "pid=%d", (int)pid);
}

static void reap_children(struct init_supervisor *supervisor, struct monotime now)
{
    int wait_status;
    pid_t pid;

    while ((pid = waitpid(-1, &wait_status, WNOHANG)) > 0)
        handle_child_exit(supervisor, pid, wait_status, now);
    if (supervisor->is_stopping)
        advance_stop_phase(supervisor, now);
}

static void update_pidfile(void *owner, struct monotime now)
{
    struct init_supervisor *supervisor = owner;
    pid_t pids[INIT_PROGRAM_COUNT];

    (void)now;
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        pids[i] = supervisor->programs[i].pid;
    if (memcmp(pids, supervisor->pids_in_pidfile, sizeof(pids)) == 0)
        return;
    memcpy(supervisor->pids_in_pidfile, pids, sizeof(pids));
    init_pidfile_write(supervisor->params.pidfile_fd, supervisor->params.pidfile_path, pids,
                       INIT_PROGRAM_COUNT);
}

static void handle_signal(void *owner, int signo, struct monotime now)
{
    struct init_supervisor *supervisor = owner;

    if (signo == SIGCHLD)
        reap_children(supervisor, now);
    else if (signo == SIGHUP)
        begin_reload(supervisor, now);
    else
        handle_stop_signal(supervisor, signo, now);
}

static int set_up_program(struct init_supervisor *supervisor, size_t program_index, struct err *err)
{
    struct init_supervisor_params *params = &supervisor->params;
    struct init_program *program = &supervisor->programs[program_index];
    size_t count = 0;

    *program = program_defaults[program_index];
    program->loop = supervisor->loop;
    loop_timer_init(&program->restart_timer, program->name, NULL, program);
    /* `--only reghad` includes the issuer, because existing containers do not name it. */
    if (program_index == ISSUER_PROGRAM_INDEX)
        params->is_program_selected[program_index] |=
            params->is_program_selected[REGHAD_PROGRAM_INDEX];
    if (!params->is_program_selected[program_index])
        return 0;
    const int r = process_find_program(params->libexec_dir, program->name, program->path, err);
    if (r < 0 && program_index == ISSUER_PROGRAM_INDEX) { /* Only roles need it. */
        params->is_program_selected[program_index] = false;
        return 0;
    }
    if (r < 0)
        return r;
    program->argv[count++] = program->path;
    if (params->log_level != NULL) {
        static char option[] = "--log-level";
        program->argv[count++] = option;
        program->argv[count++] = params->log_level;
    }
    if (program_index == REGHAD_PROGRAM_INDEX) {
        static char option[] = "-c";
        program->argv[count++] = option;
        program->argv[count++] = params->config_path;
    }
    return 0;
}

int init_supervisor_start(struct init_supervisor *supervisor, struct loop *loop,
                          const struct init_supervisor_params *params, struct err *err)
{
    static const int signals[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, 0};
    int r = 0;

    *supervisor = (struct init_supervisor){.loop = loop, .params = *params};
    loop_timer_init(&supervisor->stop_timer, "stop", handle_stop_deadline, supervisor);
    for (size_t i = 0; i < INIT_PROGRAM_COUNT && r == 0; i++)
        r = set_up_program(supervisor, i, err);
    if (r == 0)
        r = process_find_program(params->libexec_dir, program_defaults[REGHAD_PROGRAM_INDEX].name,
                                 supervisor->reghad_path, err);
    if (r < 0)
        return r;
    struct err ignored_err;
    (void)process_find_program(params->libexec_dir, "reghactl", supervisor->reghactl_path,
                               &ignored_err);
    if (!params->runs_only_launcher &&
        !init_admin_prepare(&supervisor->admin, loop, params->libexec_dir))
        return err_set(err, EAGAIN, "an interrupted gc is not finished; see regha-gc(8)");
    r = loop_watch_signals(loop, signals, handle_signal, supervisor);
    if (r < 0)
        return err_set(err, -r, "cannot set up signal handling: %s", strerror(-r));
    loop_set_iteration_end_callback(loop, update_pidfile, supervisor);
    systemd_notify_init(&supervisor->systemd_notifier, loop);
    supervisor->policy_generator =
        (struct init_launcher_policy_generator){.loop = loop,
                                                .reghad_path = supervisor->reghad_path,
                                                .config_path = supervisor->params.config_path,
                                                .path = INIT_LAUNCHER_POLICY_PATH,
                                                .owner = supervisor,
                                                .on_done = handle_launcher_policy_done};
    init_launcher_policy_generate(&supervisor->policy_generator, false, monotime_now());
    return 0;
}
