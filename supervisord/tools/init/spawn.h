/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn - starts a program as a child that inherits only stdin, stdout and stderr.
 */
#ifndef SUPERVISORD_INIT_SPAWN_H
#define SUPERVISORD_INIT_SPAWN_H

#include <sys/types.h>

struct init_spawn_params {
    const char *path;
    char *const *argv;
    /* Descriptor for the child's stdout; with -1 the child inherits regha-init's stdout. */
    int stdout_fd;
    bool discard_stderr; /* Redirect stderr to /dev/null. */
    char *extra_env;     /* An extra environment variable, "NAME=value", or NULL. */
};

/*
 * Starts the child in its own process group, so that Ctrl-C reaches only regha-init, which controls
 * the stop order. The child does not inherit the service manager's variables (NOTIFY_SOCKET,
 * WATCHDOG_*, LISTEN_*). Returns 0 or a negative errno.
 */
int init_spawn_child(const struct init_spawn_params *params, pid_t *ret_pid);

#endif
