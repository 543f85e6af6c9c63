/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/parts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/setup/config.h"
#include "supervisord/setup/file.h"

#define PART_BYTES             ((size_t)1024 * 1024)
#define JOIN_FILE_MAGIC        "regha join 1\n"
#define PEM_CERTIFICATE_MARKER "-----BEGIN CERTIFICATE-----"
#define PEM_PRIVATE_KEY_MARKER "PRIVATE KEY-----"

const char *setup_parts_path(enum setup_part part)
{
    static const char *const paths[SETUP_PART_COUNT] = {
        [SETUP_PART_CERTIFICATE] = SETUP_CONFIG_CERTIFICATE_PATH,
        [SETUP_PART_PRIVATE_KEY] = SETUP_CONFIG_PRIVATE_KEY_PATH,
        [SETUP_PART_REGISTRY] = SETUP_CONFIG_REGISTRY_PATH,
        [SETUP_PART_REGHA] = SETUP_CONFIG_REGHA_PATH,
        [SETUP_PART_CLUSTER_KEY] = SETUP_CONFIG_CLUSTER_KEY_PATH,
    };

    return paths[part];
}

bool setup_parts_exists(enum setup_part part)
{
    return access(setup_parts_path(part), F_OK) == 0;
}

bool setup_parts_has_content(enum setup_part part, const char *text)
{
    struct err unused;
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};

    return file_read(setup_parts_path(part), PART_BYTES, &file, &unused) == 0 &&
           strcmp(file.bytes, text) == 0;
}

/* Writes the join file. Each embedded file is preceded by a line with its path and length. */
static int write_parts(FILE *out, struct err *err)
{
    fputs(JOIN_FILE_MAGIC, out);
    for (enum setup_part part = 0; part < SETUP_PART_COUNT; part++) {
        CLEANUP(file_free)
        struct file file = {.bytes = NULL};
        struct err read_err;

        if (!setup_parts_exists(part))
            continue;
        if (file_read(setup_parts_path(part), PART_BYTES, &file, &read_err) < 0)
            return err_set(err, EIO, "%s %s", setup_parts_path(part), read_err.text);
        fprintf(out, "%s %zu\n%s\n", setup_parts_path(part), strlen(file.bytes), file.bytes);
    }
    return 0;
}

int setup_parts_pack(struct err *err)
{
    /* The user who ran sudo will copy the file, so that user owns it. */
    const char *const sudo_uid = getenv("SUDO_UID");
    char *text = NULL, backup_path[PATH_MAX];
    size_t text_bytes = 0;
    FILE *out = open_memstream(&text, &text_bytes);

    if (!out)
        return err_set(err, ENOMEM, "no memory");
    int result = write_parts(out, err);
    if (fclose(out) != 0 && result == 0)
        result = err_set(err, ENOMEM, "no memory");
    /* Remove the previous file first, so that no backup of it is kept. */
    (void)unlink(SETUP_PARTS_JOIN_PATH);
    const struct setup_file file = {.path = SETUP_PARTS_JOIN_PATH,
                                    .text = text,
                                    .mode = 0600,
                                    .owner =
                                        sudo_uid ? (uid_t)strtoul(sudo_uid, NULL, 10) : geteuid(),
                                    .group = getegid()};
    if (result == 0)
        result = setup_file_write(&file, backup_path, err);
    explicit_bzero(text, text_bytes);
    free(text);
    return result;
}

/*
 * Returns the content of the embedded file `part` and advances the cursor. Returns NULL if the next
 * entry is another file or is incomplete.
 */
static const char *parse_part(char **cursor, const char *end, enum setup_part part)
{
    const size_t path_length = strlen(setup_parts_path(part));
    char *text;

    if (strncmp(*cursor, setup_parts_path(part), path_length) != 0 || (*cursor)[path_length] != ' ')
        return NULL;
    const unsigned long length = strtoul(*cursor + path_length + 1, &text, 10);
    if (*text++ != '\n' || length >= (size_t)(end - text) || text[length] != '\n')
        return NULL;
    text[length] = '\0';
    *cursor = text + length + 1;
    return text;
}

int setup_parts_unpack(const char *path, struct setup_parts *ret_parts, struct err *err)
{
    struct file *file = &ret_parts->files[0];
    struct err read_err;

    *ret_parts = (struct setup_parts){.is_join = true};
    if (file_read(path, SETUP_PART_COUNT * PART_BYTES, file, &read_err) < 0)
        return err_set(err, EIO, "%.160s %.80s", path, read_err.text);
    const char *const end = file->bytes + file->length_bytes;
    const bool has_magic = strncmp(file->bytes, JOIN_FILE_MAGIC, strlen(JOIN_FILE_MAGIC)) == 0;
    char *cursor = file->bytes + (has_magic ? strlen(JOIN_FILE_MAGIC) : 0);
    for (enum setup_part part = 0; has_magic && part < SETUP_PART_COUNT; part++)
        ret_parts->contents[part] = parse_part(&cursor, end, part);
    if (cursor == end && ret_parts->contents[SETUP_PART_REGHA] &&
        ret_parts->contents[SETUP_PART_REGISTRY] && ret_parts->contents[SETUP_PART_CLUSTER_KEY])
        return 0;
    return err_set(err, EINVAL,
                   "%.160s is not what reghactl setup has written on another node, or not all",
                   path);
}

static int read_pem(const char *path, const char *marker, struct file *file, struct err *err)
{
    struct err read_err;

    if (file_read(path, PART_BYTES, file, &read_err) < 0)
        return err_set(err, EIO, "%.160s %.80s", path, read_err.text);
    if (!strstr(file->bytes, marker))
        return err_set(err, EINVAL, "%.160s has no line with \"%s\": it must be PEM", path, marker);
    return 0;
}

int setup_parts_read_tls_pair(const char *certificate, const char *key,
                              struct setup_parts *ret_parts, struct err *err)
{
    *ret_parts = (struct setup_parts){.is_join = false};
    int result = read_pem(certificate, PEM_CERTIFICATE_MARKER, &ret_parts->files[0], err);
    if (result == 0)
        result = read_pem(key, PEM_PRIVATE_KEY_MARKER, &ret_parts->files[1], err);
    ret_parts->contents[SETUP_PART_CERTIFICATE] = ret_parts->files[0].bytes;
    ret_parts->contents[SETUP_PART_PRIVATE_KEY] = ret_parts->files[1].bytes;
    return result;
}

void setup_parts_free(struct setup_parts *parts)
{
    for (size_t i = 0; i < 2; i++) {
        if (parts->files[i].bytes)
            explicit_bzero(parts->files[i].bytes, parts->files[i].length_bytes);
        file_free(&parts->files[i]);
    }
}
