/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup_file - puts a configuration in its place, whole, and keeps a copy of what was there. */
#ifndef SUPERVISORD_SETUP_FILE_H
#define SUPERVISORD_SETUP_FILE_H

#include <limits.h>
#include <sys/types.h>

#include "base/err.h"

struct setup_file {
    const char *path, *text;
    mode_t mode;
    uid_t owner;
    gid_t group;
};

/*
 * `ret_copy` is where the former file is now, "" if there was none. Returns 0, or a negative errno
 * with all as it was.
 */
int setup_file_write(const struct setup_file *file, char ret_backup[PATH_MAX], struct err *err);

#endif
