/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_expand.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/import/import_word.h"

/*
 * ~SEQ(name, from, step, to), ~SEQx() and ~LST(names, values) of keepalived.conf.
 *
 * Source: keepalived.conf(5) of 2.2.7, "Sequence blocks" and "List blocks".
 */

#define IMPORT_SEQUENCE_NAMES_MAX 8
#define IMPORT_SEQUENCE_BYTES     64 /* of a name or a value */

/* Names to define, with their values, before `line` is read once more. */
struct import_sequence_step {
    size_t count;
    char names[IMPORT_SEQUENCE_NAMES_MAX][IMPORT_SEQUENCE_BYTES];
    char values[IMPORT_SEQUENCE_NAMES_MAX][IMPORT_SEQUENCE_BYTES];
    const char *line;
    unsigned depth;
};

struct import_sequence_taker {
    void *owner;
    void (*take)(void *owner, const struct import_sequence_step *step);
    const bool *is_over; /* once it is true, no more steps are taken */
    unsigned depth;
};

#define NUMBERS_MAX 3
#define NUMBER_MOST 0xffffff /* no part of an address and no VRID is greater */
#define NOT_IN_NAME " \t,(){}"

/*
 * Copy up to one of `ends`, without white space around; NULL if it is empty, too long or endless.
 */
static const char *read_part(const char *text, const char *ends, char part[IMPORT_SEQUENCE_BYTES])
{
    text = import_word_skip_blanks(text);
    const size_t whole_bytes = strcspn(text, ends);
    size_t part_bytes = whole_bytes;

    while (part_bytes > 0 && (text[part_bytes - 1] == ' ' || text[part_bytes - 1] == '\t'))
        part_bytes--;
    if (text[whole_bytes] == '\0' || part_bytes == 0 || part_bytes >= IMPORT_SEQUENCE_BYTES)
        return NULL;
    memcpy(part, text, part_bytes);
    part[part_bytes] = '\0';
    return text + whole_bytes;
}

/* "a" or "{a, b}"; NULL if it is neither. */
static const char *read_parts(const char *text, char parts[][IMPORT_SEQUENCE_BYTES],
                              size_t *ret_count)
{
    size_t count = 0;

    text = import_word_skip_blanks(text);
    if (*text != '{') {
        *ret_count = 1;
        return read_part(text, ",)", parts[0]);
    }
    do {
        if (count == IMPORT_SEQUENCE_NAMES_MAX)
            return NULL;
        text = read_part(text + 1, ",}", parts[count++]);
    } while (text != NULL && *text == ',');
    *ret_count = count;
    return text != NULL ? import_word_skip_blanks(text + 1) : NULL;
}

/* The text behind the closing bracket; NULL without one. */
static const char *line_behind(const char *text)
{
    const char *const end = strchr(text, ')');

    return end != NULL ? import_word_skip_blanks(end + 1) : NULL;
}

static bool are_names(const struct import_sequence_step *step)
{
    for (size_t at = 0; at < step->count; at++)
        if (strpbrk(step->names[at], NOT_IN_NAME) != NULL)
            return false;
    return true;
}

static bool run_list(const char *text, const struct import_sequence_taker *taker)
{
    struct import_sequence_step step = {.line = line_behind(text), .depth = taker->depth};
    const char *at = read_parts(text, step.names, &step.count);
    size_t count = 0;

    if (step.line == NULL || at == NULL || *at != ',' || !are_names(&step))
        return false;
    while (at != NULL && *at == ',' && !*taker->is_over) {
        at = read_parts(at + 1, step.values, &count);
        if (at == NULL || count != step.count)
            return false;
        taker->take(taker->owner, &step);
    }
    return at != NULL;
}

static bool read_number(const char *text, int64_t *ret_number)
{
    char *end;
    const long long number = strtoll(text, &end, 0);

    *ret_number = number;
    return *end == '\0' && number >= -NUMBER_MOST && number <= NUMBER_MOST;
}

/* from, step, to; without a step it is 1 towards the end, without a start that is 1, too. */
struct span {
    int64_t from, step, to;
};

static bool read_span(const char *at, struct span *ret_span)
{
    char part[IMPORT_SEQUENCE_BYTES];
    int64_t numbers[NUMBERS_MAX] = {0};
    size_t count = 0;

    while (*at == ',' && count < NUMBERS_MAX) {
        at = read_part(at + 1, ",)", part);
        if (at == NULL || !read_number(part, &numbers[count++]))
            return false;
    }
    if (*at != ')' || count == 0)
        return false;
    const int64_t to = numbers[count - 1];
    const int64_t from = count > 1 ? numbers[0] : to > 0 ? 1 : -1;
    const int64_t step = count > 2 ? numbers[1] : to >= from ? 1 : -1;
    *ret_span = (struct span){from, step, to};
    return step != 0;
}

static bool run_numbers(const char *text, bool is_hexadecimal,
                        const struct import_sequence_taker *taker)
{
    struct import_sequence_step step = {
        .count = 1, .line = line_behind(text), .depth = taker->depth};
    const char *const at = read_part(text, ",)", step.names[0]);
    struct span span;

    if (step.line == NULL || at == NULL || !are_names(&step) || !read_span(at, &span))
        return false;
    for (int64_t now = span.from; span.step > 0 ? now <= span.to : now >= span.to;
         now += span.step) {
        if (*taker->is_over)
            break;
        snprintf(step.values[0], IMPORT_SEQUENCE_BYTES, is_hexadecimal ? "%" PRIx64 : "%" PRId64,
                 now);
        taker->take(taker->owner, &step);
    }
    return true;
}

/* Take every step of what `text` begins with; false, and none taken, if it is no sequence. */
static bool import_sequence_run(const char *text, const struct import_sequence_taker *taker)
{
    if (strncmp(text, "~LST(", 5) == 0)
        return run_list(text + 5, taker);
    if (strncmp(text, "~SEQ(", 5) == 0)
        return run_numbers(text + 5, false, taker);
    return strncmp(text, "~SEQx(", 6) == 0 && run_numbers(text + 6, true, taker);
}

/* Expansion of lines. */

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define BLANKS          " \t\r\n\v\f"

static void expand_text(struct import_expand *expand, const char *text, unsigned depth);

static void give_up(struct import_expand *expand, const char *why)
{
    if (!expand->is_given_up)
        import_note_add(expand->notes, IMPORT_NOTE_BROKEN, expand->place, "", why);
    expand->is_given_up = true;
}

/* Room for a text of this length and its end; NULL: there is too much of it all. */
static char *allocate(struct import_expand *expand, size_t length_bytes)
{
    char *room = NULL;

    expand->bytes += length_bytes + 1;
    if (expand->bytes <= IMPORT_EXPAND_BYTES_MAX)
        room = arena_allocate(expand->arena, 1, length_bytes + 1);
    if (room == NULL)
        give_up(expand, "the definitions make too much text: what follows is not read");
    return room;
}

static char *copy(struct import_expand *expand, const char *text, size_t length_bytes)
{
    char *const room = allocate(expand, length_bytes);

    if (room != NULL)
        memcpy(room, text, length_bytes);
    return room;
}

static struct import_expand_name *find_name(const struct import_expand *expand, const char *name,
                                            size_t name_bytes)
{
    struct import_expand_name *found = expand->names;

    while (found != NULL &&
           (strncmp(found->name, name, name_bytes) != 0 || found->name[name_bytes] != '\0'))
        found = found->next;
    return found;
}

void import_expand_define(struct import_expand *expand, const char *name, const char *value)
{
    struct import_expand_name *entry = find_name(expand, name, strlen(name));

    if (entry == NULL) {
        if (++expand->name_count <= IMPORT_EXPAND_NAMES_MAX)
            entry = arena_allocate(expand->arena, 1, sizeof(*entry));
        if (entry == NULL) {
            give_up(expand, "more than 1000 definitions: what follows is not read");
            return;
        }
        *entry = (struct import_expand_name){.name = name, .next = expand->names};
        expand->names = entry;
    }
    entry->value = value;
}

/* How long the name is that is defined at `text`; 0: none is. */
static size_t defined_name_bytes(const char *text)
{
    const size_t name_bytes = *text == '$' ? strspn(text + 1, NAME_CHARACTERS) : 0;

    if (name_bytes == 0 || text[1 + name_bytes] != '=' || (text[1] >= '0' && text[1] <= '9'))
        return 0;
    return name_bytes;
}

bool import_expand_is_definition(const char *line)
{
    line = import_word_skip_blanks(line);
    while (*line == '@')
        line = import_word_skip_blanks(line + strcspn(line, BLANKS));
    return defined_name_bytes(line) > 0;
}

static bool take_definition(struct import_expand *expand, const char *text)
{
    const size_t name_bytes = defined_name_bytes(text);

    if (name_bytes == 0)
        return false;
    const char *value = text + 1 + name_bytes + 1;
    /* A definition of several lines has an empty first one. */
    value = import_word_skip_blanks(value);
    const char *const name = copy(expand, text + 1, name_bytes);
    const char *const kept = copy(expand, value, strlen(value));
    if (name != NULL && kept != NULL)
        import_expand_define(expand, name, kept);
    return true;
}

/* "@id" and "@^id": what follows if it is for us, else NULL. */
static const char *judge_condition(const struct import_expand *expand, const char *text)
{
    const bool is_negative = text[1] == '^';
    const char *id = text + 1 + is_negative;
    const size_t id_bytes = strcspn(id, BLANKS);
    const bool is_ours = strlen(expand->id) == id_bytes && memcmp(expand->id, id, id_bytes) == 0;

    return is_ours != is_negative ? import_word_skip_blanks(id + id_bytes) : NULL;
}

/* A use of a name: from the '$' on `use_bytes`, and what it stands for. */
struct use {
    const char *at;
    size_t use_bytes;
    const char *value;
};

/* Whether a known name is used at the '$'. */
static bool read_use(const struct import_expand *expand, const char *at, struct use *ret_use)
{
    const bool is_braced = at[1] == '{';
    const char *const name = at + 1 + is_braced;
    const size_t name_bytes = strspn(name, NAME_CHARACTERS);
    const char end = name[name_bytes];
    const bool is_ended = is_braced ? end == '}' : end == '\0' || strchr(BLANKS, end) != NULL;

    if (name_bytes == 0 || !is_ended)
        return false;
    const struct import_expand_name *const found = find_name(expand, name, name_bytes);
    if (found == NULL)
        return false;
    *ret_use = (struct use){at, 1 + 2 * (size_t)is_braced + name_bytes, found->value};
    return true;
}

static bool find_use(const struct import_expand *expand, const char *text, struct use *ret_use)
{
    for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$'))
        if (read_use(expand, at, ret_use))
            return true;
    return false;
}

static char *replace(struct import_expand *expand, const char *text, const struct use *use)
{
    const size_t before = (size_t)(use->at - text);
    const size_t value_bytes = strlen(use->value);
    const char *const rest = use->at + use->use_bytes;
    char *const made = allocate(expand, before + value_bytes + strlen(rest));

    if (made == NULL)
        return NULL;
    memcpy(made, text, before);
    memcpy(made + before, use->value, value_bytes);
    memcpy(made + before + value_bytes, rest, strlen(rest));
    return made;
}

static void expand_lines(struct import_expand *expand, char *text, unsigned depth)
{
    char *rest = text;

    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n"))
        expand_text(expand, line, depth);
}

static void repeat(void *owner, const struct import_sequence_step *step)
{
    struct import_expand *const expand = owner;

    for (size_t at = 0; at < step->count; at++) {
        const char *const name = copy(expand, step->names[at], strlen(step->names[at]));
        const char *const value = copy(expand, step->values[at], strlen(step->values[at]));
        if (name != NULL && value != NULL)
            import_expand_define(expand, name, value);
    }
    expand_text(expand, step->line, step->depth);
}

static void expand_sequence(struct import_expand *expand, const char *text, unsigned depth)
{
    const struct import_sequence_taker taker = {expand, repeat, &expand->is_given_up, depth + 1};

    if (!import_sequence_run(text, &taker))
        import_note_add(expand->notes, IMPORT_NOTE_BROKEN, expand->place, text,
                        "must be ~SEQ(name, from, step, to) or ~LST(name, values), and is not "
                        "carried");
}

static void emit(struct import_expand *expand, const char *text)
{
    if (*text == '\0')
        return;
    if (++expand->lines > IMPORT_EXPAND_LINES_MAX)
        give_up(expand, "more than 20000 lines: what follows is not read");
    else
        expand->take_line(expand->owner, expand->place, text);
}

/* Replace in a line without line breaks until there is nothing more to replace. */
static void expand_text(struct import_expand *expand, const char *text, unsigned depth)
{
    struct use use;

    if (depth > IMPORT_EXPAND_DEPTH_MAX)
        give_up(expand, "definitions within definitions, too deep: what follows is not read");
    while (text != NULL && !expand->is_given_up) {
        text = import_word_skip_blanks(text);
        if (*text == '@') {
            text = judge_condition(expand, text);
        } else if (*text == '~') {
            expand_sequence(expand, text, depth);
            return;
        } else if (take_definition(expand, text)) {
            return;
        } else if (!find_use(expand, text, &use)) {
            emit(expand, text);
            return;
        } else {
            char *const made = replace(expand, text, &use);
            if (made != NULL && strchr(made, '\n') != NULL) {
                expand_lines(expand, made, depth + 1);
                return;
            }
            text = made;
        }
    }
}

void import_expand_line(struct import_expand *expand, struct import_place place, const char *line)
{
    expand->place = place;
    expand_text(expand, line, 0);
}
