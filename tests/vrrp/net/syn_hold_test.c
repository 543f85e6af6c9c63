/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the rules that delay new connections: they drop only SYNs, only to the held endpoints, and
 * only for one second.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "vrrp/net/clients/syn_hold.h"

static void drops_only_syns_to_held_ports(void **unused)
{
    struct net_syn_hold_desired_state desired_state = {
        .endpoint_count = 3, .endpoints = {{.port = 5000}, {.port = 443}}};

    (void)unused;
    assert_int_equal(address_parse("192.0.2.100/32", &desired_state.endpoints[0].address), 0);
    assert_int_equal(address_parse("2001:db8::64", &desired_state.endpoints[1].address), 0);
    char *text = net_syn_hold_format_rules(&desired_state);
    assert_non_null(text);
    assert_non_null(strstr(text, "tcp flags & (syn | ack) == syn drop\n"));
    assert_non_null(
        strstr(text, "add element inet regha_hold held_4 { 192.0.2.100 . 5000 timeout 1000ms }\n"));
    assert_non_null(
        strstr(text, "add element inet regha_hold held_6 { 2001:db8::64 . 443 timeout 1000ms }\n"));
    /* The third endpoint is skipped because it has no address and no port. */
    size_t elements = 0;
    for (const char *cursor = text; (cursor = strstr(cursor, "add element")); cursor++)
        elements++;
    assert_int_equal(elements, 2);
    free(text);
}

static void desired_state_and_status_survive_round_trip(void **unused)
{
    struct net_syn_hold_desired_state desired_state = {
        .serial = 7, .endpoint_count = 1, .endpoints = {{.port = 5000}}};
    const struct net_syn_hold_status status = {
        .serial = 7, .is_installed = true, .error = 95, .unacked_connections = 3};
    struct net_syn_hold_desired_state decoded_desired_state;
    struct net_syn_hold_status decoded_status;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)unused;
    assert_int_equal(address_parse("192.0.2.100/32", &desired_state.endpoints[0].address), 0);
    int length =
        wire_encode(&net_message_syn_hold_desired_state, &desired_state, bytes, sizeof(bytes));
    assert_true(length > 0);
    assert_int_equal(wire_decode(&net_message_syn_hold_desired_state, bytes, (size_t)length,
                                 &decoded_desired_state, sizeof(decoded_desired_state)),
                     0);
    assert_int_equal(decoded_desired_state.endpoints[0].port, 5000);
    assert_true(address_is_same(&decoded_desired_state.endpoints[0].address,
                                &desired_state.endpoints[0].address));
    length = wire_encode(&net_message_syn_hold_status, &status, bytes, sizeof(bytes));
    assert_int_equal(wire_decode(&net_message_syn_hold_status, bytes, (size_t)length,
                                 &decoded_status, sizeof(decoded_status)),
                     0);
    assert_true(decoded_status.is_installed);
    assert_int_equal(decoded_status.serial, 7);
    assert_int_equal(decoded_status.error, 95);
    assert_int_equal(decoded_status.unacked_connections, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drops_only_syns_to_held_ports),
        cmocka_unit_test(desired_state_and_status_survive_round_trip)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
