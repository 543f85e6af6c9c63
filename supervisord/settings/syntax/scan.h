/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_scan - reads configuration text ahead of the parser, to name syntax errors precisely.
 *
 * Fed byte by byte; passes text on without comments. Says precisely what libconfig only calls a
 * syntax error: a missing quote, comma or bracket, a comma too many, a word that needs quotes.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_SCAN_H
#define SUPERVISORD_SETTINGS_SYNTAX_SCAN_H

#include <stdbool.h>

#include "supervisord/settings/syntax/diagnostic.h"

#define SETTINGS_SCAN_WORD_BYTES  128
#define SETTINGS_SCAN_NESTING_MAX 32
/* In one group: libconfig compares each name with all before it there. */
#define SETTINGS_SCAN_NAMES_MAX 10000

/*
 * In front of the digits of an integer that does not fit into 32 bits: such a number is passed on
 * as a text, so that the mistake can name it as it is written.
 */
#define SETTINGS_SCAN_NUMBER_MARK '\x01'

enum settings_scan_state {
    SETTINGS_SCAN_BETWEEN_TOKENS,
    SETTINGS_SCAN_WORD,
    SETTINGS_SCAN_STRING,
    SETTINGS_SCAN_ESCAPE, /* after a backslash in a text */
    SETTINGS_SCAN_SLASH,  /* a comment's first byte, or a mistake */
    SETTINGS_SCAN_LINE_COMMENT,
    SETTINGS_SCAN_COMMENT,
    SETTINGS_SCAN_COMMENT_STAR, /* its end's first byte, perhaps */
    SETTINGS_SCAN_INCLUDE_BLANK,
    SETTINGS_SCAN_INCLUDE_NAME,
};

/* The last token: it decides which ones may follow. */
enum settings_scan_token {
    SETTINGS_SCAN_NOTHING, /* or the end of a setting */
    SETTINGS_SCAN_NAME,
    SETTINGS_SCAN_EQUALS,
    SETTINGS_SCAN_VALUE, /* a word, or a closed list or group */
    SETTINGS_SCAN_QUOTED,
    SETTINGS_SCAN_COMMA,
    SETTINGS_SCAN_OPENED,
};

enum settings_scan_result {
    SETTINGS_SCAN_CONTINUE,
    SETTINGS_SCAN_INCLUDE, /* the file named by `include` belongs here */
    SETTINGS_SCAN_ERROR,   /* `wrong` at `wrong_place` */
};

struct settings_scan {
    enum settings_scan_state state;
    enum settings_scan_token last_token;
    bool line_has_content; /* something other than blanks was on this line */
    size_t
        name_counts[SETTINGS_SCAN_NESTING_MAX + 1]; /* in each bracket that is open, and outside */
    size_t word_bytes;
    char word[SETTINGS_SCAN_WORD_BYTES];
    char name[SETTINGS_SCAN_WORD_BYTES]; /* the last name before an equals sign */
    char include[SETTINGS_SCAN_WORD_BYTES];
    struct source_location token_location; /* where the word, text or comment at hand begins */
    size_t depth;
    char brackets[SETTINGS_SCAN_NESTING_MAX];
    struct source_location bracket_locations[SETTINGS_SCAN_NESTING_MAX];
    struct source_location error_location;
    char error[2 * SETTINGS_SCAN_WORD_BYTES];
};

/*
 * The next byte, which is at `place`; what is to be parsed goes to `out`. All zero to begin with.
 */
enum settings_scan_result settings_scan_feed(struct settings_scan *scan, char byte,
                                             struct source_location location, FILE *out);

/* After the last byte: is anything still open? */
enum settings_scan_result settings_scan_end(struct settings_scan *scan);

#endif
