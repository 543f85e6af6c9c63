/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what is extracted from HTTP header lines and bodies as they arrive. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/http/reply.h"

static bool feed_header(struct probe_reply *reply, const char *text)
{
    return probe_reply_add_header(reply, text, strlen(text));
}

static void test_extracts_known_headers(void **unused)
{
    struct probe_reply reply = {.status = 0};

    (void)unused;
    probe_reply_clear(&reply);
    assert_true(feed_header(&reply, "HTTP/1.1 200 OK\r\n"));
    assert_true(feed_header(&reply, "server:  MinIO \r\n"));
    assert_true(feed_header(&reply, "X-MINIO-WRITE-QUORUM: 3\r\n"));
    assert_true(feed_header(&reply, "x-minio-read-quorum:\t2\r\n"));
    assert_true(feed_header(&reply, "X-Minio-Server-Status: iam-offline\r\n"));
    assert_true(feed_header(&reply, "Docker-Distribution-Api-Version: registry/2.0\r\n"));
    assert_true(feed_header(&reply, "Docker-Content-Digest: sha256:00\r\n"));
    assert_true(feed_header(&reply, "Content-Type: text/html; charset=utf-8\r\n"));
    assert_true(feed_header(&reply, "x-amz-version-id: 3HL4kqtJvjVBH40Nrjfkd-x\r\n"));
    assert_true(feed_header(&reply, "no colon\r\n"));
    assert_true(feed_header(&reply, "\r\n"));
    assert_int_equal(reply.status, 200);
    assert_string_equal(reply.server_header, "MinIO");
    assert_string_equal(reply.minio_server_status, "iam-offline");
    assert_int_equal(reply.write_quorum, 3);
    assert_int_equal(reply.read_quorum, 2);
    assert_true(reply.has_registry_api_header);
    assert_true(reply.has_content_digest);
    assert_true(reply.is_html);
    assert_string_equal(reply.version_id, "3HL4kqtJvjVBH40Nrjfkd-x");
    assert_true(feed_header(&reply, "HTTP/1.1 200 OK\r\n"));
    assert_true(feed_header(&reply, "x-amz-version-id: null\r\n"));
    assert_string_equal(reply.version_id, "");
}

static void test_discards_headers_of_1xx_responses(void **unused)
{
    struct probe_reply reply = {.status = 0};

    (void)unused;
    probe_reply_clear(&reply);
    assert_true(feed_header(&reply, "HTTP/1.1 103 Early Hints\r\n"));
    assert_true(feed_header(&reply, "Server: early\r\n"));
    assert_true(feed_header(&reply, "\r\n"));
    assert_true(feed_header(&reply, "HTTP/2 404\r\n"));
    assert_int_equal(reply.status, 404);
    assert_string_equal(reply.server_header, "");
    assert_int_equal(reply.header_bytes, 26 + 15 + 2 + 12);
}

static void test_parses_numeric_headers(void **unused)
{
    static const struct {
        const char *text;
        int expected;
    } rows[] = {{"X-Minio-Write-Quorum: 12", 12},     {"X-Minio-Write-Quorum: 999999", 999999},
                {"X-Minio-Write-Quorum: 1000000", 0}, {"X-Minio-Write-Quorum: -1", 0},
                {"X-Minio-Write-Quorum: 3x", 0},      {"X-Minio-Write-Quorum:", 0},
                {"X-Minio-Write-Quorum", 0},          {"X-Minio-Write-Quorum : 3", 0}};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_reply reply = {.status = 0};

        probe_reply_clear(&reply);
        feed_header(&reply, rows[i].text);
        assert_int_equal(reply.write_quorum, rows[i].expected);
    }
}

static void test_truncates_long_header_values(void **unused)
{
    struct probe_reply reply = {.status = 0};

    (void)unused;
    probe_reply_clear(&reply);
    feed_header(&reply, "Server: 0123456789012345678901234567890123456789");
    assert_string_equal(reply.server_header, "0123456789012345678901234567890");
}

static void test_limits_total_header_size(void **unused)
{
    struct probe_reply reply = {.status = 0};
    size_t bytes = 0;

    (void)unused;
    probe_reply_clear(&reply);
    /* Each line starts a new response, but all of them count towards the size limit. */
    while (bytes + 23 <= PROBE_REPLY_HEADERS_BYTES_MAX) {
        assert_true(feed_header(&reply, "HTTP/1.1 100 Continue\r\n"));
        bytes += 23;
    }
    assert_false(feed_header(&reply, "HTTP/1.1 100 Continue\r\n"));
}

static void test_limits_body_size(void **unused)
{
    static const char chunk[4096] = "{";
    struct probe_reply reply = {.status = 0};

    (void)unused;
    probe_reply_clear(&reply);
    for (size_t bytes = 0; bytes < PROBE_REPLY_BODY_BYTES_MAX; bytes += sizeof(chunk))
        assert_true(probe_reply_add_body(&reply, chunk, sizeof(chunk)));
    assert_int_equal(reply.body_prefix_bytes, PROBE_REPLY_BODY_PREFIX_BYTES);
    assert_false(probe_reply_add_body(&reply, chunk, 1));
}

static void test_extracts_registry_error_code(void **unused)
{
    static const struct {
        const char *body, *expected;
    } rows[] = {
        {"{\"errors\":[{\"code\":\"MANIFEST_UNKNOWN\",\"message\":\"x\"}]}", "MANIFEST_UNKNOWN"},
        {" { \"errors\" : [ {\n\"message\": \"x\", \"code\" : \"NAME_UNKNOWN\" } ] }",
         "NAME_UNKNOWN"},
        {"{\"errors\":[{\"code\":\"A\"},{\"code\":\"B\"}]}", "A"},
        {"{\"errors\":[{\"code\":\"0123456789012345678901234567890123456789\"}]}",
         "0123456789012345678901234567890"},
        {"{\"code\":\"NAME_UNKNOWN\"}", ""},
        {"{\"errors\":[]}", ""},
        {"{\"errors\":[{\"code\":7}]}", ""},
        {"{\"errors\":[{\"code\":\"NAME_UNK", ""},
        {"{\"errors\":[{\"code\":\"", ""},
        {"{\"errors\":[{\"code\":", ""},
        {"{\"errors\":[{\"code\"", ""},
        {"<html>\"errors\" \"code\":\"NAME_UNKNOWN\"", ""},
        {"", ""},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_reply reply = {.status = 0};
        char code[PROBE_REPLY_HEADER_VALUE_BYTES] = "untouched";

        probe_reply_clear(&reply);
        probe_reply_add_body(&reply, rows[i].body, strlen(rows[i].body));
        assert_int_equal(probe_reply_get_registry_error(&reply, code), rows[i].expected[0] != '\0');
        assert_string_equal(code, rows[i].expected);
    }
}

/* RFC 9110 section 5.3: repeated header lines form one list. */
static void test_joins_repeated_challenge_headers(void **unused)
{
    struct probe_reply reply = {.status = 0};
    char overlong[PROBE_REPLY_AUTH_HEADER_BYTES + 32] = "WWW-Authenticate: ";

    (void)unused;
    probe_reply_clear(&reply);
    assert_true(feed_header(&reply, "WWW-Authenticate: Basic realm=a\r\n"));
    assert_true(feed_header(&reply, "www-authenticate: Bearer realm=b\r\n"));
    assert_string_equal(reply.www_authenticate, "Basic realm=a, Bearer realm=b");
    memset(overlong + 18, 'x', sizeof(overlong) - 19);
    assert_true(feed_header(&reply, overlong));
    assert_string_equal(reply.www_authenticate, "Basic realm=a, Bearer realm=b");
    assert_true(feed_header(&reply, "HTTP/1.1 200 OK\r\n"));
    assert_string_equal(reply.www_authenticate, "");
}

static void test_extracts_s3_error_code(void **unused)
{
    static const struct {
        const char *body, *code;
    } rows[] = {
        {"<Error><Code>NoSuchKey</Code></Error>", "NoSuchKey"},
        {"<?xml version=\"1.0\"?><Error><Message>m</Message><Code>A</Code><Code>B</Code>", "A"},
        {"<Error><Code>cut", ""},
        {"<Code></Code>", ""},
        {"<html>", ""},
        {"", ""},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_reply reply = {.status = 0};
        char code[PROBE_REPLY_HEADER_VALUE_BYTES];

        probe_reply_clear(&reply);
        assert_true(probe_reply_add_body(&reply, rows[i].body, strlen(rows[i].body)));
        assert_int_equal(probe_reply_get_s3_error(&reply, code), rows[i].code[0] != '\0');
        assert_string_equal(code, rows[i].code);
    }
}

/* A caller can supply a buffer for the whole body. The parser must not write beyond it. */
static void test_stores_body_in_caller_buffer(void **unused)
{
    char body_buffer[8] = "#######";
    struct probe_reply reply = {.body_buffer = body_buffer, .body_buffer_capacity_bytes = 6};

    (void)unused;
    probe_reply_clear(&reply);
    assert_true(probe_reply_add_body(&reply, "abc", 3));
    assert_true(probe_reply_add_body(&reply, "def", 3));
    assert_false(probe_reply_is_body_truncated(&reply));
    assert_true(probe_reply_add_body(&reply, "ghi", 3));
    assert_true(probe_reply_is_body_truncated(&reply));
    assert_int_equal(reply.body_buffer_used_bytes, 6);
    assert_memory_equal(body_buffer, "abcdef#", 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_extracts_known_headers),
        cmocka_unit_test(test_discards_headers_of_1xx_responses),
        cmocka_unit_test(test_parses_numeric_headers),
        cmocka_unit_test(test_truncates_long_header_values),
        cmocka_unit_test(test_limits_total_header_size),
        cmocka_unit_test(test_limits_body_size),
        cmocka_unit_test(test_extracts_registry_error_code),
        cmocka_unit_test(test_joins_repeated_challenge_headers),
        cmocka_unit_test(test_extracts_s3_error_code),
        cmocka_unit_test(test_stores_body_in_caller_buffer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
