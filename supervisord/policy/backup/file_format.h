/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file_format - recognizes tar archives and compressed files by their magic numbers.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_FILE_FORMAT_H
#define SUPERVISORD_POLICY_BACKUP_FILE_FORMAT_H

#include <stddef.h>

/* This much of a file's start is enough. */
#define BACKUP_FILE_FORMAT_START_BYTES 512

/* Returns a name such as "a tar archive", or NULL for any other format. */
const char *backup_file_format_detect(const char *start, size_t length);

#endif
