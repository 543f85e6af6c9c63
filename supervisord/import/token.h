/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_word - how keepalived.conf writes comments, words, quotes, numbers and times.
 *
 * Pure. The bytes may be anything: nothing is read beyond their end. Source:
 * keepalived.conf(5) of 2.2.7, "Quoted strings" and "PARAMETER SYNTAX".
 */
#ifndef SUPERVISORD_IMPORT_TOKEN_H
#define SUPERVISORD_IMPORT_TOKEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum import_token_kind {
    IMPORT_TOKEN_END,
    IMPORT_TOKEN_PLAIN,
    IMPORT_TOKEN_QUOTED,   /* some of it was in quotes or escaped */
    IMPORT_TOKEN_UNCLOSED, /* the line ends within quotes */
    IMPORT_TOKEN_TOO_LONG,
};

/*
 * End `line` where a comment begins, even in single quotes, and before trailing white space. A
 * backslash that ends the line, even behind a comment, is put to its last word, as by keepalived.
 */
void import_token_strip_comment(char *line);

/* The first brace that is not within double quotes, even in the midst of a word; NULL: none. */
const char *import_token_find_brace(const char *text);

/* Take the next word off `*rest`, without its quotes, into `word` of `size_bytes`. */
enum import_token_kind import_token_next(const char **rest, char *token, size_t size_bytes);

/*
 * The same as keepalived 2.2.7 reads all but commands (seen on the wire, of passwords): only double
 * quotes count, a word ends where one begins, and a backslash is a character like others.
 */
enum import_token_kind import_token_next_plain(const char **rest, char *token, size_t size_bytes);

/* The text from its first character that is no white space on. */
const char *import_token_skip_blanks(const char *text);

/* A whole number, and nothing else. */
bool import_token_number(const char *text, int64_t *ret_number);

/* Seconds with an optional fraction, as in 2.71828; what is finer than 1 us does not count. */
bool import_token_seconds(const char *text, int64_t *ret_us);

/* on, true, yes or nothing at all: true. */
bool import_token_is_on(const char *text);

/*
 * Whether the word begins with a quote of a word processor, as in text that was copied from a page.
 * For keepalived that is a letter like others.
 */
bool import_token_has_curly_quote(const char *text);

#define IMPORT_TOKEN_CURLY_QUOTES                                                                  \
    "left out, as by keepalived: these curly quotes are part of the name, and there is no such "   \
    "program; write plain ones"

#endif
