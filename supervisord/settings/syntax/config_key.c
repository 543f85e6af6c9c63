/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/config_key.h"

#include <inttypes.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/edit_distance.h"
#include "base/integer.h"
#include "base/text/ascii.h"

/*
 * Accepts an extended regular expression, but rejects back-references (\1 to \9), because they can
 * make matching extremely slow.
 */
static bool is_valid_regex(const char *text)
{
    regex_t pattern;

    for (const char *p = text; *p; p += p[0] == '\\' && p[1] ? 2 : 1)
        if (p[0] == '\\' && p[1] >= '1' && p[1] <= '9')
            return false;
    if (regcomp(&pattern, text, REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    regfree(&pattern);
    return true;
}

/*
 * Stores "200-299" or "401" as two uint16_t. Returns false, and stores nothing, if it is malformed
 * or outside the key's limits.
 */
static bool store_range_value(const struct config_key *key, const char *text, void *field)
{
    char *end;
    const long min = strtol(text, &end, 10);
    const long max = *end == '-' ? strtol(end + 1, &end, 10) : min;

    if (*text < '0' || *text > '9' || *end != '\0' || min < key->min || max > key->max || min > max)
        return false;
    const uint16_t range[] = {(uint16_t)min, (uint16_t)max};
    memcpy(field, range, sizeof(range));
    return true;
}

static void write_range_value(const struct config_key *key, const void *field, FILE *out)
{
    uint16_t range[2];

    (void)key;
    memcpy(range, field, sizeof(range));
    if (range[0] == range[1])
        fprintf(out, "%u", range[0]);
    else
        fprintf(out, "\"%u-%u\"", range[0], range[1]);
}

/* Buffer size for a dotted key path. */

#define DOTTED_KEY_PATH_BYTES 128
/*
 * A key name is suggested as a correction only if there is at most one typo per this many letters.
 */
#define MIN_LETTERS_PER_TYPO 4

const char *const config_key_bool_names[] = {"false", "true"};

const struct config_key *config_key_find(const struct config_key *keys, const char *name)
{
    for (const struct config_key *key = keys; key->name; key++)
        if (strcmp(key->name, name) == 0)
            return key;
    return NULL;
}

static const struct config_key *find_most_similar_key(const struct config_key *keys,
                                                      const char *name)
{
    const struct config_key *nearest_key = keys;

    for (const struct config_key *key = keys; key->name; key++)
        if (edit_distance_compute(name, key->name) < edit_distance_compute(name, nearest_key->name))
            nearest_key = key;
    return nearest_key;
}

/*
 * Searches `keys` and their nested tables for a key whose edit distance from `name` is less than
 * `distance`. Stores that key's path and returns the smallest distance found.
 */
static size_t find_most_similar_nested_key(const struct config_key *keys, const char *name,
                                           size_t distance, const char *prefix,
                                           char path[DOTTED_KEY_PATH_BYTES])
{
    for (const struct config_key *key = keys; key->name; key++) {
        const size_t key_distance = edit_distance_compute(name, key->name);
        char member_prefix[DOTTED_KEY_PATH_BYTES];
        if (key_distance < distance) {
            distance = key_distance;
            snprintf(path, DOTTED_KEY_PATH_BYTES, "%s%s", prefix, key->name);
        }
        snprintf(member_prefix, sizeof(member_prefix), "%s%s.", prefix, key->name);
        if (key->members)
            distance =
                find_most_similar_nested_key(key->members, name, distance, member_prefix, path);
    }
    return distance;
}

void config_key_suggest_similar_name(const struct config_key *keys, const struct config_key *root,
                                     const char *name, FILE *out)
{
    const struct config_key *nearest_key = find_most_similar_key(keys, name);
    const size_t max_typos = strlen(name) / MIN_LETTERS_PER_TYPO;
    char path[DOTTED_KEY_PATH_BYTES] = "";

    if (edit_distance_compute(name, nearest_key->name) > max_typos)
        (void)find_most_similar_nested_key(root, name, max_typos + 1, "", path);
    fprintf(out, "unknown key%s; did you mean %s?", *path ? " in this group" : "",
            *path ? path : nearest_key->name);
}

/*
 * Accepts letters, digits and the punctuation of interface, user and unit names. A leading dash
 * would look like an option.
 */
static bool is_valid_name(const char *text)
{
    static const char allowed_chars[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    return text[0] != '-' && text[0] != '.' && text[strspn(text, allowed_chars)] == '\0';
}

static bool is_text_allowed(const struct config_key *key, const char *text)
{
    const int64_t length_bytes = (int64_t)strlen(text);

    if (length_bytes < key->min || length_bytes > key->max || ascii_has_control(text))
        return false;
    if (length_bytes == 0)
        return true;
    if (key->kind == CONFIG_KEY_KIND_NAME)
        return is_valid_name(text);
    if (key->kind == CONFIG_KEY_KIND_REGEX)
        return is_valid_regex(text);
    return key->kind != CONFIG_KEY_KIND_PATH || text[0] == '/';
}

/*
 * Returns the numeric value of `text` for the range check, or INT64_MIN if it is not valid for the
 * key's kind.
 */
static int64_t parse_numeric(const struct config_key *key, const char *text)
{
    int64_t value = INT64_MIN;

    if (key->kind == CONFIG_KEY_KIND_INT)
        return strtoll(text, NULL, 10);
    if (key->kind == CONFIG_KEY_KIND_DURATION) {
        (void)duration_parse(text, &value); /* On failure `value` is left unchanged. */
        return value;
    }
    for (int64_t i = key->min; i <= key->max; i++)
        if (strcmp(text, key->choices[i]) == 0)
            return i;
    return value;
}

/* Returns the size of one value, which for an array is not that of the whole field. */
static size_t get_value_size(const struct config_key *key)
{
    return key->arity == CONFIG_KEY_ARITY_ARRAY ? key->element_bytes : key->size_bytes;
}

static bool store_numeric(const struct config_key *key, const char *text, void *field)
{
    const int64_t value = parse_numeric(key, text);

    if (value < key->min || value > key->max)
        return false;
    integer_store_native(field, get_value_size(key), (uint64_t)value);
    return true;
}

static bool store_address(const struct config_key *key, const char *text, void *field)
{
    struct address address;

    if ((key->kind == CONFIG_KEY_KIND_HOST_ADDRESS && strchr(text, '/')) ||
        address_parse(text, &address) < 0)
        return false;
    memcpy(field, &address, sizeof(address));
    return true;
}

static bool store_text(const struct config_key *key, const char *text, void *field)
{
    if (!is_text_allowed(key, text))
        return false;
    memcpy(field, text, strlen(text) + 1);
    return true;
}

static void write_quoted(const struct config_key *key, const void *field, FILE *out)
{
    (void)key;
    fputc('"', out);
    for (const char *text = field; *text; text++)
        fprintf(out, "%s%c", *text == '"' || *text == '\\' ? "\\" : "", *text);
    fputc('"', out);
}

static void write_number(const struct config_key *key, int64_t value, FILE *out)
{
    const struct duration duration = duration_from_ns(value);

    if (key->kind == CONFIG_KEY_KIND_DURATION && value == 0)
        fputs("\"0s\"", out);
    else if (key->kind == CONFIG_KEY_KIND_DURATION)
        fprintf(out, "\"%" PRId64 "%s\"", duration.count, duration.unit);
    else if (key->kind == CONFIG_KEY_KIND_ENUM)
        fprintf(out, "\"%s\"", key->choices[value]);
    else if (key->kind == CONFIG_KEY_KIND_BOOL)
        fputs(key->choices[value], out);
    else
        fprintf(out, "%" PRId64, value);
}

static void write_numeric_field(const struct config_key *key, const void *field, FILE *out)
{
    write_number(key, (int64_t)integer_load_native(field, get_value_size(key)), out);
}

static void write_address(const struct config_key *key, const void *field, FILE *out)
{
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    (void)key;
    memcpy(&address, field, sizeof(address));
    fprintf(out, "\"%s\"", address_format(&address, text));
}

/* Conversion functions for each kind. Groups have no value of their own. */
static const struct {
    bool (*store_value)(const struct config_key *config_key, const char *text, void *field);
    void (*write)(const struct config_key *config_key, const void *field, FILE *out);
} converters_by_kind[CONFIG_KEY_KIND_COUNT] = {
    [CONFIG_KEY_KIND_BOOL] = {store_numeric, write_numeric_field},
    [CONFIG_KEY_KIND_INT] = {store_numeric, write_numeric_field},
    [CONFIG_KEY_KIND_DURATION] = {store_numeric, write_numeric_field},
    [CONFIG_KEY_KIND_ENUM] = {store_numeric, write_numeric_field},
    [CONFIG_KEY_KIND_INTEGER_RANGE] = {store_range_value, write_range_value},
    [CONFIG_KEY_KIND_TEXT] = {store_text, write_quoted},
    [CONFIG_KEY_KIND_NAME] = {store_text, write_quoted},
    [CONFIG_KEY_KIND_PATH] = {store_text, write_quoted},
    [CONFIG_KEY_KIND_REGEX] = {store_text, write_quoted},
    [CONFIG_KEY_KIND_HOST_ADDRESS] = {store_address, write_address},
    [CONFIG_KEY_KIND_CIDR_ADDRESS] = {store_address, write_address},
};

static bool store_value(const struct config_key *key, const char *text, void *field)
{
    return converters_by_kind[key->kind].store_value &&
           converters_by_kind[key->kind].store_value(key, text, field);
}

bool config_key_parse_and_store(const struct config_key *key, const char *text, void *parent_struct)
{
    return store_value(key, text, (char *)parent_struct + key->offset);
}

/*
 * Reads a list's counter: the number of elements of an array, or the bytes used by packed strings.
 */
static size_t read_list_count_field(const struct config_key *key, const void *parent_struct)
{
    return (size_t)integer_load_native((const char *)parent_struct + key->count_offset,
                                       key->count_field_bytes);
}

void config_key_list_set_length(const struct config_key *key, size_t count, void *parent_struct)
{
    integer_store_native((char *)parent_struct + key->count_offset, key->count_field_bytes, count);
}

bool config_key_list_has_space(const struct config_key *key, size_t text_bytes,
                               const void *parent_struct)
{
    return key->arity != CONFIG_KEY_ARITY_PACKED_STRINGS ||
           text_bytes < key->size_bytes - read_list_count_field(key, parent_struct);
}

bool config_key_list_append(const struct config_key *key, const char *text, void *parent_struct)
{
    const size_t used_count = read_list_count_field(key, parent_struct);
    const size_t step = key->arity == CONFIG_KEY_ARITY_PACKED_STRINGS ? 1 : key->element_bytes;

    if (!store_value(key, text, (char *)parent_struct + key->offset + used_count * step))
        return false;
    config_key_list_set_length(
        key, used_count + (key->arity == CONFIG_KEY_ARITY_PACKED_STRINGS ? strlen(text) + 1 : 1),
        parent_struct);
    return true;
}

size_t config_key_list_length(const struct config_key *key, const void *parent_struct)
{
    const size_t used_count = read_list_count_field(key, parent_struct);
    const char *bytes = (const char *)parent_struct + key->offset;
    size_t count = 0;

    if (key->arity != CONFIG_KEY_ARITY_PACKED_STRINGS)
        return used_count;
    for (size_t i = 0; i < used_count; i += strlen(bytes + i) + 1)
        count++;
    return count;
}

/* The field of a list of groups is a pointer to the elements; other lists are stored inline. */
static const char *get_list_elements(const struct config_key *key, const void *parent_struct)
{
    const char *field = (const char *)parent_struct + key->offset;
    const char *elements;

    if (key->kind != CONFIG_KEY_KIND_GROUP_LIST)
        return field;
    memcpy(&elements, field, sizeof(elements));
    return elements;
}

const void *config_key_list_element(const struct config_key *key, size_t position,
                                    const void *parent_struct)
{
    const char *bytes = get_list_elements(key, parent_struct);

    if (key->arity != CONFIG_KEY_ARITY_PACKED_STRINGS)
        return bytes + position * key->element_bytes;
    for (; position > 0; position--)
        bytes += strlen(bytes) + 1;
    return bytes;
}

void config_key_write_value(const struct config_key *key, const void *field, FILE *out)
{
    if (key->is_secret)
        fputs("\"********\"", out);
    else if (converters_by_kind[key->kind].write)
        converters_by_kind[key->kind].write(key, field, out);
}

static void write_choices(const struct config_key *key, FILE *out)
{
    for (int64_t i = key->min; i <= key->max; i++) {
        fputs(i > key->min ? " or " : "", out);
        write_number(key, i, out);
    }
}

static void write_allowed_range(const struct config_key *key, FILE *out)
{
    write_number(key, key->min, out);
    if (key->max > key->min) {
        fputs(" to ", out);
        write_number(key, key->max, out);
    }
}

static void write_allowed_element_values(const struct config_key *key, FILE *out)
{
    switch (key->kind) {
    case CONFIG_KEY_KIND_GROUP:
    case CONFIG_KEY_KIND_GROUP_LIST:
    case CONFIG_KEY_KIND_COUNT:
        fputs("a group", out);
        break;
    case CONFIG_KEY_KIND_BOOL:
    case CONFIG_KEY_KIND_ENUM:
        write_choices(key, out);
        break;
    case CONFIG_KEY_KIND_INT:
    case CONFIG_KEY_KIND_DURATION:
        write_allowed_range(key, out);
        break;
    case CONFIG_KEY_KIND_INTEGER_RANGE:
        fprintf(out, "%" PRId64 " to %" PRId64 ", or a range such as \"%" PRId64 "-%" PRId64 "\"",
                key->min, key->max, key->min * 2, key->min * 3 - 1);
        break;
    case CONFIG_KEY_KIND_REGEX:
        fprintf(out,
                "an extended regular expression of %" PRId64 " to %" PRId64
                " characters without back-references",
                key->min, key->max);
        break;
    case CONFIG_KEY_KIND_TEXT:
        fprintf(out, "a string of %" PRId64 " to %" PRId64 " characters", key->min, key->max);
        break;
    case CONFIG_KEY_KIND_NAME:
        fprintf(out, "a name of %" PRId64 " to %" PRId64 " letters, digits, '.', '_' and '-'",
                key->min, key->max);
        break;
    case CONFIG_KEY_KIND_PATH:
        fprintf(out, "an absolute path of at most %" PRId64 " characters", key->max);
        break;
    case CONFIG_KEY_KIND_HOST_ADDRESS:
        fputs("an IP address such as \"10.0.0.11\"", out);
        break;
    case CONFIG_KEY_KIND_CIDR_ADDRESS:
        fputs("an IP address such as \"10.0.0.100\" or \"10.0.0.100/24\"", out);
        break;
    }
}

void config_key_write_allowed_values(const struct config_key *key, FILE *out)
{
    if (key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE && key->min_elements == key->max_elements)
        fprintf(out, "a list of %zu items, each ", key->min_elements);
    else if (key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE)
        fprintf(out, "a list of %zu to %zu items, each ", key->min_elements, key->max_elements);
    if (key->allowed_description)
        fputs(key->allowed_description, out);
    else
        write_allowed_element_values(key, out);
    if (key->element_group_keys)
        fputs(" or a group", out);
}

static void write_key_description(const struct config_key *key, const char *prefix, FILE *out)
{
    const bool needs_quotes = key->kind != CONFIG_KEY_KIND_BOOL && key->kind != CONFIG_KEY_KIND_INT;
    const char *quote = needs_quotes ? "\"" : "";

    fprintf(out, "%s%s: %s; ", prefix, key->name, key->help);
    config_key_write_allowed_values(key, out);
    if (key->default_description)
        fprintf(out, "; default: %s\n", key->default_description);
    else if (key->default_text)
        fprintf(out, "; default %s%s%s\n", quote, key->default_text, quote);
    else
        fputs("; required\n", out);
}

void config_key_write_documentation(const struct config_key *keys, const char *prefix, FILE *out)
{
    for (const struct config_key *key = keys; key->name; key++) {
        if (key->kind != CONFIG_KEY_KIND_GROUP)
            write_key_description(key, prefix, out);
        if (key->members) {
            char path[DOTTED_KEY_PATH_BYTES];
            snprintf(path, sizeof(path), "%s%s.", prefix, key->name);
            config_key_write_documentation(key->members, path, out);
        }
    }
}
