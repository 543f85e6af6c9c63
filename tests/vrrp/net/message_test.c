/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the round trip of regha-net's messages, and the rejection of messages that exceed a limit.
 */
#include "vrrp/net/message.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct address ipv4(uint8_t host_byte)
{
    return address_from_ipv4((struct in_addr){htonl(0x0a000000U + host_byte)});
}

static struct net_address_desired_state full_desired_state(void)
{
    struct net_address_desired_state desired_state = {
        .name = "registry",
        .interface = "eth0",
        .vrid = 255,
        .family = AF_INET,
        .should_own_addresses = true,
        .address_count = NET_ADDRESSES_MAX,
        .announce_repeat_count = 5,
        .announce_interval_ns = 60 * INT64_C(1000000000),
        .announce_request_counter = 0xfedcba98,
        .virtual_mac = true,
    };

    for (uint8_t i = 0; i < NET_ADDRESSES_MAX; i++)
        desired_state.addresses[i] = ipv4(i);
    return desired_state;
}

static void desired_state_survives_round_trip(void **state)
{
    const struct net_address_desired_state desired_state = full_desired_state();
    struct net_address_desired_state decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length =
        wire_encode(&net_message_address_desired_state, &desired_state, bytes, sizeof(bytes));

    (void)state;
    assert_true(length > 0);
    assert_int_equal(wire_decode(&net_message_address_desired_state, bytes, (size_t)length,
                                 &decoded, sizeof(decoded)),
                     0);
    assert_string_equal(decoded.name, desired_state.name);
    assert_string_equal(decoded.interface, desired_state.interface);
    assert_int_equal(decoded.vrid, desired_state.vrid);
    assert_true(decoded.should_own_addresses);
    assert_true(decoded.virtual_mac);
    assert_int_equal(decoded.address_count, desired_state.address_count);
    assert_memory_equal(decoded.addresses, desired_state.addresses,
                        sizeof(desired_state.addresses));
    assert_int_equal(decoded.announce_interval_ns, desired_state.announce_interval_ns);
    assert_int_equal(decoded.announce_request_counter, desired_state.announce_request_counter);
}

static void status_survives_round_trip(void **state)
{
    struct net_status status = {
        .name = "registry",
        .interface = "eth0",
        .address_count = 3,
        .is_address_present = {true, false, true},
        .is_converged = true,
        .error = ENODEV,
        .readded_address_count = UINT64_MAX,
        .converged_at_ns = INT64_MAX,
    };
    struct net_status decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)state;
    for (uint8_t i = 0; i < status.address_count; i++)
        status.addresses[i] = ipv4(i);
    const int length = wire_encode(&net_message_address_status, &status, bytes, sizeof(bytes));
    assert_true(length > 0);
    assert_int_equal(
        wire_decode(&net_message_address_status, bytes, (size_t)length, &decoded, sizeof(decoded)),
        0);
    assert_int_equal(decoded.address_count, 3);
    assert_true(decoded.is_address_present[0]);
    assert_false(decoded.is_address_present[1]);
    assert_true(decoded.is_address_present[2]);
    assert_int_equal(decoded.error, ENODEV);
    assert_true(decoded.readded_address_count == UINT64_MAX);
    assert_true(decoded.converged_at_ns == INT64_MAX);
}

static void link_survives_round_trip(void **state)
{
    const struct net_link link = {
        .interface = "a-name-of-15-by",
        .ifindex = UINT32_MAX,
        .is_up = true,
        .mac = {2, 0, 0, 0, 0, 1},
        .mtu = 9000,
        .ipv4 = ipv4(1),
    };
    struct net_link decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&net_message_link_status, &link, bytes, sizeof(bytes));

    (void)state;
    assert_true(length > 0);
    assert_int_equal(
        wire_decode(&net_message_link_status, bytes, (size_t)length, &decoded, sizeof(decoded)), 0);
    assert_string_equal(decoded.interface, link.interface);
    assert_true(decoded.is_up);
    assert_memory_equal(decoded.mac, link.mac, sizeof(link.mac));
    assert_true(address_is_same(&decoded.ipv4, &link.ipv4));
    assert_int_equal(decoded.ipv6.family, 0);
}

/* Every truncated message is rejected without over-reading (checked by ASan). */
static void rejects_truncated_message(void **state)
{
    const struct net_address_desired_state desired_state = full_desired_state();
    struct net_address_desired_state decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length =
        wire_encode(&net_message_address_desired_state, &desired_state, bytes, sizeof(bytes));

    (void)state;
    for (int truncated_bytes = 0; truncated_bytes < length; truncated_bytes++)
        assert_int_equal(wire_decode(&net_message_address_desired_state, bytes,
                                     (size_t)truncated_bytes, &decoded, sizeof(decoded)),
                         -EPROTO);
}

static void rejects_out_of_range_values(void **state)
{
    struct net_address_desired_state desired_state = full_desired_state();
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)state;
    desired_state.address_count = NET_ADDRESSES_MAX + 1;
    assert_int_equal(
        wire_encode(&net_message_address_desired_state, &desired_state, bytes, sizeof(bytes)),
        -EINVAL);
    desired_state = full_desired_state();
    desired_state.addresses[7].prefix_bits = 129;
    assert_int_equal(
        wire_encode(&net_message_address_desired_state, &desired_state, bytes, sizeof(bytes)),
        -EINVAL);
    desired_state = full_desired_state();
    desired_state.announce_interval_ns = -1;
    assert_int_equal(
        wire_encode(&net_message_address_desired_state, &desired_state, bytes, sizeof(bytes)),
        -EINVAL);
}

/*
 * `addresses` and `present` share one count, so a message with two different counts is malformed.
 */
static void rejects_mismatched_array_counts(void **state)
{
    const size_t second_count_offset = WIRE_HEADER_BYTES + 2 + 1 + 2 + 1 + 3 + 1 + 3 * 18;
    struct net_status status = {.name = "r", .interface = "i", .address_count = 3}, decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    int length = wire_encode(&net_message_address_status, &status, bytes, sizeof(bytes));

    (void)state;
    assert_int_equal(bytes[second_count_offset], 3);
    memmove(bytes + second_count_offset + 1, bytes + second_count_offset + 2,
            (size_t)length - second_count_offset - 2); /* Remove one element of `present`. */
    length--;
    bytes[second_count_offset] = 2;
    bytes[2]--;
    assert_int_equal(
        wire_decode(&net_message_address_status, bytes, (size_t)length, &decoded, sizeof(decoded)),
        -EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(desired_state_survives_round_trip),
        cmocka_unit_test(status_survives_round_trip),
        cmocka_unit_test(link_survives_round_trip),
        cmocka_unit_test(rejects_truncated_message),
        cmocka_unit_test(rejects_out_of_range_values),
        cmocka_unit_test(rejects_mismatched_array_counts),
    };

    return cmocka_run_group_tests_name("vrrp/net/message", tests, NULL, NULL);
}
