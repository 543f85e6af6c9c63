/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "base/net/s3_response.h"

static void test_recognizes_the_limits_of_each_store(void **state)
{
    static const struct {
        long status;
        const char *body;
        enum s3_response_limit limit;
    } rows[] = {
        {403, "<Code>QuotaExceeded</Code>", S3_RESPONSE_QUOTA_REACHED},
        {400, "<Code>XMinioAdminBucketQuotaExceeded</Code>", S3_RESPONSE_QUOTA_REACHED},
        {403, "<Code>AccessDenied</Code><Message>Forbidden: Object quota is reached",
         S3_RESPONSE_QUOTA_REACHED},
        {507, "", S3_RESPONSE_DRIVES_FULL},
        {429, "", S3_RESPONSE_THROTTLED},
        {503, "<Code>SlowDown</Code>", S3_RESPONSE_THROTTLED},
        {503, "<Code>SlowDownRead</Code>", S3_RESPONSE_NO_LIMIT},
        {403, "<Code>AccessDenied</Code>", S3_RESPONSE_NO_LIMIT},
        {200, "a layer in which a quota is reached", S3_RESPONSE_NO_LIMIT},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(s3_response_get_limit(rows[i].status, rows[i].body), rows[i].limit);
}

static void test_reads_only_the_first_error_code(void **state)
{
    const char body[] = "<Error><Code>NoSuchKey</Code><Code>SlowDown</Code></Error>";
    const char long_body[] = "<Code>AnErrorCodeThatIsMuchLongerThanAnyThatS3Defines</Code>";

    (void)state;
    assert_string_equal(s3_response_get_code(body).text, "NoSuchKey");
    assert_string_equal(s3_response_get_code("<code>html</code>").text, "");
    assert_string_equal(s3_response_get_code(long_body).text,
                        "AnErrorCodeThatIsMuchLongerThanAnyThatS");
    assert_true(s3_response_has_code(body, "NoSuchKey"));
    assert_false(s3_response_has_code(body, "NoSuch"));
    assert_false(s3_response_has_code(body, "SlowDown"));
    assert_false(s3_response_has_code("<Code>NoSuchKey", "NoSuchKey"));
}

static void test_delay_doubles_up_to_a_limit_and_has_jitter(void **state)
{
    (void)state;
    assert_int_equal(s3_response_get_retry_delay_ns(1, 0, 0), 25 * NS_PER_MS);
    assert_int_equal(s3_response_get_retry_delay_ns(3, 0, 0), 100 * NS_PER_MS);
    assert_in_range(s3_response_get_retry_delay_ns(3, 0, UINT32_MAX), 101 * NS_PER_MS,
                    200 * NS_PER_MS);
    assert_int_equal(s3_response_get_retry_delay_ns(1000, 0, 0), 3200 * NS_PER_MS);
}

static void test_delay_is_never_shorter_than_retry_after(void **state)
{
    (void)state;
    assert_int_equal(s3_response_get_retry_delay_ns(1, 2, 0), 2025 * NS_PER_MS);
    assert_int_equal(s3_response_get_retry_delay_ns(1, INT64_MIN, 0), 25 * NS_PER_MS);
    assert_true(s3_response_get_retry_delay_ns(1, INT64_MAX, 0) > 3600 * NS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recognizes_the_limits_of_each_store),
        cmocka_unit_test(test_reads_only_the_first_error_code),
        cmocka_unit_test(test_delay_doubles_up_to_a_limit_and_has_jitter),
        cmocka_unit_test(test_delay_is_never_shorter_than_retry_after)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
