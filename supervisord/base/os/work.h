/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * work - has a child do what may have to wait, for example for a disk: one at a time, and the loop goes on.
 *
 * Work that may be given up has a limit: at its end the child is killed. Work that must be done has none,
 * and the end of the program waits for it.
 */
#ifndef SUPERVISORD_BASE_OS_WORK_H
#define SUPERVISORD_BASE_OS_WORK_H

#include <stdbool.h>

#include "base/loop.h"

#define WORK_NO_LIMIT 0

struct work {
    struct loop *loop;    /* NULL: not initialised */
    struct loop_io child; /* a pidfd; fd -1: none is at work */
    struct loop_timer limit_timer;
    int64_t limit_ns;
    int (*run)(void *argument); /* in the child; becomes its exit status, 0 to 255 */
    void *argument;
    /* The exit status, or a negative errno: -EINTR, it was killed. Another one may begin then. */
    void (*done)(void *argument, int status, struct monotime now);
};

/* `run`, `done` and `argument` are the caller's to set; `name` stays the caller's. */
void work_init(struct work *work, struct loop *loop, const char *name);
void work_fini(struct work *work); /* also of one that is all zeroes */

/* Killed at its limit it may be at work for a while, if it hangs in the kernel. */
bool work_is_busy(const struct work *work);

/* Only while it is not busy. 0 or a negative errno, and `done` is not called then. */
int work_begin(struct work *work, struct monotime now);

#endif
