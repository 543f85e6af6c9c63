/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mount - looks up a mount of this process.
 *
 * The functions allocate no memory, and return 0 or a negative errno. Those that take a path block
 * while its file server does not respond.
 */
#ifndef BASE_OS_MOUNT_H
#define BASE_OS_MOUNT_H

#include "base/nfs.h"

struct mount {
    struct mountinfo_entry entry;
    char line[16384]; /* The rest of a longer line, such as an overlay's layers, is ignored. */
};

/* Finds the first mount with a file system type. */
int mount_find_by_type(const char *type, struct mount *ret_mount);

/* Finds the mount that holds an absolute path, which need not exist or be accessible. */
int mount_find_by_path(const char *path, struct mount *ret_mount);

/* Evaluates the mount that holds the images of a registry with this root directory. */
int mount_evaluate_storage(const char *root_directory, struct nfs_mount *ret_nfs);

#endif
