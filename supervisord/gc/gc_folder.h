/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_folder - the store in a folder, which the nodes may share by NFS.
 *
 * The lock is one of fcntl(2), which ends with its process. A symbolic link in a list ends the run:
 * the registry follows it, perhaps to blobs that another one uses.
 */
#ifndef SUPERVISORD_GC_GC_FOLDER_H
#define SUPERVISORD_GC_GC_FOLDER_H

#include "supervisord/gc/gc_store.h"

/* Changes the working directory. `err` lives as long as the store. */
int gc_folder_open(const char *root, struct gc_store **ret_store, struct err *err);

#endif
