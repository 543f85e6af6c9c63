/* SPDX-License-Identifier: GPL-2.0-or-later */
/* text/ascii - classes of characters. Unlike <ctype.h> they ignore the locale, so pure modules can use them. */
#ifndef SUPERVISORD_BASE_TEXT_ASCII_H
#define SUPERVISORD_BASE_TEXT_ASCII_H

#include <string.h>

static inline bool ascii_is_digit(char byte)
{
    return byte >= '0' && byte <= '9';
}

static inline bool ascii_is_letter(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}

/* Returns true for a letter, a digit or one of the characters of `others`. */
static inline bool ascii_is_alnum_or(char byte, const char *others)
{
    return ascii_is_letter(byte) || ascii_is_digit(byte) || (byte != '\0' && strchr(others, byte));
}

/* Returns the value of a digit in a base up to 36, or 36 for any other character. */
static inline unsigned ascii_get_digit_value(char byte)
{
    if (ascii_is_digit(byte))
        return (unsigned)(byte - '0');
    return ascii_is_letter(byte) ? (unsigned)((byte | ('a' - 'A')) - 'a') + 10 : 36;
}

static inline bool ascii_is_control(char byte)
{
    return (unsigned char)byte < ' ' || byte == '\x7f';
}

static inline bool ascii_has_control(const char *text)
{
    while (*text != '\0' && !ascii_is_control(*text))
        text++;
    return *text != '\0';
}

/* Returns the length of `text` without its last line break and the blank lines after it. */
static inline size_t ascii_trim_blank_lines(const char *text, size_t length)
{
    for (size_t i = length; i > 0 && text[i - 1] != '\0' && strchr(" \t\r\n", text[i - 1]); i--)
        if (text[i - 1] == '\r' || text[i - 1] == '\n')
            length = i - 1;
    return length;
}

#endif
