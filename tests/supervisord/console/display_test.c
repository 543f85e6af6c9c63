/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "supervisord/console/format/display.h"

static void test_formats_repeat_counts(void **state)
{
    char text[DISPLAY_DURATION_TEXT_BYTES];

    (void)state;
    assert_string_equal(display_format_occurrence_count(0, text), "0 times");
    assert_string_equal(display_format_occurrence_count(1, text), "once");
    assert_string_equal(display_format_occurrence_count(2, text), "2 times");
}

static void test_formats_durations(void **state)
{
    static const struct {
        int64_t duration_ns;
        const char *want;
    } rows[] = {
        {-5, "0 s"},
        {0, "0 s"},
        {999, "0 s"},
        {850 * NS_PER_US, "850 us"},
        {34 * NS_PER_MS, "34 ms"},
        {NS_PER_S - 1, "999 ms"},
        {3250 * NS_PER_MS, "3.2 s"},
        {10 * NS_PER_S, "10 s"},
        {60 * NS_PER_S - 1, "59 s"},
        {192 * NS_PER_S, "3 m 12 s"},
        {3600 * NS_PER_S, "1 h 0 m"},
        {18180 * NS_PER_S, "5 h 3 m"},
        {86400 * NS_PER_S * 12 + 4 * 3600 * NS_PER_S, "12 d 4 h"},
        {INT64_MAX, "106751 d 23 h"},
    };
    char text[DISPLAY_DURATION_TEXT_BYTES];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_string_equal(display_format_duration(rows[i].duration_ns, text), rows[i].want);
}

static void test_formats_local_and_utc_timestamps(void **state)
{
    const int64_t wall_ns = INT64_C(1795360800) * NS_PER_S + 7 * NS_PER_MS;
    char text[DISPLAY_TIME_TEXT_BYTES];

    (void)state;
    setenv("TZ", "CET-1", 1);
    assert_string_equal(display_format_local_time(wall_ns, text), "2026-11-22 16:20:00.007");
    assert_string_equal(display_format_utc_time(wall_ns, text), "2026-11-22T15:20:00.007Z");
}

static void test_replaces_control_chars_and_invalid_utf8(void **state)
{
    static const struct {
        const char *rule, *given, *want;
    } rows[] = {
        {"plain text stays", "200 in 2 ms", "200 in 2 ms"},
        {"UTF-8 stays", "K\xc3\xb6ln \xe2\x82\xac \xf0\x9f\x98\x80",
         "K\xc3\xb6ln \xe2\x82\xac \xf0\x9f\x98\x80"},
        {"escape sequences do not reach a terminal", "a\033[2Jb\r\n\x7f", "a?[2Jb???"},
        {"nor the one-byte ones",
         "a\xc2\x9b"
         "2J",
         "a??2J"},
        {"a broken start", "\xff\x80x", "??x"},
        {"cut at the end", "x\xe2\x82", "x??"},
        {"overlong", "\xc0\xaf\xe0\x80\xaf", "?????"},
        {"surrogate", "\xed\xa0\x80", "???"},
        {"above U+10FFFF", "\xf4\x90\x80\x80", "????"},
    };
    char text[64];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        snprintf(text, sizeof(text), "%s", rows[i].given);
        print_message("%s\n", rows[i].rule);
        assert_string_equal(display_sanitize_text(text), rows[i].want);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_formats_durations),
        cmocka_unit_test(test_formats_repeat_counts),
        cmocka_unit_test(test_formats_local_and_utc_timestamps),
        cmocka_unit_test(test_replaces_control_chars_and_invalid_utf8),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
