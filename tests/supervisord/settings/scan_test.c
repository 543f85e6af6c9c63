/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the scanner passes on only forms which all versions of libconfig read alike. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "supervisord/settings/syntax/scan.h"

static void assert_scanned_once(const char *text, const char *expected)
{
    struct settings_scanner scanner = {.depth = 0};
    char *scanned = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&scanned, &length);

    for (const char *p = text; *p != '\0'; p++)
        assert_int_equal(settings_scan_feed(&scanner, *p, (struct source_location){"", 1}, out),
                         SETTINGS_SCAN_CONTINUE);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(scanned, expected);
    free(scanned);
}

/* A copy of the configuration is made from the scanned text, and is scanned again. */
static void assert_scanned(const char *text, const char *expected)
{
    assert_scanned_once(text, expected);
    assert_scanned_once(expected, expected);
}

static void integer_loses_its_leading_zeros(void **state)
{
    (void)state;
    assert_scanned("a = 051;", "a = 51;");
    assert_scanned("a = (08, -010, +007, 000, 00L, 0100L);", "a = (8, -10, +7, 0, 0L, 100L);");
}

static void other_values_keep_their_zeros(void **state)
{
    static const char text[] = "a = (0, -0, 100, 0x033, 0.5, 00.5, \"051\"); b01 = 0L;";

    (void)state;
    assert_scanned(text, text);
}

static void backslash_of_an_unknown_escape_stays_in_the_string(void **state)
{
    (void)state;
    assert_scanned("a = \"\\bok\\b \\a\\v\\.\";", "a = \"\\\\bok\\\\b \\\\a\\\\v\\\\.\";");
}

static void known_escapes_are_unchanged(void **state)
{
    static const char text[] = "a = \"\\n\\r\\t\\f\\\"\\\\b\\x41\\X41\";";

    (void)state;
    assert_scanned(text, text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(integer_loses_its_leading_zeros),
        cmocka_unit_test(other_values_keep_their_zeros),
        cmocka_unit_test(backslash_of_an_unknown_escape_stays_in_the_string),
        cmocka_unit_test(known_escapes_are_unchanged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
