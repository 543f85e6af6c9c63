/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tar - the archive of a web interface: POSIX ustar with only regular files.
 *
 * Pure: no I/O, clock or global state. The reader accepts only the headers that the writer produces.
 */
#ifndef SUPERVISORD_ADMIN_PROXY_TAR_H
#define SUPERVISORD_ADMIN_PROXY_TAR_H

#include <stddef.h>

#define ADMIN_TAR_BLOCK_BYTES ((size_t)512)
#define ADMIN_TAR_END_BYTES   (2 * ADMIN_TAR_BLOCK_BYTES) /* Zeros that end the archive. */
#define ADMIN_TAR_MIB_MAX     128
#define ADMIN_TAR_BYTES_MAX   ((size_t)ADMIN_TAR_MIB_MAX * 1024 * 1024)
#define ADMIN_TAR_FILES_MAX   10000
#define ADMIN_TAR_DEPTH_MAX   16
#define ADMIN_TAR_PATH_BYTES  257

struct admin_tar_entry {
    char path[ADMIN_TAR_PATH_BYTES]; /* Relative, with no empty, "." or ".." component. */
    const char *data;
    size_t length;
};

struct admin_tar_reader {
    const char *bytes; /* The unread part. */
    size_t length;
    size_t file_count;
};

/* Returns false if the path is unsafe, too deep or too long, or the file too large. */
bool admin_tar_format_header(const char *path, size_t length,
                             char ret_block[ADMIN_TAR_BLOCK_BYTES]);

size_t admin_tar_get_padding(size_t length); /* The zeros that follow a file's data. */

/* Returns 1 and the next file, 0 at the end, or -EBADMSG. */
int admin_tar_read(struct admin_tar_reader *reader, struct admin_tar_entry *ret_entry);

#endif
