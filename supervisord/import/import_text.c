/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_text.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "supervisord/import/import_expand.h"
#include "supervisord/import/import_word.h"

/* Editors on Windows put it before UTF-8. */
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define LINE_BYTES      65536 /* of a definition with all its lines */

struct text {
    const struct import_text_params *params;
    struct import_expand expand;
    struct import_tree tree;
    unsigned depth;
    unsigned files;
    struct import_place from; /* the include at work */
    const char *folder;       /* of the file at work */
    char *joined;             /* a line that goes on, so far */
    size_t joined_bytes;
    struct import_place joined_place;
};

static int read_path(struct text *text, const char *path, struct err *err);

static void complain(struct text *text, struct import_place place, const char *what,
                     const char *why)
{
    import_note_add(text->params->notes, IMPORT_NOTE_BROKEN, place, what, why);
}

static void take_line(void *owner, struct import_place place, const char *line)
{
    struct text *const text = owner;

    import_tree_add(&text->tree, place, line);
}

/* "include" with the letters of its checks, and something behind it. */
static const char *included(const char *line)
{
    static const char keyword[] = "include";

    line = import_word_skip_blanks(line);
    if (strncmp(line, keyword, sizeof(keyword) - 1) != 0)
        return NULL;
    line += sizeof(keyword) - 1;
    if (*line != '\0' && strchr("rmwba", *line) != NULL)
        line++;
    return *line == ' ' || *line == '\t' ? import_word_skip_blanks(line) : NULL;
}

static void take_file(void *taker, const char *path)
{
    struct text *const text = taker;
    struct err err;

    if (read_path(text, path, &err) < 0)
        complain(text, text->from, path, err.text);
}

static void include(struct text *text, struct import_place place, const char *pattern)
{
    const struct import_host *const host = text->params->host;
    const struct import_place from = text->from;
    char path[IMPORT_HOST_PATH_BYTES];
    const int length =
        snprintf(path, sizeof(path), "%s%s", pattern[0] == '/' ? "" : text->folder, pattern);

    if (length < 0 || (size_t)length >= sizeof(path)) {
        complain(text, place, pattern, "the name is too long, nothing is included");
        return;
    }
    if (text->depth >= IMPORT_TEXT_DEPTH_MAX) {
        complain(text, place, pattern, "includes within includes, too deep: not read");
        return;
    }
    text->from = place;
    text->depth++;
    if (host->find_files(host->owner, path, take_file, text) < 0)
        complain(text, place, pattern, "there is no such file to include");
    text->depth--;
    text->from = from;
}

/* Keep a line that goes on in the next one. */
static void join(struct text *text, struct import_place place, const char *line)
{
    const size_t line_bytes = strlen(line);

    if (text->joined_bytes == 0)
        text->joined_place = place;
    if (text->joined_bytes + line_bytes + 2 > LINE_BYTES) {
        complain(text, place, "", "a definition of more than 65535 bytes: cut");
        return;
    }
    if (text->joined_bytes > 0)
        text->joined[text->joined_bytes++] = '\n';
    memcpy(text->joined + text->joined_bytes, line, line_bytes + 1);
    text->joined_bytes += line_bytes;
}

static void end_joined(struct text *text)
{
    if (text->joined_bytes > 0)
        import_expand_line(&text->expand, text->joined_place, text->joined);
    text->joined_bytes = 0;
}

/* Whether the line ends with a backslash that is not escaped. */
static bool has_backslash(const char *line)
{
    const size_t length_bytes = strlen(line);
    size_t backslashes = 0;

    while (backslashes < length_bytes && line[length_bytes - 1 - backslashes] == '\\')
        backslashes++;
    return backslashes % 2 == 1;
}

static void read_definition(struct text *text, struct import_place place, char *line)
{
    const bool goes_on = has_backslash(line);

    if (goes_on)
        line[strlen(line) - 1] = '\0';
    join(text, place, line);
    if (!goes_on)
        end_joined(text);
}

static void read_line(struct text *text, struct import_place place, char *line)
{
    const char *const backslash = strrchr(line, '\\');
    const bool goes_on = backslash != NULL && *import_word_skip_blanks(backslash + 1) == '\0';

    import_word_cut_comment(line);
    const char *const pattern = included(line);

    if (*line == '\0' && goes_on)
        return; /* an empty line or a comment ends a definition, unless a backslash follows */
    if (strstr(line, "auth_pass") && (strstr(line, "_HASH") || strstr(line, "_BANG")))
        complain(text, place, "auth_pass",
                 "keepalived 2.2.7 may end its password at $_HASH or $_BANG: see with tcpdump -v "
                 "which one it sends, and write that");
    if (text->joined_bytes > 0 || (has_backslash(line) && import_expand_is_definition(line))) {
        read_definition(text, place, line);
        return;
    }
    if (has_backslash(line))
        complain(text, place, "\\",
                 "joins lines only in a definition: keepalived takes it for a part of the word "
                 "before it, and reads the next line by itself; so it is here: mend the file");
    if (pattern != NULL)
        include(text, place, pattern);
    else
        import_expand_line(&text->expand, place, line);
}

static void read_lines(struct text *text, const char *path, char *bytes)
{
    struct import_place place = {.file = path};
    char *rest = bytes;

    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        place.line++;
        read_line(text, place, line);
    }
    end_joined(text);
}

/* With its last slash, "" without one. */
static char *folder_of(struct arena *arena, const char *path)
{
    char *const folder = arena_strdup(arena, path);
    char *const slash = folder != NULL ? strrchr(folder, '/') : NULL;

    if (slash != NULL)
        slash[1] = '\0';
    else if (folder != NULL)
        folder[0] = '\0';
    return folder;
}

static void set_folder(struct text *text, const char *folder)
{
    char *const shown = arena_strdup(text->params->arena, folder[0] ? folder : "./");

    text->folder = folder;
    if (shown == NULL)
        return;
    if (shown[1] != '\0')
        shown[strlen(shown) - 1] = '\0';
    import_expand_define(&text->expand, "_PWD", shown);
}

/* Why keepalived reads something else than an editor shows; NULL: it does not. */
static const char *saved_as(const struct file *file)
{
    const bool has_nul = memchr(file->bytes, '\0', file->length_bytes) != NULL;

    if (has_nul &&
        (strncmp(file->bytes, "\xff\xfe", 2) == 0 || strncmp(file->bytes, "\xfe\xff", 2) == 0))
        return "is UTF-16, and not read: save it as UTF-8";
    if (has_nul)
        return "no text: not read";
    if (strchr(file->bytes, '\r') != NULL && strchr(file->bytes, '\n') == NULL)
        return "its lines end with CR alone, and so are one line for keepalived: save it with "
               "those of Unix";
    return NULL;
}

static int read_path(struct text *text, const char *path, struct err *err)
{
    const struct import_text_params *const params = text->params;
    const char *const former = text->folder;
    struct file file;

    if (++text->files > IMPORT_TEXT_FILES_MAX)
        return err_set(err, E2BIG, "more than 256 files: not read");
    const int failed = params->host->read_file(params->host->owner, path, &file, err);
    if (failed < 0)
        return failed;
    const char *const kept = arena_strdup(params->arena, path);
    char *const folder = folder_of(params->arena, path);
    const char *const why = saved_as(&file);
    if (why != NULL) {
        complain(text, (struct import_place){kept, 1}, "", why);
    } else if (kept != NULL && folder != NULL) {
        set_folder(text, folder);
        read_lines(text, kept, file.bytes + (strncmp(file.bytes, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0));
        if (former != NULL)
            set_folder(text, former);
    }
    file_free(&file);
    return 0;
}

const struct import_node *import_text_read(const struct import_text_params *params, struct err *err)
{
    struct text text = {
        .params = params,
        .expand = {.arena = params->arena, .notes = params->notes, .id = params->id},
        .joined = arena_allocate(params->arena, 1, LINE_BYTES),
    };

    if (text.joined == NULL || !import_tree_init(&text.tree, params->arena, params->notes)) {
        err_set(err, ENOMEM, "no memory");
        return NULL;
    }
    text.expand.owner = &text;
    text.expand.take_line = take_line;
    import_expand_define(&text.expand, "_INSTANCE", params->id);
    import_expand_define(&text.expand, "_HASH", "#");
    import_expand_define(&text.expand, "_BANG", "!");
    if (read_path(&text, params->path, err) < 0)
        return NULL;
    import_tree_end(&text.tree);
    return text.tree.root;
}
