/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/scan.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"

__attribute__((format(printf, 3, 4))) static enum settings_scan_result
set_syntax_error(struct settings_scanner *scanner, struct source_location location,
                 const char *format, ...)
{
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(scanner->error, sizeof(scanner->error), format, args);
    va_end(args);
    scanner->error_location = location;
    return SETTINGS_SCAN_ERROR;
}

static char innermost_bracket(const struct settings_scanner *scanner)
{
    return scanner->depth > 0 ? scanner->open_brackets[scanner->depth - 1] : '{';
}

/* Checks that a value, quoted or not, or an opening bracket is allowed here. */
static enum settings_scan_result check_value_allowed(struct settings_scanner *scanner,
                                                     struct source_location location)
{
    if (scanner->last_token == SETTINGS_TOKEN_NAME)
        return set_syntax_error(scanner, location, "syntax error: \"=\" is missing after %s",
                                scanner->name);
    if (innermost_bracket(scanner) == '{' && scanner->last_token != SETTINGS_TOKEN_EQUALS)
        return set_syntax_error(scanner, location,
                                "syntax error: a name and \"=\" are missing before this value");
    if (innermost_bracket(scanner) != '{' && (scanner->last_token == SETTINGS_TOKEN_VALUE ||
                                              scanner->last_token == SETTINGS_TOKEN_STRING))
        return set_syntax_error(scanner, location,
                                "syntax error: a comma is missing before this value");
    return SETTINGS_SCAN_CONTINUE;
}

/* Returns true for an integer of any size, such as "51", "-1", "0x33" or "51L". */
static bool is_integer(const char *word)
{
    const bool is_hex = word[0] == '0' && (word[1] == 'x' || word[1] == 'X');
    const char *digits = word + (*word == '-' || *word == '+');

    digits += is_hex ? 2 : 0;
    const size_t count = strspn(digits, is_hex ? "0123456789abcdefABCDEF" : "0123456789");
    return count > 0 && digits[count + strspn(digits + count, "L")] == '\0';
}

/* Detects an integer that libconfig would silently wrap to 32 bits. */
static bool overflows_int32(const char *word)
{
    const char *digits = word + (*word == '-' || *word == '+');
    const int base = strpbrk(word, "xX") ? 16 : 10;

    errno = 0;
    return strtoull(digits, NULL, base) > INT32_MAX || errno == ERANGE;
}

/* Omits leading zeros, because libconfig 1.7.3 and 1.8 would read such a number as octal. */
static void write_integer(const char *word, FILE *out)
{
    if (*word == '-' || *word == '+')
        fputc(*word++, out);
    while (word[0] == '0' && isdigit((unsigned char)word[1]))
        word++;
    fputs(word, out);
}

static bool is_bool_or_float(const char *word)
{
    char *end;

    if (strcasecmp(word, "true") == 0 || strcasecmp(word, "false") == 0)
        return true;
    if (word[strspn(word, "0123456789+-.eE")] != '\0' || !strpbrk(word, "0123456789"))
        return false;
    (void)strtod(word, &end);
    return *end == '\0';
}

static enum settings_scan_result finish_value_token(struct settings_scanner *scanner, FILE *out)
{
    const bool may_be_next_name = scanner->last_token == SETTINGS_TOKEN_EQUALS &&
                                  scanner->token_location.line != scanner->equals_line;

    if (check_value_allowed(scanner, scanner->token_location) == SETTINGS_SCAN_ERROR)
        return SETTINGS_SCAN_ERROR;
    scanner->last_token = SETTINGS_TOKEN_VALUE;
    if (is_integer(scanner->word) && overflows_int32(scanner->word))
        fprintf(out, "\"%c%s\"", SETTINGS_SCAN_BIG_INTEGER_PREFIX, scanner->word);
    else if (is_integer(scanner->word))
        write_integer(scanner->word, out);
    else if (is_bool_or_float(scanner->word))
        fputs(scanner->word, out);
    else if (may_be_next_name)
        return set_syntax_error(scanner, scanner->token_location,
                                "syntax error: a value is missing after %s =, or %s needs quotes",
                                scanner->name, scanner->word);
    else
        return set_syntax_error(scanner, scanner->token_location,
                                "syntax error: %s needs quotes: \"%s\"", scanner->word,
                                scanner->word);
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result finish_name_token(struct settings_scanner *scanner, FILE *out)
{
    static const char allowed_chars[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_*";

    if (scanner->last_token == SETTINGS_TOKEN_NAME)
        return set_syntax_error(scanner, scanner->token_location,
                                "syntax error: \"=\" is missing after %s", scanner->name);
    if (!isalpha((unsigned char)scanner->word[0]) ||
        scanner->word[strspn(scanner->word, allowed_chars)] != '\0')
        return set_syntax_error(scanner, scanner->token_location,
                                "syntax error: unexpected %s, expected a key name", scanner->word);
    if (++scanner->key_counts_by_depth[scanner->depth] > SETTINGS_SCAN_KEYS_PER_GROUP_MAX)
        return set_syntax_error(scanner, scanner->token_location,
                                "too many settings in one group; the limit is %d",
                                SETTINGS_SCAN_KEYS_PER_GROUP_MAX);
    scanner->last_token = SETTINGS_TOKEN_NAME;
    memcpy(scanner->name, scanner->word, sizeof(scanner->name));
    fputs(scanner->word, out);
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result finish_word_token(struct settings_scanner *scanner, FILE *out)
{
    scanner->word[scanner->word_bytes] = '\0';
    scanner->state = SETTINGS_SCAN_BETWEEN_TOKENS;
    if (scanner->word[0] != '@') {
        const bool is_value =
            scanner->last_token == SETTINGS_TOKEN_EQUALS || innermost_bracket(scanner) != '{';
        return is_value ? finish_value_token(scanner, out) : finish_name_token(scanner, out);
    }
    if (strcmp(scanner->word, "@include") != 0)
        return set_syntax_error(scanner, scanner->token_location,
                                "syntax error: unknown directive %s; only @include is supported",
                                scanner->word);
    scanner->state = SETTINGS_SCAN_BEFORE_INCLUDE_PATH;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_open_bracket(struct settings_scanner *scanner, char byte,
                                                   struct source_location location)
{
    if (check_value_allowed(scanner, location) == SETTINGS_SCAN_ERROR)
        return SETTINGS_SCAN_ERROR;
    if (innermost_bracket(scanner) == '[')
        return set_syntax_error(scanner, location,
                                "syntax error: a list of lists or groups needs ( ), not [ ]");
    if (scanner->depth >= SETTINGS_SCAN_NESTING_MAX)
        return set_syntax_error(scanner, location,
                                "syntax error: groups and lists are nested too deeply");
    scanner->open_brackets[scanner->depth] = byte;
    scanner->bracket_locations[scanner->depth++] = location;
    scanner->key_counts_by_depth[scanner->depth] = 0;
    scanner->last_token = SETTINGS_TOKEN_OPEN_BRACKET;
    return SETTINGS_SCAN_CONTINUE;
}

/* Before a separator or closing bracket, checks that no setting is still waiting for its value. */
static enum settings_scan_result check_no_value_pending(struct settings_scanner *scanner,
                                                        struct source_location location)
{
    if (scanner->last_token == SETTINGS_TOKEN_EQUALS)
        return set_syntax_error(scanner, location,
                                "syntax error: a value is missing after %s =", scanner->name);
    if (scanner->last_token == SETTINGS_TOKEN_NAME)
        return set_syntax_error(scanner, location, "syntax error: \"=\" is missing after %s",
                                scanner->name);
    return SETTINGS_SCAN_CONTINUE;
}

static char matching_open_bracket(char close_char)
{
    return close_char == ')' ? '(' : close_char == ']' ? '[' : '{';
}

static enum settings_scan_result scan_close_bracket(struct settings_scanner *scanner, char byte,
                                                    struct source_location location)
{
    if (check_no_value_pending(scanner, location) == SETTINGS_SCAN_ERROR)
        return SETTINGS_SCAN_ERROR;
    if (scanner->depth == 0)
        return set_syntax_error(scanner, location,
                                "syntax error: %c has no matching opening bracket", byte);
    if (innermost_bracket(scanner) != matching_open_bracket(byte))
        return set_syntax_error(
            scanner, location,
            "syntax error: unexpected %c, because the %c on line %u is not closed", byte,
            innermost_bracket(scanner), scanner->bracket_locations[scanner->depth - 1].line);
    if (byte != '}' && scanner->last_token == SETTINGS_TOKEN_COMMA)
        return set_syntax_error(scanner, location,
                                "syntax error: remove the trailing comma before %c", byte);
    scanner->depth--;
    scanner->last_token = SETTINGS_TOKEN_VALUE;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_equals(struct settings_scanner *scanner, char byte,
                                             struct source_location location)
{
    if (scanner->last_token != SETTINGS_TOKEN_NAME)
        return set_syntax_error(scanner, location, "syntax error: unexpected \"%c\"", byte);
    scanner->last_token = SETTINGS_TOKEN_EQUALS;
    scanner->equals_line = location.line;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_separator(struct settings_scanner *scanner, char byte,
                                                struct source_location location)
{
    const bool in_list = innermost_bracket(scanner) != '{';

    if (check_no_value_pending(scanner, location) == SETTINGS_SCAN_ERROR)
        return SETTINGS_SCAN_ERROR;
    if (byte == ';' && in_list)
        return set_syntax_error(
            scanner, location,
            "syntax error: unexpected %c, because the %c on line %u is not closed", byte,
            innermost_bracket(scanner), scanner->bracket_locations[scanner->depth - 1].line);
    if (scanner->last_token != SETTINGS_TOKEN_VALUE && scanner->last_token != SETTINGS_TOKEN_STRING)
        return set_syntax_error(scanner, location, "syntax error: remove the extra \"%c\"", byte);
    scanner->last_token = in_list ? SETTINGS_TOKEN_COMMA : SETTINGS_TOKEN_NONE;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result begin_string(struct settings_scanner *scanner,
                                              struct source_location location)
{
    if (scanner->last_token == SETTINGS_TOKEN_STRING)
        return set_syntax_error(scanner, location,
                                "syntax error: a comma is missing between two strings");
    if (check_value_allowed(scanner, location) == SETTINGS_SCAN_ERROR)
        return SETTINGS_SCAN_ERROR;
    scanner->token_location = location;
    scanner->state = SETTINGS_SCAN_IN_STRING;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result begin_word(struct settings_scanner *scanner, char byte,
                                            struct source_location location)
{
    if (byte == '@' && scanner->line_has_content)
        return set_syntax_error(scanner, location,
                                "syntax error: @include must be at the start of a line");
    scanner->token_location = location;
    scanner->word[0] = byte;
    scanner->word_bytes = 1;
    scanner->state = SETTINGS_SCAN_IN_WORD;
    return SETTINGS_SCAN_CONTINUE;
}

static bool is_word_char(char byte)
{
    return isalnum((unsigned char)byte) || (byte != '\0' && strchr("_*+-.@%", byte));
}

/*
 * Handles whitespace and punctuation: everything but words, strings and comments. The caller copies
 * the byte to the output.
 */
static enum settings_scan_result scan_punctuation(struct settings_scanner *scanner, char byte,
                                                  struct source_location location)
{
    switch (byte) {
    case '(':
    case '[':
    case '{':
        return scan_open_bracket(scanner, byte, location);
    case ')':
    case ']':
    case '}':
        return scan_close_bracket(scanner, byte, location);
    case '=':
    case ':':
        return scan_equals(scanner, byte, location);
    case ',':
    case ';':
        return scan_separator(scanner, byte, location);
    case ' ':
    case '\t':
    case '\n':
    case '\f':
        return SETTINGS_SCAN_CONTINUE;
    case '\xc2': /* The first byte of a no-break space in UTF-8, which an editor does not show. */
        return set_syntax_error(
            scanner, location,
            "syntax error: a no-break space or another non-ASCII character outside of quotes");
    default:
        return set_syntax_error(
            scanner, location,
            isprint((unsigned char)byte)
                ? "syntax error: unexpected \"%c\""
                : "syntax error: invalid character (byte %#04x) outside of quotes",
            (unsigned char)byte);
    }
}

static enum settings_scan_result scan_between_tokens(struct settings_scanner *scanner, char byte,
                                                     struct source_location location, FILE *out)
{
    enum settings_scan_result result = SETTINGS_SCAN_CONTINUE;

    if (byte == '#')
        scanner->state = SETTINGS_SCAN_IN_LINE_COMMENT;
    else if (byte == '/')
        scanner->state = SETTINGS_SCAN_AFTER_SLASH;
    else if (is_word_char(byte))
        result = begin_word(scanner, byte, location);
    else {
        result = byte == '"' ? begin_string(scanner, location)
                             : scan_punctuation(scanner, byte, location);
        fputc(byte, out);
    }
    scanner->line_has_content =
        byte != '\n' && (scanner->line_has_content || !isblank((unsigned char)byte));
    return result;
}

static enum settings_scan_result fail_unterminated_string(struct settings_scanner *scanner)
{
    return set_syntax_error(scanner, scanner->token_location,
                            "syntax error: the string that begins here has no closing quote");
}

static enum settings_scan_result scan_escape(struct settings_scanner *scanner, char byte, FILE *out)
{
    if (byte == '\n')
        return fail_unterminated_string(scanner);
    /*
     * Any other backslash stands for itself, as patterns need. Unless it is doubled, libconfig 1.8
     * takes \a, \b and \v for control characters.
     */
    if (!strchr("nrtfxX\"\\", byte))
        fputc('\\', out);
    fputc(byte, out);
    scanner->state = SETTINGS_SCAN_IN_STRING;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_string(struct settings_scanner *scanner, char byte, FILE *out)
{
    if (byte == '\n')
        return fail_unterminated_string(scanner);
    fputc(byte, out);
    if (byte == '\\')
        scanner->state = SETTINGS_SCAN_AFTER_BACKSLASH;
    if (byte == '"') {
        scanner->state = SETTINGS_SCAN_BETWEEN_TOKENS;
        scanner->last_token = SETTINGS_TOKEN_STRING;
    }
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_word(struct settings_scanner *scanner, char byte,
                                           struct source_location location, FILE *out)
{
    if (is_word_char(byte)) {
        if (scanner->word_bytes >= sizeof(scanner->word) - 1)
            return set_syntax_error(scanner, scanner->token_location,
                                    "syntax error: a name or unquoted value is too long");
        scanner->word[scanner->word_bytes++] = byte;
        return SETTINGS_SCAN_CONTINUE;
    }
    const enum settings_scan_result result = finish_word_token(scanner, out);
    if (result != SETTINGS_SCAN_CONTINUE)
        return result;
    return settings_scan_feed(scanner, byte, location, out);
}

static enum settings_scan_result scan_after_slash(struct settings_scanner *scanner, char byte,
                                                  struct source_location location)
{
    scanner->token_location = location;
    if (byte == '/')
        scanner->state = SETTINGS_SCAN_IN_LINE_COMMENT;
    else if (byte == '*')
        scanner->state = SETTINGS_SCAN_IN_BLOCK_COMMENT;
    else
        return set_syntax_error(scanner, location,
                                "syntax error: unexpected \"/\"; a path needs quotes");
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_comment(struct settings_scanner *scanner, char byte,
                                              FILE *out)
{
    if (byte == '\n' || (byte == '/' && scanner->state == SETTINGS_SCAN_AFTER_COMMENT_STAR))
        fputc(byte == '\n' ? '\n' : ' ', out);
    if (scanner->state == SETTINGS_SCAN_IN_LINE_COMMENT)
        scanner->state =
            byte == '\n' ? SETTINGS_SCAN_BETWEEN_TOKENS : SETTINGS_SCAN_IN_LINE_COMMENT;
    else if (scanner->state == SETTINGS_SCAN_AFTER_COMMENT_STAR && byte == '/')
        scanner->state = SETTINGS_SCAN_BETWEEN_TOKENS;
    else
        scanner->state =
            byte == '*' ? SETTINGS_SCAN_AFTER_COMMENT_STAR : SETTINGS_SCAN_IN_BLOCK_COMMENT;
    if (byte == '\n')
        scanner->line_has_content = false;
    return SETTINGS_SCAN_CONTINUE;
}

static enum settings_scan_result scan_include(struct settings_scanner *scanner, char byte,
                                              struct source_location location)
{
    if (scanner->state == SETTINGS_SCAN_BEFORE_INCLUDE_PATH && isblank((unsigned char)byte))
        return SETTINGS_SCAN_CONTINUE;
    if (scanner->state == SETTINGS_SCAN_BEFORE_INCLUDE_PATH && byte == '"') {
        scanner->state = SETTINGS_SCAN_IN_INCLUDE_PATH;
        scanner->word_bytes = 0;
        return SETTINGS_SCAN_CONTINUE;
    }
    if (iscntrl((unsigned char)byte) || scanner->state == SETTINGS_SCAN_BEFORE_INCLUDE_PATH ||
        scanner->word_bytes >= sizeof(scanner->include_path) - 1)
        return set_syntax_error(scanner, location,
                                "syntax error: @include takes one file name in quotes");
    if (byte != '"') {
        scanner->include_path[scanner->word_bytes++] = byte;
        return SETTINGS_SCAN_CONTINUE;
    }
    scanner->include_path[scanner->word_bytes] = '\0';
    scanner->state = SETTINGS_SCAN_BETWEEN_TOKENS;
    scanner->line_has_content = true;
    return SETTINGS_SCAN_FOUND_INCLUDE;
}

enum settings_scan_result settings_scan_feed(struct settings_scanner *scanner, char byte,
                                             struct source_location location, FILE *out)
{
    const bool follows_carriage_return = scanner->follows_carriage_return;

    scanner->follows_carriage_return = byte == '\r';
    if (byte == '\r')
        return SETTINGS_SCAN_CONTINUE;
    /* An editor shows a new line here, but the comment would silently hide its settings. */
    if (follows_carriage_return && byte != '\n' && scanner->state == SETTINGS_SCAN_IN_LINE_COMMENT)
        return set_syntax_error(
            scanner, location,
            "syntax error: a comment ends with CR alone; save the file with LF or CRLF line ends");
    switch (scanner->state) {
    case SETTINGS_SCAN_BETWEEN_TOKENS:
        return scan_between_tokens(scanner, byte, location, out);
    case SETTINGS_SCAN_IN_WORD:
        return scan_word(scanner, byte, location, out);
    case SETTINGS_SCAN_IN_STRING:
        return scan_string(scanner, byte, out);
    case SETTINGS_SCAN_AFTER_BACKSLASH:
        return scan_escape(scanner, byte, out);
    case SETTINGS_SCAN_AFTER_SLASH:
        return scan_after_slash(scanner, byte, location);
    case SETTINGS_SCAN_IN_LINE_COMMENT:
    case SETTINGS_SCAN_IN_BLOCK_COMMENT:
    case SETTINGS_SCAN_AFTER_COMMENT_STAR:
        return scan_comment(scanner, byte, out);
    case SETTINGS_SCAN_BEFORE_INCLUDE_PATH:
    case SETTINGS_SCAN_IN_INCLUDE_PATH:
        return scan_include(scanner, byte, location);
    }
    return SETTINGS_SCAN_CONTINUE;
}

enum settings_scan_result settings_scan_end(struct settings_scanner *scanner)
{
    if (scanner->state == SETTINGS_SCAN_IN_BLOCK_COMMENT ||
        scanner->state == SETTINGS_SCAN_AFTER_COMMENT_STAR)
        return set_syntax_error(scanner, scanner->token_location,
                                "syntax error: this comment is never closed");
    if (scanner->depth > 0)
        return set_syntax_error(scanner, scanner->bracket_locations[scanner->depth - 1],
                                "syntax error: this %c is never closed",
                                innermost_bracket(scanner));
    if (scanner->last_token == SETTINGS_TOKEN_EQUALS || scanner->last_token == SETTINGS_TOKEN_NAME)
        return set_syntax_error(scanner, scanner->token_location, "syntax error: %s has no value",
                                scanner->name);
    return SETTINGS_SCAN_CONTINUE;
}
