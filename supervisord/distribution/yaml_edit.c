/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/yaml_edit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/distribution/text_splice.h"
#include "supervisord/distribution/yaml_tree.h"
#include "supervisord/distribution/yaml_value.h"

#define PATH_KEYS_MAX  8
#define DEFAULT_INDENT 2

struct edit {
    struct arena *arena;
    struct err *err;
    const char *text, *path;
    const char *yaml; /* The new value; NULL to remove the key. */
    const char *keys[PATH_KEYS_MAX];
    size_t key_count;
    const struct yaml_tree_node *root, *value; /* `text` and `yaml`, parsed. */
    /* The deepest map on the path, and its item for keys[depth]. Either may be NULL. */
    const struct yaml_tree_node *map;
    const struct yaml_tree_item *item;
    size_t depth;
    int indent_step; /* Columns per level of nesting in this document. */
};

static int refuse(const struct edit *edit, const char *reason)
{
    return err_set(edit->err, ENOTSUP, "cannot edit %s: %s", edit->path, reason);
}

static bool are_equal(const struct yaml_tree_node *a, const struct yaml_tree_node *b);

static const struct yaml_tree_item *skip_key(const struct yaml_tree_item *item, const char *key)
{
    while (item && key && item->key && strcmp(item->key->text, key) == 0)
        item = item->next;
    return item;
}

static bool have_equal_items(const struct yaml_tree_node *a, const struct yaml_tree_node *b,
                             const char *ignored_key)
{
    const struct yaml_tree_item *x = skip_key(a ? a->first_item : NULL, ignored_key);
    const struct yaml_tree_item *y = skip_key(b ? b->first_item : NULL, ignored_key);

    while (x && y && are_equal(x->key, y->key) && are_equal(x->value, y->value)) {
        x = skip_key(x->next, ignored_key);
        y = skip_key(y->next, ignored_key);
    }
    return !x && !y;
}

static bool are_equal(const struct yaml_tree_node *a, const struct yaml_tree_node *b)
{
    if (!a || !b)
        return a == b;
    return a->kind == b->kind && strcmp(a->text, b->text) == 0 &&
           yaml_value_parse_scalar(a->text, a->is_unquoted).kind ==
               yaml_value_parse_scalar(b->text, b->is_unquoted).kind &&
           have_equal_items(a, b, NULL);
}

/* Returns true if `after` has the requested value, and equals the original in everything else. */
static bool is_requested_result(const struct edit *edit, const struct yaml_tree_node *after)
{
    const struct yaml_tree_node *before = edit->root;

    for (size_t i = 0; i < edit->key_count; i++) {
        if (!have_equal_items(before, after, edit->keys[i]))
            return false;
        before = yaml_tree_find(before, edit->keys[i]);
        after = yaml_tree_find(after, edit->keys[i]);
    }
    return are_equal(after, edit->value);
}

/* Converts a position of yaml_tree, which counts characters, to an offset in bytes. */
static size_t offset_of(const struct edit *edit, size_t position)
{
    size_t offset = string_bom_bytes(edit->text);

    for (; position > 0 && edit->text[offset] != '\0'; position--) {
        offset++;
        while ((edit->text[offset] & 0xc0) == 0x80)
            offset++;
    }
    return offset;
}

/* The position of a block scalar includes the line breaks after it, which this leaves out. */
static size_t item_end(const struct edit *edit, const struct yaml_tree_item *item)
{
    const size_t key_end = offset_of(edit, item->key->end);
    size_t end = offset_of(edit, item->end);

    while (end > key_end && strchr(" \t\r\n", edit->text[end - 1]))
        end--;
    return end;
}

static int key_column(const struct edit *edit, const struct yaml_tree_item *item)
{
    const size_t start = offset_of(edit, item->key->start);

    return (int)(start - text_splice_line_start(edit->text, start));
}

static const struct yaml_tree_item *find_item(const struct yaml_tree_node *map, const char *key)
{
    const struct yaml_tree_item *item = map->last_item;

    while (item && strcmp(item->key->text, key) != 0)
        item = item->previous;
    return item;
}

/* Follows the path as far as the document has it. */
static int locate(struct edit *edit)
{
    const struct yaml_tree_node *node = edit->root;

    for (size_t i = 0; i < edit->key_count && !yaml_tree_is_null(node); i++) {
        if (node->kind != YAML_TREE_MAP)
            return refuse(edit, "a parent section is not a mapping");
        if (i > 0 && !node->is_flow)
            edit->indent_step = key_column(edit, node->first_item) - key_column(edit, edit->item);
        edit->map = node;
        edit->depth = i;
        edit->item = find_item(node, edit->keys[i]);
        if (edit->item && edit->item->is_alias)
            return refuse(edit, "the value or a parent section is a YAML alias");
        node = edit->item ? edit->item->value : NULL;
    }
    return 0;
}

/*
 * Returns the new value below the keys from `first` on, in flow style, or as lines that each begin
 * with a line break. Returns NULL if out of memory.
 */
static char *format_new_keys(const struct edit *edit, size_t first, int column)
{
    const bool is_flow = edit->map && edit->map->is_flow;
    char *result = NULL;
    size_t result_bytes;
    FILE *out = open_memstream(&result, &result_bytes);

    if (!out)
        return NULL;
    for (size_t i = first; i < edit->key_count; i++, column += edit->indent_step) {
        if (is_flow)
            fprintf(out, "%s%s:", i > first ? " {" : "", edit->keys[i]);
        else
            fprintf(out, "%s%*s%s:", text_splice_line_break(edit->text), column, "", edit->keys[i]);
    }
    fprintf(out, " %s", edit->yaml);
    for (size_t i = first + 1; is_flow && i < edit->key_count; i++)
        fputc('}', out);
    if (fclose(out) == 0)
        return result;
    free(result);
    return NULL;
}

static char *add_to_empty_document(const struct edit *edit)
{
    CLEANUP(cleanup_free_string) char *lines = format_new_keys(edit, 0, 0);
    const char *line_break = text_splice_line_break(edit->text);
    const size_t end = strlen(edit->text);
    const bool is_at_line_start = text_splice_line_start(edit->text, end) == end;

    if (!lines)
        return NULL;
    return text_splice_replace(edit->text, end, end, "%s%s",
                               lines + (is_at_line_start ? strlen(line_break) : 0), line_break);
}

static char *add_to_map(const struct edit *edit)
{
    const struct yaml_tree_item *last = edit->map->last_item;
    CLEANUP(cleanup_free_string)
    char *keys = format_new_keys(edit, edit->depth, last ? key_column(edit, last) : 0);
    size_t offset = last ? item_end(edit, last) : offset_of(edit, edit->map->end) - 1;

    if (!keys)
        return NULL;
    if (!edit->map->is_flow)
        offset = text_splice_line_end(edit->text, offset);
    return text_splice_replace(edit->text, offset, offset, "%s%s",
                               edit->map->is_flow && last ? ", " : "", keys);
}

/* Adds the missing keys to a section that is written as "tls:" or "tls: ~". */
static char *add_to_null_section(const struct edit *edit)
{
    const size_t key_end = offset_of(edit, edit->item->key->end), end = item_end(edit, edit->item);
    const size_t line_end = text_splice_line_end(edit->text, end);
    CLEANUP(cleanup_free_string)
    char *keys =
        format_new_keys(edit, edit->depth + 1, key_column(edit, edit->item) + edit->indent_step);

    if (!keys)
        return NULL;
    if (edit->map->is_flow)
        return text_splice_replace(edit->text, key_end, end, ": {%s}", keys);
    return text_splice_replace(edit->text, key_end, line_end, ":%.*s%s", (int)(line_end - end),
                               edit->text + end, keys);
}

static char *replace_value(const struct edit *edit)
{
    const struct yaml_tree_node *old = edit->item->value;
    const size_t start = offset_of(edit, old->start), end = item_end(edit, edit->item);

    if (start < end && (old->kind == YAML_TREE_SCALAR || old->is_flow))
        return text_splice_replace(edit->text, start, end, "%s", edit->yaml);
    return text_splice_replace(edit->text, offset_of(edit, edit->item->key->end), end, ": %s",
                               edit->yaml);
}

static char *remove_item(const struct edit *edit)
{
    const struct yaml_tree_item *item = edit->item;
    const char *text = edit->text;
    size_t start = offset_of(edit, item->key->start), end = item_end(edit, item);

    if (!edit->map->is_flow)
        return text_splice_replace(text, text_splice_line_start(text, start),
                                   text_splice_next_line(text, end), "%s", "");
    const size_t comma = end + strspn(text + end, " \t\r\n");
    if (text[comma] == ',')
        end = comma + 1 + strspn(text + comma + 1, " ");
    else if (item->previous && !memchr(text + item_end(edit, item->previous), '#',
                                       start - item_end(edit, item->previous)))
        start = item_end(edit, item->previous);
    return text_splice_replace(text, start, end, "%s", "");
}

static char *edited_text(const struct edit *edit)
{
    if (!edit->yaml)
        return remove_item(edit);
    if (!edit->map)
        return add_to_empty_document(edit);
    if (!edit->item)
        return add_to_map(edit);
    return edit->depth + 1 < edit->key_count ? add_to_null_section(edit) : replace_value(edit);
}

static int parse_inputs(struct edit *edit)
{
    char *path = arena_strdup(edit->arena, edit->path);
    struct err cause;

    if (!path)
        return err_set(edit->err, ENOMEM, "out of memory");
    while (path && edit->key_count < PATH_KEYS_MAX)
        edit->keys[edit->key_count++] = strsep(&path, ".");
    if (path)
        return refuse(edit, "the path is too long");
    if (yaml_tree_parse(edit->text, strlen(edit->text), edit->arena, &edit->root, &cause) < 0)
        return err_set(edit->err, EINVAL, "cannot edit %s: %s", edit->path, cause.text);
    if (!edit->yaml)
        return 0;
    if (strpbrk(edit->yaml, "\r\n") ||
        yaml_tree_parse(edit->yaml, strlen(edit->yaml), edit->arena, &edit->value, &cause) < 0 ||
        !edit->value)
        return err_set(edit->err, EINVAL, "the value for %s must be one line of UTF-8 text",
                       edit->path);
    return 0;
}

static int run_edit(struct edit *edit, char **ret_text)
{
    const struct yaml_tree_node *after;
    struct err ignored;
    int r = parse_inputs(edit);

    if (r < 0 || is_requested_result(edit, edit->root))
        return r;
    r = locate(edit);
    if (r < 0)
        return r;
    if (!edit->yaml && (!edit->item || edit->depth + 1 < edit->key_count))
        return refuse(edit, "the value comes from a YAML merge key (<<)");
    *ret_text = edited_text(edit);
    if (!*ret_text)
        return err_set(edit->err, ENOMEM, "out of memory");
    if (yaml_tree_parse(*ret_text, strlen(*ret_text), edit->arena, &after, &ignored) < 0 ||
        !is_requested_result(edit, after))
        return refuse(edit, "other keys would change too, as with an anchor, a merge key (<<) or "
                            "a duplicate key");
    return 1;
}

int yaml_edit_set(char **text, const char *path, const char *yaml, struct err *err)
{
    struct edit edit = {arena_new(), err, *text, path, yaml, .indent_step = DEFAULT_INDENT};
    char *result = NULL;
    const int r = edit.arena ? run_edit(&edit, &result) : err_set(err, ENOMEM, "out of memory");

    arena_free(edit.arena);
    free(r > 0 ? *text : result);
    if (r > 0)
        *text = result;
    return r;
}

int yaml_edit_set_string(char **text, const char *path, const char *value, struct err *err)
{
    CLEANUP(cleanup_free_string) char *quoted = malloc(2 * strlen(value) + sizeof("''"));
    char *p = quoted;

    if (!quoted)
        return err_set(err, ENOMEM, "out of memory");
    *p++ = '\'';
    for (; *value; value++) {
        if (*value == '\'')
            *p++ = '\'';
        *p++ = *value;
    }
    memcpy(p, "'", sizeof("'"));
    return yaml_edit_set(text, path, quoted, err);
}

int yaml_edit_remove(char **text, const char *path, struct err *err)
{
    return yaml_edit_set(text, path, NULL, err);
}
