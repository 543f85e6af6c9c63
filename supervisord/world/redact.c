/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/redact.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/text/ascii.h"

/*
 * Start of the setting that lists a probe program's arguments. All of them are hidden, because a
 * password may appear without a name, as in "-psecret".
 */
#define PROBE_ARGUMENTS_PREFIX "arguments = "

static size_t measure_name(const char *text)
{
    size_t length = 0;

    while (ascii_is_alnum_or(text[length], "_-."))
        length++;
    return length;
}

/*
 * Fast check whether a character starts a keyword such as SECRET or PASS. Speed matters, because a
 * support dump has millions of characters.
 */
static bool may_start_secret_keyword(char byte)
{
    const char upper_char = (char)toupper((unsigned char)byte);

    return upper_char == 'S' || upper_char == 'P' || upper_char == 'T' || upper_char == 'K' ||
           upper_char == 'C' || upper_char == 'A';
}

static bool starts_with_secret_keyword(const char *name, size_t remaining_bytes)
{
    static const char *const keywords[] = {"SECRET", "PASS", "TOKEN", "KEY", "CREDENTIAL", "AUTH"};

    for (size_t i = 0; i < ARRAY_SIZE(keywords); i++)
        if (strlen(keywords[i]) <= remaining_bytes &&
            strncasecmp(name, keywords[i], strlen(keywords[i])) == 0)
            return true;
    return false;
}

bool redact_is_secret_name(const char *name, size_t length_bytes)
{
    for (size_t i = 0; i < length_bytes; i++)
        if (may_start_secret_keyword(name[i]) &&
            starts_with_secret_keyword(name + i, length_bytes - i))
            return true;
    return false;
}

/*
 * Returns the offset from the end of a name to its value, or 0 if no value follows. The value of a
 * command-line option is the next token.
 */
static size_t find_value_offset(const char *name_end, bool is_option)
{
    const char *cursor = name_end + (*name_end == '"');

    cursor += strspn(cursor, " ");
    if (*cursor == '=' || *cursor == ':' || (is_option && *cursor == ','))
        return (size_t)(cursor - name_end) + 1 + strspn(cursor + 1, " (\"");
    return is_option ? strspn(name_end, " ") : 0;
}

/* Returns the length of the user part of a URL's authority; 0 if there is none. */
static size_t measure_url_userinfo(const char *authority)
{
    const size_t length = strcspn(authority, "/ \"\n");
    const char *at_sign = memrchr(authority, '@', length);

    return at_sign ? (size_t)(at_sign - authority) : 0;
}

/* Returns the length of a value, which ends at an unescaped quotation mark or with the line. */
static size_t measure_value(const char *value)
{
    size_t length = strcspn(value, "\"\n\\");

    while (value[length] == '\\') {
        length += value[length + 1] == '"' || value[length + 1] == '\\' ? 2 : 1;
        length += strcspn(value + length, "\"\n\\");
    }
    return length;
}

/*
 * Returns the length of the next token in `text`. `ret_visible_bytes` receives how many of its
 * leading bytes may be shown; the rest is secret.
 */
static size_t scan_token(const char *text, size_t *ret_visible_bytes)
{
    const size_t name_bytes = measure_name(text);

    *ret_visible_bytes = name_bytes > 0 ? name_bytes : 1;
    if (strncmp(text, PROBE_ARGUMENTS_PREFIX, strlen(PROBE_ARGUMENTS_PREFIX)) == 0) {
        *ret_visible_bytes = strlen(PROBE_ARGUMENTS_PREFIX);
        return strcspn(text, "\n");
    }
    if (strncmp(text, "://", 3) == 0) {
        *ret_visible_bytes = 3;
        return 3 + measure_url_userinfo(text + 3);
    }
    const size_t value_offset_bytes = redact_is_secret_name(text, name_bytes)
                                          ? find_value_offset(text + name_bytes, text[0] == '-')
                                          : 0;
    if (value_offset_bytes == 0)
        return *ret_visible_bytes;
    *ret_visible_bytes = name_bytes + value_offset_bytes;
    return *ret_visible_bytes + measure_value(text + *ret_visible_bytes);
}

void redact_write(const char *text, FILE *out)
{
    while (*text != '\0') {
        size_t visible_bytes;
        const size_t token_bytes = scan_token(text, &visible_bytes);

        fwrite(text, 1, visible_bytes, out);
        if (token_bytes > visible_bytes)
            fputs(REDACT_REPLACEMENT_TEXT, out);
        text += token_bytes;
    }
}

char *redact_copy(const char *text)
{
    char *copy = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&copy, &bytes);

    if (!out)
        return NULL;
    redact_write(text, out);
    if (fclose(out) == 0)
        return copy;
    free(copy);
    return NULL;
}
