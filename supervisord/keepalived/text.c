/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/text.h"

#include <errno.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/keepalived/expand.h"
#include "supervisord/keepalived/token.h"

#define DEFINITION_BYTES_MAX 65536 /* Maximum size of a multi-line definition. */
#define CONFIG_DIR           "/etc/keepalived/"
#define COPY_HINT                                                                                  \
    "copy the node's whole /etc/keepalived into a directory of its own, and import from there"

struct keepalived_text_included_file {
    dev_t device;
    ino_t inode;
    const char *node_name;
    struct keepalived_text_included_file *next;
};

struct config_reader {
    const struct keepalived_text_params *params;
    const char *copy_dir; /* Stands for CONFIG_DIR; NULL if the file is this machine's own. */
    struct keepalived_expander expand;
    struct keepalived_tree tree;
    unsigned depth;
    unsigned file_count;
    struct keepalived_source_location include_loc; /* Location of the current include statement. */
    const char *dir;                               /* Directory of the current file. */
    /* The lines of the current multi-line definition that were collected so far. */
    char *definition_text;
    size_t definition_bytes;
    struct keepalived_source_location definition_loc;
};

static int read_config_file(struct config_reader *config_reader, const char *path, struct err *err);

static void report_invalid_input(struct config_reader *config_reader,
                                 struct keepalived_source_location loc, const char *subject,
                                 const char *reason)
{
    keepalived_diag_add(config_reader->params->diags, KEEPALIVED_DIAG_INVALID_INPUT, loc, subject,
                        reason);
}

/*
 * Returns the pattern of an "include" statement or one of its variants such as "includer",
 * otherwise NULL.
 */
static const char *parse_include_pattern(const char *line)
{
    static const char keyword[] = "include";

    line = keepalived_token_skip_whitespace(line);
    if (strncmp(line, keyword, sizeof(keyword) - 1) != 0)
        return NULL;
    line += sizeof(keyword) - 1;
    if (*line != '\0' && strchr("rmwba", *line) != NULL)
        line++;
    return *line == ' ' || *line == '\t' ? keepalived_token_skip_whitespace(line) : NULL;
}

static void include_file(void *owner, const char *path)
{
    struct config_reader *const config_reader = owner;
    struct err err;

    if (read_config_file(config_reader, path, &err) < 0)
        report_invalid_input(config_reader, config_reader->include_loc, path, err.text);
}

static void parse_include_statement(struct config_reader *config_reader,
                                    struct keepalived_source_location loc, const char *pattern)
{
    const struct keepalived_host_ops *const host = config_reader->params->host;
    const struct keepalived_source_location include_loc = config_reader->include_loc;
    char path[KEEPALIVED_HOST_PATH_BYTES];
    const bool is_in_copy = config_reader->copy_dir && string_has_prefix(pattern, CONFIG_DIR);
    const char *const dir = is_in_copy          ? config_reader->copy_dir
                            : pattern[0] == '/' ? ""
                                                : config_reader->dir;

    if (strbuf_format_exact(path, sizeof(path), "%s%s", dir,
                            pattern + (is_in_copy ? strlen(CONFIG_DIR) : 0)) < 0) {
        report_invalid_input(config_reader, loc, pattern, "not included: the path is too long");
        return;
    }
    if (config_reader->depth >= KEEPALIVED_TEXT_INCLUDE_DEPTH_MAX) {
        report_invalid_input(config_reader, loc, pattern,
                             "not included: include files are nested too deeply");
        return;
    }
    config_reader->include_loc = loc;
    config_reader->depth++;
    if (host->find_files(host->owner, path, include_file, config_reader) < 0)
        report_invalid_input(config_reader, loc, pattern,
                             is_in_copy ? "no file beside this copy matches the include: " COPY_HINT
                                        : "no file matches this include");
    config_reader->depth--;
    config_reader->include_loc = include_loc;
}

/* Appends a line to the current multi-line definition. */
static void append_definition_line(struct config_reader *config_reader,
                                   struct keepalived_source_location loc, const char *line)
{
    const size_t line_bytes = strlen(line);

    if (config_reader->definition_bytes == 0)
        config_reader->definition_loc = loc;
    if (config_reader->definition_bytes + line_bytes + 2 > DEFINITION_BYTES_MAX) {
        report_invalid_input(config_reader, loc, "", "a $ definition was truncated to 65535 bytes");
        return;
    }
    if (config_reader->definition_bytes > 0)
        config_reader->definition_text[config_reader->definition_bytes++] = '\n';
    memcpy(config_reader->definition_text + config_reader->definition_bytes, line, line_bytes + 1);
    config_reader->definition_bytes += line_bytes;
}

static void finish_multiline_definition(struct config_reader *config_reader)
{
    if (config_reader->definition_bytes > 0)
        keepalived_expand_line(&config_reader->expand, config_reader->definition_loc,
                               config_reader->definition_text);
    config_reader->definition_bytes = 0;
}

/* Returns true if the line ends with an unescaped backslash. */
static bool ends_with_backslash(const char *line)
{
    const size_t length_bytes = strlen(line);
    size_t backslash_count = 0;

    while (backslash_count < length_bytes && line[length_bytes - 1 - backslash_count] == '\\')
        backslash_count++;
    return backslash_count % 2 == 1;
}

static void read_definition_line(struct config_reader *config_reader,
                                 struct keepalived_source_location loc, char *line)
{
    const bool is_continued = ends_with_backslash(line);

    if (is_continued)
        line[strlen(line) - 1] = '\0';
    append_definition_line(config_reader, loc, line);
    if (!is_continued)
        finish_multiline_definition(config_reader);
}

static void read_line(struct config_reader *config_reader, struct keepalived_source_location loc,
                      char *line)
{
    const char *const backslash = strrchr(line, '\\');
    const bool is_continued =
        backslash != NULL && *keepalived_token_skip_whitespace(backslash + 1) == '\0';

    keepalived_token_strip_comment(line);
    const char *const pattern = parse_include_pattern(line);

    /*
     * Skip an empty or comment line that ends with a backslash, so that it does not end a
     * multi-line definition.
     */
    if (*line == '\0' && is_continued)
        return;
    if (strstr(line, "auth_pass") && (strstr(line, "_HASH") || strstr(line, "_BANG")))
        report_invalid_input(
            config_reader, loc, "auth_pass",
            "keepalived 2.2.7 may truncate the password at $_HASH or $_BANG; check with "
            "tcpdump -v which password it sends, and use that");
    if (config_reader->definition_bytes > 0 ||
        (ends_with_backslash(line) && keepalived_expand_is_variable_definition(line))) {
        read_definition_line(config_reader, loc, line);
        return;
    }
    if (ends_with_backslash(line))
        report_invalid_input(
            config_reader, loc, "\\",
            "a backslash continues a line only in a $ definition; like keepalived, the "
            "import reads the next line separately: correct the file");
    if (pattern != NULL)
        parse_include_statement(config_reader, loc, pattern);
    else
        keepalived_expand_line(&config_reader->expand, loc, line);
}

static void read_lines(struct config_reader *config_reader, const char *path, char *bytes)
{
    struct keepalived_source_location loc = {.file = path};
    char *rest = bytes;

    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        loc.line++;
        read_line(config_reader, loc, line);
    }
    finish_multiline_definition(config_reader);
}

/* Returns the directory part of `path` including the slash, or "". */
static char *copy_dirname(struct arena *arena, const char *path)
{
    char *const dir = arena_strdup(arena, path);
    char *const slash = dir != NULL ? strrchr(dir, '/') : NULL;

    if (slash != NULL)
        slash[1] = '\0';
    else if (dir != NULL)
        dir[0] = '\0';
    return dir;
}

static void set_current_dir(struct config_reader *config_reader, const char *dir)
{
    char *const pwd = arena_strdup(config_reader->params->arena, dir[0] ? dir : "./");

    config_reader->dir = dir;
    if (pwd == NULL)
        return;
    if (pwd[1] != '\0')
        pwd[strlen(pwd) - 1] = '\0';
    keepalived_expand_define_variable(&config_reader->expand, "_PWD", pwd);
}

/*
 * Returns a message if the file's encoding or line endings would make keepalived misread it,
 * otherwise NULL.
 */
static const char *find_encoding_error(const struct file *file)
{
    const bool has_nul = memchr(file->bytes, '\0', file->length_bytes) != NULL;

    if (has_nul &&
        (strncmp(file->bytes, "\xff\xfe", 2) == 0 || strncmp(file->bytes, "\xfe\xff", 2) == 0))
        return "not imported: the file is UTF-16; save it as UTF-8";
    if (has_nul)
        return "not imported: not a text file";
    if (strchr(file->bytes, '\r') != NULL && strchr(file->bytes, '\n') == NULL)
        return "the lines end with CR only, so keepalived reads them as one line; save the "
               "file with LF line endings";
    return NULL;
}

/* Records the file, and returns whether another node has included it too. */
static bool record_included_file(const struct keepalived_text_params *params,
                                 const struct stat *status)
{
    struct keepalived_text_included_file *const record =
        arena_allocate(params->arena, 1, sizeof(*record));

    if (record != NULL) {
        *record = (struct keepalived_text_included_file){
            status->st_dev, status->st_ino, params->node_name, params->includes->first};
        params->includes->first = record;
    }
    for (const struct keepalived_text_included_file *other = params->includes->first; other;
         other = other->next)
        if (other->device == status->st_dev && other->inode == status->st_ino &&
            strcmp(other->node_name, params->node_name) != 0)
            return true;
    return false;
}

static bool is_outside_copy(const char *copy_dir, const char *path)
{
    return copy_dir != NULL && path[0] == '/' &&
           (copy_dir[0] != '/' || !string_has_prefix(path, copy_dir));
}

/* Each node has its own included files, which often hold exactly the settings that differ. */
static void check_origin_of_include(const struct config_reader *config_reader, const char *path,
                                    const struct file *file)
{
    const struct keepalived_text_params *const params = config_reader->params;
    const bool is_shared = record_included_file(params, &file->stat);
    const char *reason = NULL;

    if (is_outside_copy(config_reader->copy_dir, path))
        reason =
            "this machine's file was included for another node: copy that node's file, and name the copy in the include";
    else if (is_shared)
        reason = "the same file was included for several nodes: " COPY_HINT;
    if (reason != NULL)
        keepalived_diag_add(params->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, config_reader->include_loc,
                            path, reason);
}

static int read_config_file(struct config_reader *config_reader, const char *path, struct err *err)
{
    const struct keepalived_text_params *const params = config_reader->params;
    const char *const previous_dir = config_reader->dir;
    struct file file;

    if (++config_reader->file_count > KEEPALIVED_TEXT_FILES_MAX)
        return err_set(err, E2BIG, "not imported: the limit is 256 files");
    const int r = params->host->read_file(params->host->owner, path, &file, err);
    if (r < 0)
        return r;
    if (config_reader->depth > 0 && params->includes != NULL)
        check_origin_of_include(config_reader, path, &file);
    const char *const path_copy = arena_strdup(params->arena, path);
    char *const dir = copy_dirname(params->arena, path);
    const char *const reason = find_encoding_error(&file);
    if (reason != NULL) {
        report_invalid_input(config_reader, (struct keepalived_source_location){path_copy, 1}, "",
                             reason);
    } else if (path_copy != NULL && dir != NULL) {
        set_current_dir(config_reader, dir);
        read_lines(config_reader, path_copy, file.bytes + string_bom_bytes(file.bytes));
        if (previous_dir != NULL)
            set_current_dir(config_reader, previous_dir);
    }
    file_free(&file);
    return 0;
}

static bool is_copy(const struct keepalived_text_params *params)
{
    return params->includes != NULL && strcmp(params->node_name, params->host->name) != 0 &&
           !string_has_prefix(params->path, CONFIG_DIR);
}

const struct keepalived_statement *
keepalived_text_parse_file(const struct keepalived_text_params *params, struct err *err)
{
    struct config_reader config_reader = {
        .params = params,
        .copy_dir = is_copy(params) ? copy_dirname(params->arena, params->path) : NULL,
        .expand = {.arena = params->arena, .diags = params->diags, .node_name = params->node_name},
        .definition_text = arena_allocate(params->arena, 1, DEFINITION_BYTES_MAX),
    };

    if (config_reader.definition_text == NULL ||
        !keepalived_tree_init(&config_reader.tree, params->arena, params->diags)) {
        err_set(err, ENOMEM, "out of memory");
        return NULL;
    }
    config_reader.expand.tree = &config_reader.tree;
    keepalived_expand_define_variable(&config_reader.expand, "_INSTANCE", params->node_name);
    keepalived_expand_define_variable(&config_reader.expand, "_HASH", "#");
    keepalived_expand_define_variable(&config_reader.expand, "_BANG", "!");
    if (read_config_file(&config_reader, params->path, err) < 0)
        return NULL;
    keepalived_tree_finish(&config_reader.tree);
    return config_reader.tree.root;
}
