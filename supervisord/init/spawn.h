/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn - start another program as a child that inherits only stdin, stdout and stderr.
 */
#ifndef SUPERVISORD_INIT_SPAWN_H
#define SUPERVISORD_INIT_SPAWN_H

#include <stdbool.h>
#include <sys/types.h>

struct init_spawn {
    const char *path;
    char *const *argv;
    int stdout_fd;   /* -1: ours */
    bool is_quiet;   /* stderr to nowhere */
    char *extra_env; /* one more for its environment, "NAME=value", or NULL */
};

/*
 * The child leads a process group of its own, so that Ctrl-C reaches only us and the order of
 * stopping stays ours. It does not get the variables of our service manager: NOTIFY_SOCKET,
 * WATCHDOG_*, LISTEN_*. Returns 0 or a negative errno.
 */
int init_spawn_start(const struct init_spawn *spawn, pid_t *ret_pid);

#endif
