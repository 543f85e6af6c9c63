/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/join_file.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "base/strbuf.h"

#define MAGIC        "regha join "
#define MAGIC_1      MAGIC "1\n"
#define MAGIC_2      MAGIC "2\n"
#define END_LINE     "end\n"
#define REGISTRY_DIR "/etc/docker/registry"
#define HEADER_BYTES (PATH_MAX + 128)

/* The files of version 1, in their order. */
static const struct fixed_file {
    const char *path, *user, *group;
    unsigned mode;
    bool is_required;
} fixed_files[] = {
    {REGISTRY_DIR "/tls.crt", "root", ADMIN_REGISTRY_GROUP, 0640, false},
    {REGISTRY_DIR "/tls.key", "root", ADMIN_REGISTRY_GROUP, 0640, false},
    {REGISTRY_DIR "/config.yml", "root", ADMIN_REGISTRY_GROUP, 0640, true},
    {ADMIN_REGHA_CONF, "root", "root", 0644, true},
    {ADMIN_REGHA_DIR "/cluster.key", PROCESS_REGHAD_USER, PROCESS_SOCKET_GROUP, 0600, true},
};

static bool fits_version_1(const struct admin_snapshot *files)
{
    size_t count = 0;

    for (size_t i = 0; i < ARRAY_SIZE(fixed_files); i++) {
        const struct admin_file *file = admin_snapshot_find(files, fixed_files[i].path);

        if (file ? strlen(file->data) != file->length : fixed_files[i].is_required)
            return false;
        count += file != NULL;
    }
    return count == files->count;
}

void admin_join_file_format(const struct admin_snapshot *files, FILE *out)
{
    fputs(MAGIC_2, out);
    ADMIN_SNAPSHOT_FOR_EACH (file, files) {
        fprintf(out, "%o %s %s %zu %s\n", file->mode, file->user, file->group, file->length,
                file->path);
        fwrite(file->data, 1, file->length, out);
        fputc('\n', out);
    }
    fputs(END_LINE, out);
}

static bool parse_number(const char *text, int base, size_t max, size_t *ret_number)
{
    char *end;

    if (!text || !isdigit((unsigned char)text[0]))
        return false;
    *ret_number = strtoul(text, &end, base);
    return *end == '\0' && *ret_number <= max;
}

static bool parse_header_1(char *line, struct admin_file *ret_file)
{
    const char *path = strsep(&line, " ");

    for (const struct fixed_file *fixed = fixed_files;
         fixed < fixed_files + ARRAY_SIZE(fixed_files); fixed++) {
        if (strcmp(fixed->path, path) != 0)
            continue;
        *ret_file = (struct admin_file){
            .path = path, .user = fixed->user, .group = fixed->group, .mode = fixed->mode};
        return parse_number(line, 10, ADMIN_JOIN_FILE_BYTES_MAX, &ret_file->length);
    }
    return false;
}

static bool parse_header_2(char *line, struct admin_file *ret_file)
{
    size_t mode;

    if (!parse_number(strsep(&line, " "), 8, 0777, &mode))
        return false;
    *ret_file = (struct admin_file){.mode = (unsigned)mode};
    ret_file->user = strsep(&line, " ");
    ret_file->group = strsep(&line, " ");
    if (!parse_number(strsep(&line, " "), 10, ADMIN_JOIN_FILE_BYTES_MAX, &ret_file->length))
        return false;
    ret_file->path = line;
    return line != NULL;
}

typedef bool header_parser(char *line, struct admin_file *ret_file);

static int parse_entries(const char *cursor, const char *end, header_parser *parse_header,
                         struct arena *arena, struct admin_snapshot *files)
{
    while (cursor < end) {
        const size_t line_length = strcspn(cursor, "\n");
        char line[HEADER_BYTES];
        struct admin_file file;
        struct err ignored_err;

        if (line_length >= MIN(sizeof(line), (size_t)(end - cursor)) || cursor[line_length] != '\n')
            return -EINVAL;
        memcpy(line, cursor, line_length);
        line[line_length] = '\0';
        cursor += line_length + 1;
        if (!parse_header(line, &file) || file.length >= (size_t)(end - cursor) ||
            cursor[file.length] != '\n')
            return -EINVAL;
        file.data = cursor;
        cursor += file.length + 1;
        const int r = admin_snapshot_put(files, arena, &file, &ignored_err);
        if (r < 0)
            return r;
    }
    return 0;
}

int admin_join_file_parse(const char *text, size_t length, struct arena *arena,
                          struct admin_snapshot *files)
{
    if (string_has_prefix(text, MAGIC_1)) {
        const int r =
            parse_entries(text + strlen(MAGIC_1), text + length, parse_header_1, arena, files);

        return r == 0 && !fits_version_1(files) ? -EINVAL : r;
    }
    if (!string_has_prefix(text, MAGIC_2))
        return string_has_prefix(text, MAGIC) && length >= strlen(MAGIC_1) ? -EPROTONOSUPPORT
                                                                           : -EINVAL;
    const char *end = text + length - strlen(END_LINE);
    if (strcmp(end, END_LINE) != 0)
        return -EINVAL;
    return parse_entries(text + strlen(MAGIC_2), end, parse_header_2, arena, files);
}
