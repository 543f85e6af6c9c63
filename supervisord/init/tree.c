/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/init/tree.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/process.h"
#include "supervisord/init/credential.h"
#include "supervisord/init/pidfile.h"

#define REGHAD_INDEX 3
/*
 * Number of phases in which the programs are stopped. An additional last phase stops orphaned
 * processes.
 */
#define STOP_PHASES    3
#define ORPHAN_STOP_NS (5 * NS_PER_S)

/*
 * The programs in start order. IPC servers start before their clients, although each tolerates the
 * other's absence. The launcher's long stop timeout lets a registry finish its requests.
 */
static const struct init_program program_defaults[INIT_TREE_PROGRAMS] = {
    {.name = "regha-net",
     .stop_phase = 2,
     .stop_timeout_ns = 5 * NS_PER_S,
     .oom_score_adjust = -900},
    {.name = "regha-vrrp",
     .stop_phase = 1,
     .stop_timeout_ns = 5 * NS_PER_S,
     .oom_score_adjust = -900},
    {.name = "regha-launcher",
     .stop_phase = 2,
     .stop_timeout_ns = 90 * NS_PER_S,
     .oom_score_adjust = -500},
    [REGHAD_INDEX] = {.name = "reghad",
                      .stop_phase = 0,
                      .stop_timeout_ns = 5 * NS_PER_S,
                      .oom_score_adjust = -500},
};

const char *init_tree_name(size_t program_index)
{
    return program_index < INIT_TREE_PROGRAMS ? program_defaults[program_index].name : NULL;
}

/*
 * Sends `signo` to all children of regha-init, including adopted orphans, and returns their count.
 * Signal 0 only counts them. See proc(5), /proc/PID/task/TID/children.
 */
static int signal_orphans(int signo)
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

static bool is_phase_done(const struct init_tree *tree)
{
    if (tree->stop_phase == STOP_PHASES)
        return signal_orphans(0) == 0;
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        if (tree->programs[i].stop_phase == tree->stop_phase && tree->programs[i].pid != 0)
            return false;
    return true;
}

static void signal_phase(struct init_tree *tree, int signo)
{
    if (tree->stop_phase == STOP_PHASES)
        (void)signal_orphans(signo);
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        if (tree->programs[i].stop_phase == tree->stop_phase)
            init_program_kill(&tree->programs[i], signo);
}

static int64_t phase_timeout_ns(const struct init_tree *tree)
{
    int64_t longest_ns = tree->stop_phase == STOP_PHASES ? ORPHAN_STOP_NS : 0;

    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++) {
        const struct init_program *program = &tree->programs[i];
        if (program->stop_phase == tree->stop_phase && program->pid != 0 &&
            program->stop_timeout_ns > longest_ns)
            longest_ns = program->stop_timeout_ns;
    }
    return longest_ns;
}

static void begin_stop_phase(struct init_tree *tree, struct monotime now)
{
    tree->has_sent_sigkill = false;
    signal_phase(tree, SIGTERM);
    (void)loop_timer_set(tree->loop, &tree->stop_timer, monotime_add(now, phase_timeout_ns(tree)));
}

static void advance_stop_phase(struct init_tree *tree, struct monotime now)
{
    if (!is_phase_done(tree))
        return;
    while (tree->stop_phase <= STOP_PHASES && is_phase_done(tree))
        tree->stop_phase++;
    if (tree->stop_phase <= STOP_PHASES) {
        begin_stop_phase(tree, now);
        return;
    }
    loop_timer_cancel(tree->loop, &tree->stop_timer);
    log_info("all programs have stopped" LOG_ID("everything is stopped"), "status=%d",
             tree->status);
    loop_stop(tree->loop, tree->status);
}

static void kill_phase(struct init_tree *tree)
{
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        if (tree->programs[i].stop_phase == tree->stop_phase && tree->programs[i].pid != 0)
            log_warning("a program does not stop in time and is killed", "program=%s pid=%d",
                        tree->programs[i].name, (int)tree->programs[i].pid);
    tree->has_sent_sigkill = true;
    signal_phase(tree, SIGKILL);
}

static void handle_stop_deadline(struct loop_timer *timer, struct monotime now)
{
    struct init_tree *tree = timer->owner;

    kill_phase(tree);
    /*
     * Repeat every second: when a process is killed, regha-init adopts its children and must kill
     * those too.
     */
    (void)loop_timer_set(tree->loop, timer, monotime_add(now, NS_PER_S));
    advance_stop_phase(tree, now);
}

static void begin_stop(struct init_tree *tree, int status, struct monotime now)
{
    tree->is_stopping = true;
    tree->status = status;
    tree->stop_phase = 0;
    systemd_notify_stopping(&tree->service);
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        loop_timer_cancel(tree->loop, &tree->programs[i].restart_timer);
    begin_stop_phase(tree, now);
    advance_stop_phase(tree, now);
}

/*
 * Copies the secrets for reghad, unless the container engine has already set
 * $CREDENTIALS_DIRECTORY.
 */
static void renew_credential(struct init_tree *tree)
{
    static char variable[] = "CREDENTIALS_DIRECTORY=" INIT_CREDENTIAL_DIR;
    struct err err;

    if (getenv("CREDENTIALS_DIRECTORY") != NULL)
        return;
    tree->programs[REGHAD_INDEX].extra_env = variable;
    if (init_credential_renew(&err) < 0)
        log_err("reghad did not get all secrets" LOG_ID("not all secrets are handed to reghad"),
                "reason=\"%s\"", err.text);
}

static void start_programs(struct init_tree *tree, struct monotime now)
{
    tree->is_started = true;
    renew_credential(tree);
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        if (tree->is_selected[i])
            init_program_start(&tree->programs[i], now);
    systemd_notify_ready(&tree->service);
}

/*
 * Sends SIGHUP to reghad, and starts the programs that exited because of an invalid configuration.
 */
static void apply_reload(struct init_tree *tree, struct monotime now)
{
    const bool was_misconfigured = tree->programs[REGHAD_INDEX].is_misconfigured;

    renew_credential(tree);
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        if (tree->programs[i].is_misconfigured)
            init_program_start(&tree->programs[i], now);
    if (!was_misconfigured)
        init_program_kill(&tree->programs[REGHAD_INDEX], SIGHUP);
}

static void handle_policy_done(void *owner, int status, struct monotime now)
{
    struct init_tree *tree = owner;

    if (tree->is_stopping)
        return;
    if (tree->must_reload) {
        tree->must_reload = false;
        init_policy_start(&tree->policy, tree->is_started, now);
        return;
    }
    /*
     * Reload even if generating the policy failed, because reghad rejects an invalid configuration
     * itself.
     */
    if (tree->is_started)
        apply_reload(tree, now);
    else if (status == 0)
        start_programs(tree, now);
    else
        begin_stop(tree, status, now);
}

static void reload(struct init_tree *tree, struct monotime now)
{
    if (init_policy_is_running(&tree->policy))
        tree->must_reload = true;
    else if (!tree->is_stopping)
        init_policy_start(&tree->policy, true, now);
}

static void handle_program_exit(struct init_tree *tree, struct init_program *program,
                                int wait_status, struct monotime now)
{
    const bool is_first_reghad =
        program == &tree->programs[REGHAD_INDEX] && program->start_count == 1;

    init_program_handle_exit(program, wait_status, tree->is_stopping, now);
    if (is_first_reghad && program->is_misconfigured)
        begin_stop(tree, INIT_PROGRAM_EXIT_MISCONFIGURED, now);
}

static void handle_child_exit(struct init_tree *tree, pid_t pid, int wait_status,
                              struct monotime now)
{
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        if (tree->programs[i].pid == pid) {
            handle_program_exit(tree, &tree->programs[i], wait_status, now);
            return;
        }
    if (!init_policy_handle_exit(&tree->policy, pid, wait_status, now))
        log_debug("an orphan ended", "pid=%d", (int)pid);
}

static void reap_children(struct init_tree *tree, struct monotime now)
{
    int wait_status;
    pid_t pid;

    while ((pid = waitpid(-1, &wait_status, WNOHANG)) > 0)
        handle_child_exit(tree, pid, wait_status, now);
    if (tree->is_stopping)
        advance_stop_phase(tree, now);
}

static void handle_pass_end(void *owner, struct monotime now)
{
    struct init_tree *tree = owner;
    pid_t pids[INIT_TREE_PROGRAMS];

    (void)now;
    for (size_t i = 0; i < INIT_TREE_PROGRAMS; i++)
        pids[i] = tree->programs[i].pid;
    if (memcmp(pids, tree->recorded_pids, sizeof(pids)) == 0)
        return;
    memcpy(tree->recorded_pids, pids, sizeof(pids));
    init_pidfile_write(tree->pidfile_fd, pids, INIT_TREE_PROGRAMS);
}

static void handle_signal(void *owner, int signo, struct monotime now)
{
    struct init_tree *tree = owner;

    if (signo == SIGCHLD)
        reap_children(tree, now);
    else if (signo == SIGHUP)
        reload(tree, now);
    else if (!tree->is_stopping)
        begin_stop(tree, 0, now);
    /* A second stop signal immediately kills the programs that are being stopped. */
    else if (!tree->has_sent_sigkill)
        kill_phase(tree);
}

static int set_up_program(struct init_tree *tree, size_t program_index,
                          const struct init_tree_params *params, struct err *err)
{
    struct init_program *program = &tree->programs[program_index];
    size_t count = 0;

    *program = program_defaults[program_index];
    program->loop = tree->loop;
    loop_timer_init(&program->restart_timer, program->name, NULL, program);
    if (!tree->is_selected[program_index])
        return 0;
    const int r = process_find_program(params->dir, program->name, program->path, err);
    if (r < 0)
        return r;
    program->argv[count++] = program->path;
    if (params->log_level != NULL) {
        static char option[] = "--log-level";
        program->argv[count++] = option;
        program->argv[count++] = params->log_level;
    }
    if (program_index == REGHAD_INDEX) {
        static char option[] = "-c";
        program->argv[count++] = option;
        program->argv[count++] = params->config;
    }
    return 0;
}

int init_tree_start(struct init_tree *tree, struct loop *loop,
                    const struct init_tree_params *params, struct err *err)
{
    static const int signals[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, 0};
    int r = 0;

    *tree = (struct init_tree){.loop = loop, .pidfile_fd = params->pidfile_fd};
    memcpy(tree->is_selected, params->is_selected, sizeof(tree->is_selected));
    loop_timer_init(&tree->stop_timer, "stop", handle_stop_deadline, tree);
    for (size_t i = 0; i < INIT_TREE_PROGRAMS && r == 0; i++)
        r = set_up_program(tree, i, params, err);
    if (r == 0)
        r = process_find_program(params->dir, program_defaults[REGHAD_INDEX].name,
                                 tree->reghad_path, err);
    if (r < 0)
        return r;
    r = loop_watch_signals(loop, signals, handle_signal, tree);
    if (r < 0)
        return err_set(err, -r, "cannot take signals: %s", strerror(-r));
    loop_set_iteration_end_callback(loop, handle_pass_end, tree);
    systemd_notify_init(&tree->service, loop);
    tree->policy = (struct init_policy){.loop = loop,
                                        .program = tree->reghad_path,
                                        .config = params->config,
                                        .path = INIT_POLICY_PATH,
                                        .owner = tree,
                                        .done = handle_policy_done};
    init_policy_start(&tree->policy, false, monotime_now());
    return 0;
}
