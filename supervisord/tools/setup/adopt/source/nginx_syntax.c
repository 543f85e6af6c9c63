/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/nginx_syntax.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>

#include "base/strbuf.h"

#define FILE_HEADER "# configuration file "
#define DEPTH_MAX   16
#define STEPS_MAX   2000000 /* Of tokens and compared file names, which includes can repeat. */
#define BYTES_MAX   ((size_t)64 * 1024 * 1024)
#define BLANKS      " \t\r\n"

struct dumped_file {
    struct dumped_file *next;
    const char *path, *text;
};

struct parser {
    struct arena *arena;
    struct err *err;
    struct setup_nginx_directive *root;
    struct dumped_file *files;
    size_t step_count, allocated_bytes;
};

/* The position in one file. */
struct reader {
    const char *path, *cursor;
    bool is_optional;
    unsigned depth;
};

/* The block that receives the next directive. */
struct block {
    struct setup_nginx_directive *directive, **tail;
};

static void *allocate(struct parser *parser, size_t size_bytes)
{
    parser->allocated_bytes += size_bytes;
    void *memory =
        parser->allocated_bytes > BYTES_MAX ? NULL : arena_allocate(parser->arena, 1, size_bytes);
    if (!memory)
        (void)err_set(parser->err, ENOMEM, "nginx's configuration is too large");
    return memory;
}

static int fail(const struct parser *parser, const struct reader *reader, const char *reason)
{
    return err_set(parser->err, EINVAL, "%s %s", reader->path, reason);
}

/* Files. */

static int split_files(struct parser *parser, const char *dump)
{
    char *line = arena_strdup(parser->arena, dump);
    struct dumped_file **tail = &parser->files;

    if (!line)
        return err_set(parser->err, ENOMEM, "out of memory");
    for (char *end; (end = strchr(line, '\n')); line = end + 1) {
        if (!string_has_prefix(line, FILE_HEADER "/") || end[-1] != ':')
            continue;
        struct dumped_file *file = allocate(parser, sizeof(*file));
        if (!file)
            return -ENOMEM;
        *file = (struct dumped_file){.path = line + strlen(FILE_HEADER), .text = end + 1};
        line[0] = end[-1] = '\0'; /* These end the previous file's text, and this one's path. */
        *tail = file;
        tail = &file->next;
    }
    return parser->files ? 0 : err_set(parser->err, EINVAL, "nginx -T has listed no file");
}

const char *setup_nginx_syntax_resolve(const struct setup_nginx_directive *root, const char *path,
                                       struct arena *arena)
{
    if (path[0] == '/')
        return path;
    const size_t length = (size_t)(strrchr(root->file, '/') + 1 - root->file);
    char *resolved = arena_allocate(arena, 1, length + strlen(path) + 1);
    if (!resolved)
        return NULL;
    memcpy(resolved, root->file, length);
    memcpy(resolved + length, path, strlen(path) + 1);
    return resolved;
}

/* Tokens. */

static void skip_blanks_and_comments(struct reader *reader)
{
    reader->cursor += strspn(reader->cursor, BLANKS);
    while (*reader->cursor == '#') {
        reader->cursor += strcspn(reader->cursor, "\n");
        reader->cursor += strspn(reader->cursor, BLANKS);
    }
}

/* A backslash protects the next character, and "${" begins a variable. */
static size_t measure_word(const char *text, const char *terminators)
{
    size_t length = 0;

    while (!strchr(terminators, text[length])) {
        const bool is_pair = (text[length] == '\\' && text[length + 1] != '\0') ||
                             string_has_prefix(text + length, "${");

        length += is_pair ? 2 : 1;
    }
    return length;
}

static const char *read_word(struct parser *parser, struct reader *reader)
{
    const char quote[] = {*reader->cursor, '\0'};
    const bool is_quoted = quote[0] == '"' || quote[0] == '\'';
    const char *start = reader->cursor + is_quoted;
    const size_t length = measure_word(start, is_quoted ? quote : BLANKS ";{");
    char *word = allocate(parser, length + 1);

    reader->cursor = start + length + (is_quoted && start[length] != '\0');
    return word ? memcpy(word, start, length) : NULL;
}

/* Reads a directive's words. Returns the character that ends them, or a negative errno. */
static int read_words(struct parser *parser, struct reader *reader,
                      struct setup_nginx_directive *directive)
{
    for (size_t i = 0; i < SETUP_NGINX_SYNTAX_ARGUMENTS_MAX; i++)
        directive->arguments[i] = "";
    for (;;) {
        skip_blanks_and_comments(reader);
        if (++parser->step_count > STEPS_MAX)
            return fail(parser, reader, "is too large");
        if (*reader->cursor == '\0')
            return '\0';
        if (strchr(";{}", *reader->cursor))
            return *reader->cursor++;
        const char *word = read_word(parser, reader);
        if (!word)
            return -ENOMEM;
        if (!directive->name)
            directive->name = word;
        else if (directive->argument_count++ < SETUP_NGINX_SYNTAX_ARGUMENTS_MAX)
            directive->arguments[directive->argument_count - 1] = word;
    }
}

/* Directives. */

static int parse_directives(struct parser *parser, struct reader *reader, struct block *block,
                            int terminator);

static int include(struct parser *parser, const struct reader *reader, struct block *block,
                   const char *argument)
{
    const char *pattern = setup_nginx_syntax_resolve(parser->root, argument, parser->arena);
    int r = pattern ? 0 : err_set(parser->err, ENOMEM, "out of memory");

    for (const struct dumped_file *file = parser->files; file && r == 0; file = file->next) {
        struct reader included = {file->path, file->text, strchr(argument, '*') != NULL,
                                  reader->depth + 1};

        if (++parser->step_count > STEPS_MAX)
            return fail(parser, reader, "includes too many files");
        if (fnmatch(pattern, file->path, FNM_PATHNAME | FNM_PERIOD) == 0)
            r = parse_directives(parser, &included, block, '\0');
    }
    return r;
}

static int parse_block(struct parser *parser, struct reader *reader,
                       struct setup_nginx_directive *directive)
{
    struct block block = {directive, &directive->first_child};

    reader->depth++;
    const int r = parse_directives(parser, reader, &block, '}');
    reader->depth--;
    return r;
}

static int parse_directives(struct parser *parser, struct reader *reader, struct block *block,
                            int terminator)
{
    int r = reader->depth > DEPTH_MAX ? fail(parser, reader, "is nested too deeply") : 0;

    while (r == 0) {
        struct setup_nginx_directive *directive = allocate(parser, sizeof(*directive));
        const int end = directive ? read_words(parser, reader, directive) : -ENOMEM;

        if (end < 0)
            return end;
        if (!directive->name && end == terminator)
            return 0;
        if (!directive->name || (end != ';' && end != '{'))
            return fail(parser, reader, "has a syntax that regha cannot read");
        if (strcmp(directive->name, "include") == 0 && end == ';') {
            r = include(parser, reader, block, directive->arguments[0]);
            continue;
        }
        directive->file = reader->path;
        directive->is_file_optional = reader->is_optional;
        directive->parent = block->directive;
        *block->tail = directive;
        block->tail = &directive->next;
        if (end == '{')
            r = parse_block(parser, reader, directive);
    }
    return r;
}

int setup_nginx_syntax_parse(const char *dump, struct arena *arena,
                             const struct setup_nginx_directive **ret_root, struct err *err)
{
    struct parser parser = {.arena = arena, .err = err};
    const int r = split_files(&parser, dump);

    if (r < 0)
        return r;
    *ret_root = parser.root = allocate(&parser, sizeof(*parser.root));
    if (!parser.root)
        return -ENOMEM;
    parser.root->name = "";
    parser.root->file = parser.files->path;
    struct reader reader = {.path = parser.files->path, .cursor = parser.files->text};
    struct block block = {parser.root, &parser.root->first_child};
    return parse_directives(&parser, &reader, &block, '\0');
}
