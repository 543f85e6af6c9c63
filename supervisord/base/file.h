/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file - reads a whole small file into memory, and replaces a file atomically.
 *
 * Reading never waits: a FIFO, a device or a folder is refused, and so is a file above the limit.
 */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <stddef.h>
#include <sys/stat.h>

#include "base/err.h"

struct file {
    char *bytes; /* Followed by a NUL that `length_bytes` does not count. */
    size_t length_bytes;
    struct stat stat;
};

/*
 * Reads all of `path`. Returns 0, or a negative errno and a message that omits the path, such as
 * "cannot be opened: No such file or directory". Returns -EFBIG if the file is larger than
 * `max_bytes`.
 */
int file_read(const char *path, size_t max_bytes, struct file *ret_file, struct err *err);
void file_free(struct file *file);

enum file_flag {
    FILE_SYNC = 1 << 0,           /* fsync the content before the rename */
    FILE_SYNC_DIRECTORY = 1 << 1, /* fsync the directory after it, so that the rename is durable */
    FILE_IGNORE_UMASK = 1 << 2,
    FILE_SET_OWNER = 1 << 3, /* without FILE_IGNORE_UMASK only the owner's bits of `mode` apply */
};

struct file_target {
    const char *path;
    const char *temporary_path; /* NULL: `path` with ".new" appended */
    mode_t mode;
    unsigned flags; /* enum file_flag */
    uid_t owner;    /* with FILE_SET_OWNER */
    gid_t group;
};

/*
 * Writes a temporary file and renames it to the target. Both paths are relative to `directory`,
 * which may be AT_FDCWD. A leftover temporary file is removed first, so a link there is never
 * followed. Returns 0 or a negative errno. If the rename is not reached, the old file stays and the
 * temporary one is removed.
 */
int file_replace(int directory, const struct file_target *target, const void *bytes, size_t length);

#endif
