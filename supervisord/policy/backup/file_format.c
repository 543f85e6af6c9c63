/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/file_format.h"

#include <string.h>

#include "base/macro.h"

#define TAR_MAGIC_OFFSET 257
#define MAGIC(bytes)     bytes, sizeof(bytes) - 1

struct format {
    const char *name;
    size_t offset;
    const char *magic;
    size_t magic_length;
};

static const struct format formats[] = {
    {"a tar archive", TAR_MAGIC_OFFSET, MAGIC("ustar\0")},   /* POSIX */
    {"a tar archive", TAR_MAGIC_OFFSET, MAGIC("ustar  \0")}, /* GNU */
    {"a gzip archive", 0, MAGIC("\x1f\x8b")},
    {"a bzip2 archive", 0, MAGIC("BZh")},
    {"an xz archive", 0, MAGIC("\xfd\x37\x7a\x58\x5a\x00")},
    {"a zstd archive", 0, MAGIC("\x28\xb5\x2f\xfd")},
};

const char *backup_file_format_detect(const char *start, size_t length)
{
    for (size_t i = 0; i < ARRAY_SIZE(formats); i++) {
        const struct format *format = &formats[i];

        if (length >= format->offset + format->magic_length &&
            memcmp(start + format->offset, format->magic, format->magic_length) == 0)
            return format->name;
    }
    return NULL;
}
