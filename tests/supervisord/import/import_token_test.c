/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the tokenizer against keepalived.conf(5) of version 2.2.7: words, comments and numbers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/keepalived/token.h"

#define WORD_BYTES 32

static void test_strips_comments(void **state)
{
    static const struct {
        const char *rule, *line, *kept;
    } rows[] = {
        {"from # on", "state MASTER # why", "state MASTER"},
        {"from ! on", "state MASTER! why", "state MASTER"},
        {"within a word", "auth_pass a#b", "auth_pass a"},
        {"not within quotes", "script \"a # b ! c\" # d", "script \"a # b ! c\""},
        {"within single quotes, too", "auth_pass 'a!b'", "auth_pass 'a"},
        {"another quote ends nothing", "script \"it's # one\"", "script \"it's # one\""},
        {"after a backslash, too", "auth_pass a\\#b", "auth_pass a"},
        {"which may be escaped itself", "auth_pass a\\\\!b", "auth_pass a\\\\"},
        {"but not within quotes", "auth_pass \"a\\#b\"", "auth_pass \"a\\#b\""},
        {"a whole line", "  ! all of it", ""},
        {"white space at the end", "a b \t\r", "a b"},
        {"a backslash at the end stays", "$A= \\", "$A=\\"},
        {"nothing", "", ""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char line[64];
        snprintf(line, sizeof(line), "%s", rows[i].line);
        keepalived_token_strip_comment(line);
        if (strcmp(line, rows[i].kept) != 0)
            fail_msg("%s: \"%s\"", rows[i].rule, line);
    }
}

struct word_row {
    const char *rule, *text, *word;
    enum keepalived_token_kind kind;
    const char *rest;
};

static void check_word(const struct word_row *row,
                       enum keepalived_token_kind (*next)(const char **rest, char *word,
                                                          size_t size_bytes))
{
    char word[WORD_BYTES] = "";
    const char *rest = row->text;
    const enum keepalived_token_kind kind = next(&rest, word, sizeof(word));

    if (kind != row->kind || strcmp(word, row->word) != 0 || strcmp(rest, row->rest) != 0)
        fail_msg("%s: %d \"%s\" \"%s\"", row->rule, kind, word, rest);
}

static void test_splits_words_with_quotes_and_escapes(void **state)
{
    static const struct word_row rows[] = {
        {"plain", "  state MASTER", "state", KEEPALIVED_TOKEN_UNQUOTED, " MASTER"},
        {"nothing", " \t", "", KEEPALIVED_TOKEN_END_OF_LINE, ""},
        {"quotes join", "abcd\" efg h jkl \"mnop x", "abcd efg h jkl mnop", KEEPALIVED_TOKEN_QUOTED,
         " x"},
        {"quotes alone", "\"efg h\" m", "efg h", KEEPALIVED_TOKEN_QUOTED, " m"},
        {"empty", "\"\" m", "", KEEPALIVED_TOKEN_QUOTED, " m"},
        {"single within double", "\"a 'b c' d\"", "a 'b c' d", KEEPALIVED_TOKEN_QUOTED, ""},
        {"escaped quote", "a\\\"b c", "a\"b", KEEPALIVED_TOKEN_QUOTED, " c"},
        {"escaped blank", "a\\ b c", "a b", KEEPALIVED_TOKEN_QUOTED, " c"},
        {"octal, at most 3", "\\1012", "A2", KEEPALIVED_TOKEN_QUOTED, ""},
        {"hexadecimal", "\\x41 b", "A", KEEPALIVED_TOKEN_QUOTED, " b"},
        {"control", "\\cA", "\x01", KEEPALIVED_TOKEN_QUOTED, ""},
        {"a NUL is none", "\\0", "?", KEEPALIVED_TOKEN_QUOTED, ""},
        {"a letter", "\\n\\q", "\nq", KEEPALIVED_TOKEN_QUOTED, ""},
        {"a lone backslash", "\\", "\\", KEEPALIVED_TOKEN_UNQUOTED, ""},
        {"not closed", "\"abc", "abc", KEEPALIVED_TOKEN_UNCLOSED_QUOTE, ""},
        {"too long: cut", "1234567890123456789012345678901234567890 b",
         "1234567890123456789012345678901", KEEPALIVED_TOKEN_TOO_LONG, " b"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_word(&rows[i], keepalived_token_next_shell_style);
}

static void test_splits_words_without_escapes(void **state)
{
    static const struct word_row rows[] = {
        {"plain", "  state MASTER", "state", KEEPALIVED_TOKEN_UNQUOTED, " MASTER"},
        {"nothing", " \t", "", KEEPALIVED_TOKEN_END_OF_LINE, ""},
        {"a backslash is one", "a\\b12", "a\\b12", KEEPALIVED_TOKEN_UNQUOTED, ""},
        {"a quote ends a word", "x\"y\"z", "x", KEEPALIVED_TOKEN_UNQUOTED, "\"y\"z"},
        {"and begins one", "\"y z\"w", "y z", KEEPALIVED_TOKEN_QUOTED, "w"},
        {"a single quote is none", "'q q'", "'q", KEEPALIVED_TOKEN_UNQUOTED, " q'"},
        {"nor within a word", "it's1", "it's1", KEEPALIVED_TOKEN_UNQUOTED, ""},
        {"empty", "\"\" m", "", KEEPALIVED_TOKEN_QUOTED, " m"},
        {"not closed", "\"abc d", "abc d", KEEPALIVED_TOKEN_UNCLOSED_QUOTE, ""},
        {"too long: cut", "1234567890123456789012345678901234567890 b",
         "1234567890123456789012345678901", KEEPALIVED_TOKEN_TOO_LONG, " b"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_word(&rows[i], keepalived_token_next_keepalived_style);
}

static void test_parses_fractional_seconds(void **state)
{
    static const struct {
        const char *text;
        int64_t us; /* Microseconds; -1 if the text is invalid. */
    } rows[] = {
        {"1", 1000000},
        {"0.92", 920000},
        {"2.71828", 2718280},
        {".5", 500000},
        {"0.0000019", 1},
        {"3.", 3000000},
        {"0", 0},
        {"", -1},
        {".", -1},
        {"-1", -1},
        {"1s", -1},
        {"1.2.3", -1},
        {"99999999999999", -1},
        {"1e3", -1},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        int64_t us = -1;
        assert_int_equal(keepalived_token_parse_seconds(rows[i].text, &us), rows[i].us >= 0);
        if (us != rows[i].us)
            fail_msg("%s: %lld", rows[i].text, (long long)us);
    }
}

static void test_parses_signed_integers(void **state)
{
    int64_t number = 7;

    (void)state;
    assert_true(keepalived_token_parse_number("-30", &number) && number == -30);
    assert_true(keepalived_token_parse_number("+30", &number) && number == 30);
    assert_false(keepalived_token_parse_number("", &number));
    assert_false(keepalived_token_parse_number("-", &number));
    assert_false(keepalived_token_parse_number("30x", &number));
    assert_false(keepalived_token_parse_number("99999999999999999999", &number));
    assert_int_equal(number, 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_strips_comments),
        cmocka_unit_test(test_splits_words_with_quotes_and_escapes),
        cmocka_unit_test(test_splits_words_without_escapes),
        cmocka_unit_test(test_parses_fractional_seconds),
        cmocka_unit_test(test_parses_signed_integers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
