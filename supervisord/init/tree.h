/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tree - manages all of a node's programs: startup, reload, reaping and stop order.
 *
 * reghad stops first, so that it does not react to the others stopping. regha-vrrp follows, and
 * gives up its addresses while regha-net is still running. Then the rest stop, and finally any
 * processes that they left behind.
 */
#ifndef SUPERVISORD_INIT_TREE_H
#define SUPERVISORD_INIT_TREE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/loop.h"
#include "base/os/service.h"
#include "supervisord/init/policy.h"
#include "supervisord/init/program.h"

#define INIT_TREE_PROGRAMS 4

struct init_tree_params {
    char *dir;    /* Directory of the programs. */
    char *config; /* An absolute path. */
    char *log_level;
    bool is_selected[INIT_TREE_PROGRAMS]; /* Indexed like init_tree_name(). */
    int pidfile_fd;                       /* Returned by init_pidfile_open(). */
};

struct init_tree {
    struct loop *loop;
    struct service service;
    struct init_program programs[INIT_TREE_PROGRAMS];
    bool is_selected[INIT_TREE_PROGRAMS];
    struct init_policy policy;
    char reghad_path[PATH_MAX];
    int pidfile_fd; /* See pidfile.h. */
    pid_t recorded_pids[INIT_TREE_PROGRAMS];
    bool is_started;
    bool must_reload; /* A reload was requested while the policy was still being written. */
    bool is_stopping;
    bool has_sent_sigkill; /* SIGKILL was sent in the current stop phase. */
    int stop_phase;
    int status; /* Exit status of regha-init. */
    struct loop_timer stop_timer;
};

/* Returns the name of a program in start order ("regha-net" first), or NULL past the last. */
const char *init_tree_name(size_t program_index);

/*
 * Locates the programs, installs the signal handler and begins startup. Returns 0 or a negative
 * errno.
 */
int init_tree_start(struct init_tree *tree, struct loop *loop,
                    const struct init_tree_params *params, struct err *err);

#endif
