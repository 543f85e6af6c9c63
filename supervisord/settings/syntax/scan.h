/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/scan - a lexer that runs before libconfig to report syntax errors precisely.
 *
 * It is fed byte by byte and passes the text on without comments. Where libconfig only reports
 * "syntax error", it names the cause: a missing quote, comma or bracket, an extra comma, or a word
 * that needs quotes. It also rewrites the forms that versions of libconfig read differently.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_SCAN_H
#define SUPERVISORD_SETTINGS_SYNTAX_SCAN_H

#include "supervisord/settings/syntax/diagnostic.h"

#define SETTINGS_SCAN_WORD_BYTES  128
#define SETTINGS_SCAN_NESTING_MAX 32
/*
 * Maximum number of settings in one group. libconfig's parsing time grows quadratically with this
 * number.
 */
#define SETTINGS_SCAN_KEYS_PER_GROUP_MAX 10000

/*
 * Prefix for an integer that does not fit into 32 bits. Such a number is passed on as a string, so
 * that the error message can quote it as written.
 */
#define SETTINGS_SCAN_BIG_INTEGER_PREFIX '\x01'

enum settings_scan_state {
    SETTINGS_SCAN_BETWEEN_TOKENS,
    SETTINGS_SCAN_IN_WORD,
    SETTINGS_SCAN_IN_STRING,
    SETTINGS_SCAN_AFTER_BACKSLASH, /* After a backslash in a string. */
    SETTINGS_SCAN_AFTER_SLASH,     /* After a slash, which must start a comment. */
    SETTINGS_SCAN_IN_LINE_COMMENT,
    SETTINGS_SCAN_IN_BLOCK_COMMENT,
    SETTINGS_SCAN_AFTER_COMMENT_STAR, /* After a star in a comment, which may end it. */
    SETTINGS_SCAN_BEFORE_INCLUDE_PATH,
    SETTINGS_SCAN_IN_INCLUDE_PATH,
};

/* Type of the last token, which determines what may follow. */
enum settings_scan_token {
    SETTINGS_TOKEN_NONE, /* Start of the input, or the end of a setting. */
    SETTINGS_TOKEN_NAME,
    SETTINGS_TOKEN_EQUALS,
    SETTINGS_TOKEN_VALUE, /* An unquoted value, or a closed list or group. */
    SETTINGS_TOKEN_STRING,
    SETTINGS_TOKEN_COMMA,
    SETTINGS_TOKEN_OPEN_BRACKET,
};

enum settings_scan_result {
    SETTINGS_SCAN_CONTINUE,
    SETTINGS_SCAN_FOUND_INCLUDE, /* The caller must now feed the file named in `include_path`. */
    SETTINGS_SCAN_ERROR,         /* A syntax error; see `error` and `error_location`. */
};

struct settings_scanner {
    enum settings_scan_state state;
    enum settings_scan_token last_token;
    bool line_has_content; /* The current line already has non-blank characters. */
    bool follows_carriage_return;
    /* Number of settings at the top level and in each open bracket. */
    size_t key_counts_by_depth[SETTINGS_SCAN_NESTING_MAX + 1];
    size_t word_bytes;
    char word[SETTINGS_SCAN_WORD_BYTES];
    char name[SETTINGS_SCAN_WORD_BYTES]; /* The most recent setting name. */
    char include_path[SETTINGS_SCAN_WORD_BYTES];
    struct source_location token_location; /* Start of the current word, string or comment. */
    unsigned equals_line;                  /* Line of the most recent "=". */
    size_t depth;
    char open_brackets[SETTINGS_SCAN_NESTING_MAX];
    struct source_location bracket_locations[SETTINGS_SCAN_NESTING_MAX];
    struct source_location error_location;
    char error[2 * SETTINGS_SCAN_WORD_BYTES];
};

/*
 * Feeds the next byte, found at `location`. The text for the parser is written to `out`. `scanner`
 * must start zeroed.
 */
enum settings_scan_result settings_scan_feed(struct settings_scanner *scanner, char byte,
                                             struct source_location location, FILE *out);

/* Call this after the last byte. Reports anything that is left unclosed. */
enum settings_scan_result settings_scan_end(struct settings_scanner *scanner);

#endif
