/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/tar.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"

struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8];
    char type, link_name[100], magic[6], version[2], user[32], group[32];
    char device_major[8], device_minor[8], prefix[155], padding[12];
};

static_assert(sizeof(struct header) == ADMIN_TAR_BLOCK_BYTES, "a header is one block");

static bool is_safe_path(const char *path)
{
    for (unsigned depth = 0; depth < ADMIN_TAR_DEPTH_MAX; depth++) {
        const size_t length = strcspn(path, "/");

        if (length <= 2 && strncmp(path, "..", length) == 0) /* "", "." or ".." */
            return false;
        if (path[length] == '\0')
            return true;
        path += length + 1;
    }
    return false;
}

static bool set_path(struct header *header, const char *path)
{
    const size_t length = strlen(path);

    if (length <= sizeof(header->name)) {
        memcpy(header->name, path, length);
        return true;
    }
    const char *slash = strchr(path + length - sizeof(header->name) - 1, '/');
    if (!slash || (size_t)(slash - path) > sizeof(header->prefix))
        return false;
    memcpy(header->prefix, path, (size_t)(slash - path));
    memcpy(header->name, slash + 1, strlen(slash + 1));
    return true;
}

static void set_octal(char *field, size_t field_bytes, size_t value)
{
    field[field_bytes - 1] = '\0';
    for (size_t i = field_bytes - 1; i > 0; i--, value /= 8)
        field[i - 1] = (char)('0' + value % 8);
}

bool admin_tar_format_header(const char *path, size_t length, char ret_block[ADMIN_TAR_BLOCK_BYTES])
{
    struct header header = {.mode = "0000644",
                            .uid = "0000000",
                            .gid = "0000000",
                            .mtime = "00000000000",
                            .type = '0',
                            .magic = "ustar",
                            .version = {'0', '0'}};
    size_t checksum = 0;

    if (length > ADMIN_TAR_BYTES_MAX || !is_safe_path(path) || !set_path(&header, path))
        return false;
    set_octal(header.size, sizeof(header.size), length);
    memset(header.checksum, ' ', sizeof(header.checksum));
    for (size_t i = 0; i < sizeof(header); i++)
        checksum += ((const unsigned char *)&header)[i];
    set_octal(header.checksum, sizeof(header.checksum), checksum);
    memcpy(ret_block, &header, sizeof(header));
    return true;
}

size_t admin_tar_get_padding(size_t length)
{
    return (ADMIN_TAR_BLOCK_BYTES - length % ADMIN_TAR_BLOCK_BYTES) % ADMIN_TAR_BLOCK_BYTES;
}

/* Formatting the header again validates all of its fields, including the type and the digits. */
static bool parse_header(const char *block, struct admin_tar_entry *entry)
{
    struct strbuf path = strbuf_from_buffer(entry->path, sizeof(entry->path));
    char expected[ADMIN_TAR_BLOCK_BYTES];
    struct header header;

    memcpy(&header, block, sizeof(header));
    strbuf_format(&path, "%.*s", (int)sizeof(header.prefix), header.prefix);
    strbuf_add_item(&path, "/", "%.*s", (int)sizeof(header.name), header.name);
    entry->length = 0;
    for (size_t i = 0; i < sizeof(header.size) - 1; i++)
        entry->length = entry->length * 8 + (size_t)(header.size[i] & 7);
    return admin_tar_format_header(entry->path, entry->length, expected) &&
           memcmp(block, expected, sizeof(expected)) == 0;
}

int admin_tar_read(struct admin_tar_reader *reader, struct admin_tar_entry *ret_entry)
{
    static const char end[ADMIN_TAR_END_BYTES] = {0};

    if (reader->length == sizeof(end) && memcmp(reader->bytes, end, sizeof(end)) == 0)
        return 0;
    if (reader->length < ADMIN_TAR_BLOCK_BYTES || reader->file_count == ADMIN_TAR_FILES_MAX ||
        !parse_header(reader->bytes, ret_entry))
        return -EBADMSG;
    const size_t entry_bytes =
        ADMIN_TAR_BLOCK_BYTES + ret_entry->length + admin_tar_get_padding(ret_entry->length);
    if (entry_bytes > reader->length)
        return -EBADMSG;
    ret_entry->data = reader->bytes + ADMIN_TAR_BLOCK_BYTES;
    reader->bytes += entry_bytes;
    reader->length -= entry_bytes;
    reader->file_count++;
    return 1;
}
