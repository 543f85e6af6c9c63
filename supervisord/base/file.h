/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file - reads a whole small file into memory, and replaces a file atomically.
 *
 * Reading never waits for a writer: a FIFO, a device or a directory is rejected, and so is a file
 * above the size limit.
 */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/err.h"

struct file {
    char *bytes; /* Contents of the file, followed by a NUL that `length_bytes` does not count. */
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

enum file_replace_flag {
    FILE_REPLACE_FSYNC_FILE = 1 << 0, /* Call fsync() on the new file before renaming it. */
    /* Call fsync() on the directory after the rename, so that the rename is durable. */
    FILE_REPLACE_FSYNC_DIRECTORY = 1 << 1,
    FILE_REPLACE_IGNORE_UMASK = 1 << 2,
    /*
     * Set the file's owner and group. Unless FILE_REPLACE_IGNORE_UMASK is also set, the file gets
     * only the owner's permission bits of `mode`.
     */
    FILE_REPLACE_SET_OWNER = 1 << 3,
};

struct file_replace_params {
    const char *path;
    /* Path of the temporary file; NULL means `path` with ".new" appended. */
    const char *temporary_path;
    mode_t mode;
    unsigned flags; /* Bit mask of enum file_replace_flag. */
    uid_t owner;    /* `owner` and `group` are used only if FILE_REPLACE_SET_OWNER is set. */
    gid_t group;
};

/*
 * Replaces a file atomically by writing a temporary file and renaming it. Both paths are relative
 * to `dir_fd`, which may be AT_FDCWD. A leftover temporary file is removed first, so a symbolic
 * link at that path is never followed.
 *
 * Returns 0 or a negative errno. After a failure before the rename, the old file is unchanged and
 * the temporary file is removed.
 */
int file_replace(int dir_fd, const struct file_replace_params *params, const void *bytes,
                 size_t length);

/* Writes all bytes to a blocking descriptor. Returns 0 or a negative errno. */
int file_write_all(int fd, const char *bytes, size_t length);

/* Creates the missing directories above the absolute `path`. Returns 0 or a negative errno. */
int file_make_parent_dirs(const char *path);

/*
 * Reads the start of a file whose size is unknown, such as one in /proc, and terminates the text.
 * Returns the length, or a negative errno and "".
 */
ssize_t file_read_start(const char *path, char *text, size_t size_bytes);

/* Reads the kernel's ID of this boot, including its newline, and zeroes the rest of the buffer. */
int file_read_boot_id(char *boot_id, size_t size_bytes, struct err *err);

#endif
