/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/expand.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/keepalived/token.h"

/*
 * Expands ~SEQ(name, from, step, to), ~SEQx() and ~LST(names, values) of keepalived.conf.
 *
 * See "Sequence blocks" and "List blocks" in keepalived.conf(5) of version 2.2.7.
 */

#define SEQUENCE_VARIABLES_MAX 8
#define SEQUENCE_ITEM_BYTES    64 /* Maximum size of a name or value. */

/* One iteration: the names and values to define before `line` is expanded. */
struct sequence_iteration {
    size_t count;
    char names[SEQUENCE_VARIABLES_MAX][SEQUENCE_ITEM_BYTES];
    char values[SEQUENCE_VARIABLES_MAX][SEQUENCE_ITEM_BYTES];
    const char *line;
    unsigned depth;
};

static void expand_iteration(struct keepalived_expander *expander,
                             const struct sequence_iteration *iteration);

#define SEQUENCE_RANGE_ARGUMENTS_MAX 3
/* Limit for the numbers in a ~SEQ() range; larger than any VRID or address component. */
#define SEQUENCE_RANGE_VALUE_MAX    0xffffff
#define INVALID_VARIABLE_NAME_CHARS " \t,(){}"

/*
 * Copies the text up to one of `delimiters`, trimming whitespace. Returns NULL if it is empty, too
 * long or unterminated.
 */
static const char *read_argument(const char *text, const char *delimiters,
                                 char argument[SEQUENCE_ITEM_BYTES])
{
    text = keepalived_token_skip_whitespace(text);
    const size_t untrimmed_bytes = strcspn(text, delimiters);
    size_t argument_bytes = untrimmed_bytes;

    while (argument_bytes > 0 &&
           (text[argument_bytes - 1] == ' ' || text[argument_bytes - 1] == '\t'))
        argument_bytes--;
    if (text[untrimmed_bytes] == '\0' || argument_bytes == 0 ||
        argument_bytes >= SEQUENCE_ITEM_BYTES)
        return NULL;
    memcpy(argument, text, argument_bytes);
    argument[argument_bytes] = '\0';
    return text + untrimmed_bytes;
}

/* Parses "a" or "{a, b}". Returns NULL on a syntax error. */
static const char *read_argument_list(const char *text, char arguments[][SEQUENCE_ITEM_BYTES],
                                      size_t *ret_count)
{
    size_t count = 0;

    text = keepalived_token_skip_whitespace(text);
    if (*text != '{') {
        *ret_count = 1;
        return read_argument(text, ",)", arguments[0]);
    }
    do {
        if (count == SEQUENCE_VARIABLES_MAX)
            return NULL;
        text = read_argument(text + 1, ",}", arguments[count++]);
    } while (text != NULL && *text == ',');
    *ret_count = count;
    return text != NULL ? keepalived_token_skip_whitespace(text + 1) : NULL;
}

/* Returns the text after the closing parenthesis, or NULL if there is none. */
static const char *find_sequence_body(const char *text)
{
    const char *const end = strchr(text, ')');

    return end != NULL ? keepalived_token_skip_whitespace(end + 1) : NULL;
}

static bool has_valid_variable_names(const struct sequence_iteration *iteration)
{
    for (size_t i = 0; i < iteration->count; i++)
        if (strpbrk(iteration->names[i], INVALID_VARIABLE_NAME_CHARS) != NULL)
            return false;
    return true;
}

static bool expand_list_sequence(struct keepalived_expander *expander, const char *text,
                                 unsigned depth)
{
    struct sequence_iteration iteration = {.line = find_sequence_body(text), .depth = depth + 1};
    const char *cursor = read_argument_list(text, iteration.names, &iteration.count);
    size_t count = 0;

    if (iteration.line == NULL || cursor == NULL || *cursor != ',' ||
        !has_valid_variable_names(&iteration))
        return false;
    while (cursor != NULL && *cursor == ',' && !expander->is_aborted) {
        cursor = read_argument_list(cursor + 1, iteration.values, &count);
        if (cursor == NULL || count != iteration.count)
            return false;
        expand_iteration(expander, &iteration);
    }
    return cursor != NULL;
}

static bool read_number(const char *text, int64_t *ret_number)
{
    char *end;
    const long long number = strtoll(text, &end, 0);

    *ret_number = number;
    return *end == '\0' && number >= -SEQUENCE_RANGE_VALUE_MAX &&
           number <= SEQUENCE_RANGE_VALUE_MAX;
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
    char argument[SEQUENCE_ITEM_BYTES];
    int64_t numbers[SEQUENCE_RANGE_ARGUMENTS_MAX] = {0};
    size_t count = 0;

    while (*cursor == ',' && count < SEQUENCE_RANGE_ARGUMENTS_MAX) {
        cursor = read_argument(cursor + 1, ",)", argument);
        if (cursor == NULL || !read_number(argument, &numbers[count++]))
            return false;
    }
    if (*cursor != ')' || count == 0)
        return false;
    const int64_t to = numbers[count - 1];
    const int64_t default_from = to > 0 ? 1 : -1;
    const int64_t from = count > 1 ? numbers[0] : default_from;
    const int64_t default_step = to >= from ? 1 : -1;
    const int64_t step = count > 2 ? numbers[1] : default_step;
    *ret_range = (struct range){from, step, to};
    return step != 0;
}

static bool expand_numeric_sequence(struct keepalived_expander *expander, const char *text,
                                    unsigned depth, bool is_hexadecimal)
{
    struct sequence_iteration iteration = {
        .count = 1, .line = find_sequence_body(text), .depth = depth + 1};
    const char *const cursor = read_argument(text, ",)", iteration.names[0]);
    struct range range;

    if (iteration.line == NULL || cursor == NULL || !has_valid_variable_names(&iteration) ||
        !parse_range(cursor, &range))
        return false;
    for (int64_t value = range.from; range.step > 0 ? value <= range.to : value >= range.to;
         value += range.step) {
        if (expander->is_aborted)
            break;
        snprintf(iteration.values[0], SEQUENCE_ITEM_BYTES, is_hexadecimal ? "%" PRIx64 : "%" PRId64,
                 value);
        expand_iteration(expander, &iteration);
    }
    return true;
}

/* Characters that are allowed in the name of a $NAME definition. */

#define VARIABLE_NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define WHITESPACE_CHARS    " \t\r\n\v\f"

static void expand_text(struct keepalived_expander *expander, const char *text, unsigned depth);

static void abort_expansion(struct keepalived_expander *expander, const char *reason)
{
    if (!expander->is_aborted)
        keepalived_diag_add(expander->diags, KEEPALIVED_DIAG_INVALID_INPUT, expander->loc, "",
                            reason);
    expander->is_aborted = true;
}

/*
 * Allocates a string of this length plus a NUL. Returns NULL if the total size limit is exceeded.
 */
static char *allocate_string(struct keepalived_expander *expander, size_t length_bytes)
{
    char *buffer = NULL;

    expander->allocated_bytes += length_bytes + 1;
    if (expander->allocated_bytes <= KEEPALIVED_EXPAND_BYTES_MAX)
        buffer = arena_allocate(expander->arena, 1, length_bytes + 1);
    if (buffer == NULL)
        abort_expansion(
            expander,
            "the $ definitions expand to too much text; the rest of the file is not imported");
    return buffer;
}

static char *copy_string(struct keepalived_expander *expander, const char *text,
                         size_t length_bytes)
{
    char *const buffer = allocate_string(expander, length_bytes);

    if (buffer != NULL)
        memcpy(buffer, text, length_bytes);
    return buffer;
}

static struct keepalived_expand_definition *
find_definition(const struct keepalived_expander *expander, const char *name, size_t name_bytes)
{
    struct keepalived_expand_definition *definition = expander->definitions;

    while (definition != NULL && (strncmp(definition->name, name, name_bytes) != 0 ||
                                  definition->name[name_bytes] != '\0'))
        definition = definition->next;
    return definition;
}

void keepalived_expand_define_variable(struct keepalived_expander *expander, const char *name,
                                       const char *value)
{
    struct keepalived_expand_definition *entry = find_definition(expander, name, strlen(name));

    if (entry == NULL) {
        if (++expander->definition_count <= KEEPALIVED_EXPAND_DEFINITIONS_MAX)
            entry = arena_allocate(expander->arena, 1, sizeof(*entry));
        if (entry == NULL) {
            abort_expansion(expander,
                            "more than 1000 $ definitions; the rest of the file is not imported");
            return;
        }
        *entry = (struct keepalived_expand_definition){.name = name, .next = expander->definitions};
        expander->definitions = entry;
    }
    entry->value = value;
}

/* Returns the length of NAME if `text` starts with "$NAME=", otherwise 0. */
static size_t get_definition_name_length(const char *text)
{
    const size_t name_bytes = *text == '$' ? strspn(text + 1, VARIABLE_NAME_CHARS) : 0;

    if (name_bytes == 0 || text[1 + name_bytes] != '=' || (text[1] >= '0' && text[1] <= '9'))
        return 0;
    return name_bytes;
}

bool keepalived_expand_is_variable_definition(const char *line)
{
    line = keepalived_token_skip_whitespace(line);
    while (*line == '@')
        line = keepalived_token_skip_whitespace(line + strcspn(line, WHITESPACE_CHARS));
    return get_definition_name_length(line) > 0;
}

static bool parse_definition(struct keepalived_expander *expander, const char *text)
{
    const size_t name_bytes = get_definition_name_length(text);

    if (name_bytes == 0)
        return false;
    const char *value = text + 1 + name_bytes + 1;
    /* Skip leading whitespace, including the empty first line of a multi-line definition. */
    value = keepalived_token_skip_whitespace(value);
    const char *const name = copy_string(expander, text + 1, name_bytes);
    const char *const value_copy = copy_string(expander, value, strlen(value));
    if (name != NULL && value_copy != NULL)
        keepalived_expand_define_variable(expander, name, value_copy);
    return true;
}

/*
 * Evaluates "@id" or "@^id". Returns the rest of the line if it applies to this node, otherwise
 * NULL.
 */
static const char *evaluate_node_conditional(const struct keepalived_expander *expander,
                                             const char *text)
{
    const bool is_negated = text[1] == '^';
    const char *id = text + 1 + is_negated;
    const size_t id_bytes = strcspn(id, WHITESPACE_CHARS);
    const bool id_matches =
        strlen(expander->node_name) == id_bytes && memcmp(expander->node_name, id, id_bytes) == 0;

    return id_matches != is_negated ? keepalived_token_skip_whitespace(id + id_bytes) : NULL;
}

/* A $NAME or ${NAME} in a line: the position of its '$', its length and its value. */
struct variable_ref {
    const char *start;
    size_t length_bytes;
    const char *value;
};

/* Returns true if the '$' at `start` begins a reference to a defined name. */
static bool parse_variable_reference(const struct keepalived_expander *expander, const char *start,
                                     struct variable_ref *ret_variable_ref)
{
    const bool is_braced = start[1] == '{';
    const char *const name = start + 1 + is_braced;
    const size_t name_bytes = strspn(name, VARIABLE_NAME_CHARS);
    const char end = name[name_bytes];
    const bool is_terminated =
        is_braced ? end == '}' : end == '\0' || strchr(WHITESPACE_CHARS, end) != NULL;

    if (name_bytes == 0 || !is_terminated)
        return false;
    const struct keepalived_expand_definition *const definition =
        find_definition(expander, name, name_bytes);
    if (definition == NULL)
        return false;
    *ret_variable_ref =
        (struct variable_ref){start, 1 + 2 * (size_t)is_braced + name_bytes, definition->value};
    return true;
}

static bool find_variable_reference(const struct keepalived_expander *expander, const char *text,
                                    struct variable_ref *ret_variable_ref)
{
    for (const char *dollar_sign = strchr(text, '$'); dollar_sign != NULL;
         dollar_sign = strchr(dollar_sign + 1, '$'))
        if (parse_variable_reference(expander, dollar_sign, ret_variable_ref))
            return true;
    return false;
}

static char *substitute_variable_reference(struct keepalived_expander *expander, const char *text,
                                           const struct variable_ref *variable_ref)
{
    const size_t prefix_bytes = (size_t)(variable_ref->start - text);
    const size_t value_bytes = strlen(variable_ref->value);
    const char *const rest = variable_ref->start + variable_ref->length_bytes;
    char *const expanded_text =
        allocate_string(expander, prefix_bytes + value_bytes + strlen(rest));

    if (expanded_text == NULL)
        return NULL;
    memcpy(expanded_text, text, prefix_bytes);
    memcpy(expanded_text + prefix_bytes, variable_ref->value, value_bytes);
    memcpy(expanded_text + prefix_bytes + value_bytes, rest, strlen(rest));
    return expanded_text;
}

static void expand_lines(struct keepalived_expander *expander, char *text, unsigned depth)
{
    char *rest = text;

    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n"))
        expand_text(expander, line, depth);
}

static void expand_iteration(struct keepalived_expander *expander,
                             const struct sequence_iteration *iteration)
{
    for (size_t i = 0; i < iteration->count; i++) {
        const char *const name =
            copy_string(expander, iteration->names[i], strlen(iteration->names[i]));
        const char *const value =
            copy_string(expander, iteration->values[i], strlen(iteration->values[i]));
        if (name != NULL && value != NULL)
            keepalived_expand_define_variable(expander, name, value);
    }
    expand_text(expander, iteration->line, iteration->depth);
}

static void expand_sequence(struct keepalived_expander *expander, const char *text, unsigned depth)
{
    bool is_valid = false;

    if (string_has_prefix(text, "~LST("))
        is_valid = expand_list_sequence(expander, text + strlen("~LST("), depth);
    else if (string_has_prefix(text, "~SEQ("))
        is_valid = expand_numeric_sequence(expander, text + strlen("~SEQ("), depth, false);
    else if (string_has_prefix(text, "~SEQx("))
        is_valid = expand_numeric_sequence(expander, text + strlen("~SEQx("), depth, true);
    if (!is_valid)
        keepalived_diag_add(
            expander->diags, KEEPALIVED_DIAG_INVALID_INPUT, expander->loc, text,
            "not imported: the syntax must be ~SEQ(name, from, step, to) or ~LST(name, "
            "values)");
}

static void emit_expanded_line(struct keepalived_expander *expander, const char *text)
{
    if (*text == '\0')
        return;
    if (++expander->line_count > KEEPALIVED_EXPAND_LINES_MAX)
        abort_expansion(expander, "more than 20000 lines; the rest of the file is not imported");
    else
        keepalived_tree_add_line(expander->tree, expander->loc, text);
}

/* Expands a single line repeatedly until no references remain. */
static void expand_text(struct keepalived_expander *expander, const char *text, unsigned depth)
{
    struct variable_ref variable_ref;

    if (depth > KEEPALIVED_EXPAND_DEPTH_MAX)
        abort_expansion(
            expander, "$ definitions are nested too deeply; the rest of the file is not imported");
    while (text != NULL && !expander->is_aborted) {
        text = keepalived_token_skip_whitespace(text);
        if (*text == '@') {
            text = evaluate_node_conditional(expander, text);
        } else if (*text == '~') {
            expand_sequence(expander, text, depth);
            return;
        } else if (parse_definition(expander, text)) {
            return;
        } else if (!find_variable_reference(expander, text, &variable_ref)) {
            emit_expanded_line(expander, text);
            return;
        } else {
            char *const expanded_text =
                substitute_variable_reference(expander, text, &variable_ref);
            if (expanded_text != NULL && strchr(expanded_text, '\n') != NULL) {
                expand_lines(expander, expanded_text, depth + 1);
                return;
            }
            text = expanded_text;
        }
    }
}

void keepalived_expand_line(struct keepalived_expander *expander,
                            struct keepalived_source_location loc, const char *line)
{
    expander->loc = loc;
    expand_text(expander, line, 0);
}
