/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The test is skipped without root, which is needed to change user. */
#include "registry-launcher/spawn/program_runner.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#define TIMEOUT_NS (20 * NS_PER_S)
#define POLL_NS    (1 * NS_PER_MS)

struct fixture {
    struct loop *loop;
    struct loop_timer poll_timer;
    struct registry_program_runner runner;
    bool output_released; /* The runner stopped watching the output while the program still ran. */
    int exit_count;
};

static void handle_done(void *owner, const struct registry_program_result *end, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)end;
    (void)now;
    fixture->exit_count++;
    loop_stop(fixture->loop, 0);
}

/*
 * Polls the runner, and leaves a stale EAGAIN in errno, which the runner must not attribute to the
 * pipe.
 */
static void handle_poll(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    fixture->output_released = fixture->runner.output_io.fd < 0;
    if (fixture->output_released)
        loop_stop(fixture->loop, 0);
    else
        assert_int_equal(loop_timer_set(fixture->loop, timer, monotime_add(now, POLL_NS)), 0);
    errno = EAGAIN;
}

static void stops_watching_closed_output(void **state)
{
    static const char *const argv[] = {"/bin/sh", "-c",
                                       "echo words; exec >&- 2>&-; exec sleep 1000", NULL};
    static const char *const environment[] = {"PATH=/usr/bin:/bin", NULL};
    const struct registry_program_runner_job job = {
        .user = "nobody", .argv = argv, .environment = environment, .timeout_ns = TIMEOUT_NS};
    struct fixture fixture = {.exit_count = 0};
    struct err err;

    (void)state;
    if (geteuid() != 0)
        skip();
    assert_int_equal(loop_new(NS_PER_S, &fixture.loop, &err), 0);
    registry_program_runner_init(&fixture.runner, fixture.loop, "test", &fixture);
    fixture.runner.on_done = handle_done;
    loop_timer_init(&fixture.poll_timer, "look", handle_poll, &fixture);
    assert_int_equal(registry_program_runner_start(&fixture.runner, &job, monotime_now(), &err), 0);
    handle_poll(&fixture.poll_timer, monotime_now());
    loop_run(fixture.loop);
    assert_true(fixture.output_released);
    assert_int_equal(fixture.exit_count, 0);
    assert_true(registry_program_runner_is_busy(&fixture.runner));
    assert_string_equal(fixture.runner.output, "words\n");
    loop_timer_cancel(fixture.loop, &fixture.poll_timer);
    registry_program_runner_fini(&fixture.runner);
    loop_free(fixture.loop);
}

static void write_to_descriptor(const void *argument)
{
    const int *fd = argument;

    dprintf(*fd, "kept");
}

static void passes_a_descriptor_to_custom_exec(void **state)
{
    static const char *const argv[] = {"test", NULL};
    struct fixture fixture = {.exit_count = 0};
    char text[8] = "";
    struct err err;
    int fds[2];

    (void)state;
    if (geteuid() != 0)
        skip();
    assert_int_equal(pipe(fds), 0);
    const struct registry_program_runner_job job = {.user = "nobody",
                                                    .argv = argv,
                                                    .timeout_ns = TIMEOUT_NS,
                                                    .custom_exec = write_to_descriptor,
                                                    .argument = &fds[1],
                                                    .custom_exec_fd = fds[1]};
    assert_int_equal(loop_new(NS_PER_S, &fixture.loop, &err), 0);
    registry_program_runner_init(&fixture.runner, fixture.loop, "test", &fixture);
    fixture.runner.on_done = handle_done;
    assert_int_equal(registry_program_runner_start(&fixture.runner, &job, monotime_now(), &err), 0);
    close(fds[1]);
    loop_run(fixture.loop);
    assert_int_equal(read(fds[0], text, sizeof(text) - 1), 4);
    assert_string_equal(text, "kept");
    close(fds[0]);
    registry_program_runner_fini(&fixture.runner);
    loop_free(fixture.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stops_watching_closed_output),
        cmocka_unit_test(passes_a_descriptor_to_custom_exec),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
