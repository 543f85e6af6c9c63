/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/directory_lock - orders the child processes that write a daemon's state, also across a restart.
 *
 * A writer is killed with its parent (os/child_job), but on a hung disk it stays in its system call,
 * which can still rename or remove a file much later. So each writer locks its directory, and the
 * next daemon's writers come after it. The daemon itself never waits for the lock. It tests the lock
 * before it reads a file, and if the lock is held, it saves again what it has read.
 *
 * The lock is on the directory itself, because creating a lock file would block on such a disk.
 */
#ifndef SUPERVISORD_BASE_OS_DIRECTORY_LOCK_H
#define SUPERVISORD_BASE_OS_DIRECTORY_LOCK_H

/* Waits for the lock. Returns the descriptor that holds it, or a negative errno. */
int directory_lock_wait(const char *path);

/* The same, but returns -EBUSY instead of waiting. */
int directory_lock_try(const char *path);

bool directory_lock_is_held(const char *path);

#endif
