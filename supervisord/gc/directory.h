/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * directory - the store driver for a directory, which the nodes may share over NFS.
 *
 * The lock is an fcntl(2) lock, which ends with its process. Symbolic links are listed as special
 * files and block gc, because the registry follows them, possibly to another registry's blobs.
 */
#ifndef SUPERVISORD_GC_DIRECTORY_H
#define SUPERVISORD_GC_DIRECTORY_H

#include "supervisord/gc/store.h"

/* Changes the working directory. `err` must outlive the store. */
int gc_directory_open(const char *root, struct gc_store **ret_store, struct err *err);

#endif
