/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the event loop's guarantees: timer order, I/O before timers, no starvation, signal delivery
 * and stall accounting.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/loop.h"

#define TIMERS 100

struct fixture {
    struct loop *loop;
    struct loop_timer timers[TIMERS];
    struct loop_io io;
    int order[TIMERS + 1];
    size_t count;
    int pipe[2];
    int signal;
};

static struct fixture *fixture_new(void)
{
    static struct fixture fixture;
    struct err err;

    memset(&fixture, 0, sizeof(fixture));
    assert_int_equal(loop_new(NS_PER_S, &fixture.loop, &err), 0);
    assert_int_equal(pipe(fixture.pipe), 0);
    return &fixture;
}

static void fixture_free(struct fixture *fixture)
{
    loop_free(fixture->loop);
    close(fixture->pipe[0]);
    close(fixture->pipe[1]);
}

static void record_event(struct fixture *fixture, int event_id)
{
    if (fixture->count < TIMERS + 1)
        fixture->order[fixture->count++] = event_id;
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    record_event(fixture, (int)(timer - fixture->timers));
    if (fixture->count == TIMERS)
        loop_stop(fixture->loop, 7);
}

static void timers_run_in_deadline_order(void **unused)
{
    struct fixture *fixture = fixture_new();
    const struct monotime now = monotime_now();

    (void)unused;
    for (int i = 0; i < TIMERS; i++) {
        /* 37 and 100 are coprime, so each rank occurs once, in scattered order. */
        const int64_t rank = (i * 37) % TIMERS;
        loop_timer_init(&fixture->timers[i], "timer", handle_timer, fixture);
        loop_timer_set(fixture->loop, &fixture->timers[i], monotime_add(now, rank * 10));
    }
    /* Setting a timer again moves it in the order. */
    loop_timer_set(fixture->loop, &fixture->timers[5], monotime_add(now, 3 * NS_PER_MS));
    assert_int_equal(loop_run(fixture->loop), 7);
    assert_int_equal(fixture->count, TIMERS);
    assert_int_equal(fixture->order[TIMERS - 1], 5);
    int last = -1;
    for (int i = 0; i < TIMERS - 1; i++) {
        const int rank = (fixture->order[i] * 37) % TIMERS;
        assert_true(rank > last);
        last = rank;
    }
    assert_int_equal(loop_get_timer_lateness(fixture->loop)->count, TIMERS);
    fixture_free(fixture);
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    struct fixture *fixture = io->owner;
    char byte;

    (void)now;
    assert_int_equal(events, LOOP_READ);
    assert_int_equal(read(io->fd, &byte, 1), 1);
    record_event(fixture, -1);
}

static void record_and_stop(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    record_event(fixture, 0);
    loop_stop(fixture->loop, 0);
}

/* I/O is handled first, because queued input can make a timer obsolete. */
static void io_runs_before_timers(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    fixture->io = (struct loop_io){
        .name = "pipe", .fd = fixture->pipe[0], .handler = handle_readable, .owner = fixture};
    loop_io_start(fixture->loop, &fixture->io, LOOP_READ);
    assert_int_equal(write(fixture->pipe[1], "x", 1), 1);
    loop_timer_init(&fixture->timers[0], "stop", record_and_stop, fixture);
    /* Both are due when the loop wakes: the byte is readable and the deadline is reached. */
    loop_timer_set(fixture->loop, &fixture->timers[0], monotime_add(monotime_now(), NS_PER_MS));
    loop_run(fixture->loop);
    assert_int_equal(fixture->count, 2);
    assert_int_equal(fixture->order[0], -1);
    assert_int_equal(fixture->order[1], 0);
    loop_io_stop(fixture->loop, &fixture->io);
    fixture_free(fixture);
}

/* On its first call, sets the timer, stalls past its deadline and makes more input available. */
static void handle_readable_slowly(struct loop_io *io, unsigned events, struct monotime now)
{
    struct fixture *fixture = io->owner;

    handle_readable(io, events, now);
    if (fixture->count > 1)
        return;
    loop_timer_set(fixture->loop, &fixture->timers[0], monotime_add(now, 3 * NS_PER_MS));
    while (monotime_since(now, monotime_now()) < 4 * NS_PER_MS)
        continue;
    assert_int_equal(write(fixture->pipe[1], "x", 1), 1);
}

/*
 * If a deadline passes after the descriptors were polled, they are polled again before the timer
 * runs.
 */
static void polls_io_again_before_late_timer(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    fixture->io = (struct loop_io){.name = "pipe",
                                   .fd = fixture->pipe[0],
                                   .handler = handle_readable_slowly,
                                   .owner = fixture};
    loop_io_start(fixture->loop, &fixture->io, LOOP_READ);
    assert_int_equal(write(fixture->pipe[1], "x", 1), 1);
    loop_timer_init(&fixture->timers[0], "stop", record_and_stop, fixture);
    loop_run(fixture->loop);
    assert_int_equal(fixture->count, 3);
    assert_int_equal(fixture->order[1], -1);
    assert_int_equal(fixture->order[2], 0);
    loop_io_stop(fixture->loop, &fixture->io);
    fixture_free(fixture);
}

static void rearm_in_the_past(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    (void)now;
    record_event(fixture, 1);
    loop_timer_set(fixture->loop, timer, (struct monotime){0});
}

static void expired_timer_does_not_starve_others(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    loop_timer_init(&fixture->timers[0], "past", rearm_in_the_past, fixture);
    loop_timer_set(fixture->loop, &fixture->timers[0], (struct monotime){0});
    loop_timer_init(&fixture->timers[1], "stop", record_and_stop, fixture);
    loop_timer_set(fixture->loop, &fixture->timers[1], monotime_add(monotime_now(), NS_PER_MS));
    assert_int_equal(loop_run(fixture->loop), 0);
    assert_true(fixture->count >= 2);
    fixture_free(fixture);
}

static void cancelled_timers_do_not_run(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    loop_timer_init(&fixture->timers[0], "never", rearm_in_the_past, fixture);
    loop_timer_set(fixture->loop, &fixture->timers[0], monotime_now());
    loop_timer_cancel(fixture->loop, &fixture->timers[0]);
    loop_timer_cancel(fixture->loop, &fixture->timers[0]);
    loop_timer_init(&fixture->timers[1], "stop", record_and_stop, fixture);
    loop_timer_set(fixture->loop, &fixture->timers[1], monotime_now());
    loop_run(fixture->loop);
    assert_int_equal(fixture->count, 1);
    fixture_free(fixture);
}

static void handle_signal(void *owner, int number, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->signal = number;
    loop_stop(fixture->loop, 0);
}

static void signals_arrive_through_the_loop(void **unused)
{
    struct fixture *fixture = fixture_new();
    const int signals[] = {SIGUSR1, 0};

    (void)unused;
    assert_int_equal(loop_watch_signals(fixture->loop, signals, handle_signal, fixture), 0);
    raise(SIGUSR1);
    loop_run(fixture->loop);
    assert_int_equal(fixture->signal, SIGUSR1);
    fixture_free(fixture);
}

static void stall_loop(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;
    /* An earlier handler may have been preempted, and this one must be the slowest. */
    const int64_t stall_ns = loop_stalls(fixture->loop)->longest_stall_ns + 2 * NS_PER_MS;

    while (monotime_since(now, monotime_now()) < stall_ns)
        continue;
    loop_stop(fixture->loop, 0);
}

static void a_slow_handler_is_counted_by_name(void **unused)
{
    struct fixture *fixture = fixture_new();
    struct err err;

    (void)unused;
    loop_free(fixture->loop);
    assert_int_equal(loop_new(NS_PER_MS, &fixture->loop, &err), 0);
    loop_timer_init(&fixture->timers[0], "slow one", stall_loop, fixture);
    loop_timer_set(fixture->loop, &fixture->timers[0], monotime_now());
    loop_run(fixture->loop);
    assert_true(loop_stalls(fixture->loop)->count >= 1);
    assert_string_equal(loop_stalls(fixture->loop)->slowest_handler_name, "slow one");
    assert_true(loop_stalls(fixture->loop)->longest_stall_ns >= 2 * NS_PER_MS);
    assert_true(loop_stalls(fixture->loop)->handler_count >= 1);
    assert_non_null(loop_stalls(fixture->loop)->per_handler_counts[0].name);
    fixture_free(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(timers_run_in_deadline_order),
        cmocka_unit_test(io_runs_before_timers),
        cmocka_unit_test(polls_io_again_before_late_timer),
        cmocka_unit_test(expired_timer_does_not_starve_others),
        cmocka_unit_test(cancelled_timers_do_not_run),
        cmocka_unit_test(signals_arrive_through_the_loop),
        cmocka_unit_test(a_slow_handler_is_counted_by_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
