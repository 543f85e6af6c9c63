/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dirs - creates the runtime directories with their owners, as etc/tmpfiles.d does under systemd.
 */
#ifndef SUPERVISORD_INIT_DIRS_H
#define SUPERVISORD_INIT_DIRS_H

#include <sys/types.h>

#include "base/err.h"

/*
 * Creates the directories or corrects their owner and mode, keeping their contents. Returns 0 or a
 * negative errno.
 */
int init_dirs_create(struct err *err);

/*
 * Creates and opens the directory `path` with this owner (NULL for root) and mode. Returns a
 * descriptor or a negative errno.
 */
int init_dirs_open(const char *path, const char *user, mode_t mode, struct err *err);

#endif
