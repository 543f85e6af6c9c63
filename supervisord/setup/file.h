/* SPDX-License-Identifier: GPL-2.0-or-later */
/* file - replaces a configuration file atomically and keeps a backup of the previous one. */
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
 * Writes the file. `ret_backup_path` receives the path of the backup, or "" if there was no
 * previous file. Returns 0, or a negative errno with the file unchanged.
 */
int setup_file_write(const struct setup_file *file, char ret_backup_path[PATH_MAX],
                     struct err *err);

#endif
