/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/token.h"

#include <string.h>

#include "base/strbuf.h"
#include "base/text/ascii.h"

#define US_PER_S                1000000
#define PARSED_NUMBER_MAX       1000000000 /* Largest accepted number; as seconds, about thirty years. */
#define OCTAL_ESCAPE_DIGITS_MAX 3

static bool is_blank(char byte)
{
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

const char *keepalived_token_skip_whitespace(const char *text)
{
    while (is_blank(*text))
        text++;
    return text;
}

/*
 * Returns true if a comment starts at `text`. A backslash does not escape '#' or '!', because
 * keepalived removes the backslash and rescans the line.
 */
static bool begins_comment(const char *text)
{
    text += *text == '\\';
    return *text == '#' || *text == '!';
}

/*
 * Returns true if `text` is a backslash at the end of the line. Outside a comment, spaces and tabs
 * may follow the backslash.
 */
static bool is_trailing_backslash(const char *text, bool is_comment)
{
    return *text == '\\' && text[1 + strspn(text + 1, is_comment ? "\r" : " \t\r")] == '\0';
}

void keepalived_token_strip_comment(char *line)
{
    bool is_quoted = false, is_comment = false;
    char *end = line;

    for (char *cursor = line; *cursor != '\0'; cursor++) {
        if (is_trailing_backslash(cursor, is_comment)) {
            if (end > line)
                *end++ = '\\';
            break;
        }
        is_comment |= !is_quoted && begins_comment(cursor);
        if (*cursor == '\\')
            cursor++;
        else if (*cursor == '"')
            is_quoted = !is_quoted;
        if (!is_comment && !is_blank(*cursor))
            end = cursor + 1;
    }
    *end = '\0';
}

/*
 * The braces of an undefined ${NAME} are skipped, so that a diagnostic can show the whole
 * reference.
 */
const char *keepalived_token_find_brace(const char *text)
{
    while ((text = strpbrk(text, "{}\"$")) != NULL && *text != '{' && *text != '}') {
        const char *end = text;

        if (*text == '"')
            end = strchr(text + 1, '"');
        else if (text[1] == '{')
            end = strchr(text, '}');
        if (end == NULL)
            return *text == '"' ? NULL : text + 1;
        text = end + 1;
    }
    return text;
}

/* Parses the digits of a numeric escape and advances `*rest` past them. */
static char parse_numeric_escape(const char **rest, unsigned base, size_t max_digits)
{
    unsigned value = 0;

    for (size_t count = 0; count < max_digits && ascii_get_digit_value(**rest) < base;
         count++, (*rest)++)
        value = (value * base + ascii_get_digit_value(**rest)) & 0xff;
    return (char)value;
}

/* Decodes the escape at `*rest`, which points just after the backslash. */
static char parse_escape(const char **rest)
{
    static const char escape_letters[] = "abEfnrtv";
    static const char escaped_bytes[] = "\a\b\x1b\f\n\r\t\v";
    const char byte = **rest;

    if (byte >= '0' && byte <= '7')
        return parse_numeric_escape(rest, 8, OCTAL_ESCAPE_DIGITS_MAX);
    (*rest)++;
    if (byte == 'x' && ascii_get_digit_value(**rest) < 16)
        return parse_numeric_escape(rest, 16, SIZE_MAX);
    if (byte == 'c' && **rest != '\0')
        return (char)(*(*rest)++ & 0x1f);
    for (size_t i = 0; i < sizeof(escape_letters) - 1; i++)
        if (escape_letters[i] == byte)
            return escaped_bytes[i];
    return byte;
}

/* Replaces NUL, which would silently truncate the token. */
static void append_byte(struct strbuf *token, char byte)
{
    strbuf_add_bytes(token, byte == '\0' ? "?" : &byte, 1);
}

enum keepalived_token_kind keepalived_token_next_shell_style(const char **rest, char *token,
                                                             size_t size_bytes)
{
    enum keepalived_token_kind kind = KEEPALIVED_TOKEN_UNQUOTED;
    const char *cursor = keepalived_token_skip_whitespace(*rest);
    char quote = '\0';

    if (*cursor == '\0') {
        *rest = cursor;
        return KEEPALIVED_TOKEN_END_OF_LINE;
    }
    struct strbuf text = strbuf_from_buffer(token, size_bytes);
    while (*cursor != '\0' && (quote != '\0' || !is_blank(*cursor))) {
        const char byte = *cursor++;
        if (byte == '\\' && *cursor != '\0') {
            append_byte(&text, parse_escape(&cursor));
            kind = KEEPALIVED_TOKEN_QUOTED;
        } else if (quote == '\0' && (byte == '"' || byte == '\'')) {
            quote = byte;
            kind = KEEPALIVED_TOKEN_QUOTED;
        } else if (quote != '\0' && byte == quote) {
            quote = '\0';
        } else {
            append_byte(&text, byte);
        }
    }
    *rest = cursor;
    if (text.is_truncated)
        return KEEPALIVED_TOKEN_TOO_LONG;
    return quote != '\0' ? KEEPALIVED_TOKEN_UNCLOSED_QUOTE : kind;
}

enum keepalived_token_kind keepalived_token_next_keepalived_style(const char **rest, char *token,
                                                                  size_t size_bytes)
{
    const char *cursor = keepalived_token_skip_whitespace(*rest);
    const bool is_quoted = *cursor == '"';

    if (*cursor == '\0') {
        *rest = cursor;
        return KEEPALIVED_TOKEN_END_OF_LINE;
    }
    struct strbuf text = strbuf_from_buffer(token, size_bytes);
    for (cursor += is_quoted;
         *cursor != '\0' && *cursor != '"' && (is_quoted || !is_blank(*cursor)); cursor++)
        append_byte(&text, *cursor);
    const bool has_closing_quote = *cursor == '"';
    *rest = cursor + (is_quoted && has_closing_quote);
    if (text.is_truncated)
        return KEEPALIVED_TOKEN_TOO_LONG;
    if (!is_quoted)
        return KEEPALIVED_TOKEN_UNQUOTED;
    return has_closing_quote ? KEEPALIVED_TOKEN_QUOTED : KEEPALIVED_TOKEN_UNCLOSED_QUOTE;
}

/* Parses digits. Returns NULL if there are none or the value exceeds PARSED_NUMBER_MAX. */
static const char *read_digits(const char *text, int64_t *ret_number)
{
    int64_t number = 0;

    if (!ascii_is_digit(*text))
        return NULL;
    for (; ascii_is_digit(*text); text++) {
        number = number * 10 + (*text - '0');
        if (number > PARSED_NUMBER_MAX)
            return NULL;
    }
    *ret_number = number;
    return text;
}

bool keepalived_token_parse_number(const char *text, int64_t *ret_number)
{
    const bool is_negative = *text == '-';
    int64_t number;
    const char *end = read_digits(text + (is_negative || *text == '+'), &number);

    if (end == NULL || *end != '\0')
        return false;
    *ret_number = is_negative ? -number : number;
    return true;
}

bool keepalived_token_parse_seconds(const char *text, int64_t *ret_us)
{
    int64_t whole_seconds = 0, fraction_us = 0, unit_us = US_PER_S / 10;
    const char *end =
        *text == '.' && ascii_is_digit(text[1]) ? text : read_digits(text, &whole_seconds);

    if (end == NULL)
        return false;
    if (*end == '.')
        for (end++; ascii_is_digit(*end); end++, unit_us /= 10)
            fraction_us += (*end - '0') * unit_us;
    if (*end != '\0')
        return false;
    *ret_us = whole_seconds * US_PER_S + fraction_us;
    return true;
}

bool keepalived_token_is_true_value(const char *text)
{
    return text == NULL || strcmp(text, "on") == 0 || strcmp(text, "true") == 0 ||
           strcmp(text, "yes") == 0;
}

bool keepalived_token_has_curly_quote(const char *text)
{
    /* First two UTF-8 bytes of U+2018 to U+201F. */
    static const char curly_quote_utf8_prefix[] = "\xe2\x80";

    return strncmp(text, curly_quote_utf8_prefix, sizeof(curly_quote_utf8_prefix) - 1) == 0 &&
           (unsigned char)text[2] >= 0x98 && (unsigned char)text[2] <= 0x9f;
}
