/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Children that end, that hang, and that are at work when the program ends. */
#include "base/os/work.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct stage {
    struct loop *loop;
    struct work work;
    int ends[2]; /* of a pipe, for the child to write to */
    int calls, status;
};

static void handle_done(void *argument, int status, struct monotime now)
{
    struct stage *stage = argument;

    (void)now;
    stage->calls++;
    stage->status = status;
    assert_false(work_is_busy(&stage->work));
    loop_stop(stage->loop, 0);
}

static int give_seven(void *argument)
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
    const struct stage *stage = argument;

    usleep(100 * 1000);
    return write(stage->ends[1], "x", 1) != 1;
}

static void begin(struct stage *stage, int (*run)(void *argument), int64_t limit_ns)
{
    struct err err;

    memset(stage, 0, sizeof(*stage));
    assert_int_equal(loop_new(NS_PER_S, &stage->loop, &err), 0);
    assert_int_equal(pipe(stage->ends), 0);
    work_init(&stage->work, stage->loop, "test");
    stage->work.run = run;
    stage->work.done = handle_done;
    stage->work.argument = stage;
    stage->work.limit_ns = limit_ns;
    assert_int_equal(work_begin(&stage->work, monotime_now()), 0);
    assert_true(work_is_busy(&stage->work));
}

static void finish(struct stage *stage)
{
    work_fini(&stage->work);
    assert_false(work_is_busy(&stage->work));
    loop_free(stage->loop);
    close(stage->ends[0]);
    close(stage->ends[1]);
}

static void its_status_is_told_and_another_may_begin(void **state)
{
    struct stage stage;

    (void)state;
    begin(&stage, give_seven, 30 * NS_PER_S);
    for (int round = 1; round <= 2; round++) {
        loop_run(stage.loop);
        assert_int_equal(stage.calls, round);
        assert_int_equal(stage.status, 7);
        if (round == 1)
            assert_int_equal(work_begin(&stage.work, monotime_now()), 0);
    }
    finish(&stage);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

static void at_its_limit_it_is_killed(void **state)
{
    struct stage stage;

    (void)state;
    begin(&stage, hang, 20 * NS_PER_MS);
    loop_run(stage.loop);
    assert_int_equal(stage.calls, 1);
    assert_int_equal(stage.status, -EINTR);
    finish(&stage);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

/* The end of the program waits for what has no limit, and for nothing else. */
static void the_end_waits_for_what_must_be_done(void **state)
{
    struct stage stage;
    char byte = 0;

    (void)state;
    begin(&stage, write_late, WORK_NO_LIMIT);
    const int ends = dup(stage.ends[0]);
    finish(&stage);
    assert_int_equal(read(ends, &byte, 1), 1);
    assert_int_equal(byte, 'x');
    close(ends);
    begin(&stage, hang, 3600 * NS_PER_S);
    finish(&stage);
    assert_true(waitpid(-1, NULL, 0) > 0); /* killed, and left to us */
    assert_int_equal(stage.calls, 0);
}

static void nothing_is_to_end_where_nothing_began(void **state)
{
    struct work work = {.loop = NULL};

    (void)state;
    work_fini(&work);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(its_status_is_told_and_another_may_begin),
        cmocka_unit_test(at_its_limit_it_is_killed),
        cmocka_unit_test(the_end_waits_for_what_must_be_done),
        cmocka_unit_test(nothing_is_to_end_where_nothing_began),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
