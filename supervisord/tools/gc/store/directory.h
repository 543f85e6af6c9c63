/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * directory - regha-gc's storage driver for a directory, which the nodes may share over NFS.
 *
 * The gc lock is an fcntl(2) lock, so it is released when the process exits. Symbolic links are
 * listed as special files and block garbage collection, because the registry follows them, possibly
 * to another registry's blobs.
 */
#ifndef SUPERVISORD_GC_STORE_DIRECTORY_H
#define SUPERVISORD_GC_STORE_DIRECTORY_H

#include "supervisord/tools/gc/store/store.h"

/*
 * Creates the driver and changes the working directory to `root`/docker/registry/v2. `err` must
 * outlive `*ret_store`.
 */
int gc_directory_open(const char *root, struct gc_store **ret_store, struct err *err);

#endif
