/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is put in leaves in order, and what cannot leave is told and never tried again. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "vrrp/outbox.h"

#define PAIRS 2

struct fixture {
    struct vrrp_outbox outbox;
    int ours[PAIRS], theirs[PAIRS];
    unsigned failures;
    int error;
};

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));

    assert_non_null(fixture);
    for (int at = 0; at < PAIRS; at++) {
        int pair[2];
        assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
        fixture->ours[at] = pair[0];
        fixture->theirs[at] = pair[1];
    }
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    for (int at = 0; at < PAIRS; at++) {
        close(fixture->ours[at]);
        close(fixture->theirs[at]);
    }
    free(fixture);
    return 0;
}

static void note_failure(void *owner, int error)
{
    struct fixture *fixture = owner;

    fixture->failures++;
    fixture->error = error;
}

static void put(struct fixture *fixture, int fd, uint8_t value)
{
    struct vrrp_outbox_packet *packet = vrrp_outbox_next(&fixture->outbox);

    packet->fd = fd;
    packet->mark = 0;
    packet->to_bytes = 0; /* the pair is connected */
    packet->on_error = note_failure;
    packet->owner = fixture;
    packet->length_bytes = 1;
    packet->bytes[0] = value;
}

/* The value of the next packet, or -1. */
static int take(const struct fixture *fixture, int pair)
{
    uint8_t value;

    return recv(fixture->theirs[pair], &value, sizeof(value), MSG_DONTWAIT) == 1 ? value : -1;
}

static void test_nothing_leaves_before_the_flush(void **state)
{
    struct fixture *fixture = *state;

    put(fixture, fixture->ours[0], 1);
    assert_int_equal(take(fixture, 0), -1);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(take(fixture, 0), 1);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(take(fixture, 0), -1);
}

static void test_sockets_may_alternate(void **state)
{
    static const uint8_t pairs[] = {0, 1, 1, 0, 1, 0, 0, 1};
    struct fixture *fixture = *state;
    int last[PAIRS] = {-1, -1};
    size_t taken = 0;

    for (uint8_t at = 0; at < sizeof(pairs); at++)
        put(fixture, fixture->ours[pairs[at]], at);
    vrrp_outbox_flush(&fixture->outbox);
    for (int pair = 0; pair < PAIRS; pair++)
        for (int value = take(fixture, pair); value >= 0; value = take(fixture, pair)) {
            assert_int_equal(pairs[value], pair);
            assert_true(value > last[pair]);
            last[pair] = value;
            taken++;
        }
    assert_int_equal(taken, sizeof(pairs));
    assert_int_equal(fixture->failures, 0);
}

static void test_more_than_it_holds(void **state)
{
    struct fixture *fixture = *state;

    for (int at = 0; at <= VRRP_OUTBOX_PACKETS; at++) {
        put(fixture, fixture->ours[0], (uint8_t)at);
        if (at % 4 == 0) /* the kernel's queue of a local socket is short */
            vrrp_outbox_flush(&fixture->outbox);
        while (at % 4 == 0 && take(fixture, 0) >= 0)
            continue;
    }
    assert_int_equal(fixture->failures, 0);
    for (int at = 0; at <= VRRP_OUTBOX_PACKETS; at++)
        put(fixture, -1, 0);
    assert_int_equal(fixture->failures, VRRP_OUTBOX_PACKETS);
    assert_int_equal(fixture->outbox.count, 1);
}

static void test_one_that_fails_keeps_no_other(void **state)
{
    struct fixture *fixture = *state;

    put(fixture, fixture->ours[0], 1);
    put(fixture, -1, 2);
    put(fixture, -1, 3);
    put(fixture, fixture->ours[0], 4);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(take(fixture, 0), 1);
    assert_int_equal(take(fixture, 0), 4);
    assert_int_equal(fixture->failures, 2);
    assert_int_equal(fixture->error, EBADF);
}

/* A socket that is full: the old ones have left, the rest is refused and gone for good. */
static void test_what_does_not_fit_is_dropped(void **state)
{
    struct fixture *fixture = *state;
    int taken = 0;

    vrrp_socket_limit_queue(fixture->ours[0], 1);
    for (int at = 0; at < VRRP_OUTBOX_PACKETS; at++)
        put(fixture, fixture->ours[0], (uint8_t)at);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(fixture->error, EAGAIN);
    while (take(fixture, 0) == taken)
        taken++;
    assert_int_equal(taken + (int)fixture->failures, VRRP_OUTBOX_PACKETS);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(take(fixture, 0), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_nothing_leaves_before_the_flush, setup, teardown),
        cmocka_unit_test_setup_teardown(test_sockets_may_alternate, setup, teardown),
        cmocka_unit_test_setup_teardown(test_more_than_it_holds, setup, teardown),
        cmocka_unit_test_setup_teardown(test_one_that_fails_keeps_no_other, setup, teardown),
        cmocka_unit_test_setup_teardown(test_what_does_not_fit_is_dropped, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
