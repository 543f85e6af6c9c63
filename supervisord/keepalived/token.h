/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * token - tokenizer for keepalived.conf: comments, tokens, quotes, numbers and times.
 *
 * Pure: no I/O, clock or global state. The input may contain any bytes; nothing is read past its
 * terminating NUL. See "Quoted strings" and "PARAMETER SYNTAX" in keepalived.conf(5) of version
 * 2.2.7.
 */
#ifndef SUPERVISORD_KEEPALIVED_TOKEN_H
#define SUPERVISORD_KEEPALIVED_TOKEN_H

#include <stddef.h>
#include <stdint.h>

enum keepalived_token_kind {
    KEEPALIVED_TOKEN_END_OF_LINE,
    KEEPALIVED_TOKEN_UNQUOTED,
    KEEPALIVED_TOKEN_QUOTED,         /* Part of the token was quoted or escaped. */
    KEEPALIVED_TOKEN_UNCLOSED_QUOTE, /* The line ends inside quotes. */
    KEEPALIVED_TOKEN_TOO_LONG,
};

/*
 * Removes the comment and trailing whitespace from `line`. As in keepalived, single quotes do not
 * protect a comment character, and a backslash at the end of the line is kept even if it follows a
 * comment.
 */
void keepalived_token_strip_comment(char *line);

/* Returns the first brace outside double quotes, even within a token, or NULL. */
const char *keepalived_token_find_brace(const char *text);

/*
 * Copies the next token from `*rest` into `token`, resolving quotes and escapes, and advances
 * `*rest`.
 */
enum keepalived_token_kind keepalived_token_next_shell_style(const char **rest, char *token,
                                                             size_t size_bytes);

/*
 * Like keepalived_token_next_shell_style(), but for text other than script commands. In such text
 * keepalived 2.2.7 recognizes only double quotes, ends a token at a quote, and treats a backslash
 * as an ordinary character. This was verified by capturing the passwords that keepalived sends.
 */
enum keepalived_token_kind keepalived_token_next_keepalived_style(const char **rest, char *token,
                                                                  size_t size_bytes);

/* Returns `text` without its leading whitespace. */
const char *keepalived_token_skip_whitespace(const char *text);

/* Parses a string that consists only of an integer. */
bool keepalived_token_parse_number(const char *text, int64_t *ret_number);

/* Parses seconds with an optional fraction, such as 2.71828, truncated to microseconds. */
bool keepalived_token_parse_seconds(const char *text, int64_t *ret_us);

/* Returns true for "on", "true" and "yes", and for NULL (a keyword without an argument). */
bool keepalived_token_is_true_value(const char *text);

/*
 * Returns true if the token starts with a typographic quote, as pasted from a web page. keepalived
 * treats it as an ordinary character.
 */
bool keepalived_token_has_curly_quote(const char *text);

#define KEEPALIVED_TOKEN_CURLY_QUOTES_WARNING                                                      \
    "ignored, as in keepalived, because the curly quotes become part of the program's "            \
    "name; use straight quotes"

#endif
