/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a log line is written completely or dropped, and that logging never blocks. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/macro.h"

/* During a test, stderr is redirected to a pipe or socket. */
struct capture {
    int saved_stderr;
    int read_end;
    char text[16 * PIPE_BUF];
};

static void capture_open(struct capture *capture, const int fds[2])
{
    capture->saved_stderr = dup(STDERR_FILENO);
    capture->read_end = fds[0];
    dup2(fds[1], STDERR_FILENO);
    close(fds[1]);
    log_open("tested", LOG_LEVEL_INFO);
}

static void capture_open_pipe(struct capture *capture)
{
    int fds[2];

    assert_int_equal(pipe(fds), 0);
    capture_open(capture, fds);
}

static const char *capture_read(struct capture *capture)
{
    ssize_t used = 0;

    fcntl(capture->read_end, F_SETFL, O_NONBLOCK);
    used = read(capture->read_end, capture->text, sizeof(capture->text) - 1);
    capture->text[used > 0 ? used : 0] = '\0';
    return capture->text;
}

static void capture_close(struct capture *capture)
{
    dup2(capture->saved_stderr, STDERR_FILENO);
    close(capture->saved_stderr);
    close(capture->read_end);
    log_open("tested", LOG_LEVEL_INFO);
}

static void line_has_level_program_message_and_fields(void **state)
{
    struct capture capture;

    (void)state;
    capture_open_pipe(&capture);
    log_info("it went well", "");
    log_err("it went wrong", "vrid=%d reason=\"%s\"", 51, "two words");
    log_warning("line break", "text=a\nb");
    log_debug("too much", "");
    const char *text = capture_read(&capture);
    capture_close(&capture);
    assert_string_equal(text, "info tested: it went well\n"
                              "err tested: it went wrong vrid=51 reason=\"two words\"\n"
                              "warning tested: line break text=a b\n");
}

static void a_level_can_be_changed(void **state)
{
    struct capture capture;

    (void)state;
    capture_open_pipe(&capture);
    log_set_level(LOG_LEVEL_ERR);
    log_warning("hidden", "");
    log_set_level(LOG_LEVEL_DEBUG);
    log_debug("shown", "");
    const char *text = capture_read(&capture);
    capture_close(&capture);
    assert_string_equal(text, "debug tested: shown\n");
}

static void logs_to_socket(void **state)
{
    struct capture capture;
    int fds[2];

    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    capture_open(&capture, fds);
    log_info("hello" LOG_ID("first wording"), "a=1");
    const char *text = capture_read(&capture);
    capture_close(&capture);
    assert_string_equal(text, "info tested: hello a=1\n");
}

static void truncated_line_keeps_its_newline(void **state)
{
    static char long_text[3 * PIPE_BUF];
    struct capture capture;

    (void)state;
    memset(long_text, 'x', sizeof(long_text) - 1);
    capture_open_pipe(&capture);
    log_info("long", "text=%s", long_text);
    const char *text = capture_read(&capture);
    capture_close(&capture);
    assert_int_equal(strlen(text), PIPE_BUF);
    assert_string_equal(text + PIPE_BUF - 2, "x\n");
}

static void fill_until_dropped(int lines)
{
    const uint64_t before = log_dropped_count();

    for (int i = 0; i < 100000 && log_dropped_count() < before + (uint64_t)lines; i++)
        log_info("nobody reads this", "at=%d", i);
    assert_int_equal(log_dropped_count(), before + (uint64_t)lines);
}

static void capture_drain(struct capture *capture)
{
    while (*capture_read(capture) != '\0')
        ;
}

/* If logging blocked, this would hang until the test times out. */
static void check_full_stderr_drops_lines(void **state)
{
    struct capture *capture = *state;

    fill_until_dropped(3);
    capture_drain(capture);
    log_info("again", "");
    assert_string_equal(capture_read(capture),
                        "warning tested: log lines were dropped because stderr was blocked "
                        "count=3\ninfo tested: again\n");
    log_info("once more", "");
    assert_string_equal(capture_read(capture), "info tested: once more\n");
}

static void full_pipe_does_not_block(void **state)
{
    struct capture capture;
    void *capture_pointer = &capture;

    (void)state;
    capture_open_pipe(&capture);
    check_full_stderr_drops_lines(&capture_pointer);
    capture_close(&capture);
}

static void full_socket_does_not_block(void **state)
{
    struct capture capture;
    void *capture_pointer = &capture;
    int fds[2];

    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    capture_open(&capture, fds);
    check_full_stderr_drops_lines(&capture_pointer);
    capture_close(&capture);
}

static void shared_pipe_stays_in_blocking_mode(void **state)
{
    struct capture capture;

    (void)state;
    capture_open_pipe(&capture);
    const int flags = fcntl(STDERR_FILENO, F_GETFL);
    capture_close(&capture);
    assert_int_equal(flags & O_NONBLOCK, 0);
}

static void preserves_errno(void **state)
{
    struct capture capture;

    (void)state;
    capture_open_pipe(&capture);
    close(capture.read_end);
    capture.read_end = dup(STDIN_FILENO);
    errno = EXDEV;
    log_info("nobody is there", "");
    const int errno_after = errno;
    capture_close(&capture);
    assert_int_equal(errno_after, EXDEV);
}

struct quote_row {
    const char *description;
    const char *text;
    size_t size_bytes;
    const char *quoted;
};

static const struct quote_row quote_rows[] = {
    {"plain", "abc ~", 32, "abc ~"},
    {"quotes and backslashes", "a\"b\\c", 32, "a\\\"b\\\\c"},
    {"control bytes", "a\n\t\x7f\x1b[2J", 32, "a\\x0a\\x09\\x7f\\x1b[2J"},
    {"not ASCII", "\xc3\xa9\xff", 32, "\\xc3\\xa9\\xff"},
    {"cut to the buffer", "abcdef", 4, "abc"},
    {"an escape is never cut in two", "ab\ncd", 5, "ab"},
    {"room for the end only", "abc", 1, ""},
};

static void quote_escapes_and_truncates(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(quote_rows); i++) {
        const struct quote_row *row = &quote_rows[i];
        char quoted[32];

        log_quote(row->text, quoted, row->size_bytes);
        if (strcmp(quoted, row->quoted) != 0)
            fail_msg("%s: \"%s\", want \"%s\"", row->description, quoted, row->quoted);
    }
}

static void rate_limit_counts_suppressed_lines(void **state)
{
    const struct monotime start = {1000};
    struct log_limit limit = {{0}, 0};
    uint64_t suppressed = 99;

    (void)state;
    assert_true(log_limit_allows(&limit, 10, start, &suppressed));
    assert_int_equal(suppressed, 0);
    assert_false(log_limit_allows(&limit, 10, start, &suppressed));
    assert_false(log_limit_allows(&limit, 10, monotime_add(start, 9), &suppressed));
    assert_true(log_limit_allows(&limit, 10, monotime_add(start, 10), &suppressed));
    assert_int_equal(suppressed, 2);
    assert_true(log_limit_allows(&limit, 10, monotime_add(start, 50), &suppressed));
    assert_int_equal(suppressed, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_has_level_program_message_and_fields),
        cmocka_unit_test(a_level_can_be_changed),
        cmocka_unit_test(logs_to_socket),
        cmocka_unit_test(truncated_line_keeps_its_newline),
        cmocka_unit_test(full_pipe_does_not_block),
        cmocka_unit_test(full_socket_does_not_block),
        cmocka_unit_test(shared_pipe_stays_in_blocking_mode),
        cmocka_unit_test(preserves_errno),
        cmocka_unit_test(quote_escapes_and_truncates),
        cmocka_unit_test(rate_limit_counts_suppressed_lines),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
