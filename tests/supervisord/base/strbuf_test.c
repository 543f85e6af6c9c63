/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that lists, paths and messages are never truncated unnoticed. */
#include "base/strbuf.h"

#include <errno.h>
#include <setjmp.h>

#include <cmocka.h>

#include "base/err.h"

static void test_separates_items(void **state)
{
    char text[8];
    struct strbuf list = strbuf_from_buffer(text, sizeof(text));

    (void)state;
    strbuf_add_item(&list, ", ", "%d", 10);
    strbuf_add_item(&list, ", ", "%d", 200);
    assert_string_equal(text, "10, 200");
    assert_false(list.is_truncated);
    strbuf_add_item(&list, ", ", "%d", 3);
    assert_true(list.is_truncated);
}

static void test_refuses_path_that_does_not_fit(void **state)
{
    char path[6];

    (void)state;
    assert_int_equal(strbuf_format_exact(path, sizeof(path), "/%s", "abcd"), 0);
    assert_string_equal(path, "/abcd");
    assert_int_equal(strbuf_format_exact(path, sizeof(path), "/%s", "abcde"), -ENAMETOOLONG);
    assert_string_equal(path, "");
}

static void test_shortens_message_in_the_middle(void **state)
{
    char message[10];

    (void)state;
    strbuf_format_message(message, sizeof(message), "%s", "123456789");
    assert_string_equal(message, "123456789");
    strbuf_format_message(message, sizeof(message), "%s0", message);
    assert_string_equal(message, "123...890");
    strbuf_format_message(message, sizeof(message), "%s", "ääääää");
    assert_string_equal(message, "ä...ä");
}

static void test_error_keeps_its_cause_after_long_path(void **state)
{
    struct err err;

    (void)state;
    errno = ENOENT;
    assert_int_equal(err_set_from_errno(&err, "cannot open /%04000d/file", 0), -ENOENT);
    assert_true(string_has_prefix(err.text, "cannot open /000"));
    assert_non_null(strstr(err.text, "0...0"));
    assert_non_null(strstr(err.text, "0/file: No such file or directory"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_separates_items),
        cmocka_unit_test(test_refuses_path_that_does_not_fit),
        cmocka_unit_test(test_shortens_message_in_the_middle),
        cmocka_unit_test(test_error_keeps_its_cause_after_long_path),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
