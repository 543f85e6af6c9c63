/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_word.h"

#include <string.h>

#define US_PER_S     1000000
#define SECONDS_MAX  1000000000 /* thirty years */
#define OCTAL_DIGITS 3

static bool is_blank(char byte)
{
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

static bool is_digit(char byte)
{
    return byte >= '0' && byte <= '9';
}

const char *import_word_skip_blanks(const char *text)
{
    while (is_blank(*text))
        text++;
    return text;
}

/* keepalived takes a backslash before the sign away, and then reads the line once more. */
static bool begins_comment(const char *text)
{
    text += *text == '\\';
    return *text == '#' || *text == '!';
}

/* Blanks may follow it, but not in a comment. */
static bool is_last_backslash(const char *text, bool is_comment)
{
    return *text == '\\' && text[1 + strspn(text + 1, is_comment ? "\r" : " \t\r")] == '\0';
}

void import_word_cut_comment(char *line)
{
    bool is_quoted = false, is_comment = false;
    char *end = line;

    for (char *at = line; *at != '\0'; at++) {
        if (is_last_backslash(at, is_comment)) {
            if (end > line)
                *end++ = '\\';
            break;
        }
        is_comment |= !is_quoted && begins_comment(at);
        if (*at == '\\')
            at++;
        else if (*at == '"')
            is_quoted = !is_quoted;
        if (!is_comment && !is_blank(*at))
            end = at + 1;
    }
    *end = '\0';
}

/* A parameter that nothing defines, as ${NAME}, stays one word: so its note can show it. */
const char *import_word_find_brace(const char *text)
{
    while ((text = strpbrk(text, "{}\"$")) != NULL && *text != '{' && *text != '}') {
        const char *const end = *text == '"'     ? strchr(text + 1, '"')
                                : text[1] == '{' ? strchr(text, '}')
                                                 : text;
        if (end == NULL)
            return *text == '"' ? NULL : text + 1;
        text = end + 1;
    }
    return text;
}

static unsigned digit_of(char byte)
{
    if (is_digit(byte))
        return (unsigned)(byte - '0');
    if (byte >= 'a' && byte <= 'f')
        return (unsigned)(byte - 'a') + 10;
    if (byte >= 'A' && byte <= 'F')
        return (unsigned)(byte - 'A') + 10;
    return 16;
}

/* The digits of an escape; `*rest` is at the first of them, and behind the last one afterwards. */
static char number_escape(const char **rest, unsigned base, size_t most)
{
    unsigned value = 0;

    for (size_t count = 0; count < most && digit_of(**rest) < base; count++, (*rest)++)
        value = (value * base + digit_of(**rest)) & 0xff;
    return (char)value;
}

/* The character for an escape; `*rest` is behind its backslash. */
static char escape(const char **rest)
{
    static const char names[] = "abEfnrtv";
    static const char meanings[] = "\a\b\x1b\f\n\r\t\v";
    const char byte = **rest;

    if (byte >= '0' && byte <= '7')
        return number_escape(rest, 8, OCTAL_DIGITS);
    (*rest)++;
    if (byte == 'x' && digit_of(**rest) < 16)
        return number_escape(rest, 16, SIZE_MAX);
    if (byte == 'c' && **rest != '\0')
        return (char)(*(*rest)++ & 0x1f);
    for (size_t at = 0; at < sizeof(names) - 1; at++)
        if (names[at] == byte)
            return meanings[at];
    return byte;
}

struct writer {
    char *word;
    size_t size_bytes;
    size_t length_bytes;
};

static void put(struct writer *writer, char byte)
{
    /* A NUL would end the text unseen. */
    if (writer->length_bytes + 1 < writer->size_bytes)
        writer->word[writer->length_bytes] = byte == '\0' ? '?' : byte;
    writer->length_bytes++;
}

enum import_word_kind import_word_next(const char **rest, char *word, size_t size_bytes)
{
    struct writer writer = {word, size_bytes, 0};
    enum import_word_kind kind = IMPORT_WORD_PLAIN;
    const char *at = import_word_skip_blanks(*rest);
    char quote = '\0';

    if (*at == '\0') {
        *rest = at;
        return IMPORT_WORD_END;
    }
    while (*at != '\0' && (quote != '\0' || !is_blank(*at))) {
        const char byte = *at++;
        if (byte == '\\' && *at != '\0') {
            put(&writer, escape(&at));
            kind = IMPORT_WORD_QUOTED;
        } else if (quote == '\0' && (byte == '"' || byte == '\'')) {
            quote = byte;
            kind = IMPORT_WORD_QUOTED;
        } else if (quote != '\0' && byte == quote) {
            quote = '\0';
        } else {
            put(&writer, byte);
        }
    }
    *rest = at;
    if (writer.length_bytes >= size_bytes) {
        word[size_bytes - 1] = '\0';
        return IMPORT_WORD_TOO_LONG;
    }
    word[writer.length_bytes] = '\0';
    return quote != '\0' ? IMPORT_WORD_UNCLOSED : kind;
}

enum import_word_kind import_word_plain(const char **rest, char *word, size_t size_bytes)
{
    struct writer writer = {word, size_bytes, 0};
    const char *at = import_word_skip_blanks(*rest);
    const bool is_quoted = *at == '"';

    if (*at == '\0') {
        *rest = at;
        return IMPORT_WORD_END;
    }
    for (at += is_quoted; *at != '\0' && *at != '"' && (is_quoted || !is_blank(*at)); at++)
        put(&writer, *at);
    const bool is_closed = *at == '"';
    *rest = at + (is_quoted && is_closed);
    word[writer.length_bytes < size_bytes ? writer.length_bytes : size_bytes - 1] = '\0';
    if (writer.length_bytes >= size_bytes)
        return IMPORT_WORD_TOO_LONG;
    if (!is_quoted)
        return IMPORT_WORD_PLAIN;
    return is_closed ? IMPORT_WORD_QUOTED : IMPORT_WORD_UNCLOSED;
}

/* Digits up to SECONDS_MAX; NULL if there are none or too many. */
static const char *read_digits(const char *text, int64_t *ret_number)
{
    int64_t number = 0;

    if (!is_digit(*text))
        return NULL;
    for (; is_digit(*text); text++) {
        number = number * 10 + (*text - '0');
        if (number > SECONDS_MAX)
            return NULL;
    }
    *ret_number = number;
    return text;
}

bool import_word_number(const char *text, int64_t *ret_number)
{
    const bool is_negative = *text == '-';
    int64_t number;
    const char *end = read_digits(text + (is_negative || *text == '+'), &number);

    if (end == NULL || *end != '\0')
        return false;
    *ret_number = is_negative ? -number : number;
    return true;
}

bool import_word_seconds(const char *text, int64_t *ret_us)
{
    int64_t whole = 0, fraction_us = 0, unit_us = US_PER_S / 10;
    const char *end = *text == '.' && is_digit(text[1]) ? text : read_digits(text, &whole);

    if (end == NULL)
        return false;
    if (*end == '.')
        for (end++; is_digit(*end); end++, unit_us /= 10)
            fraction_us += (*end - '0') * unit_us;
    if (*end != '\0')
        return false;
    *ret_us = whole * US_PER_S + fraction_us;
    return true;
}

bool import_word_is_on(const char *text)
{
    return text == NULL || strcmp(text, "on") == 0 || strcmp(text, "true") == 0 ||
           strcmp(text, "yes") == 0;
}

bool import_word_has_curly_quote(const char *text)
{
    static const char first[] = "\xe2\x80"; /* U+2018 to U+201F in UTF-8 */

    return strncmp(text, first, sizeof(first) - 1) == 0 && (unsigned char)text[2] >= 0x98 &&
           (unsigned char)text[2] <= 0x9f;
}
