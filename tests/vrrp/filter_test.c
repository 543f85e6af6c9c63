/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the BPF socket filters. They are attached to a Unix datagram socket pair, which the kernel
 * filters like a raw socket.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/filter.h"

#define PACKET_BYTES 128

struct fixture {
    int receiver_fd, sender_fd;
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

    close(fixture->receiver_fd);
    close(fixture->sender_fd);
    return 0;
}

static void attach(struct fixture *fixture, uint8_t family,
                   const struct vrrp_filter_vrid_set *vrids)
{
    struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX];
    const struct sock_fprog attached = {vrrp_filter_build_for_vrids(vrids, family, program),
                                        program};

    assert_in_range(attached.len, 1, VRRP_FILTER_INSTRUCTIONS_MAX);
    assert_int_equal(
        setsockopt(fixture->receiver_fd, SOL_SOCKET, SO_ATTACH_FILTER, &attached, sizeof(attached)),
        0);
}

/*
 * Returns whether a packet with an IP header of `header` bytes and a payload of `length` bytes
 * passes the filter.
 */
static bool passes(struct fixture *fixture, size_t header, size_t length, uint8_t vrid)
{
    uint8_t bytes[PACKET_BYTES] = {0};

    bytes[0] = (uint8_t)(header > 0 ? 0x40 | header / 4 : 0x31);
    bytes[header + 1] = vrid;
    (void)send(fixture->sender_fd, bytes, header + length, MSG_DONTWAIT);
    return recv(fixture->receiver_fd, bytes, sizeof(bytes), MSG_DONTWAIT) >= 0;
}

static const struct row {
    const char *description;
    uint8_t family;
    size_t header;
} rows[] = {
    {"IPv4", AF_INET, 20},
    {"IPv4 with options", AF_INET, 60},
    {"IPv6, which comes without its header", AF_INET6, 0},
};

#define ROWS ARRAY_SIZE(rows)

static void test_own_vrids_always_pass(void **state)
{
    for (size_t i = 0; i < ROWS; i++)
        for (unsigned vrid = 0; vrid < VRRP_FILTER_VRID_COUNT; vrid++) {
            struct vrrp_filter_vrid_set vrids = {{0}};

            vrrp_filter_add_vrid(&vrids, (uint8_t)vrid);
            attach(*state, rows[i].family, &vrids);
            for (int attempt = 0; attempt < 8; attempt++)
                if (!passes(*state, rows[i].header, 12, (uint8_t)vrid))
                    fail_msg("%s: VRID %u does not pass", rows[i].description, vrid);
        }
}

/* Packets for other VRIDs are sampled: few enough to cause little load, but not none. */
static void test_foreign_vrids_are_sampled(void **state)
{
    for (size_t i = 0; i < ROWS; i++) {
        struct vrrp_filter_vrid_set vrids = {{0}};
        unsigned passed = 0;

        for (unsigned vrid = 0; vrid < VRRP_FILTER_VRID_COUNT; vrid += 2)
            vrrp_filter_add_vrid(&vrids, (uint8_t)vrid);
        attach(*state, rows[i].family, &vrids);
        for (unsigned attempt = 0; attempt < 16; attempt++)
            for (unsigned vrid = 1; vrid < VRRP_FILTER_VRID_COUNT; vrid += 2)
                passed += passes(*state, rows[i].header, 12, (uint8_t)vrid);
        /* 128 of 2048 packets are expected; the range is too wide to fail by chance. */
        assert_in_range(passed, 2048 / VRRP_FILTER_OTHER_VRID_SAMPLE_ONE_IN / 3,
                        2048 / VRRP_FILTER_OTHER_VRID_SAMPLE_ONE_IN * 3);
    }
}

static void test_too_short_passes_to_be_counted(void **state)
{
    const struct vrrp_filter_vrid_set none = {{0}};

    for (size_t i = 0; i < ROWS; i++)
        for (size_t length = rows[i].header > 0 ? 0 : 1; length < 2; length++) {
            attach(*state, rows[i].family, &none);
            if (!passes(*state, rows[i].header, length, 0))
                fail_msg("%s: %zu bytes do not pass", rows[i].description, length);
        }
}

#define NUMBERS 5100
#define OFFSET  14

/*
 * Interprets an address filter, using the few BPF instructions that it needs. Returns whether
 * `word` passes, and counts the steps.
 */
static bool interpret_filter(const struct sock_filter *program, size_t length, uint32_t word,
                             size_t *steps)
{
    uint32_t accumulator = 0;

    *steps = 0;
    for (size_t i = 0; i < length; i++) {
        const struct sock_filter *instruction = &program[i];
        bool is_taken;

        ++*steps;
        switch (instruction->code) {
        case BPF_LD | BPF_W | BPF_ABS:
            assert_int_equal(instruction->k, OFFSET);
            accumulator = word;
            break;
        case BPF_JMP | BPF_JA:
            i += instruction->k;
            break;
        case BPF_JMP | BPF_JGE | BPF_K:
        case BPF_JMP | BPF_JGT | BPF_K:
            is_taken = instruction->code == (BPF_JMP | BPF_JGE | BPF_K)
                           ? accumulator >= instruction->k
                           : accumulator > instruction->k;
            i += is_taken ? instruction->jt : instruction->jf;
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

struct address_filter {
    uint32_t numbers[NUMBERS];
    struct vrrp_filter_range ranges[NUMBERS];
    struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX];
    size_t count, length;
};

static void build_filter(struct address_filter *address_filter, size_t numbers)
{
    address_filter->count =
        vrrp_filter_merge_ranges(address_filter->numbers, numbers, address_filter->ranges);
    assert_in_range(address_filter->count, 0, VRRP_FILTER_RANGES_MAX);
    address_filter->length = vrrp_filter_build_for_ranges(
        address_filter->ranges, address_filter->count, OFFSET, address_filter->program);
    assert_in_range(address_filter->length, 1, VRRP_FILTER_INSTRUCTIONS_MAX);
}

static bool filter_accepts(const struct address_filter *address_filter, uint32_t word)
{
    size_t steps;
    const bool passed =
        interpret_filter(address_filter->program, address_filter->length, word, &steps);

    assert_in_range(steps, 1, 3 * 9);
    return passed;
}

static void empty_filter_passes_nothing(void **state)
{
    static struct address_filter address_filter;

    (void)state;
    build_filter(&address_filter, 0);
    assert_false(filter_accepts(&address_filter, 0));
    assert_false(filter_accepts(&address_filter, UINT32_MAX));
}

static void single_address_matches_exactly(void **state)
{
    static struct address_filter address_filter;

    (void)state;
    address_filter.numbers[0] = 0x0a000064;
    build_filter(&address_filter, 1);
    assert_true(filter_accepts(&address_filter, 0x0a000064));
    assert_false(filter_accepts(&address_filter, 0x0a000063));
    assert_false(filter_accepts(&address_filter, 0x0a000065));
}

static void matches_lowest_and_highest_address(void **state)
{
    static struct address_filter address_filter;

    (void)state;
    address_filter.numbers[1] = UINT32_MAX;
    build_filter(&address_filter, 2);
    assert_true(filter_accepts(&address_filter, 0) && filter_accepts(&address_filter, UINT32_MAX));
    assert_false(filter_accepts(&address_filter, 1) ||
                 filter_accepts(&address_filter, UINT32_MAX - 1) ||
                 filter_accepts(&address_filter, 0x80000000));
}

static void consecutive_addresses_form_one_range(void **state)
{
    static struct address_filter address_filter;

    (void)state;
    for (uint32_t i = 0; i < NUMBERS; i++)
        address_filter.numbers[i] = 0x0a0a0001 + i / 2; /* Includes duplicates. */
    build_filter(&address_filter, NUMBERS);
    assert_int_equal(address_filter.count, 1);
    assert_true(filter_accepts(&address_filter, 0x0a0a0001) &&
                filter_accepts(&address_filter, 0x0a0a0001 + (NUMBERS - 1) / 2));
    assert_false(filter_accepts(&address_filter, 0x0a0a0000) ||
                 filter_accepts(&address_filter, 0x0a0a0001 + NUMBERS / 2));
}

static void filter_is_exact_up_to_range_limit(void **state)
{
    static struct address_filter address_filter;

    (void)state;
    for (uint32_t i = 0; i < VRRP_FILTER_RANGES_MAX; i++)
        address_filter.numbers[i] = 1000 + 3 * i;
    build_filter(&address_filter, VRRP_FILTER_RANGES_MAX);
    assert_int_equal(address_filter.count, VRRP_FILTER_RANGES_MAX);
    for (uint32_t word = 900; word < 1000 + 3 * VRRP_FILTER_RANGES_MAX + 100; word++)
        assert_int_equal(filter_accepts(&address_filter, word),
                         word >= 1000 && word % 3 == 1 && word < 1000 + 3 * VRRP_FILTER_RANGES_MAX);
}

static void scattered_addresses_all_pass(void **state)
{
    static struct address_filter address_filter;

    (void)state;
    for (uint32_t i = 0; i < NUMBERS; i++)
        address_filter.numbers[i] = i * 800000 + (i % 7) * 1000;
    build_filter(&address_filter, NUMBERS);
    for (uint32_t i = 0; i < NUMBERS; i++)
        assert_true(filter_accepts(&address_filter, address_filter.numbers[i]));
    assert_false(filter_accepts(&address_filter, UINT32_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_own_vrids_always_pass, setup, teardown),
        cmocka_unit_test_setup_teardown(test_foreign_vrids_are_sampled, setup, teardown),
        cmocka_unit_test_setup_teardown(test_too_short_passes_to_be_counted, setup, teardown),
        cmocka_unit_test(empty_filter_passes_nothing),
        cmocka_unit_test(single_address_matches_exactly),
        cmocka_unit_test(matches_lowest_and_highest_address),
        cmocka_unit_test(consecutive_addresses_form_one_range),
        cmocka_unit_test(filter_is_exact_up_to_range_limit),
        cmocka_unit_test(scattered_addresses_all_pass),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
