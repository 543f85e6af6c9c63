/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/text.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/fnv.h"
#include "base/strbuf.h"
#include "supervisord/settings/syntax/scan.h"

/* From `first_line` on, the combined text comes from `file`, starting at its line `file_line`. */
struct settings_text_segment {
    unsigned first_line;
    const char *file;
    unsigned file_line;
};

struct include_expander {
    struct arena *arena;
    struct diagnostics *errors;
    const char *main_config_path;
    FILE *out;
    /*
     * The scanner keeps its state across included files, because libconfig parses them as one text.
     */
    struct settings_scanner scanner;
    unsigned line_count; /* Lines of combined text so far. */
    size_t total_bytes;  /* Bytes read so far. */
    unsigned include_count;
    struct settings_text_segment *segments;
    size_t segment_count;
};

#define TEXT_SEGMENTS_MAX (2 * SETTINGS_TEXT_INCLUDES_MAX + 1)

static int report_error(struct include_expander *expander, struct source_location location,
                        const char *message)
{
    fputs(message, diagnostic_begin(expander->errors, location, ""));
    diagnostic_end(expander->errors);
    return -EINVAL;
}

static void begin_text_segment(struct include_expander *expander, const char *file,
                               unsigned file_line)
{
    expander->segments[expander->segment_count++] = (struct settings_text_segment){
        .first_line = expander->line_count + 1, .file = file, .file_line = file_line};
}

static int expand_file(struct include_expander *expander, const char *path,
                       struct source_location include_location, unsigned depth);

/*
 * Returns the path at which to open an included file, or NULL if it is too long or memory runs out.
 */
static const char *resolve_include(const struct include_expander *expander, const char *name)
{
    const char *slash = strrchr(expander->main_config_path, '/');
    const int dir_bytes =
        slash && name[0] != '/' ? (int)(slash + 1 - expander->main_config_path) : 0;
    char path[PATH_MAX];

    if (strbuf_format_exact(path, sizeof(path), "%.*s%s", dir_bytes, expander->main_config_path,
                            name) < 0)
        return NULL;
    return arena_strdup(expander->arena, path);
}

static int expand_include(struct include_expander *expander, struct source_location location,
                          unsigned depth)
{
    const char *path = resolve_include(expander, expander->scanner.include_path);

    if (!path)
        return report_error(expander, location, "@include: the file name is too long");
    if (depth >= SETTINGS_TEXT_INCLUDE_DEPTH_MAX)
        return report_error(expander, location,
                            "@include: files are nested too deeply; the limit is 8 levels");
    if (++expander->include_count > SETTINGS_TEXT_INCLUDES_MAX)
        return report_error(expander, location,
                            "@include: too many included files; the limit is 64");
    fputc('\n', expander->out);
    expander->line_count++;
    begin_text_segment(expander, path, 1);
    expander->scanner.line_has_content = false;
    const int result = expand_file(expander, path, location, depth + 1);
    if (result < 0)
        return result;
    fputc('\n', expander->out);
    expander->line_count++;
    begin_text_segment(expander, location.file, location.line);
    return 0;
}

/*
 * Feeds the file to the scanner byte by byte, and handles the includes and errors that it reports.
 */
static int scan_file_content(struct include_expander *expander, const struct file *file,
                             const char *path, unsigned depth)
{
    struct source_location location = {path, 1};

    for (size_t i = string_bom_bytes(file->bytes); i <= file->length_bytes; i++) {
        const char byte = file->bytes[i];
        if (byte == '\0' && i < file->length_bytes)
            return report_error(expander, location, "contains a NUL byte, must be a text file");
        /* Treat the end of a file as a newline, so that no token continues into the next file. */
        const char input_byte = byte == '\0' ? '\n' : byte;
        const enum settings_scan_result result =
            settings_scan_feed(&expander->scanner, input_byte, location, expander->out);
        if (result == SETTINGS_SCAN_ERROR)
            return report_error(expander, expander->scanner.error_location,
                                expander->scanner.error);
        if (result == SETTINGS_SCAN_FOUND_INCLUDE && expand_include(expander, location, depth) < 0)
            return -EINVAL;
        if (input_byte == '\n') {
            location.line++;
            expander->line_count++;
        }
    }
    return 0;
}

static int expand_file(struct include_expander *expander, const char *path,
                       struct source_location include_location, unsigned depth)
{
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};
    struct err err;

    if (file_read(path, SETTINGS_TEXT_BYTES_MAX, &file, &err) < 0) {
        FILE *out =
            diagnostic_begin(expander->errors, include_location, depth > 0 ? "@include" : "");
        fprintf(out, "%s%s%s", depth > 0 ? path : "", depth > 0 ? " " : "", err.text);
        diagnostic_end(expander->errors);
        return -EINVAL;
    }
    if (depth == 0 && file.length_bytes == 0)
        return report_error(expander, include_location, "is empty");
    expander->total_bytes += file.length_bytes;
    if (expander->total_bytes > SETTINGS_TEXT_BYTES_MAX)
        return report_error(expander, include_location,
                            "@include: all files together exceed 1048576 bytes");
    return scan_file_content(expander, &file, path, depth);
}

static int expand_main_file(struct include_expander *expander)
{
    const struct source_location file_location = {expander->main_config_path, 0};

    expander->segments =
        arena_allocate(expander->arena, TEXT_SEGMENTS_MAX, sizeof(struct settings_text_segment));
    if (!expander->segments)
        return report_error(expander, file_location, "cannot be read: out of memory");
    begin_text_segment(expander, expander->main_config_path, 1);
    const int result = expand_file(expander, expander->main_config_path, file_location, 0);
    if (result < 0)
        return result;
    if (settings_scan_end(&expander->scanner) == SETTINGS_SCAN_ERROR)
        return report_error(expander, expander->scanner.error_location, expander->scanner.error);
    return 0;
}

int settings_text_read(const char *path, struct arena *arena, struct diagnostics *errors,
                       struct settings_text *ret_text)
{
    struct include_expander expander = {
        .arena = arena, .errors = errors, .main_config_path = arena_strdup(arena, path)};
    char *bytes = NULL;
    size_t length_bytes = 0;

    if (!expander.main_config_path)
        return -ENOMEM;
    expander.out = open_memstream(&bytes, &length_bytes);
    if (!expander.out)
        return -ENOMEM;
    int result = expand_main_file(&expander);
    if (fclose(expander.out) != 0 && result == 0)
        result = -ENOMEM;
    if (result == 0) {
        *ret_text = (struct settings_text){arena_strdup(arena, bytes), expander.segments,
                                           expander.segment_count};
        result = ret_text->bytes ? 0 : -ENOMEM;
    }
    free(bytes);
    return result;
}

uint32_t settings_text_hash(const struct settings_text *text)
{
    uint32_t hash = FNV32_INIT;

    for (const char *p = text->bytes; *p != '\0'; p++)
        if ((uint8_t)*p > ' ') /* Skip whitespace and line breaks. */
            hash = fnv32_add(hash, p, 1);
    return hash != 0 ? hash : 1;
}

struct source_location settings_text_location(const struct settings_text *text, unsigned line)
{
    const struct settings_text_segment *segment = text->segments;

    for (size_t i = 1; i < text->segment_count && text->segments[i].first_line <= line; i++)
        segment = &text->segments[i];
    return (struct source_location){segment->file, segment->file_line + line - segment->first_line};
}
