/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of commands and its parser. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/cli/line.h"
#include "base/cli/state.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define ALL_PROGRAMS (CLI_PROGRAMS_OF_REGHACTL | CLI_SERVICE)

static struct cli_line line;

__attribute__((format(printf, 1, 2))) static int parse(const char *format, ...)
{
    static char text[512];
    char *words[32];
    struct cli_line_input input = {words, .programs = ALL_PROGRAMS};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    for (char *rest = text; rest && *rest != '>';)
        words[input.count++] = strsep(&rest, " ");
    return cli_line_parse(&input, &line);
}

static size_t count_listed_options(const struct cli_table_options *accepted, const char *list)
{
    size_t count = 0;

    for (size_t i = 0; i < accepted->specific_count; i++)
        count += cli_line_is_listed(list, accepted->options[i]->name,
                                    strlen(accepted->options[i]->name));
    return count;
}

static void check_references(const struct cli_table_options *accepted, const char *list)
{
    size_t count = 1;

    if (!list || strcmp(list, "*") == 0)
        return;
    for (const char *c = list; *c != '\0'; c++)
        count += *c == '|';
    if (count_listed_options(accepted, list) != count)
        fail_msg("%s names an option that the command lacks", list);
}

static void test_each_option_has_help(void **unused)
{
    (void)unused;
    CLI_TABLE_FOR_EACH (command, ALL_PROGRAMS) {
        const struct cli_table_options accepted = cli_table_list_options(command);

        for (size_t i = 0; i < accepted.count; i++) {
            const struct cli_option *option = accepted.options[i];

            if (!option->help || !strchr(option->help, ' '))
                fail_msg("%s %s has no help", command->name, option->name);
            check_references(&accepted, option->needs);
            check_references(&accepted, option->excludes);
        }
    }
}

static void check_decisions(const char *name, const struct cli_state_rules *rules)
{
    for (enum cli_state state = 0; state < CLI_STATE_COUNT; state++) {
        const char *refusal = rules ? rules->refusals[state] : NULL;

        assert_non_null(cli_state_get_name(state));
        if (!refusal)
            fail_msg("%s has no decision for the state %s", name, cli_state_get_name(state));
        else if (refusal[0] != '\0' && !strstr(refusal, "reghactl "))
            fail_msg("the refusal of %s names no next command: %s", name, refusal);
    }
}

/* tests/kept/states_test.py checks that the programs enforce the refusals. */
static void test_each_command_has_a_decision_for_each_state(void **unused)
{
    (void)unused;
    CLI_TABLE_FOR_EACH (command, ALL_PROGRAMS)
        check_decisions(command->name, command->states);
    check_decisions("scheduled gc", &cli_state_for_scheduled_gc);
}

static void test_each_example_is_valid(void **unused)
{
    (void)unused;
    CLI_TABLE_FOR_EACH (command, ALL_PROGRAMS) {
        const char *example =
            command->example ? strstr(command->example, command->name) : command->name;

        if (parse("%s", example) < 0 || line.command != command)
            fail_msg("%s: %s", example, line.err.text);
        assert_int_equal(parse("%s --yes", example), 0);
        assert_false(cli_line_has(&line, "--confirm"));
        assert_int_equal(cli_line_has(&line, "--force"), strstr(example, "--force") != NULL);
        if (command->program != CLI_SYSTEMCTL)
            assert_int_equal(parse("%s --json", example), 0);
    }
}

static void test_each_value_has_both_forms(void **unused)
{
    (void)unused;
    CLI_TABLE_FOR_EACH (command, ALL_PROGRAMS) {
        const struct cli_table_options accepted = cli_table_list_options(command);

        for (size_t i = 0; i < accepted.count; i++) {
            const char *name = accepted.options[i]->name;

            if (!accepted.options[i]->placeholder || name[0] != '-')
                continue;
            const int r = parse("%s %s 1h", command->name, name);
            assert_string_equal(cli_line_get(&line, name), "1h");
            assert_int_equal(parse("%s %s=1h", command->name, name), r);
            assert_string_equal(cli_line_get(&line, name), "1h");
        }
    }
}

static void test_errors_name_the_wrong_word(void **unused)
{
    static const char *const cases[][2] = {
        {"user add ci --rol=pull", "unknown option \"--rol\"; the closest match is --role"},
        {"node remove n3 --dryrun", "unknown option \"--dryrun\"; the closest match is --dry-run"},
        {"node remove -- n3 --dry-run", "unknown option \"--\""},
        {"drain -force", "unknown option \"-force\"; the closest match is --force"},
        {"backup lst", "unexpected argument \"lst\"; the closest match is list"},
        {"registry restrat", "unexpected argument \"restrat\"; the closest match is restart"},
        {"gc --grace=1", "--grace is \"1\", must be a duration such as 720h, at least 1s"},
        {"restore --snapshot= --confirm", "the value of --snapshot is empty"},
        {"node restart  n2", "an argument is empty"},
        {"gc --dry-run=no", "--dry-run takes no value"},
        {"gc --delete-tag --dry-run", "--delete-tag needs a value before --dry-run"},
        {"gc --delete-tag a:1 --delete-tag b:1", "--delete-tag is given twice"},
        {"gc --stop --dry-run", "--stop cannot be combined with --dry-run"},
        {"restore --snapshot --dry-run", "--snapshot needs a value"},
        {"verify --remove-unreadable", "--remove-unreadable needs --repair"},
        {"failover to n2", "--force is missing"},
        {"failover --force wrong probe --dry-run", "unknown option \"--dry-run\""},
        {"node add n4", "ADDRESS is missing"},
        {"setup --cert x", "unknown option \"--cert\"; the closest match is --certificate"},
        {"setup -k key hunter2", "unexpected argument after --access-key"},
        {"join -khunter2", "unknown option \"-k\""},
        {"join --token=hunter2", "unknown option \"--token\""},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(parse("%s", cases[i][0]), -EINVAL);
        assert_string_equal(line.err.text, cases[i][1]);
    }
}

static void test_a_value_is_not_taken_for_a_name_or_an_option(void **unused)
{
    (void)unused;
    assert_int_equal(parse("backup --registry prune"), 0);
    assert_string_equal(line.command->name, "backup");
    assert_int_equal(parse("backup --registry prune list"), 0);
    assert_string_equal(line.command->name, "backup list");
    assert_int_equal(parse("failover --force no route to n2"), 0);
    assert_false(cli_line_has(&line, "to"));
    assert_int_equal(parse("failover --force=test to n2"), 0);
    assert_string_equal(cli_line_get(&line, "to"), "n2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_option_has_help),
        cmocka_unit_test(test_each_command_has_a_decision_for_each_state),
        cmocka_unit_test(test_each_example_is_valid),
        cmocka_unit_test(test_each_value_has_both_forms),
        cmocka_unit_test(test_errors_name_the_wrong_word),
        cmocka_unit_test(test_a_value_is_not_taken_for_a_name_or_an_option),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
