/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tree - packs, unpacks, hashes and removes the directories that the node proxy reads. */
#ifndef SUPERVISORD_ADMIN_PROXY_TREE_H
#define SUPERVISORD_ADMIN_PROXY_TREE_H

#include <stdint.h>

#include "base/file.h"

/* Omits hidden files. Equal files give an equal archive. Free it even after an error. */
int admin_tree_pack(const char *dir, struct file *ret_archive, struct err *err);

/* Returns the size of the archive that was unpacked into `dir`, without reading the files. */
size_t admin_tree_measure_archive(const char *dir);

/* Creates `dir`, which must not exist, with the archive's files, and makes them durable. */
int admin_tree_unpack(const struct file *archive, const char *dir, time_t mtime_s, struct err *err);

/*
 * Hashes the files below `dir` whose relative path matches `pattern`, or all if it is NULL. It
 * follows links, as nginx does. A missing directory equals an empty one. Never returns 0.
 */
uint32_t admin_tree_hash(const char *dir, const char *pattern);

/* Removes as much as possible, and follows no link. */
void admin_tree_remove(const char *path);

#endif
