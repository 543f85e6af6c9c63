/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the archive of a web interface. No entry may lead outside the archive or its directory. */
#include <assert.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/tools/admin/proxy/tar.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void read_archive(const char *bytes, size_t size)
{
    struct admin_tar_reader reader = {.bytes = bytes, .length = size};
    struct admin_tar_entry entry;
    char path[ADMIN_TAR_PATH_BYTES + 2];

    while (admin_tar_read(&reader, &entry) > 0) {
        snprintf(path, sizeof(path), "/%s/", entry.path);
        assert(!strstr(path, "//") && !strstr(path, "/./") && !strstr(path, "/../"));
        assert(entry.data > bytes && entry.data + entry.length <= bytes + size);
    }
}

/* Few mutated headers have a valid checksum, so the input also serves as a path. */
static void write_and_read(const char *path)
{
    char archive[ADMIN_TAR_BLOCK_BYTES + ADMIN_TAR_END_BYTES] = "";
    struct admin_tar_reader reader = {.bytes = archive, .length = sizeof(archive)};
    struct admin_tar_entry entry;

    if (!admin_tar_format_header(path, 0, archive))
        return;
    read_archive(archive, sizeof(archive));
    const int r = admin_tar_read(&reader, &entry);
    assert(r == 1 && strcmp(entry.path, path) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *path = strndup((const char *)bytes, size);

    assert(path);
    read_archive((const char *)bytes, size);
    write_and_read(path);
    free(path);
    return 0;
}
