/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/registry_environment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

static const struct {
    const char *text;
    bool is_valid;
} assignments[] = {
    {"A=b", true},
    {"_=", true},
    {"AWS_REGION=a=b c", true},
    {"A1=x", true},
    {"=b", false},
    {"A", false},
    {"", false},
    {"1A=x", false},
    {"A-B=x", false},
    {" A=x", false},
    {"LD_PRELOAD=/x", false},
    {"LD_=", false},
    {"LDAP=fine", true},
    {"export A=b", false},
};

static void validates_assignments(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(assignments); i++) {
        print_message("%s\n", assignments[i].text);
        assert_int_equal(registry_environment_is_valid_variable(assignments[i].text),
                         assignments[i].is_valid);
    }
}

static const struct {
    const char *description;
    const char *file;
    size_t length_bytes; /* 0 means strlen(file). */
    enum registry_environment_result result;
    size_t line;
    const char *variables; /* The expected variables, joined by '|'. */
} rows[] = {
    {"two lines", "A=1\nB=2\n", 0, REGISTRY_ENVIRONMENT_OK, 0, "FIRST=here|A=1|B=2"},
    {"the last line needs no end", "A=1", 0, REGISTRY_ENVIRONMENT_OK, 0, "FIRST=here|A=1"},
    {"comments and empty lines", "#A=1\n\n\nB=#2\n", 0, REGISTRY_ENVIRONMENT_OK, 0,
     "FIRST=here|B=#2"},
    {"quotes are a part of the value", "A=\"x y\"\n", 0, REGISTRY_ENVIRONMENT_OK, 0,
     "FIRST=here|A=\"x y\""},
    {"nothing", "", 0, REGISTRY_ENVIRONMENT_OK, 0, "FIRST=here"},
    {"no name", "A=1\n=2\n", 0, REGISTRY_ENVIRONMENT_BAD_LINE, 2, NULL},
    {"no value", "A=1\n\nB\n", 0, REGISTRY_ENVIRONMENT_BAD_LINE, 3, NULL},
    {"the dynamic loader", "LD_PRELOAD=/x\n", 0, REGISTRY_ENVIRONMENT_BAD_LINE, 1, NULL},
    {"CRLF", "A=1\r\n\r\nB=2\r", 0, REGISTRY_ENVIRONMENT_OK, 0, "FIRST=here|A=1|B=2"},
    {"a byte order mark", "\xef\xbb\xbfX=1\n", 0, REGISTRY_ENVIRONMENT_OK, 0, "FIRST=here|X=1"},
    {"blank lines and indented comments", " \t\n  # A=1\n", 0, REGISTRY_ENVIRONMENT_OK, 0,
     "FIRST=here"},
    {"CR inside a line", "A=1\r\nB=2\rC=3\n", 0, REGISTRY_ENVIRONMENT_BAD_LINE, 2, NULL},
    {"a NUL byte", "A=1\0B=2\n", 8, REGISTRY_ENVIRONMENT_BAD_LINE, 1, NULL},
    {"twice", "A=1\nB=2\nA=3\n", 0, REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE, 3, NULL},
    {"what the goal says already is replaced", "FIRST=there\n", 0, REGISTRY_ENVIRONMENT_OK, 0,
     "FIRST=there"},
    {"replaced twice", "FIRST=there\nFIRST=again\n", 0, REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE, 2,
     NULL},
    {"what only a start says", "REGISTRY_STORAGE_MAINTENANCE_READONLY={}\n", 0,
     REGISTRY_ENVIRONMENT_RESERVED_NAME, 1, NULL},
    {"a longer name is another one", "FIRST1=x\n", 0, REGISTRY_ENVIRONMENT_OK, 0,
     "FIRST=here|FIRST1=x"},
};

static void assert_variables(const struct registry_environment *environment, const char *expected)
{
    char joined[256] = "";
    size_t used = 0;

    for (size_t i = 0; i < environment->count; i++)
        used += (size_t)snprintf(joined + used, sizeof(joined) - used, "%s%s", i > 0 ? "|" : "",
                                 environment->variables[i]);
    assert_string_equal(joined, expected);
    assert_null(environment->variables[environment->count]);
}

static void parses_environment_files(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct registry_environment environment = {.count = 0};
        const size_t length = rows[i].length_bytes ? rows[i].length_bytes : strlen(rows[i].file);
        char bytes[256];
        size_t line = 0;

        print_message("%s\n", rows[i].description);
        memset(bytes, 'x', sizeof(bytes));
        memcpy(bytes, rows[i].file, length);
        assert_int_equal(registry_environment_add(&environment, "FIRST=here"),
                         REGISTRY_ENVIRONMENT_OK);
        assert_int_equal(registry_environment_add_file(&environment, bytes, length, &line),
                         rows[i].result);
        assert_int_equal(line, rows[i].line);
        assert_int_equal(bytes[length + 1], 'x');
        if (rows[i].variables)
            assert_variables(&environment, rows[i].variables);
    }
}

static void limits_variable_count(void **state)
{
    struct registry_environment environment = {.count = 0};
    char bytes[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1];
    size_t used = 0, line = 0;

    (void)state;
    for (int i = 0; i <= REGISTRY_STRING_LIST_ITEMS_MAX; i++)
        used += (size_t)snprintf(bytes + used, sizeof(bytes) - used, "A%d=\n", i);
    assert_int_equal(registry_environment_add_file(&environment, bytes, used, &line),
                     REGISTRY_ENVIRONMENT_TOO_MANY_VARIABLES);
    assert_int_equal(line, REGISTRY_STRING_LIST_ITEMS_MAX + 1);
    assert_int_equal(environment.count, REGISTRY_STRING_LIST_ITEMS_MAX);
}

/* Any variable with the OTEL_ prefix counts as a tracing setting. */
static void finds_variable_by_prefix(void **state)
{
    struct registry_environment environment = {.count = 0};

    (void)state;
    assert_int_equal(registry_environment_add(&environment, "A_OTEL_=x"), 0);
    assert_false(
        registry_environment_has_name_with_prefix(&environment, REGISTRY_ENVIRONMENT_OTEL_PREFIX));
    assert_int_equal(registry_environment_add(&environment, "OTEL_SDK_DISABLED=true"), 0);
    assert_true(
        registry_environment_has_name_with_prefix(&environment, REGISTRY_ENVIRONMENT_OTEL_PREFIX));
}

static void disabling_the_cache_replaces_its_variables(void **state)
{
    struct registry_environment environment = {
        {"REGISTRY_STORAGE_CACHE={layerinfo: inmemory}", "A=1", "REGISTRY_STORAGE_cache_X=y"}, 3};

    (void)state;
    assert_int_equal(registry_environment_disable_cache(&environment), REGISTRY_ENVIRONMENT_OK);
    assert_variables(&environment, "A=1|REGISTRY_STORAGE_CACHE={}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_variable_by_prefix),
        cmocka_unit_test(validates_assignments),
        cmocka_unit_test(disabling_the_cache_replaces_its_variables),
        cmocka_unit_test(parses_environment_files),
        cmocka_unit_test(limits_variable_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
