/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/allowlist_parse.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

static const struct registry_allowlist_query registry_query = {"registry", NULL};

#define LONG_32 "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn"

struct row {
    const char *description;
    const char *text;
    enum registry_allowlist_result result;
    size_t line;
    const char *user;
    const char *binary;
};

static const struct row rows[] = {
    {"a line", "registry docker-registry /usr/bin/docker-registry\n", REGISTRY_ALLOWLIST_FOUND, 0,
     "docker-registry", "/usr/bin/docker-registry"},
    {"no newline at the end", "registry a /b", REGISTRY_ALLOWLIST_FOUND, 0, "a", "/b"},
    {"blanks, tabs, comments, empty lines", "# who\n\n \t registry \t a  /b # as\n",
     REGISTRY_ALLOWLIST_FOUND, 0, "a", "/b"},
    {"the line of this name", "one a /b\nregistry c /d\nregistry2 e /f\n", REGISTRY_ALLOWLIST_FOUND,
     0, "c", "/d"},
    {"an empty policy allows nobody", "", REGISTRY_ALLOWLIST_NO_SUCH_NAME, 0, NULL, NULL},
    {"another name is not this one", "registry2 a /b\nreg a /b\n", REGISTRY_ALLOWLIST_NO_SUCH_NAME,
     0, NULL, NULL},
    {"two words", "registry a\n", REGISTRY_ALLOWLIST_BAD_LINE, 1, NULL, NULL},
    {"four words", "x y /z\nregistry a /b c\n", REGISTRY_ALLOWLIST_BAD_LINE, 2, NULL, NULL},
    {"a comment in the place of a word", "registry a #/b\n", REGISTRY_ALLOWLIST_BAD_LINE, 1, NULL,
     NULL},
    {"a wrong line of somebody else refuses all", "registry a /b\nother\n",
     REGISTRY_ALLOWLIST_BAD_LINE, 2, NULL, NULL},
    {"a name that is too long", LONG_32 " a /b\n", REGISTRY_ALLOWLIST_BAD_LINE, 1, NULL, NULL},
    {"a user that is too long", "registry u" LONG_32 " /b\n", REGISTRY_ALLOWLIST_BAD_LINE, 1, NULL,
     NULL},
    {"a binary that is not absolute", "registry a b\n", REGISTRY_ALLOWLIST_PATH_NOT_ABSOLUTE, 1,
     NULL, NULL},
    {"twice", "registry a /b\nregistry root /bin/sh\n", REGISTRY_ALLOWLIST_DUPLICATE_ENTRY, 2, NULL,
     NULL},
    {"a carriage return", "registry a /b\r\n", REGISTRY_ALLOWLIST_BAD_LINE, 1, NULL, NULL},
    {"a byte outside of ASCII", "registry a /\xc3\xa4\n", REGISTRY_ALLOWLIST_BAD_LINE, 1, NULL,
     NULL},
};

static void finds_entry_or_reports_bad_line(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        struct registry_allowlist_entry policy = {"untouched", ""};
        size_t line = 99;
        const enum registry_allowlist_result result = registry_allowlist_parse_find_entry(
            row->text, strlen(row->text), &registry_query, &policy, &line);

        if (result != row->result || line != row->line)
            print_error("%s\n", row->description);
        assert_int_equal(result, row->result);
        assert_int_equal(line, row->line);
        assert_string_equal(policy.user, row->user != NULL ? row->user : "untouched");
        if (row->binary != NULL)
            assert_string_equal(policy.binary_path, row->binary);
    }
}

static void rejects_nul_byte(void **state)
{
    static const char text[] = "registry a /b\0c\n";
    struct registry_allowlist_entry policy;
    size_t line;

    (void)state;
    assert_int_equal(registry_allowlist_parse_find_entry(text, sizeof(text) - 1, &registry_query,
                                                         &policy, &line),
                     REGISTRY_ALLOWLIST_BAD_LINE);
}

static void limits_file_size(void **state)
{
    static char text[REGISTRY_ALLOWLIST_FILE_BYTES_MAX + 1];
    struct registry_allowlist_entry policy;
    size_t line;

    (void)state;
    memset(text, '\n', sizeof(text));
    memcpy(text, "registry a /b", 13);
    assert_int_equal(registry_allowlist_parse_find_entry(text, sizeof(text) - 1, &registry_query,
                                                         &policy, &line),
                     REGISTRY_ALLOWLIST_FOUND);
    assert_int_equal(
        registry_allowlist_parse_find_entry(text, sizeof(text), &registry_query, &policy, &line),
        REGISTRY_ALLOWLIST_FILE_TOO_LARGE);
}

static const struct {
    const char *description;
    const char *kind, *program;
    enum registry_allowlist_result result;
    const char *user;
} program_cases[] = {
    {"a hook", "@hook", "/bin/one", REGISTRY_ALLOWLIST_FOUND, "a"},
    {"another one, and its user", "@hook", "/bin/two", REGISTRY_ALLOWLIST_FOUND, "b"},
    {"a command is no hook", "@hook", "/bin/three", REGISTRY_ALLOWLIST_NO_SUCH_NAME, NULL},
    {"a command", "@exec", "/bin/three", REGISTRY_ALLOWLIST_FOUND, "c"},
    {"the beginning of a path", "@hook", "/bin/on", REGISTRY_ALLOWLIST_NO_SUCH_NAME, NULL},
    {"a registry's program is no hook", "@hook", "/bin/registry", REGISTRY_ALLOWLIST_NO_SUCH_NAME,
     NULL},
    {"twice, by two users", "@exec", "/bin/twice", REGISTRY_ALLOWLIST_DUPLICATE_ENTRY, NULL},
};

static void matches_hook_and_exec_entries(void **state)
{
    static const char text[] = "registry r /bin/registry\n@hook a /bin/one\n@hook b /bin/two\n"
                               "@exec c /bin/three\n@exec d /bin/twice\n@exec e /bin/twice\n";

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(program_cases); i++) {
        const struct registry_allowlist_query query = {program_cases[i].kind,
                                                       program_cases[i].program};
        struct registry_allowlist_entry policy;
        size_t line;

        print_message("%s\n", program_cases[i].description);
        assert_int_equal(
            registry_allowlist_parse_find_entry(text, sizeof(text) - 1, &query, &policy, &line),
            program_cases[i].result);
        if (program_cases[i].user)
            assert_string_equal(policy.user, program_cases[i].user);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_entry_or_reports_bad_line),
        cmocka_unit_test(rejects_nul_byte),
        cmocka_unit_test(limits_file_size),
        cmocka_unit_test(matches_hook_and_exec_entries),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
