/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin - runs regha-admin as the path and timer units do under systemd: the root writer, the
 * inspection of the store, its monitor and the backup when reghad requests them, and the certificate
 * renewal periodically.
 */
#ifndef SUPERVISORD_INIT_ADMIN_H
#define SUPERVISORD_INIT_ADMIN_H

#include <limits.h>
#include <sys/types.h>

#include "base/loop.h"

struct init_admin {
    struct loop *loop;
    char path[PATH_MAX]; /* Of regha-admin; "" if it is not installed. */
    struct loop_io trigger_watch, audit_fifo;
    struct loop_timer writer_timer, renewal_timer, store_timer, monitor_timer, backup_timer;
    pid_t writer_pid, renewal_pid, store_pid, monitor_pid, backup_pid;
    bool is_writer_requested; /* The trigger was written while the writer was running. */
    bool is_stopped;
};

/*
 * Completes an interrupted installation of files, and an interrupted gc of early 0.2.0. Blocks, so call
 * it before the programs start. Returns false if they must not start.
 */
bool init_admin_prepare(struct init_admin *admin, struct loop *loop, const char *libexec_dir);

void init_admin_start(struct init_admin *admin, struct monotime now);
void init_admin_stop(struct init_admin *admin);

/* Returns false if `pid` is not a child of this module. */
bool init_admin_handle_child_exit(struct init_admin *admin, pid_t pid, int wait_status,
                                  struct monotime now);

#endif
