/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * supervisor - manages all of a node's programs: startup, reload, reaping and stop order.
 *
 * After SIGTERM the node is drained. Then reghad stops, so that it does not react to the other programs stopping. regha-vrrp stops
 * next, and releases its virtual IP addresses while regha-net is still running. Then the remaining
 * programs stop, and finally any processes that they left behind.
 */
#ifndef SUPERVISORD_INIT_SUPERVISOR_H
#define SUPERVISORD_INIT_SUPERVISOR_H

#include <stddef.h>

#include "base/loop.h"
#include "base/os/systemd_notify.h"
#include "supervisord/tools/init/admin.h"
#include "supervisord/tools/init/launcher_policy.h"
#include "supervisord/tools/init/program.h"

#define INIT_PROGRAM_COUNT          5
#define INIT_LAUNCHER_PROGRAM_INDEX 2

struct init_supervisor_params {
    /* Directory that contains regha's executables; "" means the directory of regha-init itself. */
    char libexec_dir[PATH_MAX];
    char config_path[PATH_MAX]; /* Absolute path of regha.conf. */
    char *log_level;            /* NULL if not given. */
    /* Which programs to run, indexed in start order. */
    bool is_program_selected[INIT_PROGRAM_COUNT];
    /* Another regha-init, usually in another container, runs reghad and handles its files. */
    bool runs_only_launcher;
    const char *pidfile_path;
    int pidfile_fd; /* Returned by init_pidfile_lock_and_kill_leftovers(). */
};

struct init_supervisor {
    struct loop *loop;
    struct init_supervisor_params params;
    struct systemd_notifier systemd_notifier;
    struct init_program programs[INIT_PROGRAM_COUNT];
    struct init_launcher_policy_generator policy_generator;
    struct init_admin admin;
    char reghad_path[PATH_MAX];
    char reghactl_path[PATH_MAX]; /* "" if it is not installed. */
    pid_t drain_pid;              /* reghactl drain, while it delays the shutdown. */
    pid_t pids_in_pidfile[INIT_PROGRAM_COUNT];
    bool is_started;
    /* A reload was requested while the launcher's policy file was still being written. */
    bool is_reload_pending;
    bool is_stopping;
    bool has_sent_sigkill; /* SIGKILL was sent in the current stop phase. */
    int stop_phase;
    int exit_status; /* Exit status of regha-init. */
    struct loop_timer stop_timer;
};

/*
 * Returns the name of the program at this position in the start order (0 is "regha-net"), or NULL
 * past the last one.
 */
const char *init_supervisor_program_name(size_t program_index);

/*
 * Locates the programs, installs the signal handler and begins startup. Returns 0 or a negative
 * errno.
 */
int init_supervisor_start(struct init_supervisor *supervisor, struct loop *loop,
                          const struct init_supervisor_params *params, struct err *err);

#endif
