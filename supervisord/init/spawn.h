/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn - starts a program as a child that inherits only stdin, stdout and stderr.
 */
#ifndef SUPERVISORD_INIT_SPAWN_H
#define SUPERVISORD_INIT_SPAWN_H

#include <stdbool.h>
#include <sys/types.h>

struct init_spawn {
    const char *path;
    char *const *argv;
    int stdout_fd;   /* -1 inherits ours. */
    bool is_quiet;   /* Redirect stderr to /dev/null. */
    char *extra_env; /* An extra environment variable, "NAME=value", or NULL. */
};

/*
 * The child gets its own process group, so that Ctrl-C reaches only regha-init, which controls the
 * stop order. It does not inherit our service manager's variables (NOTIFY_SOCKET, WATCHDOG_*,
 * LISTEN_*). Returns 0 or a negative errno.
 */
int init_spawn_start(const struct init_spawn *spawn, pid_t *ret_pid);

#endif
