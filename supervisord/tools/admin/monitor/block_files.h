/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * block_files - counts the block files of this node's Garage, which is far cheaper than Garage's scan.
 *
 * Garage stores a block as XX/YY/HASH or XX/YY/HASH.zst. Only the directories are read.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_BLOCK_FILES_H
#define SUPERVISORD_ADMIN_MONITOR_BLOCK_FILES_H

#include "supervisord/settings/garage_toml.h"

/* Blocks. The files of an unreadable directory do not count. */
uint64_t admin_block_files_count(const struct garage_toml *toml);

#endif
