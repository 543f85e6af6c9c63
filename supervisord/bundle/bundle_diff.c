/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/bundle_diff.h"

#include <string.h>

#include "supervisord/world/redact.h"

#define LINES_SHOWN    20
#define COMPARED_BYTES 32768

static const char *kind_text(enum bundle_kind kind)
{
    switch (kind) {
    case BUNDLE_CONFIG:
        return "configuration";
    case BUNDLE_FILE:
    case BUNDLE_ABSENT:
    case BUNDLE_DIR:
        return "file";
    case BUNDLE_ARGUMENT:
        return "argument";
    case BUNDLE_ENVIRONMENT:
        return "variable";
    }
    return "";
}

static bool is_same_name(const struct bundle_item *a, const struct bundle_item *b)
{
    return (a->kind == b->kind || (bundle_is_file(a->kind) && bundle_is_file(b->kind))) &&
           strcmp(a->name, b->name) == 0;
}

static bool is_same(const struct bundle_item *a, const struct bundle_item *b)
{
    return a->kind == b->kind && a->data_bytes == b->data_bytes &&
           memcmp(a->data, b->data, a->data_bytes) == 0;
}

/* The item of `to` with the name of item `at` of `from`: arguments, which have none, by their order. */
static const struct bundle_item *find_item(const struct bundle *from, size_t at,
                                           const struct bundle *to)
{
    size_t before = 0;

    for (size_t other = 0; other < at; other++)
        before += is_same_name(&from->items[other], &from->items[at]);
    for (size_t other = 0; other < to->count; other++)
        if (is_same_name(&to->items[other], &from->items[at]) && before-- == 0)
            return &to->items[other];
    return NULL;
}

/* Lines. */

static size_t line_bytes(const char *line)
{
    return strcspn(line, "\n");
}

static const char *next_line(const char *line)
{
    line += line_bytes(line);
    return line + (*line == '\n');
}

/* How often a text has this line. */
static size_t count_line(const char *text, const char *line)
{
    const size_t length = line_bytes(line);
    size_t count = 0;

    for (; *text != '\0'; text = next_line(text))
        count += line_bytes(text) == length && memcmp(text, line, length) == 0;
    return count;
}

/*
 * From the start of a line to its value: only behind a key is it known what a value is. A key that
 * begins with a capital letter is an HTTP header, and those may hold anything.
 */
static size_t key_bytes(const char *line)
{
    const size_t blank = strspn(line, " -");
    const size_t name = strspn(line + blank, "abcdefghijklmnopqrstuvwxyz0123456789_");

    return name > 0 && line[blank + name] == ':' ? blank + name + 1 : 0;
}

static bool is_shown(const char *line, size_t length)
{
    return !redact_is_secret(line, length) && !memchr(line, '@', length) &&
           !memchr(line, '{', length);
}

/* One line, without a value that may be a secret. */
static void write_line(char sign, size_t number, const char *line, FILE *out)
{
    const size_t length = line_bytes(line), key = key_bytes(line);
    const bool is_whole = length == key || (key > 0 && is_shown(line, length));

    fprintf(out, "  %c line %zu: %.*s%s%s\n", sign, number, (int)(is_whole ? length : key), line,
            is_whole || key == 0 ? "" : " ", is_whole ? "" : REDACT_HIDDEN);
}

/* The lines that `text` has more often than `other`. Returns how many. */
static size_t write_more(char sign, const char *text, const char *other, FILE *out)
{
    size_t number = 0, count = 0;

    for (const char *line = text; *line != '\0'; line = next_line(line)) {
        number++;
        if (count_line(text, line) <= count_line(other, line))
            continue;
        if (count++ < LINES_SHOWN)
            write_line(sign, number, line, out);
    }
    if (count > LINES_SHOWN)
        fprintf(out, "  %c %zu more\n", sign, count - LINES_SHOWN);
    return count;
}

/* A configuration has a few hundred lines; in a longer one looking for each would take too long. */
static void write_lines(const struct bundle_item *here, const struct bundle_item *former, FILE *out)
{
    if (here->data_bytes > COMPARED_BYTES || former->data_bytes > COMPARED_BYTES)
        return;
    if (write_more('-', former->data, here->data, out) +
            write_more('+', here->data, former->data, out) ==
        0)
        fprintf(out, "  the same lines in another order\n");
}

static size_t write_differing(const struct bundle *from, const struct bundle *to, bool only_missing,
                              FILE *out)
{
    size_t count = 0;

    for (size_t at = 0; at < from->count; at++) {
        const struct bundle_item *item = &from->items[at];
        const struct bundle_item *other = find_item(from, at, to);

        if (other && (only_missing || is_same(item, other)))
            continue;
        fprintf(out, "%s %s%s%s: %zu bytes",
                only_missing ? "-"
                : other      ? "~"
                             : "+",
                kind_text(item->kind), item->name[0] ? " " : "", item->name, item->data_bytes);
        if (other)
            fprintf(out, ", were %zu", other->data_bytes);
        fprintf(out, "\n");
        if (other && item->kind == BUNDLE_CONFIG)
            write_lines(item, other, out);
        count++;
    }
    return count;
}

size_t bundle_diff_write(const struct bundle *here, const struct bundle *current, FILE *out)
{
    return write_differing(here, current, false, out) + write_differing(current, here, true, out);
}

/* The first item of `from` that `to` has not, or has otherwise unless `only_missing`. */
static const struct bundle_item *find_differing(const struct bundle *from, const struct bundle *to,
                                                bool only_missing, size_t *count)
{
    const struct bundle_item *first = NULL;

    for (size_t at = 0; at < from->count; at++) {
        const struct bundle_item *other = find_item(from, at, to);

        if (other && (only_missing || is_same(&from->items[at], other)))
            continue;
        first = first ? first : &from->items[at];
        ++*count;
    }
    return first;
}

void bundle_diff_name(const struct bundle *here, const struct bundle *current, const char *config,
                      char *words, size_t size_bytes)
{
    size_t count = 0;
    const struct bundle_item *first = find_differing(here, current, false, &count);
    const struct bundle_item *missing = find_differing(current, here, true, &count);
    const struct bundle_item *item = first ? first : missing;
    char more[32] = "";

    if (count > 1)
        snprintf(more, sizeof(more), " and %zu more", count - 1);
    if (!item)
        words[0] = '\0';
    else if (item->kind == BUNDLE_CONFIG || bundle_is_file(item->kind))
        snprintf(words, size_bytes, "%.70s%s", item->kind == BUNDLE_CONFIG ? config : item->name,
                 more);
    else
        snprintf(words, size_bytes, "%s%s%.40s%s", kind_text(item->kind),
                 item->name[0] != '\0' ? " " : "", item->name, more);
}
