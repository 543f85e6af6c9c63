/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the formatting of verdict texts: durations, truncation and the sanitizing of strings from
 * other hosts.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "probes/verdict/outcome.h"

static void test_formats_durations(void **unused)
{
    static const struct {
        int64_t duration_ns;
        const char *expected;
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
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_string_equal(probe_outcome_format_duration(rows[i].duration_ns).text,
                            rows[i].expected);
}

static void test_truncates_long_messages(void **unused)
{
    struct probe_verdict verdict = {.text = "status"};

    (void)unused;
    probe_outcome_append_message(&verdict, " %d", 200);
    assert_string_equal(verdict.text, "status 200");
    probe_outcome_append_message(&verdict, "%*s", PROBE_RESULT_TEXT_BYTES, "");
    probe_outcome_append_message(&verdict, "more");
    assert_int_equal(strlen(verdict.text), PROBE_RESULT_TEXT_BYTES - 1);
}

static void test_sanitizes_untrusted_strings(void **unused)
{
    char many[150] = "";

    (void)unused;
    assert_string_equal(probe_outcome_sanitize_text("a\x1b[31m\n\"\xff z").text, "a?[31m??? z");
    memset(many, 'x', sizeof(many) - 1);
    assert_int_equal(strlen(probe_outcome_sanitize_text(many).text), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_formats_durations),
        cmocka_unit_test(test_truncates_long_messages),
        cmocka_unit_test(test_sanitizes_untrusted_strings),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
