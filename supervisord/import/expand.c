/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/expand.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/import/token.h"

/*
 * Expands ~SEQ(name, from, step, to), ~SEQx() and ~LST(names, values) of keepalived.conf.
 *
 * See "Sequence blocks" and "List blocks" in keepalived.conf(5) of version 2.2.7.
 */

#define SEQUENCE_NAMES_MAX  8
#define SEQUENCE_ITEM_BYTES 64 /* Maximum size of a name or value. */

/* One iteration: the names and values to define before `line` is expanded. */
struct sequence_iteration {
    size_t count;
    char names[SEQUENCE_NAMES_MAX][SEQUENCE_ITEM_BYTES];
    char values[SEQUENCE_NAMES_MAX][SEQUENCE_ITEM_BYTES];
    const char *line;
    unsigned depth;
};

struct sequence_callback {
    void *owner;
    void (*on_step)(void *owner, const struct sequence_iteration *step);
    const bool *is_aborted; /* Iteration stops when this becomes true. */
    unsigned depth;
};

#define RANGE_ARGUMENTS_MAX 3
/* Limit for the numbers in a ~SEQ() range; larger than any VRID or address component. */
#define RANGE_VALUE_MAX    0xffffff
#define INVALID_NAME_CHARS " \t,(){}"

/*
 * Copies the text up to one of `delimiters`, trimming whitespace. Returns NULL if it is empty, too
 * long or unterminated.
 */
static const char *read_argument(const char *text, const char *delimiters,
                                 char part[SEQUENCE_ITEM_BYTES])
{
    text = import_token_skip_blanks(text);
    const size_t untrimmed_bytes = strcspn(text, delimiters);
    size_t part_bytes = untrimmed_bytes;

    while (part_bytes > 0 && (text[part_bytes - 1] == ' ' || text[part_bytes - 1] == '\t'))
        part_bytes--;
    if (text[untrimmed_bytes] == '\0' || part_bytes == 0 || part_bytes >= SEQUENCE_ITEM_BYTES)
        return NULL;
    memcpy(part, text, part_bytes);
    part[part_bytes] = '\0';
    return text + untrimmed_bytes;
}

/* Parses "a" or "{a, b}". Returns NULL on a syntax error. */
static const char *read_argument_list(const char *text, char parts[][SEQUENCE_ITEM_BYTES],
                                      size_t *ret_count)
{
    size_t count = 0;

    text = import_token_skip_blanks(text);
    if (*text != '{') {
        *ret_count = 1;
        return read_argument(text, ",)", parts[0]);
    }
    do {
        if (count == SEQUENCE_NAMES_MAX)
            return NULL;
        text = read_argument(text + 1, ",}", parts[count++]);
    } while (text != NULL && *text == ',');
    *ret_count = count;
    return text != NULL ? import_token_skip_blanks(text + 1) : NULL;
}

/* Returns the text after the closing parenthesis, or NULL if there is none. */
static const char *find_sequence_body(const char *text)
{
    const char *const end = strchr(text, ')');

    return end != NULL ? import_token_skip_blanks(end + 1) : NULL;
}

static bool has_valid_names(const struct sequence_iteration *step)
{
    for (size_t i = 0; i < step->count; i++)
        if (strpbrk(step->names[i], INVALID_NAME_CHARS) != NULL)
            return false;
    return true;
}

static bool expand_list_sequence(const char *text, const struct sequence_callback *callback)
{
    struct sequence_iteration step = {.line = find_sequence_body(text), .depth = callback->depth};
    const char *cursor = read_argument_list(text, step.names, &step.count);
    size_t count = 0;

    if (step.line == NULL || cursor == NULL || *cursor != ',' || !has_valid_names(&step))
        return false;
    while (cursor != NULL && *cursor == ',' && !*callback->is_aborted) {
        cursor = read_argument_list(cursor + 1, step.values, &count);
        if (cursor == NULL || count != step.count)
            return false;
        callback->on_step(callback->owner, &step);
    }
    return cursor != NULL;
}

static bool read_number(const char *text, int64_t *ret_number)
{
    char *end;
    const long long number = strtoll(text, &end, 0);

    *ret_number = number;
    return *end == '\0' && number >= -RANGE_VALUE_MAX && number <= RANGE_VALUE_MAX;
}

/*
 * The range of a ~SEQ() sequence. If omitted, `step` is 1 or -1, whichever leads toward `to`. If
 * omitted, `from` is 1, or -1 if `to` is not positive.
 */
struct range {
    int64_t from, step, to;
};

static bool parse_range(const char *cursor, struct range *ret_range)
{
    char part[SEQUENCE_ITEM_BYTES];
    int64_t numbers[RANGE_ARGUMENTS_MAX] = {0};
    size_t count = 0;

    while (*cursor == ',' && count < RANGE_ARGUMENTS_MAX) {
        cursor = read_argument(cursor + 1, ",)", part);
        if (cursor == NULL || !read_number(part, &numbers[count++]))
            return false;
    }
    if (*cursor != ')' || count == 0)
        return false;
    const int64_t to = numbers[count - 1];
    const int64_t from = count > 1 ? numbers[0] : to > 0 ? 1 : -1;
    const int64_t step = count > 2 ? numbers[1] : to >= from ? 1 : -1;
    *ret_range = (struct range){from, step, to};
    return step != 0;
}

static bool expand_numeric_sequence(const char *text, bool is_hexadecimal,
                                    const struct sequence_callback *callback)
{
    struct sequence_iteration step = {
        .count = 1, .line = find_sequence_body(text), .depth = callback->depth};
    const char *const cursor = read_argument(text, ",)", step.names[0]);
    struct range range;

    if (step.line == NULL || cursor == NULL || !has_valid_names(&step) ||
        !parse_range(cursor, &range))
        return false;
    for (int64_t value = range.from; range.step > 0 ? value <= range.to : value >= range.to;
         value += range.step) {
        if (*callback->is_aborted)
            break;
        snprintf(step.values[0], SEQUENCE_ITEM_BYTES, is_hexadecimal ? "%" PRIx64 : "%" PRId64,
                 value);
        callback->on_step(callback->owner, &step);
    }
    return true;
}

/*
 * Calls on_step() for each iteration of the ~SEQ() or ~LST() at the start of `text`. Returns false
 * on a syntax error.
 */
static bool iterate_sequence(const char *text, const struct sequence_callback *callback)
{
    if (strncmp(text, "~LST(", 5) == 0)
        return expand_list_sequence(text + 5, callback);
    if (strncmp(text, "~SEQ(", 5) == 0)
        return expand_numeric_sequence(text + 5, false, callback);
    return strncmp(text, "~SEQx(", 6) == 0 && expand_numeric_sequence(text + 6, true, callback);
}

/* Characters that are allowed in the name of a $NAME definition. */

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define BLANKS          " \t\r\n\v\f"

static void expand_text(struct import_expand *expand, const char *text, unsigned depth);

static void abort_expansion(struct import_expand *expand, const char *reason)
{
    if (!expand->is_aborted)
        import_diag_add(expand->diags, IMPORT_DIAG_INVALID, expand->loc, "", reason);
    expand->is_aborted = true;
}

/*
 * Allocates a string of this length plus a NUL. Returns NULL if the total size limit is exceeded.
 */
static char *allocate_string(struct import_expand *expand, size_t length_bytes)
{
    char *buffer = NULL;

    expand->allocated_bytes += length_bytes + 1;
    if (expand->allocated_bytes <= IMPORT_EXPAND_BYTES_MAX)
        buffer = arena_allocate(expand->arena, 1, length_bytes + 1);
    if (buffer == NULL)
        abort_expansion(expand, "the definitions make too much text: what follows is not read");
    return buffer;
}

static char *copy_string(struct import_expand *expand, const char *text, size_t length_bytes)
{
    char *const buffer = allocate_string(expand, length_bytes);

    if (buffer != NULL)
        memcpy(buffer, text, length_bytes);
    return buffer;
}

static struct import_expand_definition *find_definition(const struct import_expand *expand,
                                                        const char *name, size_t name_bytes)
{
    struct import_expand_definition *found = expand->definitions;

    while (found != NULL &&
           (strncmp(found->name, name, name_bytes) != 0 || found->name[name_bytes] != '\0'))
        found = found->next;
    return found;
}

void import_expand_define(struct import_expand *expand, const char *name, const char *value)
{
    struct import_expand_definition *entry = find_definition(expand, name, strlen(name));

    if (entry == NULL) {
        if (++expand->definition_count <= IMPORT_EXPAND_DEFINITIONS_MAX)
            entry = arena_allocate(expand->arena, 1, sizeof(*entry));
        if (entry == NULL) {
            abort_expansion(expand, "more than 1000 definitions: what follows is not read");
            return;
        }
        *entry = (struct import_expand_definition){.name = name, .next = expand->definitions};
        expand->definitions = entry;
    }
    entry->value = value;
}

/* Returns the length of NAME if `text` starts with "$NAME=", otherwise 0. */
static size_t get_definition_name_length(const char *text)
{
    const size_t name_bytes = *text == '$' ? strspn(text + 1, NAME_CHARACTERS) : 0;

    if (name_bytes == 0 || text[1 + name_bytes] != '=' || (text[1] >= '0' && text[1] <= '9'))
        return 0;
    return name_bytes;
}

bool import_expand_is_definition(const char *line)
{
    line = import_token_skip_blanks(line);
    while (*line == '@')
        line = import_token_skip_blanks(line + strcspn(line, BLANKS));
    return get_definition_name_length(line) > 0;
}

static bool parse_definition(struct import_expand *expand, const char *text)
{
    const size_t name_bytes = get_definition_name_length(text);

    if (name_bytes == 0)
        return false;
    const char *value = text + 1 + name_bytes + 1;
    /* Skip leading whitespace, including the empty first line of a multi-line definition. */
    value = import_token_skip_blanks(value);
    const char *const name = copy_string(expand, text + 1, name_bytes);
    const char *const value_copy = copy_string(expand, value, strlen(value));
    if (name != NULL && value_copy != NULL)
        import_expand_define(expand, name, value_copy);
    return true;
}

/*
 * Evaluates "@id" or "@^id". Returns the rest of the line if it applies to this node, otherwise
 * NULL.
 */
static const char *evaluate_condition(const struct import_expand *expand, const char *text)
{
    const bool is_negated = text[1] == '^';
    const char *id = text + 1 + is_negated;
    const size_t id_bytes = strcspn(id, BLANKS);
    const bool id_matches =
        strlen(expand->config_id) == id_bytes && memcmp(expand->config_id, id, id_bytes) == 0;

    return id_matches != is_negated ? import_token_skip_blanks(id + id_bytes) : NULL;
}

/* A $NAME or ${NAME} in a line: the position of its '$', its length and its value. */
struct reference {
    const char *start;
    size_t length_bytes;
    const char *value;
};

/* Returns true if the '$' at `start` begins a reference to a defined name. */
static bool parse_reference(const struct import_expand *expand, const char *start,
                            struct reference *ret_reference)
{
    const bool is_braced = start[1] == '{';
    const char *const name = start + 1 + is_braced;
    const size_t name_bytes = strspn(name, NAME_CHARACTERS);
    const char end = name[name_bytes];
    const bool is_terminated = is_braced ? end == '}' : end == '\0' || strchr(BLANKS, end) != NULL;

    if (name_bytes == 0 || !is_terminated)
        return false;
    const struct import_expand_definition *const found = find_definition(expand, name, name_bytes);
    if (found == NULL)
        return false;
    *ret_reference =
        (struct reference){start, 1 + 2 * (size_t)is_braced + name_bytes, found->value};
    return true;
}

static bool find_reference(const struct import_expand *expand, const char *text,
                           struct reference *ret_reference)
{
    for (const char *dollar = strchr(text, '$'); dollar != NULL; dollar = strchr(dollar + 1, '$'))
        if (parse_reference(expand, dollar, ret_reference))
            return true;
    return false;
}

static char *substitute_reference(struct import_expand *expand, const char *text,
                                  const struct reference *reference)
{
    const size_t prefix_bytes = (size_t)(reference->start - text);
    const size_t value_bytes = strlen(reference->value);
    const char *const rest = reference->start + reference->length_bytes;
    char *const expanded = allocate_string(expand, prefix_bytes + value_bytes + strlen(rest));

    if (expanded == NULL)
        return NULL;
    memcpy(expanded, text, prefix_bytes);
    memcpy(expanded + prefix_bytes, reference->value, value_bytes);
    memcpy(expanded + prefix_bytes + value_bytes, rest, strlen(rest));
    return expanded;
}

static void expand_lines(struct import_expand *expand, char *text, unsigned depth)
{
    char *rest = text;

    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n"))
        expand_text(expand, line, depth);
}

static void expand_iteration(void *owner, const struct sequence_iteration *step)
{
    struct import_expand *const expand = owner;

    for (size_t i = 0; i < step->count; i++) {
        const char *const name = copy_string(expand, step->names[i], strlen(step->names[i]));
        const char *const value = copy_string(expand, step->values[i], strlen(step->values[i]));
        if (name != NULL && value != NULL)
            import_expand_define(expand, name, value);
    }
    expand_text(expand, step->line, step->depth);
}

static void expand_sequence(struct import_expand *expand, const char *text, unsigned depth)
{
    const struct sequence_callback callback = {expand, expand_iteration, &expand->is_aborted,
                                               depth + 1};

    if (!iterate_sequence(text, &callback))
        import_diag_add(expand->diags, IMPORT_DIAG_INVALID, expand->loc, text,
                        "must be ~SEQ(name, from, step, to) or ~LST(name, values), and is not "
                        "carried");
}

static void emit_expanded_line(struct import_expand *expand, const char *text)
{
    if (*text == '\0')
        return;
    if (++expand->line_count > IMPORT_EXPAND_LINES_MAX)
        abort_expansion(expand, "more than 20000 lines: what follows is not read");
    else
        expand->emit_line(expand->owner, expand->loc, text);
}

/* Expands a single line repeatedly until no references remain. */
static void expand_text(struct import_expand *expand, const char *text, unsigned depth)
{
    struct reference reference;

    if (depth > IMPORT_EXPAND_DEPTH_MAX)
        abort_expansion(expand,
                        "definitions within definitions, too deep: what follows is not read");
    while (text != NULL && !expand->is_aborted) {
        text = import_token_skip_blanks(text);
        if (*text == '@') {
            text = evaluate_condition(expand, text);
        } else if (*text == '~') {
            expand_sequence(expand, text, depth);
            return;
        } else if (parse_definition(expand, text)) {
            return;
        } else if (!find_reference(expand, text, &reference)) {
            emit_expanded_line(expand, text);
            return;
        } else {
            char *const expanded = substitute_reference(expand, text, &reference);
            if (expanded != NULL && strchr(expanded, '\n') != NULL) {
                expand_lines(expand, expanded, depth + 1);
                return;
            }
            text = expanded;
        }
    }
}

void import_expand_line(struct import_expand *expand, struct import_location loc, const char *line)
{
    expand->loc = loc;
    expand_text(expand, line, 0);
}
