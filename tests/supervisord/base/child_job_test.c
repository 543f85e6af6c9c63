/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests worker processes that exit, that hang, and that are still running at shutdown. */
#include "base/os/child_job.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    struct loop *loop;
    struct child_job work;
    int pipe_fds[2]; /* A pipe that the child writes to. */
    int calls, status;
};

static void handle_done(void *argument, int status, struct monotime now)
{
    struct fixture *fixture = argument;

    (void)now;
    fixture->calls++;
    fixture->status = status;
    assert_false(child_job_is_busy(&fixture->work));
    loop_stop(fixture->loop, 0);
}

static int return_seven(void *argument)
{
    (void)argument;
    return 7;
}

static int hang(void *argument)
{
    (void)argument;
    for (;;)
        pause();
    return 0;
}

static int write_late(void *argument)
{
    const struct fixture *fixture = argument;

    usleep(100 * 1000);
    return write(fixture->pipe_fds[1], "x", 1) != 1;
}

static void start_work(struct fixture *fixture, int (*run)(void *argument), int64_t limit_ns)
{
    struct err err;

    memset(fixture, 0, sizeof(*fixture));
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    assert_int_equal(pipe(fixture->pipe_fds), 0);
    child_job_init(&fixture->work, fixture->loop, "test");
    fixture->work.run = run;
    fixture->work.on_done = handle_done;
    fixture->work.argument = fixture;
    fixture->work.timeout_ns = limit_ns;
    assert_int_equal(child_job_start(&fixture->work, monotime_now()), 0);
    assert_true(child_job_is_busy(&fixture->work));
}

static void fixture_close(struct fixture *fixture)
{
    child_job_fini(&fixture->work);
    assert_false(child_job_is_busy(&fixture->work));
    loop_free(fixture->loop);
    close(fixture->pipe_fds[0]);
    close(fixture->pipe_fds[1]);
}

static void reports_status_and_can_run_again(void **state)
{
    struct fixture fixture;

    (void)state;
    start_work(&fixture, return_seven, 30 * NS_PER_S);
    for (int round = 1; round <= 2; round++) {
        loop_run(fixture.loop);
        assert_int_equal(fixture.calls, round);
        assert_int_equal(fixture.status, 7);
        if (round == 1)
            assert_int_equal(child_job_start(&fixture.work, monotime_now()), 0);
    }
    fixture_close(&fixture);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

static void kills_worker_at_time_limit(void **state)
{
    struct fixture fixture;

    (void)state;
    start_work(&fixture, hang, 20 * NS_PER_MS);
    loop_run(fixture.loop);
    assert_int_equal(fixture.calls, 1);
    assert_int_equal(fixture.status, -EINTR);
    fixture_close(&fixture);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

/* Shutdown waits only for work that has no time limit. */
static void fini_waits_only_for_unlimited_work(void **state)
{
    struct fixture fixture;
    char byte = 0;

    (void)state;
    start_work(&fixture, write_late, CHILD_JOB_NO_TIMEOUT);
    const int read_fd = dup(fixture.pipe_fds[0]);
    fixture_close(&fixture);
    assert_int_equal(read(read_fd, &byte, 1), 1);
    assert_int_equal(byte, 'x');
    close(read_fd);
    start_work(&fixture, hang, 3600 * NS_PER_S);
    fixture_close(&fixture);
    assert_true(waitpid(-1, NULL, 0) > 0); /* The child was killed but not reaped. */
    assert_int_equal(fixture.calls, 0);
}

static void fini_without_init_is_safe(void **state)
{
    struct child_job work = {.loop = NULL};

    (void)state;
    child_job_fini(&work);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_status_and_can_run_again),
        cmocka_unit_test(kills_worker_at_time_limit),
        cmocka_unit_test(fini_waits_only_for_unlimited_work),
        cmocka_unit_test(fini_without_init_is_safe),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
