/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/kept_fds - the descriptors that a child process keeps besides stdin, stdout and stderr.
 *
 * A child can outlive its parent, for example on a hung disk. With the parent's sockets and locks
 * it would make the parent appear alive, and keep the next instance from starting. O_CLOEXEC is not
 * enough: many children execute no program, and libraries open descriptors without it.
 */
#ifndef SUPERVISORD_BASE_OS_KEPT_FDS_H
#define SUPERVISORD_BASE_OS_KEPT_FDS_H

#include <stddef.h>

#define KEPT_FDS_MAX 4

/* The order does not matter, and negative numbers are ignored. */
struct kept_fds {
    size_t count;
    int fds[KEPT_FDS_MAX];
};

#define KEPT_FDS(...) ((struct kept_fds){sizeof((int[]){__VA_ARGS__}) / sizeof(int), {__VA_ARGS__}})
#define KEPT_FDS_NONE ((struct kept_fds){.count = 0})

/* Closes every descriptor above stderr that is not in `kept`. */
void kept_fds_close_others(struct kept_fds kept);

#endif
