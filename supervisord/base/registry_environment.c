/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/registry_environment.h"

#include <string.h>

static bool is_letter(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || byte == '_';
}

static size_t name_length(const char *text)
{
    size_t length = 0;

    while (is_letter(text[length]) || (length > 0 && text[length] >= '0' && text[length] <= '9'))
        length++;
    return length;
}

bool registry_environment_is_text(const char *text)
{
    const size_t length = name_length(text);

    return length > 0 && text[length] == '=' && !(length >= 3 && memcmp(text, "LD_", 3) == 0);
}

static bool is_same_name(const char *a, const char *b)
{
    const size_t length = name_length(a);

    return length == name_length(b) && memcmp(a, b, length) == 0;
}

static size_t find(const struct registry_environment *environment, const char *text)
{
    size_t at = 0;

    while (at < environment->count && !is_same_name(environment->texts[at], text))
        at++;
    return at;
}

bool registry_environment_has(const struct registry_environment *environment, const char *prefix)
{
    for (size_t at = 0; at < environment->count; at++)
        if (strncmp(environment->texts[at], prefix, strlen(prefix)) == 0)
            return true;
    return false;
}

enum registry_environment_result registry_environment_add(struct registry_environment *environment,
                                                          const char *text)
{
    if (!registry_environment_is_text(text))
        return REGISTRY_ENVIRONMENT_BAD_LINE;
    if (find(environment, text) < environment->count)
        return REGISTRY_ENVIRONMENT_TWICE;
    if (environment->count == REGISTRY_GOAL_TEXTS_MAX)
        return REGISTRY_ENVIRONMENT_TOO_MANY;
    environment->texts[environment->count++] = text;
    environment->texts[environment->count] = NULL;
    return REGISTRY_ENVIRONMENT_FINE;
}

/* The registry also accepts the key in lower case. */
static bool is_cache_variable(const char *text)
{
    static const char upper[] = "REGISTRY_STORAGE_CACHE", mixed[] = "REGISTRY_STORAGE_cache";
    size_t i = 0;

    while (upper[i] != '\0' && (text[i] == upper[i] || text[i] == mixed[i]))
        i++;
    return upper[i] == '\0';
}

enum registry_environment_result
registry_environment_disable_cache(struct registry_environment *environment)
{
    size_t kept = 0;

    for (size_t i = 0; i < environment->count; i++)
        if (!is_cache_variable(environment->texts[i]))
            environment->texts[kept++] = environment->texts[i];
    environment->count = kept;
    return registry_environment_add(environment, "REGISTRY_STORAGE_CACHE={}");
}

/* Ends the line that begins at `line`; false: a byte that no text has. */
static bool cut(char *line, char *end, char **ret_next)
{
    char *at = line;

    for (; at < end && *at != '\n'; at++) {
        if (*at == '\r' && (at + 1 == end || at[1] == '\n'))
            *at = '\0';
        else if ((unsigned char)*at < ' ' && *at != '\t')
            return false;
    }
    *at = '\0';
    *ret_next = at + 1;
    return true;
}

static enum registry_environment_result add_line(struct registry_environment *environment,
                                                 const char *text, const char *file)
{
    static const char prefix[] = REGISTRY_ENVIRONMENT_PREFIX;
    const size_t at = registry_environment_is_text(text) ? find(environment, text) : 0;

    if (!registry_environment_is_text(text))
        return REGISTRY_ENVIRONMENT_BAD_LINE;
    if (name_length(text) >= sizeof(prefix) - 1 && memcmp(text, prefix, sizeof(prefix) - 1) == 0)
        return REGISTRY_ENVIRONMENT_RESERVED;
    if (at == environment->count)
        return registry_environment_add(environment, text);
    if (environment->texts[at] >= file && environment->texts[at] < text)
        return REGISTRY_ENVIRONMENT_TWICE;
    environment->texts[at] = text;
    return REGISTRY_ENVIRONMENT_FINE;
}

static bool is_blank_or_comment(const char *line)
{
    line += strspn(line, " \t");
    return *line == '\0' || *line == '#';
}

enum registry_environment_result registry_environment_add_file(struct registry_environment *to,
                                                               char *bytes, size_t length_bytes,
                                                               size_t *ret_line)
{
    static const char bom[] = "\xef\xbb\xbf";
    const bool has_bom = length_bytes >= strlen(bom) && memcmp(bytes, bom, strlen(bom)) == 0;
    char *const first = has_bom ? bytes + strlen(bom) : bytes;
    char *const end = bytes + length_bytes;
    enum registry_environment_result result = REGISTRY_ENVIRONMENT_FINE;
    size_t number = 0;
    char *next;

    for (char *line = first; line < end && result == REGISTRY_ENVIRONMENT_FINE; line = next) {
        number++;
        if (!cut(line, end, &next))
            result = REGISTRY_ENVIRONMENT_BAD_LINE;
        else if (!is_blank_or_comment(line))
            result = add_line(to, line, bytes);
    }
    if (result != REGISTRY_ENVIRONMENT_FINE)
        *ret_line = number;
    return result;
}
