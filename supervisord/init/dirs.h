/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * folders - what etc/tmpfiles.d makes where systemd runs: runtime folders and their owners.
 */
#ifndef SUPERVISORD_INIT_DIRS_H
#define SUPERVISORD_INIT_DIRS_H

#include <sys/types.h>

#include "base/err.h"

/* Make or correct them; what is in them stays. Returns 0 or a negative errno. */
int init_dirs_create(struct err *err);

/*
 * The folder `path` with this owner (NULL: root) and mode. Returns a descriptor or a negative
 * errno.
 */
int init_dirs_open(const char *path, const char *user, mode_t mode, struct err *err);

#endif
