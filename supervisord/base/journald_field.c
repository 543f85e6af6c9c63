/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/journald_field.h"

#include <stddef.h>
#include <string.h>

#include "base/text/ascii.h"

#define FIELD_PREFIX       "REGHA_"
#define FIELD_PREFIX_BYTES (sizeof(FIELD_PREFIX) - 1)
/* Journald drops fields whose name is longer than 64 bytes. */
#define FIELD_NAME_BYTES_MAX (64 - FIELD_PREFIX_BYTES)

static char ascii_to_upper(char byte)
{
    return byte >= 'a' && byte <= 'z' ? (char)(byte - 'a' + 'A') : byte;
}

static size_t get_name_length(const char *name)
{
    size_t length = 0;

    while (ascii_is_alnum_or(name[length], "_"))
        length++;
    return length;
}

/*
 * Returns the length of `value` up to the first `terminator` character that is not escaped with a
 * backslash.
 */
static size_t get_value_length(const char *value, char terminator)
{
    size_t length = 0;

    for (; value[length] != '\0' && value[length] != terminator; length++)
        if (value[length] == '\\' && value[length + 1] != '\0')
            length++;
    return length;
}

static void format_field(const char *name, size_t name_bytes, const char *value, size_t value_bytes,
                         char text[JOURNALD_FIELD_BYTES])
{
    const size_t max_value_bytes =
        JOURNALD_FIELD_BYTES - FIELD_PREFIX_BYTES - name_bytes - sizeof("=\n");
    char *out = text;

    memcpy(out, FIELD_PREFIX, FIELD_PREFIX_BYTES);
    out += FIELD_PREFIX_BYTES;
    for (size_t i = 0; i < name_bytes; i++)
        *out++ = ascii_to_upper(name[i]);
    *out++ = '=';
    if (value_bytes > max_value_bytes)
        value_bytes = max_value_bytes;
    memcpy(out, value, value_bytes);
    memcpy(out + value_bytes, "\n", sizeof("\n"));
}

bool journald_field_convert_next_pair(const char **pairs, char text[JOURNALD_FIELD_BYTES])
{
    const char *name = *pairs;

    while (*name == ' ')
        name++;
    const size_t name_bytes = get_name_length(name);
    if (name_bytes == 0 || name_bytes > FIELD_NAME_BYTES_MAX || name[name_bytes] != '=')
        return false;

    const char *value = name + name_bytes + 1;
    const bool is_quoted = *value == '"';
    value += is_quoted;
    const size_t value_bytes = get_value_length(value, is_quoted ? '"' : ' ');
    format_field(name, name_bytes, value, value_bytes, text);
    *pairs = value + value_bytes;
    if (is_quoted && **pairs == '"')
        (*pairs)++;
    return true;
}
