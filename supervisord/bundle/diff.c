/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/diff.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/text_splice.h"
#include "supervisord/world/redact.h"

#define SHOWN_DIFF_LINES_MAX     20
#define LINE_DIFF_FILE_BYTES_MAX 32768

static const char *get_item_kind_name(enum bundle_item_kind kind)
{
    if (bundle_is_file_kind(kind))
        return "file";
    if (kind == BUNDLE_ITEM_CONFIG_FILE)
        return "configuration";
    return kind == BUNDLE_ITEM_ARGUMENT ? "argument" : "variable";
}

static bool is_same_name(const struct bundle_item *a, const struct bundle_item *b)
{
    return (a->kind == b->kind || (bundle_is_file_kind(a->kind) && bundle_is_file_kind(b->kind))) &&
           strcmp(a->name, b->name) == 0;
}

static bool is_same_item(const struct bundle_item *a, const struct bundle_item *b)
{
    return a->kind == b->kind && a->data_bytes == b->data_bytes &&
           memcmp(a->data, b->data, a->data_bytes) == 0;
}

/*
 * Returns the item of `to` with the same name as item `i` of `from`. Arguments have no names and
 * are matched by position.
 */
static const struct bundle_item *find_matching_item(const struct bundle *from, size_t i,
                                                    const struct bundle *to)
{
    size_t occurrence_index = 0;

    for (size_t j = 0; j < i; j++)
        occurrence_index += is_same_name(&from->items[j], &from->items[i]);
    for (size_t j = 0; j < to->count; j++)
        if (is_same_name(&to->items[j], &from->items[i]) && occurrence_index-- == 0)
            return &to->items[j];
    return NULL;
}

/* Line-based comparison. */

static size_t get_line_length(const char *line)
{
    return strcspn(line, "\n");
}

/* Returns how often `line` occurs in `text`. */
static size_t count_line_occurrences(const char *text, const char *line)
{
    const size_t length = get_line_length(line);
    size_t count = 0;

    for (; *text != '\0'; text += text_splice_next_line(text, 0))
        count += get_line_length(text) == length && memcmp(text, line, length) == 0;
    return count;
}

/*
 * Returns the length of a line's YAML key, including indentation and colon, or 0 if there is no
 * key. The key decides whether the value may be shown. A capitalized key yields 0, because it is an
 * HTTP header, whose value may be a secret.
 */
static size_t get_yaml_key_length(const char *line)
{
    const size_t indent = strspn(line, " -");
    const size_t name = strspn(line + indent, "abcdefghijklmnopqrstuvwxyz0123456789_");
    const char *end = line + indent + name;

    /* Without a space after the colon, the line is part of a value, such as "user:password". */
    if (name == 0 || end[0] != ':' || (end[1] != '\0' && !strchr(" \t\r\n", end[1])))
        return 0;
    return indent + name + 1;
}

static bool is_free_of_secrets(const char *line, size_t length)
{
    /* A realm often contains "token", but the registry sends it to every client. */
    const bool is_realm =
        string_has_prefix(line + strspn(line, " "), "realm:") && !memchr(line, '#', length);

    return (is_realm || !redact_is_secret_name(line, length)) && !memchr(line, '@', length) &&
           !memchr(line, '{', length) && !memchr(line, '$', length);
}

/* Writes one line, hiding its value if that may be a secret. */
static void write_redacted_line(char diff_marker, size_t line_number, const char *line, FILE *out)
{
    const size_t length = get_line_length(line), key_length = get_yaml_key_length(line);
    const bool may_show_value =
        length == key_length || (key_length > 0 && is_free_of_secrets(line, length));

    fprintf(out, "  %c line %zu: %.*s%s%s\n", diff_marker, line_number,
            (int)(may_show_value ? length : key_length), line,
            may_show_value || key_length == 0 ? "" : " ",
            may_show_value ? "" : REDACT_REPLACEMENT_TEXT);
}

/* Returns the end of the string, comment, name or other character of regha.conf at `token`. */
static const char *skip_conf_token(const char *token)
{
    const char *end = token + 1;

    if (*token == '#' || strncmp(token, "//", 2) == 0)
        return token + get_line_length(token);
    if (strncmp(token, "/*", 2) == 0)
        return (end = strstr(token + 2, "*/")) ? end + 2 : strchr(token, '\0');
    if (*token != '"')
        return token + MAX(strspn(token, "abcdefghijklmnopqrstuvwxyz_"), 1);
    while (*end != '\0' && *end != '"')
        end += *end == '\\' && end[1] != '\0' ? 2 : 1;
    return end + (*end == '"');
}

static bool is_token(const char *token, const char *name)
{
    return strncmp(token, name, strlen(name)) == 0 &&
           skip_conf_token(token) == token + strlen(name);
}

/*
 * Returns how much of `line` comes before the value of `arguments` or `environment`. Any item of
 * these lists may be a secret, and a list may have begun on an earlier line of `text`.
 */
static size_t measure_visible_part(const char *text, const char *line)
{
    const size_t length = get_line_length(line);
    const char *value = NULL;

    for (const char *token = text; token < line + length; token = skip_conf_token(token)) {
        if (value && token >= line)
            break;
        if (is_token(token, "arguments") || is_token(token, "environment")) {
            value = skip_conf_token(token);
            value += strspn(value, " \t=:");
        } else if (strchr(")];", *token)) {
            value = NULL;
        }
    }
    if (!value)
        return length;
    return value > line ? (size_t)(value - line) : 0;
}

static void write_regha_conf_line(char diff_marker, size_t line_number, const char *text,
                                  const char *line, FILE *out)
{
    const size_t visible_length = measure_visible_part(text, line);
    char *copy = strndup(line, visible_length);

    fprintf(out, "  %c line %zu: ", diff_marker, line_number);
    redact_write(copy ? copy : "", out);
    fputs(visible_length < get_line_length(line) ? REDACT_REPLACEMENT_TEXT "\n" : "\n", out);
    free(copy);
}

/* Returns the size of the whole lines with which both texts begin. */
static size_t measure_common_first_lines(const char *a, const char *b)
{
    size_t bytes = 0;

    for (size_t i = 0; a[i] != '\0' && a[i] == b[i]; i++)
        if (a[i] == '\n')
            bytes = i + 1;
    return bytes;
}

static bool ends_with_lines(const char *text, const char *lines)
{
    if (strlen(lines) > strlen(text))
        return false;
    const char *start = text + strlen(text) - strlen(lines);

    return (start == text || start[-1] == '\n') && strcmp(start, lines) == 0;
}

/*
 * Writes the lines that occur more often in `text` than in `other`, and returns their number. The
 * common first and last lines are skipped, so that a new "};" does not list all the others.
 */
static size_t write_lines_missing_in_other(char diff_marker, const char *text, const char *other,
                                           bool is_regha_conf, FILE *out)
{
    const size_t common_bytes = measure_common_first_lines(text, other);
    size_t line_number = 0, count = 0;

    for (const char *line = text; *line != '\0'; line += text_splice_next_line(line, 0)) {
        line_number++;
        if (line < text + common_bytes)
            continue;
        if (ends_with_lines(other + common_bytes, line))
            break;
        if (count_line_occurrences(text, line) <= count_line_occurrences(other, line))
            continue;
        if (count++ >= SHOWN_DIFF_LINES_MAX)
            continue;
        if (is_regha_conf)
            write_regha_conf_line(diff_marker, line_number, text, line, out);
        else
            write_redacted_line(diff_marker, line_number, line, out);
    }
    if (count > SHOWN_DIFF_LINES_MAX)
        fprintf(out, "  %c %zu more\n", diff_marker, count - SHOWN_DIFF_LINES_MAX);
    return count;
}

/*
 * Writes the differing lines. Large files are skipped, because the search is quadratic; a
 * configuration has only a few hundred lines.
 */
void bundle_diff_write_lines(const char *old_text, const char *new_text, bool is_regha_conf,
                             FILE *out)
{
    if (strlen(new_text) > LINE_DIFF_FILE_BYTES_MAX || strlen(old_text) > LINE_DIFF_FILE_BYTES_MAX)
        return;
    const size_t removed_count =
        write_lines_missing_in_other('-', old_text, new_text, is_regha_conf, out);
    if (removed_count + write_lines_missing_in_other('+', new_text, old_text, is_regha_conf, out) ==
        0)
        fprintf(out, "  the same lines in a different order\n");
}

struct difference {
    const struct bundle_item *item;
    const struct bundle_item *former; /* NULL unless `marker` is '~'. */
    char marker;
};

/* Lists the added and changed items, and then the removed ones. Returns their number. */
static size_t list_differences(const struct bundle *new, const struct bundle *old,
                               struct difference ret_list[2 * BUNDLE_ITEMS_MAX])
{
    size_t count = 0;

    for (size_t i = 0; i < new->count; i++) {
        const struct bundle_item *former = find_matching_item(new, i, old);

        if (!former || !is_same_item(&new->items[i], former))
            ret_list[count++] = (struct difference){&new->items[i], former, former ? '~' : '+'};
    }
    for (size_t i = 0; i < old->count; i++)
        if (!find_matching_item(old, i, new))
            ret_list[count++] = (struct difference){&old->items[i], NULL, '-'};
    return count;
}

size_t bundle_diff_write(const struct bundle *local_bundle, const struct bundle *current_bundle,
                         FILE *out)
{
    struct difference list[2 * BUNDLE_ITEMS_MAX];
    const size_t count = list_differences(local_bundle, current_bundle, list);

    for (size_t i = 0; i < count; i++) {
        const struct bundle_item *item = list[i].item, *former = list[i].former;

        fprintf(out, "%c %s%s%s: %zu bytes", list[i].marker, get_item_kind_name(item->kind),
                item->name[0] ? " " : "", item->name, item->data_bytes);
        if (former)
            fprintf(out, ", previously %zu", former->data_bytes);
        fputc('\n', out);
        if (former && item->kind == BUNDLE_ITEM_CONFIG_FILE)
            bundle_diff_write_lines(former->data, item->data, false, out);
    }
    return count;
}

void bundle_diff_summarize(const struct bundle *local_bundle, const struct bundle *current_bundle,
                           const char *config_path, char *summary, size_t size_bytes)
{
    struct difference list[2 * BUNDLE_ITEMS_MAX];
    const size_t count = list_differences(local_bundle, current_bundle, list);

    summary[0] = '\0';
    if (count == 0)
        return;
    const struct bundle_item *item = list[0].item;
    if (item->kind == BUNDLE_ITEM_CONFIG_FILE || bundle_is_file_kind(item->kind))
        strbuf_format_message(summary, size_bytes, "%s",
                              item->kind == BUNDLE_ITEM_CONFIG_FILE ? config_path : item->name);
    else
        strbuf_format_message(summary, size_bytes, "%s%s%s", get_item_kind_name(item->kind),
                              item->name[0] != '\0' ? " " : "", item->name);
    if (count > 1)
        strbuf_format_message(summary, size_bytes, "%s and %zu more", summary, count - 1);
}

const char *bundle_diff_find_vanished_file(const struct bundle *local_bundle,
                                           const struct bundle *current_bundle)
{
    for (size_t i = 0; i < local_bundle->count; i++) {
        const struct bundle_item *item = &local_bundle->items[i];
        const struct bundle_item *current = find_matching_item(local_bundle, i, current_bundle);

        if (item->kind == BUNDLE_ITEM_MISSING_FILE && current && current->kind == BUNDLE_ITEM_FILE)
            return item->name;
    }
    return NULL;
}
