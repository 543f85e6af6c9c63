/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * directory - checks and creates the directory in which the registry stores its images.
 *
 * The checks run as the registry's user, because an NFS server usually gives root no access.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_DIRECTORY_H
#define SUPERVISORD_SETUP_SYSTEM_DIRECTORY_H

#include <limits.h>

#include "base/err.h"

struct setup_directory {
    const char *path;
    const char *user;           /* The registry's user. */
    char real_path[PATH_MAX];   /* `path` without symbolic links. */
    char mount_point[PATH_MAX]; /* Of the file system that holds the directory. */
    bool has_registry_tree;     /* docker/registry/v2 exists in it. */
};

/* Refuses to keep images in regha's own directories. `path` need not exist. */
int setup_directory_check_not_reserved(const char *path, struct err *err);

/* Refuses /tmp, /run and the like. `real_path` is checked, and the error names `path`. */
int setup_directory_check_persistent(const char *path, const char *real_path, struct err *err);

/*
 * Completes `directory`, in which only `path` and `user` are set, and changes nothing. Fails unless
 * the user can write to the directory, or only the last part of the path is missing.
 */
int setup_directory_inspect(struct setup_directory *directory, struct err *err);

/* Creates the directory and docker/registry/v2, and writes and deletes a test file as the user. */
int setup_directory_create(const struct setup_directory *directory, struct err *err);

/* Whether two paths name one directory. An empty path names none. */
bool setup_directory_is_same(const char *a, const char *b);

/* Compares only the names. */
bool setup_directory_is_same_or_below(const char *path, const char *directory);

#endif
