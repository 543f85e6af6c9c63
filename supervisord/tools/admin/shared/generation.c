/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/generation.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/integer.h"

/*
 * Format: the magic, the serial, the flags, the origin, the failure and the three snapshots. A
 * snapshot is a count and that many files. A number has 8 bytes, little endian. A string is its
 * length, its bytes and a NUL.
 */
#define MAGIC        "regha shared configuration 1"
#define NUMBER_BYTES 8
#define NAME_BYTES   256
#define PATH_BYTES   1024

static void write_number(FILE *out, uint64_t number)
{
    uint8_t bytes[NUMBER_BYTES];

    integer_put_le(bytes, sizeof(bytes), number);
    fwrite(bytes, 1, sizeof(bytes), out);
}

static void write_data(FILE *out, const char *data, size_t length)
{
    write_number(out, length);
    fwrite(data, 1, length, out);
    fputc('\0', out);
}

static void write_string(FILE *out, const char *text)
{
    write_data(out, text, strlen(text));
}

static void write_snapshot(FILE *out, const struct admin_snapshot *snapshot)
{
    write_number(out, snapshot->count);
    for (size_t i = 0; i < snapshot->count; i++) {
        const struct admin_file *file = &snapshot->files[i];

        write_string(out, file->path);
        write_data(out, file->data, file->length);
        write_string(out, file->user);
        write_string(out, file->group);
        write_number(out, file->mode);
        write_string(out, file->changed_by);
        write_string(out, file->former_text);
    }
}

int admin_generation_encode(const struct admin_generation *generation, char **ret_bytes,
                            size_t *ret_length, struct err *err)
{
    FILE *out = open_memstream(ret_bytes, ret_length);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    write_string(out, MAGIC);
    write_number(out, generation->serial);
    write_number(out, generation->flags);
    write_string(out, generation->origin);
    write_string(out, generation->failure);
    write_snapshot(out, &generation->files);
    write_snapshot(out, &generation->fallback);
    write_snapshot(out, &generation->replaced);
    const bool has_failed = ferror(out);
    if (fclose(out) == 0 && !has_failed && *ret_length <= ADMIN_GENERATION_BYTES_MAX)
        return 0;
    free(*ret_bytes);
    *ret_bytes = NULL;
    return err_set(err, EFBIG, "the configuration is too large");
}

/* After the first error, a reader returns 0 and "". */
struct reader {
    const char *bytes;
    size_t length;
    bool is_malformed;
};

static uint64_t read_number(struct reader *reader, uint64_t max)
{
    reader->is_malformed |= reader->length < NUMBER_BYTES;
    if (reader->is_malformed)
        return 0;
    const uint64_t number = integer_get_le((const uint8_t *)reader->bytes, NUMBER_BYTES);
    reader->bytes += NUMBER_BYTES;
    reader->length -= NUMBER_BYTES;
    reader->is_malformed = number > max;
    return reader->is_malformed ? 0 : number;
}

static const char *read_data(struct reader *reader, size_t max_bytes, size_t *ret_length)
{
    const size_t length = (size_t)read_number(reader, max_bytes);
    const char *data = reader->bytes;

    *ret_length = 0;
    reader->is_malformed |= length >= reader->length || data[length] != '\0';
    if (reader->is_malformed)
        return "";
    reader->bytes += length + 1;
    reader->length -= length + 1;
    *ret_length = length;
    return data;
}

static const char *read_string(struct reader *reader, size_t max_bytes)
{
    size_t length;
    const char *text = read_data(reader, max_bytes, &length);

    reader->is_malformed |= strlen(text) != length;
    return text;
}

static void read_snapshot(struct reader *reader, struct admin_snapshot *snapshot)
{
    const size_t count = (size_t)read_number(reader, ADMIN_SNAPSHOT_FILES_MAX);

    for (snapshot->count = 0; snapshot->count < count; snapshot->count++) {
        struct admin_file *file = &snapshot->files[snapshot->count];

        file->path = read_string(reader, PATH_BYTES);
        file->data = read_data(reader, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file->length);
        file->user = read_string(reader, NAME_BYTES);
        file->group = read_string(reader, NAME_BYTES);
        file->mode = (unsigned)read_number(reader, 0777);
        file->changed_by = read_string(reader, NAME_BYTES);
        file->former_text = read_string(reader, ADMIN_SNAPSHOT_FILE_BYTES_MAX);
        reader->is_malformed |= admin_snapshot_find(snapshot, file->path) != NULL;
    }
}

int admin_generation_decode(const char *bytes, size_t length,
                            struct admin_generation *ret_generation, struct err *err)
{
    struct reader reader = {bytes, length, false};

    if (strcmp(read_string(&reader, NAME_BYTES), MAGIC) != 0)
        return err_set(err, EPROTO, "the shared configuration has an unknown format");
    ret_generation->serial = read_number(&reader, INT64_MAX);
    ret_generation->flags = (unsigned)read_number(&reader, UINT_MAX);
    ret_generation->origin = read_string(&reader, NAME_BYTES);
    ret_generation->failure = read_string(&reader, ERR_TEXT_BYTES);
    read_snapshot(&reader, &ret_generation->files);
    read_snapshot(&reader, &ret_generation->fallback);
    read_snapshot(&reader, &ret_generation->replaced);
    if (reader.is_malformed || reader.length > 0)
        return err_set(err, EPROTO, "the shared configuration is damaged");
    return 0;
}

const struct admin_snapshot *admin_generation_get_active(const struct admin_generation *generation)
{
    return generation->flags & ADMIN_GENERATION_REVERTED ? &generation->fallback
                                                         : &generation->files;
}

const struct admin_snapshot *admin_generation_get_proven(const struct admin_generation *generation)
{
    return generation->flags & ADMIN_GENERATION_TRIAL ? &generation->fallback : &generation->files;
}
