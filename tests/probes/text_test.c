/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pieces of sentences, their limits, and texts from other hosts in them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "probes/text.h"

static void test_spans(void **unused)
{
    static const struct {
        int64_t span_ns;
        const char *wanted;
    } rows[] = {
        {0, "0.0 ms"},
        {-5, "0.0 ms"},
        {420000, "0.4 ms"},
        {NS_PER_MS, "1 ms"},
        {2 * NS_PER_MS + 390000, "2.3 ms"},
        {19 * NS_PER_MS + 999999, "19 ms"},
        {999 * NS_PER_MS + 999999, "999 ms"},
        {NS_PER_S, "1 s"},
        {1540 * NS_PER_MS, "1.5 s"},
        {12 * NS_PER_S + 700 * NS_PER_MS, "12 s"},
    };

    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        struct probe_text text;
        char bytes[32];

        probe_text_start(&text, bytes, sizeof(bytes));
        probe_text_format(&text, "%jd", rows[at].span_ns);
        assert_string_equal(bytes, rows[at].wanted);
    }
}

static void test_limits(void **unused)
{
    struct probe_text text;
    char bytes[8];

    (void)unused;
    probe_text_start(&text, bytes, sizeof(bytes));
    assert_string_equal(bytes, "");
    probe_text_add(&text, "1234567");
    assert_false(text.cut);
    probe_text_add(&text, "8");
    assert_true(text.cut);
    probe_text_format(&text, "%d", 99);
    assert_string_equal(bytes, "1234567");
}

static void test_conversions(void **unused)
{
    struct probe_text text;
    char bytes[64];

    (void)unused;
    probe_text_start(&text, bytes, sizeof(bytes));
    probe_text_format(&text, "%s: %d %% of %d, %.s", "x", -2147483647 - 1, 7, "y");
    assert_string_equal(bytes, "x: -2147483648 % of 7, y");
    probe_text_format(&text, "; ends here: %d", 0);
    assert_string_equal(bytes, "x: -2147483648 % of 7, y; ends here: 0");
}

static void test_strangers(void **unused)
{
    struct probe_text text;
    char bytes[160], many[150];

    (void)unused;
    probe_text_start(&text, bytes, sizeof(bytes));
    probe_text_format(&text, "%.s", "a\x1b[31m\n\"\xff z");
    assert_string_equal(bytes, "a?[31m??? z");
    for (size_t at = 0; at < sizeof(many); at++)
        many[at] = 'x';
    many[sizeof(many) - 1] = '\0';
    probe_text_start(&text, bytes, sizeof(bytes));
    probe_text_format(&text, "%.s", many);
    assert_int_equal(text.used_bytes, 100);
}

static void test_comparisons(void **unused)
{
    (void)unused;
    assert_true(probe_text_is("ab", "ab"));
    assert_false(probe_text_is("ab", "abc"));
    assert_true(probe_text_begins("abc", "ab"));
    assert_false(probe_text_begins("a", "ab"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_spans),       cmocka_unit_test(test_limits),
        cmocka_unit_test(test_conversions), cmocka_unit_test(test_strangers),
        cmocka_unit_test(test_comparisons),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
