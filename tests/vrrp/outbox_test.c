/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that queued packets are sent in order, and that a packet that cannot be sent is reported
 * and never retried.
 */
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
    int sender_fds[PAIRS], receiver_fds[PAIRS];
    unsigned failures;
    int error;
};

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));

    assert_non_null(fixture);
    for (int i = 0; i < PAIRS; i++) {
        int pair[2];
        assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
        fixture->sender_fds[i] = pair[0];
        fixture->receiver_fds[i] = pair[1];
    }
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    for (int i = 0; i < PAIRS; i++) {
        close(fixture->sender_fds[i]);
        close(fixture->receiver_fds[i]);
    }
    free(fixture);
    return 0;
}

static void record_failure(void *owner, int error)
{
    struct fixture *fixture = owner;

    fixture->failures++;
    fixture->error = error;
}

static void enqueue(struct fixture *fixture, int fd, uint8_t value)
{
    struct vrrp_outbox_packet *packet = vrrp_outbox_add_packet(&fixture->outbox);

    packet->fd = fd;
    packet->mark = 0;
    packet->destination_bytes = 0; /* The socket pair is connected, so no address is needed. */
    packet->on_error = record_failure;
    packet->owner = fixture;
    packet->length_bytes = 1;
    packet->bytes[0] = value;
}

/* Returns the value of the next received packet, or -1. */
static int receive_value(const struct fixture *fixture, int pair)
{
    uint8_t value;

    return recv(fixture->receiver_fds[pair], &value, sizeof(value), MSG_DONTWAIT) == 1 ? value : -1;
}

static void test_sends_nothing_before_flush(void **state)
{
    struct fixture *fixture = *state;

    enqueue(fixture, fixture->sender_fds[0], 1);
    assert_int_equal(receive_value(fixture, 0), -1);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(receive_value(fixture, 0), 1);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(receive_value(fixture, 0), -1);
}

static void test_keeps_order_across_sockets(void **state)
{
    static const uint8_t pairs[] = {0, 1, 1, 0, 1, 0, 0, 1};
    struct fixture *fixture = *state;
    int last[PAIRS] = {-1, -1};
    size_t received = 0;

    for (uint8_t i = 0; i < sizeof(pairs); i++)
        enqueue(fixture, fixture->sender_fds[pairs[i]], i);
    vrrp_outbox_flush(&fixture->outbox);
    for (int pair = 0; pair < PAIRS; pair++)
        for (int value = receive_value(fixture, pair); value >= 0;
             value = receive_value(fixture, pair)) {
            assert_int_equal(pairs[value], pair);
            assert_true(value > last[pair]);
            last[pair] = value;
            received++;
        }
    assert_int_equal(received, sizeof(pairs));
    assert_int_equal(fixture->failures, 0);
}

static void test_flushes_when_full(void **state)
{
    struct fixture *fixture = *state;

    for (int i = 0; i <= VRRP_OUTBOX_PACKETS_MAX; i++) {
        enqueue(fixture, fixture->sender_fds[0], (uint8_t)i);
        if (i % 4 == 0) /* The kernel's queue of a Unix socket is short. */
            vrrp_outbox_flush(&fixture->outbox);
        while (i % 4 == 0 && receive_value(fixture, 0) >= 0)
            continue;
    }
    assert_int_equal(fixture->failures, 0);
    for (int i = 0; i <= VRRP_OUTBOX_PACKETS_MAX; i++)
        enqueue(fixture, -1, 0);
    assert_int_equal(fixture->failures, VRRP_OUTBOX_PACKETS_MAX);
    assert_int_equal(fixture->outbox.count, 1);
}

static void test_failed_packet_does_not_block_others(void **state)
{
    struct fixture *fixture = *state;

    enqueue(fixture, fixture->sender_fds[0], 1);
    enqueue(fixture, -1, 2);
    enqueue(fixture, -1, 3);
    enqueue(fixture, fixture->sender_fds[0], 4);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(receive_value(fixture, 0), 1);
    assert_int_equal(receive_value(fixture, 0), 4);
    assert_int_equal(fixture->failures, 2);
    assert_int_equal(fixture->error, EBADF);
}

/* When the socket is full, the earlier packets are sent and the rest are dropped permanently. */
static void test_drops_packets_if_socket_is_full(void **state)
{
    struct fixture *fixture = *state;
    int received = 0;

    vrrp_socket_limit_send_queue(fixture->sender_fds[0], 1);
    for (int i = 0; i < VRRP_OUTBOX_PACKETS_MAX; i++)
        enqueue(fixture, fixture->sender_fds[0], (uint8_t)i);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(fixture->error, EAGAIN);
    while (receive_value(fixture, 0) == received)
        received++;
    assert_int_equal(received + (int)fixture->failures, VRRP_OUTBOX_PACKETS_MAX);
    vrrp_outbox_flush(&fixture->outbox);
    assert_int_equal(receive_value(fixture, 0), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_sends_nothing_before_flush, setup, teardown),
        cmocka_unit_test_setup_teardown(test_keeps_order_across_sockets, setup, teardown),
        cmocka_unit_test_setup_teardown(test_flushes_when_full, setup, teardown),
        cmocka_unit_test_setup_teardown(test_failed_packet_does_not_block_others, setup, teardown),
        cmocka_unit_test_setup_teardown(test_drops_packets_if_socket_is_full, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
