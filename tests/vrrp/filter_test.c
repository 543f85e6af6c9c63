/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel runs the program on datagrams of a pair of local sockets: it filters those alike. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/filter.h"

#define PACKET_BYTES 128

struct fixture {
    int ours, theirs;
};

static int setup(void **state)
{
    static struct fixture fixture;
    int pair[2];

    assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
    fixture = (struct fixture){pair[0], pair[1]};
    *state = &fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    close(fixture->ours);
    close(fixture->theirs);
    return 0;
}

static void attach(struct fixture *fixture, uint8_t family, const struct vrrp_filter_vrids *vrids)
{
    struct sock_filter program[VRRP_FILTER_INSTRUCTIONS];
    const struct sock_fprog attached = {vrrp_filter_build(vrids, family, program), program};

    assert_in_range(attached.len, 1, VRRP_FILTER_INSTRUCTIONS);
    assert_int_equal(
        setsockopt(fixture->ours, SOL_SOCKET, SO_ATTACH_FILTER, &attached, sizeof(attached)), 0);
}

/* Whether a packet of that many bytes behind a header of so many gets through. */
static bool passes(struct fixture *fixture, size_t header, size_t length, uint8_t vrid)
{
    uint8_t bytes[PACKET_BYTES] = {0};

    bytes[0] = (uint8_t)(header > 0 ? 0x40 | header / 4 : 0x31);
    bytes[header + 1] = vrid;
    (void)send(fixture->theirs, bytes, header + length, MSG_DONTWAIT);
    return recv(fixture->ours, bytes, sizeof(bytes), MSG_DONTWAIT) >= 0;
}

static const struct row {
    const char *what;
    uint8_t family;
    size_t header;
} rows[] = {
    {"IPv4", AF_INET, 20},
    {"IPv4 with options", AF_INET, 60},
    {"IPv6, which comes without its header", AF_INET6, 0},
};

#define ROWS ARRAY_SIZE(rows)

static void test_ours_always_pass(void **state)
{
    for (size_t at = 0; at < ROWS; at++)
        for (unsigned vrid = 0; vrid < VRRP_FILTER_VRIDS; vrid++) {
            struct vrrp_filter_vrids vrids = {{0}};

            vrrp_filter_add(&vrids, (uint8_t)vrid);
            attach(*state, rows[at].family, &vrids);
            for (int again = 0; again < 8; again++)
                if (!passes(*state, rows[at].header, 12, (uint8_t)vrid))
                    fail_msg("%s: VRID %u does not pass", rows[at].what, vrid);
        }
}

/* Of each set all but one: so few of the others that they wake nobody, and yet some. */
static void test_others_are_a_sample(void **state)
{
    for (size_t at = 0; at < ROWS; at++) {
        struct vrrp_filter_vrids vrids = {{0}};
        unsigned passed = 0;

        for (unsigned vrid = 0; vrid < VRRP_FILTER_VRIDS; vrid += 2)
            vrrp_filter_add(&vrids, (uint8_t)vrid);
        attach(*state, rows[at].family, &vrids);
        for (unsigned again = 0; again < 16; again++)
            for (unsigned vrid = 1; vrid < VRRP_FILTER_VRIDS; vrid += 2)
                passed += passes(*state, rows[at].header, 12, (uint8_t)vrid);
        /* 2048 packets, 128 expected; farther off than any luck. */
        assert_in_range(passed, 2048 / VRRP_FILTER_SAMPLE_RATE / 3,
                        2048 / VRRP_FILTER_SAMPLE_RATE * 3);
    }
}

static void test_too_short_passes_to_be_counted(void **state)
{
    const struct vrrp_filter_vrids none = {{0}};

    for (size_t at = 0; at < ROWS; at++)
        for (size_t length = rows[at].header > 0 ? 0 : 1; length < 2; length++) {
            attach(*state, rows[at].family, &none);
            if (!passes(*state, rows[at].header, length, 0))
                fail_msg("%s: %zu bytes do not pass", rows[at].what, length);
        }
}

#define NUMBERS 5100
#define OFFSET  14

/* Addresses: what passes, and how many steps it takes. Of linux/filter.h the few instructions there are. */
static bool would_pass(const struct sock_filter *program, size_t length, uint32_t word,
                       size_t *steps)
{
    uint32_t accumulator = 0;

    *steps = 0;
    for (size_t at = 0; at < length; at++) {
        const struct sock_filter *instruction = &program[at];
        bool truth;

        ++*steps;
        switch (instruction->code) {
        case BPF_LD | BPF_W | BPF_ABS:
            assert_int_equal(instruction->k, OFFSET);
            accumulator = word;
            break;
        case BPF_JMP | BPF_JA:
            at += instruction->k;
            break;
        case BPF_JMP | BPF_JGE | BPF_K:
        case BPF_JMP | BPF_JGT | BPF_K:
            truth = instruction->code == (BPF_JMP | BPF_JGE | BPF_K) ? accumulator >= instruction->k
                                                                     : accumulator > instruction->k;
            at += truth ? instruction->jt : instruction->jf;
            break;
        case BPF_RET | BPF_K:
            return instruction->k != 0;
        default:
            fail_msg("instruction %u", instruction->code);
        }
    }
    fail_msg("it runs over its end");
    return false;
}

struct wanted {
    uint32_t numbers[NUMBERS];
    struct vrrp_filter_range ranges[NUMBERS];
    struct sock_filter program[VRRP_FILTER_INSTRUCTIONS];
    size_t count, length;
};

static void make(struct wanted *wanted, size_t numbers)
{
    wanted->count = vrrp_filter_merge_ranges(wanted->numbers, numbers, wanted->ranges);
    assert_in_range(wanted->count, 0, VRRP_FILTER_RANGES);
    wanted->length =
        vrrp_filter_build_ranges(wanted->ranges, wanted->count, OFFSET, wanted->program);
    assert_in_range(wanted->length, 1, VRRP_FILTER_INSTRUCTIONS);
}

static bool let(const struct wanted *wanted, uint32_t word)
{
    size_t steps;
    const bool passed = would_pass(wanted->program, wanted->length, word, &steps);

    assert_in_range(steps, 1, 3 * 9);
    return passed;
}

static void nothing_passes_where_nothing_is_wanted(void **state)
{
    static struct wanted wanted;

    (void)state;
    make(&wanted, 0);
    assert_false(let(&wanted, 0));
    assert_false(let(&wanted, UINT32_MAX));
}

static void one_number_passes_alone(void **state)
{
    static struct wanted wanted;

    (void)state;
    wanted.numbers[0] = 0x0a000064;
    make(&wanted, 1);
    assert_true(let(&wanted, 0x0a000064));
    assert_false(let(&wanted, 0x0a000063));
    assert_false(let(&wanted, 0x0a000065));
}

static void the_ends_are_numbers_too(void **state)
{
    static struct wanted wanted;

    (void)state;
    wanted.numbers[1] = UINT32_MAX;
    make(&wanted, 2);
    assert_true(let(&wanted, 0) && let(&wanted, UINT32_MAX));
    assert_false(let(&wanted, 1) || let(&wanted, UINT32_MAX - 1) || let(&wanted, 0x80000000));
}

static void thousands_in_a_row_are_one_range(void **state)
{
    static struct wanted wanted;

    (void)state;
    for (uint32_t at = 0; at < NUMBERS; at++)
        wanted.numbers[at] = 0x0a0a0001 + at / 2; /* some of them twice */
    make(&wanted, NUMBERS);
    assert_int_equal(wanted.count, 1);
    assert_true(let(&wanted, 0x0a0a0001) && let(&wanted, 0x0a0a0001 + (NUMBERS - 1) / 2));
    assert_false(let(&wanted, 0x0a0a0000) || let(&wanted, 0x0a0a0001 + NUMBERS / 2));
}

static void as_many_ranges_as_fit_are_exact(void **state)
{
    static struct wanted wanted;

    (void)state;
    for (uint32_t at = 0; at < VRRP_FILTER_RANGES; at++)
        wanted.numbers[at] = 1000 + 3 * at;
    make(&wanted, VRRP_FILTER_RANGES);
    assert_int_equal(wanted.count, VRRP_FILTER_RANGES);
    for (uint32_t word = 900; word < 1000 + 3 * VRRP_FILTER_RANGES + 100; word++)
        assert_int_equal(let(&wanted, word),
                         word >= 1000 && word % 3 == 1 && word < 1000 + 3 * VRRP_FILTER_RANGES);
}

static void what_is_scattered_passes_with_its_neighbours(void **state)
{
    static struct wanted wanted;

    (void)state;
    for (uint32_t at = 0; at < NUMBERS; at++)
        wanted.numbers[at] = at * 800000 + (at % 7) * 1000;
    make(&wanted, NUMBERS);
    for (uint32_t at = 0; at < NUMBERS; at++)
        assert_true(let(&wanted, wanted.numbers[at]));
    assert_false(let(&wanted, UINT32_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_ours_always_pass, setup, teardown),
        cmocka_unit_test_setup_teardown(test_others_are_a_sample, setup, teardown),
        cmocka_unit_test_setup_teardown(test_too_short_passes_to_be_counted, setup, teardown),
        cmocka_unit_test(nothing_passes_where_nothing_is_wanted),
        cmocka_unit_test(one_number_passes_alone),
        cmocka_unit_test(the_ends_are_numbers_too),
        cmocka_unit_test(thousands_in_a_row_are_one_range),
        cmocka_unit_test(as_many_ranges_as_fit_are_exact),
        cmocka_unit_test(what_is_scattered_passes_with_its_neighbours),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
