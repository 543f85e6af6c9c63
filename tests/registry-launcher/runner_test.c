/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Becoming another user needs root; without it, each test is skipped. */
#include "registry-launcher/spawn/runner.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#define PATIENCE_NS (20 * NS_PER_S)
#define LOOK_NS     (1 * NS_PER_MS)

struct seen {
    struct loop *loop;
    struct loop_timer look;
    struct registry_runner runner;
    bool let_go; /* its output is watched no more, while it runs */
    int ends;
};

static void handle_done(void *owner, const struct registry_runner_exit *end, struct monotime now)
{
    struct seen *seen = owner;

    (void)end;
    (void)now;
    seen->ends++;
    loop_stop(seen->loop, 0);
}

/* Some call before has failed; that says nothing of the pipe. */
static void handle_look(struct loop_timer *timer, struct monotime now)
{
    struct seen *seen = timer->owner;

    seen->let_go = seen->runner.output_io.fd < 0;
    if (seen->let_go)
        loop_stop(seen->loop, 0);
    else
        assert_int_equal(loop_timer_set(seen->loop, timer, monotime_add(now, LOOK_NS)), 0);
    errno = EAGAIN;
}

static void closed_output_is_let_go(void **state)
{
    static const char *const argv[] = {"/bin/sh", "-c",
                                       "echo words; exec >&- 2>&-; exec sleep 1000", NULL};
    static const char *const environment[] = {"PATH=/usr/bin:/bin", NULL};
    const struct registry_runner_job job = {
        .user = "nobody", .argv = argv, .environment = environment, .timeout_ns = PATIENCE_NS};
    struct seen seen = {.ends = 0};
    struct err err;

    (void)state;
    if (geteuid() != 0)
        skip();
    assert_int_equal(loop_new(NS_PER_S, &seen.loop, &err), 0);
    registry_runner_init(&seen.runner, seen.loop, "test", &seen);
    seen.runner.done = handle_done;
    loop_timer_init(&seen.look, "look", handle_look, &seen);
    assert_int_equal(registry_runner_start(&seen.runner, &job, monotime_now(), &err), 0);
    handle_look(&seen.look, monotime_now());
    loop_run(seen.loop);
    assert_true(seen.let_go);
    assert_int_equal(seen.ends, 0);
    assert_true(registry_runner_is_busy(&seen.runner));
    assert_string_equal(seen.runner.output, "words\n");
    loop_timer_cancel(seen.loop, &seen.look);
    registry_runner_fini(&seen.runner);
    loop_free(seen.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(closed_output_is_let_go),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
