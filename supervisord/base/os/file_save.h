/* SPDX-License-Identifier: GPL-2.0-or-later */
/* file_save - replaces a file atomically, and reports a failure as "cannot write PATH: CAUSE". */
#ifndef SUPERVISORD_BASE_OS_FILE_SAVE_H
#define SUPERVISORD_BASE_OS_FILE_SAVE_H

#include "base/file.h"

/* These can be combined with enum file_replace_flag. */
#define FILE_SAVE_DURABLE      (FILE_REPLACE_FSYNC_FILE | FILE_REPLACE_FSYNC_DIRECTORY)
#define FILE_SAVE_MAKE_PARENTS (1U << 16) /* Create the missing directories above the file. */

int file_save_bytes(const struct file_replace_params *params, const void *bytes, size_t length,
                    struct err *err);

/* Saves a string in a file that the calling user owns. */
int file_save_text(const char *path, const char *text, mode_t mode, unsigned flags,
                   struct err *err);

#endif
