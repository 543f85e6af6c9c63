/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pidfile - ensures that only one regha-init runs, and kills the programs that a previous
 * regha-init left behind.
 *
 * A locked file in /run/regha lists the running programs with their start times, so that a reused
 * PID can be recognized.
 */
#ifndef SUPERVISORD_INIT_PIDFILE_H
#define SUPERVISORD_INIT_PIDFILE_H

#include <stddef.h>
#include <sys/types.h>

#include "base/err.h"

#define INIT_PIDFILE_PATH "/run/regha/init.pids"
/* For a regha-init that runs only regha-launcher, beside one that runs the other programs. */
#define INIT_PIDFILE_LAUNCHER_PATH "/run/regha/init-launcher.pids"

/*
 * Locks the PID file, kills the programs left by a previous regha-init and waits for them to exit.
 * It uses SIGKILL, because on SIGTERM regha-vrrp would release its virtual IP addresses, whereas
 * after SIGKILL the restarted programs continue where the old ones stopped. Returns the descriptor
 * that holds the lock, or a negative errno.
 */
int init_pidfile_lock_and_kill_leftovers(const char *path, struct err *err);

/* Records the programs that are running; PIDs of 0 are skipped. */
void init_pidfile_write(int fd, const char *path, const pid_t *pids, size_t count);

#endif
