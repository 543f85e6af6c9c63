/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the parsing of replies to AUTH and PING in any fragmentation, and the rejection of other
 * data.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/prober/redis_reply.h"

#define MORE    PROBE_REDIS_PARSE_INCOMPLETE
#define DONE    PROBE_REDIS_PARSE_DONE
#define GARBAGE PROBE_REDIS_BAD_PROTOCOL

static const struct {
    const char *description;
    bool with_login;
    const char *wire;
    enum probe_redis_parse_status progress;
    bool is_error, is_login;
    const char *stored_line;
} rows[] = {
    {"PONG", false, "+PONG\r\n", DONE, false, false, "PONG"},
    {"no end yet", false, "+PONG\r", MORE, false, false, "PONG"},
    {"nothing yet", false, "", MORE, false, false, ""},
    {"an error is an answer", false, "-LOADING it loads\r\n", DONE, true, false,
     "LOADING it loads"},
    {"OK of AUTH, then PONG", true, "+OK\r\n+PONG\r\n", DONE, false, false, "PONG"},
    {"OK of AUTH alone", true, "+OK\r\n", MORE, false, false, ""},
    {"AUTH refused, what follows does not count", true, "-WRONGPASS no\r\n-NOAUTH\r\n", DONE, true,
     true, "WRONGPASS no"},
    {"AUTH answered by something else", true, "+OKAY\r\n+PONG\r\n", DONE, false, true, "OKAY"},
    {"a web server", false, "HTTP/1.1 400 Bad Request\r\n", GARBAGE, false, false, ""},
    {"a number", false, ":1\r\n", GARBAGE, false, false, ""},
    {"a long string", false, "$4\r\nPONG\r\n", GARBAGE, false, false, ""},
    {"LF without CR", false, "+PONG\n", GARBAGE, false, false, "PONG"},
    {"CR without LF", false, "+PO\rNG\r\n", GARBAGE, false, false, "PO"},
    {"a control character", false, "+PO\x1bNG\r\n", GARBAGE, false, false, "PO"},
};

static void check_row(size_t row, size_t chunk_bytes)
{
    const size_t size = strlen(rows[row].wire);
    enum probe_redis_parse_status progress = MORE;
    struct probe_redis_reply reply;

    probe_redis_reply_clear(&reply, rows[row].with_login);
    for (size_t from = 0; from < size && progress == MORE; from += chunk_bytes)
        progress = probe_redis_reply_feed(&reply, rows[row].wire + from,
                                          size - from < chunk_bytes ? size - from : chunk_bytes);
    assert_int_equal(progress, rows[row].progress);
    assert_string_equal(reply.text, rows[row].stored_line);
    if (progress != DONE)
        return;
    assert_int_equal(reply.is_error, rows[row].is_error);
    assert_int_equal(reply.is_auth_reply, rows[row].is_login);
}

static void test_parses_replies_in_any_chunk_size(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        print_message("%s\n", rows[i].description);
        for (size_t chunk_bytes = 1; chunk_bytes <= 32; chunk_bytes++)
            check_row(i, chunk_bytes);
    }
}

/* An endless line is rejected; a long but terminated line is stored truncated. */
static void test_limits_line_length(void **unused)
{
    char line[PROBE_REDIS_LINE_BYTES + 8];
    struct probe_redis_reply reply;

    (void)unused;
    memset(line, 'a', sizeof(line));
    line[0] = '-';
    probe_redis_reply_clear(&reply, false);
    assert_int_equal(probe_redis_reply_feed(&reply, line, sizeof(line)), GARBAGE);
    memcpy(line + 200, "\r\n", 2);
    probe_redis_reply_clear(&reply, false);
    assert_int_equal(probe_redis_reply_feed(&reply, line, 202), DONE);
    assert_int_equal(strlen(reply.text), PROBE_REDIS_REPLY_TEXT_BYTES - 1);
}

static void test_matches_whole_error_codes(void **unused)
{
    struct probe_redis_reply reply;

    (void)unused;
    probe_redis_reply_clear(&reply, false);
    assert_int_equal(probe_redis_reply_feed(&reply, "-NOAUTH Authentication required.\r\n", 34),
                     DONE);
    assert_true(probe_redis_reply_starts_with_word(&reply, "NOAUTH"));
    assert_false(probe_redis_reply_starts_with_word(&reply, "NO"));
    assert_false(probe_redis_reply_starts_with_word(&reply, "NOAUTH Authentication required. And"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parses_replies_in_any_chunk_size),
        cmocka_unit_test(test_limits_line_length),
        cmocka_unit_test(test_matches_whole_error_codes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
