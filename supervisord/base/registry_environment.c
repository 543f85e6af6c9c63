/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/registry_environment.h"

#include <string.h>

#include "base/text/ascii.h"

static size_t get_name_length(const char *text)
{
    size_t length = 0;

    while (!ascii_is_digit(text[0]) && ascii_is_alnum_or(text[length], "_"))
        length++;
    return length;
}

bool registry_environment_is_valid_variable(const char *text)
{
    const size_t length = get_name_length(text);

    return length > 0 && text[length] == '=' && !(length >= 3 && memcmp(text, "LD_", 3) == 0);
}

static bool is_same_name(const char *a, const char *b)
{
    const size_t length = get_name_length(a);

    return length == get_name_length(b) && memcmp(a, b, length) == 0;
}

static size_t find_variable(const struct registry_environment *environment, const char *text)
{
    size_t i = 0;

    while (i < environment->count && !is_same_name(environment->variables[i], text))
        i++;
    return i;
}

bool registry_environment_has_name_with_prefix(const struct registry_environment *environment,
                                               const char *prefix)
{
    for (size_t i = 0; i < environment->count; i++)
        if (strncmp(environment->variables[i], prefix, strlen(prefix)) == 0)
            return true;
    return false;
}

enum registry_environment_result registry_environment_add(struct registry_environment *environment,
                                                          const char *text)
{
    if (!registry_environment_is_valid_variable(text))
        return REGISTRY_ENVIRONMENT_BAD_LINE;
    if (find_variable(environment, text) < environment->count)
        return REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE;
    if (environment->count == REGISTRY_STRING_LIST_ITEMS_MAX)
        return REGISTRY_ENVIRONMENT_TOO_MANY_VARIABLES;
    environment->variables[environment->count++] = text;
    environment->variables[environment->count] = NULL;
    return REGISTRY_ENVIRONMENT_OK;
}

enum registry_environment_result
registry_environment_replace(struct registry_environment *environment, const char *text)
{
    const enum registry_environment_result result = registry_environment_add(environment, text);

    if (result != REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE)
        return result;
    environment->variables[find_variable(environment, text)] = text;
    return REGISTRY_ENVIRONMENT_OK;
}

/* Whether the variable sets storage.cache. The registry also accepts "cache" in lower case. */
static bool is_cache_variable(const char *text)
{
    static const char upper_case_prefix[] = "REGISTRY_STORAGE_CACHE",
                      mixed_case_prefix[] = "REGISTRY_STORAGE_cache";
    size_t i = 0;

    while (upper_case_prefix[i] != '\0' &&
           (text[i] == upper_case_prefix[i] || text[i] == mixed_case_prefix[i]))
        i++;
    return upper_case_prefix[i] == '\0';
}

enum registry_environment_result
registry_environment_disable_cache(struct registry_environment *environment)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < environment->count; i++)
        if (!is_cache_variable(environment->variables[i]))
            environment->variables[kept_count++] = environment->variables[i];
    environment->count = kept_count;
    return registry_environment_add(environment, "REGISTRY_STORAGE_CACHE={}");
}

/*
 * NUL-terminates the line that starts at `line`. Returns false if it contains a control character.
 */
static bool nul_terminate_line(char *line, char *end, char **ret_next_line)
{
    char *cursor = line;

    for (; cursor < end && *cursor != '\n'; cursor++) {
        if (*cursor == '\r' && (cursor + 1 == end || cursor[1] == '\n'))
            *cursor = '\0';
        else if ((unsigned char)*cursor < ' ' && *cursor != '\t')
            return false;
    }
    *cursor = '\0';
    *ret_next_line = cursor + 1;
    return true;
}

static enum registry_environment_result
add_variable_from_line(struct registry_environment *environment, const char *text,
                       const char *file_start)
{
    static const char prefix[] = REGISTRY_ENVIRONMENT_RESERVED_PREFIX;
    const size_t i =
        registry_environment_is_valid_variable(text) ? find_variable(environment, text) : 0;

    if (!registry_environment_is_valid_variable(text))
        return REGISTRY_ENVIRONMENT_BAD_LINE;
    if (get_name_length(text) >= sizeof(prefix) - 1 &&
        memcmp(text, prefix, sizeof(prefix) - 1) == 0)
        return REGISTRY_ENVIRONMENT_RESERVED_NAME;
    if (i == environment->count)
        return registry_environment_add(environment, text);
    if (environment->variables[i] >= file_start && environment->variables[i] < text)
        return REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE;
    environment->variables[i] = text;
    return REGISTRY_ENVIRONMENT_OK;
}

static bool is_blank_or_comment(const char *line)
{
    line += strspn(line, " \t");
    return *line == '\0' || *line == '#';
}

enum registry_environment_result
registry_environment_add_file(struct registry_environment *environment, char *bytes,
                              size_t length_bytes, size_t *ret_line)
{
    static const char bom[] = "\xef\xbb\xbf";
    const bool has_bom = length_bytes >= strlen(bom) && memcmp(bytes, bom, strlen(bom)) == 0;
    char *const first = has_bom ? bytes + strlen(bom) : bytes;
    char *const end = bytes + length_bytes;
    enum registry_environment_result result = REGISTRY_ENVIRONMENT_OK;
    size_t line_number = 0;
    char *next;

    for (char *line = first; line < end && result == REGISTRY_ENVIRONMENT_OK; line = next) {
        line_number++;
        if (!nul_terminate_line(line, end, &next))
            result = REGISTRY_ENVIRONMENT_BAD_LINE;
        else if (!is_blank_or_comment(line))
            result = add_variable_from_line(environment, line, bytes);
    }
    if (result != REGISTRY_ENVIRONMENT_OK)
        *ret_line = line_number;
    return result;
}
