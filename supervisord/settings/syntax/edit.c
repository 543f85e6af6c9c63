/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/edit.h"

#include <errno.h>
#include <libconfig.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/distribution/text_splice.h"
#include "supervisord/settings/syntax/scan.h"

#define BLANKS       " \t\r\n\f@"
#define PUNCTUATION  "=:,;()[]{}"
#define OPEN_BRACKET "([{"
#define INDENT       "    "

struct document {
    /*
     * A copy of the text with the same offsets, in which only the structure is left: comments are
     * blanks, a string is a run of quotes, and an @include is a run of at signs.
     */
    char *mask;
    char *scanned; /* The scanner's output, which is safe to pass to libconfig. */
};

/* A setting or list element, as offsets. `end` is after the separator, if there is one. */
struct entry {
    size_t start, name_end, value_start, value_end, end;
};

enum operation { SET, APPEND, REMOVE };

struct edit {
    enum operation operation;
    const char *text, *path, *value;
    struct err *err;
    struct document document;
    /* The deepest group or list on the path, without its brackets. */
    size_t content_start, content_end;
    bool is_group;
    const char *missing_path;     /* The part of the path that the text lacks; NULL if none. */
    struct entry entry, previous; /* The target and the entry before it; `end` is 0 if none. */
    unsigned indexes[SETTINGS_SCAN_NESTING_MAX + 1]; /* Position of the target at each level. */
    size_t depth;
};

static int refuse(const struct edit *edit, int code, const char *reason)
{
    return err_set(edit->err, code, "cannot edit %s: %s", edit->path, reason);
}

/* Returns the mask for the bytes that the scanner reads in `state`, or NUL to keep them. */
static char mask_for_state(enum settings_scan_state state)
{
    switch (state) {
    case SETTINGS_SCAN_IN_STRING:
    case SETTINGS_SCAN_AFTER_BACKSLASH:
        return '"';
    case SETTINGS_SCAN_AFTER_SLASH:
    case SETTINGS_SCAN_IN_LINE_COMMENT:
    case SETTINGS_SCAN_IN_BLOCK_COMMENT:
    case SETTINGS_SCAN_AFTER_COMMENT_STAR:
        return ' ';
    case SETTINGS_SCAN_BEFORE_INCLUDE_PATH:
    case SETTINGS_SCAN_IN_INCLUDE_PATH:
        return '@';
    case SETTINGS_SCAN_BETWEEN_TOKENS:
    case SETTINGS_SCAN_IN_WORD:
        break;
    }
    return '\0';
}

static int scan_and_mask(char *mask, FILE *out, struct err *err)
{
    struct settings_scanner scanner = {.depth = 0};
    struct source_location location = {"", 1};
    enum settings_scan_result result = SETTINGS_SCAN_CONTINUE;

    for (char *p = mask + string_bom_bytes(mask); *p && result != SETTINGS_SCAN_ERROR; p++) {
        const enum settings_scan_state before = scanner.state;
        result = settings_scan_feed(&scanner, *p, location, out);
        location.line += *p == '\n';
        if (before == SETTINGS_SCAN_IN_LINE_COMMENT && strchr("\r\n", *p))
            continue;
        if (mask_for_state(before) || mask_for_state(scanner.state))
            *p = mask_for_state(mask_for_state(before) ? before : scanner.state);
        else if (scanner.state == SETTINGS_SCAN_IN_WORD && scanner.word[0] == '@')
            *p = '@';
    }
    if (result != SETTINGS_SCAN_ERROR &&
        settings_scan_feed(&scanner, '\n', location, out) != SETTINGS_SCAN_ERROR &&
        settings_scan_end(&scanner) != SETTINGS_SCAN_ERROR)
        return 0;
    return err_set(err, EINVAL, "line %u: %s", scanner.error_location.line, scanner.error);
}

static int read_document(const char *text, struct document *document, struct err *err)
{
    size_t scanned_bytes;
    FILE *out = open_memstream(&document->scanned, &scanned_bytes);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    document->mask = strdup(text);
    const int r = document->mask ? scan_and_mask(document->mask, out, err) : 0;
    return fclose(out) == 0 && document->mask ? r : err_set(err, ENOMEM, "out of memory");
}

static void free_document(struct document *document)
{
    free(document->mask);
    free(document->scanned);
}

static size_t skip_blanks(const char *mask, size_t offset)
{
    return offset + strspn(mask + offset, BLANKS);
}

static size_t skip_value(const char *mask, size_t offset)
{
    size_t depth = 0;

    if (mask[offset] == '"')
        return offset + strspn(mask + offset, "\"");
    if (!strchr(OPEN_BRACKET, mask[offset]))
        return offset + strcspn(mask + offset, BLANKS PUNCTUATION);
    for (; mask[offset] != '\0'; offset++) {
        depth += strchr(OPEN_BRACKET, mask[offset]) != NULL;
        if (strchr(")]}", mask[offset]) && --depth == 0)
            return offset + 1;
    }
    return offset;
}

/* Reads the entry after `offset`. Returns false at the end of the group or list. */
static bool read_entry(const char *mask, size_t offset, bool is_group, struct entry *entry)
{
    entry->start = entry->name_end = entry->value_start = skip_blanks(mask, offset);
    if (strchr(")]}", mask[entry->start]))
        return false;
    if (is_group) {
        entry->name_end += strcspn(mask + entry->start, BLANKS PUNCTUATION);
        entry->value_start = entry->name_end + strspn(mask + entry->name_end, BLANKS "=:");
    }
    entry->end = entry->value_end = skip_value(mask, entry->value_start);
    const size_t separator = skip_blanks(mask, entry->end);
    if (mask[separator] == ',' || mask[separator] == ';')
        entry->end = separator + 1;
    return entry->end > entry->start;
}

static bool has_name(const struct edit *edit, const struct entry *entry, const char *name)
{
    const size_t length = strcspn(name, ".[=");

    return entry->name_end - entry->start == length &&
           strncmp(edit->text + entry->start, name, length) == 0;
}

/* `selector` is "name=n2]". */
static bool has_member(const struct edit *edit, const struct entry *element, const char *selector)
{
    const char *mask = edit->document.mask, *value = strchr(selector, '=') + 1;
    const size_t length = strcspn(value, "]");
    struct entry member = {.end = element->value_start + 1};

    while (mask[element->value_start] == '{' && read_entry(mask, member.end, true, &member))
        if (has_name(edit, &member, selector))
            return member.value_end - member.value_start == length + 2 &&
                   strncmp(edit->text + member.value_start + 1, value, length) == 0;
    return false;
}

/* Returns true if the first step of `path` selects `edit->entry`. NULL selects nothing. */
static bool is_selected(const struct edit *edit, const char *path, unsigned index)
{
    if (!path)
        return false;
    if (edit->is_group)
        return has_name(edit, &edit->entry, path);
    if (path[strcspn(path, "=]")] == '=')
        return has_member(edit, &edit->entry, path + 1);
    return strtoul(path + 1, NULL, 10) == index;
}

/* Looks for one step of the path. If it is missing, the index is that of a new last entry. */
static bool find_entry(struct edit *edit, const char *path)
{
    unsigned *index = &edit->indexes[edit->depth++];
    size_t offset = edit->content_start;

    edit->previous.end = 0;
    for (; read_entry(edit->document.mask, offset, edit->is_group, &edit->entry); ++*index) {
        if (is_selected(edit, path, *index))
            return true;
        edit->previous = edit->entry;
        offset = edit->entry.end;
    }
    edit->entry.end = 0;
    return false;
}

static bool enter_entry(struct edit *edit, bool expects_group)
{
    const char bracket = edit->document.mask[edit->entry.value_start];

    edit->is_group = bracket == '{';
    edit->content_start = edit->entry.value_start + 1;
    edit->content_end = edit->entry.value_end - 1;
    return strchr(OPEN_BRACKET, bracket) && edit->is_group == expects_group;
}

static bool has_include(const struct edit *edit)
{
    return memchr(edit->document.mask + edit->content_start, '@',
                  edit->content_end - edit->content_start) != NULL;
}

static const char *next_step(const char *path)
{
    const size_t length = strcspn(path, path[0] == '[' ? "]" : ".[");

    path += length + (path[length] == ']');
    return path + (path[0] == '.');
}

/* Follows the path as far as the text has it. */
static int locate(struct edit *edit)
{
    const char *path = edit->path;

    edit->is_group = true;
    edit->content_start = string_bom_bytes(edit->text);
    edit->content_end = strlen(edit->text);
    for (;;) {
        const bool is_found = find_entry(edit, *path ? path : NULL);
        /* An included file may hold the missing setting, and shifts the positions in a list. */
        if ((!is_found || !edit->is_group) && has_include(edit))
            return refuse(edit, ENOTSUP, "the setting may be in a file that is read with @include");
        if (!is_found) {
            edit->missing_path = path;
            return 0;
        }
        path = next_step(path);
        if (*path == '\0' && edit->operation != APPEND)
            return 0;
        if (!enter_entry(edit, *path != '\0' && *path != '['))
            return refuse(edit, EINVAL, "a parent setting has an unexpected type");
    }
}

/* Returns true if only blanks precede the entry on its line, and only a comment follows. */
static bool is_on_own_lines(const struct edit *edit, const struct entry *entry)
{
    const char *mask = edit->document.mask;
    const size_t line_start = text_splice_line_start(mask, entry->start);

    return line_start + strspn(edit->text + line_start, " \t") == entry->start &&
           strchr("\r\n", mask[entry->end + strspn(mask + entry->end, " \t")]);
}

/*
 * Returns "a = { b = VALUE; };" for the missing path "a.b", or NULL if out of memory. `spacing` is
 * what precedes the entry: a space, or a line break and the indentation. A new group follows suit.
 */
static char *format_new_entry(const struct edit *edit, const char *path, const char *spacing)
{
    const size_t length = strcspn(path, ".");

    if (!edit->is_group)
        return strdup(edit->value);
    if (path[length] == '\0')
        return text_splice_replace(
            "", 0, 0, edit->operation == APPEND ? "%s = ( %s );" : "%s = %s;", path, edit->value);
    CLEANUP(cleanup_free_string)
    char *inner_spacing =
        text_splice_replace("", 0, 0, "%s%s", spacing, strchr(spacing, '\n') ? INDENT : "");
    CLEANUP(cleanup_free_string)
    char *inner = inner_spacing ? format_new_entry(edit, path + length + 1, inner_spacing) : NULL;
    if (!inner)
        return NULL;
    return text_splice_replace("", 0, 0, "%.*s = {%s%s%s};", (int)length, path, inner_spacing,
                               inner, spacing);
}

/* Returns what separates a new entry from the last one, or NULL if out of memory. */
static char *format_spacing(const struct edit *edit)
{
    const struct entry *last = &edit->previous;

    if (last->end == 0 || !is_on_own_lines(edit, last))
        return strdup(" ");
    const size_t line_start = text_splice_line_start(edit->document.mask, last->start);
    return text_splice_replace("", 0, 0, "%s%.*s", text_splice_line_break(edit->text),
                               (int)(last->start - line_start), edit->text + line_start);
}

static char *add_entry(const struct edit *edit)
{
    const struct entry *last = &edit->previous;
    const char *text = edit->text, *mask = edit->document.mask;
    CLEANUP(cleanup_free_string) char *spacing = format_spacing(edit);
    CLEANUP(cleanup_free_string)
    char *entry = spacing ? format_new_entry(edit, edit->missing_path, spacing) : NULL;

    if (!entry)
        return NULL;
    if (last->end == 0)
        return text_splice_replace(text, edit->content_start, edit->content_start, " %s%s", entry,
                                   strchr(" \r\n", text[edit->content_start]) ? "" : " ");
    const char *separator = last->end > last->value_end ? "" : edit->is_group ? ";" : ",";
    const size_t end =
        is_on_own_lines(edit, last) ? text_splice_line_end(mask, last->end) : last->end;
    return text_splice_replace(text, last->end, end, "%s%.*s%s%s", separator,
                               (int)(end - last->end), text + last->end, spacing, entry);
}

static char *remove_entry(const struct edit *edit)
{
    const struct entry *entry = &edit->entry;
    size_t start = entry->start, end = entry->end + strspn(edit->text + entry->end, " \t");

    if (is_on_own_lines(edit, entry)) {
        start = text_splice_line_start(edit->document.mask, entry->start);
        end = text_splice_next_line(edit->document.mask, entry->end);
    }
    /* A list must not end with a comma. */
    const size_t after_comma = edit->previous.end;
    if (edit->is_group || entry->end > entry->value_end || after_comma == 0)
        return text_splice_replace(edit->text, start, end, "%s", "");
    return text_splice_replace(edit->text, after_comma - 1, end, "%.*s", (int)(start - after_comma),
                               edit->text + after_comma);
}

static bool remove_target(config_t *config, const struct edit *edit)
{
    config_setting_t *parent = config_root_setting(config);

    for (size_t i = 0; parent && i + 1 < edit->depth; i++)
        parent = config_setting_get_elem(parent, edit->indexes[i]);
    return parent && config_setting_remove_elem(parent, edit->indexes[edit->depth - 1]);
}

/* Returns the settings as libconfig prints them, or NULL if libconfig rejects them. */
static char *normalize(const char *scanned, const struct edit *edit, bool without_target)
{
    char *result = NULL;
    size_t result_bytes;
    FILE *out = open_memstream(&result, &result_bytes);
    config_t config;

    if (!out)
        return NULL;
    config_init(&config);
    const bool is_valid =
        config_read_string(&config, scanned) && (!without_target || remove_target(&config, edit));
    if (is_valid)
        config_write(&config, out);
    config_destroy(&config);
    if (fclose(out) == 0 && is_valid)
        return result;
    free(result);
    return NULL;
}

static bool have_same_settings(const struct edit *edit, const struct document *after,
                               bool ignores_target)
{
    CLEANUP(cleanup_free_string)
    char *old = normalize(edit->document.scanned, edit, ignores_target && !edit->missing_path);
    CLEANUP(cleanup_free_string)
    char *new = normalize(after->scanned, edit, ignores_target && edit->operation != REMOVE);

    return old && new &&strcmp(old, new) == 0;
}

/* Checks that `edit->value` is exactly one value, so that it cannot add other settings. */
static int validate_value(const struct edit *edit)
{
    CLEANUP(free_document) struct document document = {NULL, NULL};
    CLEANUP(cleanup_free_string) char *setting = text_splice_replace("", 0, 0, "v=%s", edit->value);
    struct entry entry;
    struct err ignored;

    if (setting && read_document(setting, &document, &ignored) == 0 &&
        !strchr(document.mask, '@') && read_entry(document.mask, 0, true, &entry) &&
        entry.value_end == strlen(setting))
        return 0;
    return refuse(edit, EINVAL, "the new value is not valid");
}

static int run_edit(struct edit *edit, char **ret_text)
{
    CLEANUP(free_document) struct document after = {NULL, NULL};
    struct err cause;

    if (read_document(edit->text, &edit->document, &cause) < 0)
        return refuse(edit, EINVAL, cause.text);
    int r = edit->operation == REMOVE ? 0 : validate_value(edit);
    if (r == 0)
        r = locate(edit);
    if (r < 0 || (edit->missing_path && edit->operation == REMOVE))
        return r;
    if (edit->missing_path && strchr(edit->missing_path, '['))
        return refuse(edit, ENOENT, "the list has no such element");
    if (edit->operation == REMOVE)
        *ret_text = remove_entry(edit);
    else if (edit->missing_path)
        *ret_text = add_entry(edit);
    else
        *ret_text = text_splice_replace(edit->text, edit->entry.value_start, edit->entry.value_end,
                                        "%s", edit->value);
    if (!*ret_text)
        return err_set(edit->err, ENOMEM, "out of memory");
    if (read_document(*ret_text, &after, &cause) < 0 || !have_same_settings(edit, &after, true))
        return refuse(edit, EINVAL, "the result would be invalid, or other settings would change");
    return !have_same_settings(edit, &after, false);
}

/* A missing key is written as the path spells it, so its name must not contain syntax. */
static bool has_syntax_in_a_name(const char *path)
{
    for (; *path != '\0'; path = next_step(path))
        if (*path != '[' && strcspn(path, BLANKS PUNCTUATION "#/\"") < strcspn(path, ".["))
            return true;
    return false;
}

static int edit_text(char **text, struct edit edit)
{
    char *result = NULL;

    if (has_syntax_in_a_name(edit.path))
        return err_set(edit.err, EINVAL, "\"%s\" is not a valid key", edit.path);
    edit.text = *text;
    const int r = run_edit(&edit, &result);
    free_document(&edit.document);
    free(r > 0 ? *text : result);
    if (r > 0)
        *text = result;
    return r;
}

int settings_edit_set(char **text, const char *path, const char *value, struct err *err)
{
    return edit_text(text, (struct edit){SET, .path = path, .value = value, .err = err});
}

int settings_edit_set_string(char **text, const char *path, const char *string, struct err *err)
{
    CLEANUP(cleanup_free_string) char *quoted = malloc(4 * strlen(string) + sizeof("\"\""));
    char *p = quoted;

    if (!quoted)
        return err_set(err, ENOMEM, "out of memory");
    *p++ = '"';
    for (; *string; string++) {
        if ((unsigned char)*string < ' ')
            p += snprintf(p, sizeof("\\x00"), "\\x%02x", *string & 0x1f);
        else
            p += snprintf(p, sizeof("\\\\"), strchr("\"\\", *string) ? "\\%c" : "%c", *string);
    }
    memcpy(p, "\"", sizeof("\""));
    return settings_edit_set(text, path, quoted, err);
}

int settings_edit_append(char **text, const char *path, const char *value, struct err *err)
{
    return edit_text(text, (struct edit){APPEND, .path = path, .value = value, .err = err});
}

int settings_edit_remove(char **text, const char *path, struct err *err)
{
    return edit_text(text, (struct edit){REMOVE, .path = path, .err = err});
}
