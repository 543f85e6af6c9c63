/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/node_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/setup/config.h"
#include "supervisord/setup/file.h"

#define FILE_SIZE_MAX_BYTES    ((size_t)1024 * 1024)
#define JOIN_FILE_MAGIC        "regha join 1\n"
#define PEM_CERTIFICATE_MARKER "-----BEGIN CERTIFICATE-----"
#define PEM_PRIVATE_KEY_MARKER "PRIVATE KEY-----"

const char *setup_node_files_path(enum setup_file_kind kind)
{
    static const char *const paths[SETUP_FILE_KIND_COUNT] = {
        [SETUP_FILE_CERTIFICATE] = SETUP_CONFIG_CERTIFICATE_PATH,
        [SETUP_FILE_PRIVATE_KEY] = SETUP_CONFIG_PRIVATE_KEY_PATH,
        [SETUP_FILE_REGISTRY_CONFIG] = SETUP_CONFIG_REGISTRY_PATH,
        [SETUP_FILE_REGHA_CONFIG] = SETUP_CONFIG_REGHA_PATH,
        [SETUP_FILE_CLUSTER_KEY] = SETUP_CONFIG_CLUSTER_KEY_PATH,
    };

    return paths[kind];
}

bool setup_node_files_exists(enum setup_file_kind kind)
{
    return access(setup_node_files_path(kind), F_OK) == 0;
}

bool setup_node_files_has_content(enum setup_file_kind kind, const char *text)
{
    struct err ignored_err;
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};

    return file_read(setup_node_files_path(kind), FILE_SIZE_MAX_BYTES, &file, &ignored_err) == 0 &&
           strcmp(file.bytes, text) == 0;
}

/* Writes the join file. Each embedded file is preceded by a line with its path and length. */
static int serialize_node_files(FILE *out, struct err *err)
{
    fputs(JOIN_FILE_MAGIC, out);
    for (enum setup_file_kind kind = 0; kind < SETUP_FILE_KIND_COUNT; kind++) {
        CLEANUP(file_free)
        struct file file = {.bytes = NULL};
        struct err read_err;

        if (!setup_node_files_exists(kind))
            continue;
        if (file_read(setup_node_files_path(kind), FILE_SIZE_MAX_BYTES, &file, &read_err) < 0)
            return err_set(err, EIO, "%s %s", setup_node_files_path(kind), read_err.text);
        fprintf(out, "%s %zu\n%s\n", setup_node_files_path(kind), strlen(file.bytes), file.bytes);
    }
    return 0;
}

int setup_node_files_write_join_file(struct err *err)
{
    /* The user who ran sudo will copy the file, so that user owns it. */
    const char *const sudo_uid = getenv("SUDO_UID");
    char *text = NULL, backup_path[PATH_MAX];
    size_t text_bytes = 0;
    FILE *out = open_memstream(&text, &text_bytes);

    if (!out)
        return err_set(err, ENOMEM, "no memory");
    int result = serialize_node_files(out, err);
    if (fclose(out) != 0 && result == 0)
        result = err_set(err, ENOMEM, "no memory");
    /* Remove the previous file first, so that no backup of it is kept. */
    (void)unlink(SETUP_NODE_FILES_JOIN_PATH);
    const struct setup_file file = {.path = SETUP_NODE_FILES_JOIN_PATH,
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
 * Returns the content of the join file's next entry and advances the cursor. Returns NULL if that
 * entry is incomplete or is not the file `kind`.
 */
static const char *parse_embedded_file(char **cursor, const char *end, enum setup_file_kind kind)
{
    const size_t path_length = strlen(setup_node_files_path(kind));
    char *text;

    if (strncmp(*cursor, setup_node_files_path(kind), path_length) != 0 ||
        (*cursor)[path_length] != ' ')
        return NULL;
    const unsigned long length = strtoul(*cursor + path_length + 1, &text, 10);
    if (*text++ != '\n' || length >= (size_t)(end - text) || text[length] != '\n')
        return NULL;
    text[length] = '\0';
    *cursor = text + length + 1;
    return text;
}

int setup_node_files_read_join_file(const char *path, struct setup_node_files *ret_files,
                                    struct err *err)
{
    struct file *file = &ret_files->buffers[0];
    struct err read_err;

    *ret_files = (struct setup_node_files){.is_from_join_file = true};
    if (file_read(path, SETUP_FILE_KIND_COUNT * FILE_SIZE_MAX_BYTES, file, &read_err) < 0)
        return err_set(err, EIO, "%.160s %.80s", path, read_err.text);
    const char *const end = file->bytes + file->length_bytes;
    const bool has_magic = strncmp(file->bytes, JOIN_FILE_MAGIC, strlen(JOIN_FILE_MAGIC)) == 0;
    char *cursor = file->bytes + (has_magic ? strlen(JOIN_FILE_MAGIC) : 0);
    for (enum setup_file_kind kind = 0; has_magic && kind < SETUP_FILE_KIND_COUNT; kind++)
        ret_files->contents[kind] = parse_embedded_file(&cursor, end, kind);
    if (cursor == end && ret_files->contents[SETUP_FILE_REGHA_CONFIG] &&
        ret_files->contents[SETUP_FILE_REGISTRY_CONFIG] &&
        ret_files->contents[SETUP_FILE_CLUSTER_KEY])
        return 0;
    return err_set(err, EINVAL,
                   "%.160s is not what reghactl setup has written on another node, or not all",
                   path);
}

static int read_pem(const char *path, const char *pem_marker, struct file *file, struct err *err)
{
    struct err read_err;

    if (file_read(path, FILE_SIZE_MAX_BYTES, file, &read_err) < 0)
        return err_set(err, EIO, "%.160s %.80s", path, read_err.text);
    if (!strstr(file->bytes, pem_marker))
        return err_set(err, EINVAL, "%.160s has no line with \"%s\": it must be PEM", path,
                       pem_marker);
    return 0;
}

int setup_node_files_read_tls_pair(const char *certificate, const char *key,
                                   struct setup_node_files *ret_files, struct err *err)
{
    *ret_files = (struct setup_node_files){.is_from_join_file = false};
    int result = read_pem(certificate, PEM_CERTIFICATE_MARKER, &ret_files->buffers[0], err);
    if (result == 0)
        result = read_pem(key, PEM_PRIVATE_KEY_MARKER, &ret_files->buffers[1], err);
    ret_files->contents[SETUP_FILE_CERTIFICATE] = ret_files->buffers[0].bytes;
    ret_files->contents[SETUP_FILE_PRIVATE_KEY] = ret_files->buffers[1].bytes;
    return result;
}

void setup_node_files_free(struct setup_node_files *node_files)
{
    for (size_t i = 0; i < 2; i++) {
        if (node_files->buffers[i].bytes)
            explicit_bzero(node_files->buffers[i].bytes, node_files->buffers[i].length_bytes);
        file_free(&node_files->buffers[i]);
    }
}
