/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/commands/line.h"

/* Splits a line and formats the commands as "word|word|;", and error N as "!N". */
static const char *split_and_format(const char *text, size_t length, char formatted[256])
{
    char line[128];
    size_t offset = 0, used = 0;

    memcpy(line, text, length);
    line[length] = 'X'; /* The spare byte after the line need not be NUL. */
    formatted[0] = '\0';
    do {
        struct parsed_command command;
        const enum line_parse_error error =
            line_parse_next_command(line, length, &offset, &command);

        if (error != LINE_PARSE_OK)
            used += (size_t)snprintf(formatted + used, 256 - used, "!%d", error);
        for (size_t i = 0; i < command.count; i++)
            used += (size_t)snprintf(formatted + used, 256 - used, "%s|", command.args[i]);
        used += (size_t)snprintf(formatted + used, 256 - used, ";");
        assert_true(offset <= length);
    } while (offset < length);
    return formatted;
}

static void test_splits_line_into_commands_and_words(void **state)
{
    static const struct {
        const char *rule, *line, *want;
    } rows[] = {
        {"nothing", "", ";"},
        {"only blanks", " \t ", ";"},
        {"words between blanks", "  show   info ", "show|info|;"},
        {"commands between semicolons", "show info; show probes a;help",
         "show|info|;show|probes|a|;help|;"},
        {"empty commands", ";;a;", ";;a|;"},
        {"quotes join", "\"show info\" \"a;b\"c", "show info|a;bc|;"},
        {"an empty word", "a \"\" b", "a||b|;"},
        {"a backslash takes the next one", "a\\ b\\;c \\\"d", "a b;c|\"d|;"},
        {"a backslash at the end is one", "a\\", "a\\|;"},
        {"a tab is a blank, escaped or not", "a\tb\\\tc", "a|b c|;"},
        {"an open quote", "help; a \"b", "help|;!2;"},
        {"no command before one with a control character", "help; a\001", "!1;"},
        {"sixteen words", "1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6", "1|2|3|4|5|6|7|8|9|0|1|2|3|4|5|6|;"},
        {"seventeen words", "1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7", "!3;"},
    };
    char formatted[256];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        print_message("%s\n", rows[i].rule);
        assert_string_equal(split_and_format(rows[i].line, strlen(rows[i].line), formatted),
                            rows[i].want);
    }
    assert_string_equal(split_and_format("he\0lp", 5, formatted), "!1;");
    for (int i = LINE_ERROR_CONTROL_CHARACTER; i <= LINE_ERROR_TOO_MANY_ARGS; i++)
        assert_true(strlen(line_error_text((enum line_parse_error)i)) > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_splits_line_into_commands_and_words)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
