/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the VRRP decoder and encoder with valid packets, including those of real routers, and with
 * each kind of corruption.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "tests/vrrp/packets.h"

/* Validates a packet as the dispatcher would, with one virtual router. */
static enum vrrp_drop_reason validate_packet(const uint8_t *bytes, size_t length,
                                             const struct vrrp_params *params,
                                             struct vrrp_advert *ret_packet)
{
    struct vrrp_datagram datagram;
    uint8_t vrid;
    enum vrrp_drop_reason drop = vrrp_packet_strip_ipv4_header(bytes, length, &datagram);

    if (drop == VRRP_ACCEPTED)
        drop = vrrp_packet_check_header(&datagram, &vrid);
    if (drop == VRRP_ACCEPTED && vrid != params->vrid)
        drop = VRRP_DROP_UNKNOWN_VRID;
    if (drop == VRRP_ACCEPTED)
        drop = vrrp_packet_decode(&datagram, params, ret_packet);
    return drop;
}

/* Copies the packet to the end of its buffer, so that ASan detects over-reads. */
static enum vrrp_drop_reason validate_row(const struct packets_row *row,
                                          struct vrrp_advert *ret_packet)
{
    const struct vrrp_params params = packets_params();
    uint8_t bytes[PACKETS_BYTES];
    const size_t length = packets_build(row, bytes);
    uint8_t *exact = test_malloc(length + 1);

    memcpy(exact + 1, bytes, length);
    const enum vrrp_drop_reason drop = validate_packet(exact + 1, length, &params, ret_packet);
    test_free(exact);
    return drop;
}

static void test_accepts_or_drops_each_packet(void **state)
{
    (void)state;
    for (size_t i = 0; i < PACKETS_ROWS; i++) {
        struct vrrp_advert packet = {.priority = 77};
        const enum vrrp_drop_reason got = validate_row(&packets_rows[i], &packet);

        if (got != packets_rows[i].expected)
            fail_msg("%s: %s, want %s", packets_rows[i].description, vrrp_message_drop_name(got),
                     vrrp_message_drop_name(packets_rows[i].expected));
        if (got != VRRP_ACCEPTED && packet.priority != 77)
            fail_msg("%s: dropped, yet the packet was touched", packets_rows[i].description);
    }
}

static void test_every_reason_has_a_packet(void **state)
{
    bool seen[VRRP_DROP_REASON_COUNT] = {false};

    (void)state;
    for (size_t i = 0; i < PACKETS_ROWS; i++)
        seen[packets_rows[i].expected] = true;
    for (size_t i = 0; i < VRRP_DROP_REASON_COUNT; i++)
        if (!seen[i] && !packets_has_no_row((enum vrrp_drop_reason)i))
            fail_msg("no packet is dropped for %s",
                     vrrp_message_drop_name((enum vrrp_drop_reason)i));
}

/* Captured from routers or computed with independent tools. */
static const struct {
    const char *description;
    const char *hex;
    uint8_t vrid, priority;
    int64_t interval_cs;
    enum vrrp_checksum_mode checksum_form;
} vectors[] = {
    {"V4 message only", "45c0002000000000ff701899c0000202e0000012310164010064a897c0000201", 1, 100,
     100, VRRP_CHECKSUM_RFC9568},
    {"V5 pseudo-header", PACKETS_GOOD, 1, 100, 100, VRRP_CHECKSUM_RFC5798},
    {"V6 priority 0", "45c0002000000000ff701899c0000202e00000123101000100646a06c0000201", 1, 0, 100,
     VRRP_CHECKSUM_RFC5798},
    {"V7 three addresses, 1 cs",
     "45c0002800000000ff70d0900a000003e000001231fffe030001b1f40a0000010a0000020a000004", 255, 254,
     1, VRRP_CHECKSUM_RFC9568},
    {"V8 three addresses, 4095 cs",
     "45c0002800000000ff70d0900a000003e000001231fffe030fffb75c0a0000010a0000020a000004", 255, 254,
     4095, VRRP_CHECKSUM_RFC5798},
    {"keepalived 2.2.7", "45c0002400010000ff701894c0000202e0000012310ac8020064df2ec0000264c0000265",
     10, 200, 100, VRRP_CHECKSUM_RFC5798},
    {"FRR 8.4.4", "45c0002094154000ff704482c0000203e0000012311496010064d37ac0000278", 20, 150, 100,
     VRRP_CHECKSUM_RFC5798},
};

static void test_decodes_reference_packets(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(vectors); i++) {
        struct vrrp_params params = packets_params();
        struct vrrp_advert packet;
        uint8_t bytes[PACKETS_BYTES];
        const size_t length = packets_from_hex(vectors[i].hex, bytes);

        params.vrid = vectors[i].vrid;
        params.peer_count = params.foreign_router_count = 0;
        if (validate_packet(bytes, length, &params, &packet) != VRRP_ACCEPTED)
            fail_msg("%s is not accepted", vectors[i].description);
        assert_int_equal(packet.priority, vectors[i].priority);
        assert_int_equal(packet.advert_interval_ns, vectors[i].interval_cs * NS_PER_CENTISECOND);
        assert_int_equal(packet.checksum_form, vectors[i].checksum_form);
    }
}

/* Encodes the same vectors and compares them byte for byte. */
static void test_encodes_reference_packets(void **state)
{
    (void)state;
    for (size_t i = 0; i < 5; i++) {
        struct vrrp_params params = packets_params();
        struct vrrp_advert advert = {
            .priority = vectors[i].priority,
            .checksum_form = vectors[i].checksum_form,
        };
        const struct address group = vrrp_packet_multicast_group(AF_INET);
        uint8_t expected[PACKETS_BYTES], got[VRRP_PACKET_BYTES_MAX];
        const size_t length = packets_from_hex(vectors[i].hex, expected);

        params.vrid = vectors[i].vrid;
        params.advert_interval_ns = vectors[i].interval_cs * NS_PER_CENTISECOND;
        memcpy(params.source.bytes, expected + 12, ADDRESS_IPV4_BYTES);
        params.address_count = expected[23];
        for (size_t n = 0; n < params.address_count; n++) {
            params.addresses[n] = (struct address){.family = AF_INET, .prefix_bits = 32};
            memcpy(params.addresses[n].bytes, expected + 28 + 4 * n, ADDRESS_IPV4_BYTES);
        }
        assert_int_equal(vrrp_packet_encode(&params, &advert, &group, got),
                         length - PACKETS_VRRP_OFFSET);
        assert_memory_equal(got, expected + PACKETS_VRRP_OFFSET, length - PACKETS_VRRP_OFFSET);
    }
}

static void test_flags_interval_and_address_mismatch(void **state)
{
    static const struct {
        const char *description;
        struct packets_row row;
        bool interval, addresses, greater;
    } rows[] = {
        {"nothing", {"", PACKETS_GOOD, "", 0, false, VRRP_ACCEPTED}, false, false, false},
        {"interval", {"", PACKETS_GOOD, "25:32", 0, true, VRRP_ACCEPTED}, true, false, false},
        {"address", {"", PACKETS_GOOD, "31:07", 0, true, VRRP_ACCEPTED}, false, true, false},
        {"one address more",
         {"", PACKETS_GOOD, "23:02", 4, true, VRRP_ACCEPTED},
         false,
         true,
         false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_advert packet;

        assert_int_equal(validate_row(&rows[i].row, &packet), VRRP_ACCEPTED);
        assert_int_equal(packet.interval_differs, rows[i].interval);
        assert_int_equal(packet.addresses_differ, rows[i].addresses);
        assert_int_equal(packet.has_greater_sender_address, rows[i].greater);
        assert_true(packet.is_sender_configured);
    }
}

/*
 * RFC 9568 section 6.4.3: addresses compare as unsigned, in network byte order, so 192.0.2.200 is
 * greater than 192.0.2.9.
 */
static void test_compares_sender_address_unsigned(void **state)
{
    static const struct packets_row row = {"", PACKETS_GOOD, "15:c8", 0, true, VRRP_ACCEPTED};
    struct vrrp_params params = packets_params();
    struct vrrp_advert packet;
    uint8_t bytes[PACKETS_BYTES];
    const size_t length = packets_build(&row, bytes);

    (void)state;
    params.peer_count = params.foreign_router_count = 0;
    assert_int_equal(validate_packet(bytes, length, &params, &packet), VRRP_ACCEPTED);
    assert_true(packet.has_greater_sender_address && !packet.is_sender_configured);
}

static void test_unicast_checks_source_and_destination(void **state)
{
    static const struct {
        const char *description;
        struct packets_row row;
        enum vrrp_drop_reason expected;
    } rows[] = {
        {"to another address of ours",
         {"", PACKETS_GOOD, "16:c6 17:33 18:64 19:09", 0, true, VRRP_ACCEPTED},
         VRRP_ACCEPTED},
        {"to us, from a peer",
         {"", PACKETS_GOOD, "16:c0 17:00 18:02 19:09", 0, true, VRRP_ACCEPTED},
         VRRP_ACCEPTED},
        {"to us, from a stranger",
         {"", PACKETS_GOOD, "15:06 16:c0 17:00 18:02 19:09", 0, true, VRRP_ACCEPTED},
         VRRP_DROP_UNKNOWN_SOURCE},
        {"to the group, from a peer that is not reloaded yet",
         {"", PACKETS_GOOD, "", 0, false, VRRP_ACCEPTED},
         VRRP_ACCEPTED},
        {"to the group, from a stranger",
         {"", PACKETS_GOOD, "15:06", 0, true, VRRP_ACCEPTED},
         VRRP_DROP_UNKNOWN_SOURCE},
        {"version 2, from a stranger",
         {"", PACKETS_GOOD, "15:06 20:21", 0, true, VRRP_ACCEPTED},
         VRRP_DROP_UNKNOWN_SOURCE},
        {"to another group",
         {"", PACKETS_GOOD, "19:13", 0, true, VRRP_ACCEPTED},
         VRRP_DROP_BAD_DESTINATION},
        {"across a router",
         {"", PACKETS_GOOD, "8:fe 16:c0 17:00 18:02 19:09", 0, true, VRRP_ACCEPTED},
         VRRP_DROP_BAD_TTL},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_params params = packets_params();
        struct vrrp_advert packet;
        uint8_t bytes[PACKETS_BYTES];
        const size_t length = packets_build(&rows[i].row, bytes);

        params.transport = VRRP_TRANSPORT_UNICAST;
        if (validate_packet(bytes, length, &params, &packet) != rows[i].expected)
            fail_msg("%s", rows[i].description);
    }
}

/* A multicast router without a peer list must reject unicast adverts. */
static void test_open_multicast_rejects_unicast(void **state)
{
    static const struct packets_row row = {"", PACKETS_GOOD, "16:c0 17:00 18:02 19:09",
                                           0,  true,         VRRP_ACCEPTED};
    struct vrrp_params params = packets_params();
    struct vrrp_advert packet;
    uint8_t bytes[PACKETS_BYTES];
    const size_t length = packets_build(&row, bytes);

    (void)state;
    params.peer_count = params.foreign_router_count = 0;
    assert_int_equal(validate_packet(bytes, length, &params, &packet), VRRP_DROP_BAD_DESTINATION);
}

/* A unicast router without peers must not accept every sender. */
static void test_unicast_without_peers_rejects_senders(void **state)
{
    static const struct packets_row row = {"", PACKETS_GOOD, "16:c0 17:00 18:02 19:09",
                                           0,  true,         VRRP_ACCEPTED};
    struct vrrp_params params = packets_params();
    struct vrrp_advert packet;
    uint8_t bytes[PACKETS_BYTES];
    const size_t length = packets_build(&row, bytes);

    (void)state;
    params.transport = VRRP_TRANSPORT_UNICAST;
    params.peer_count = params.foreign_router_count = 0;
    assert_int_equal(validate_packet(bytes, length, &params, &packet), VRRP_DROP_UNKNOWN_SOURCE);
    params.accept_any_source = true; /* Unless the peers' source addresses are unknown. */
    assert_int_equal(validate_packet(bytes, length, &params, &packet), VRRP_ACCEPTED);
}

static void receive_checksum_form(struct vrrp_peer_quirks *quirks,
                                  enum vrrp_checksum_mode checksum_form)
{
    const struct vrrp_advert packet = {.checksum_form = checksum_form};

    vrrp_packet_update_peer_quirks(quirks, &packet);
}

/*
 * The router switches to a peer's checksum form if the peer uses only that form, and switches back
 * on the first advert in the default form.
 */
static void test_adapts_to_peer_checksum_form(void **state)
{
    struct vrrp_peer_quirks quirks = {0};

    (void)state;
    assert_int_equal(vrrp_packet_choose_checksum(&quirks, VRRP_CHECKSUM_AUTO),
                     VRRP_CHECKSUM_RFC5798);
    receive_checksum_form(&quirks, VRRP_CHECKSUM_RFC9568);
    receive_checksum_form(&quirks, VRRP_CHECKSUM_RFC9568);
    assert_int_equal(vrrp_packet_choose_checksum(&quirks, VRRP_CHECKSUM_AUTO),
                     VRRP_CHECKSUM_RFC5798);
    for (int i = 0; i < 1000; i++)
        receive_checksum_form(&quirks, VRRP_CHECKSUM_RFC9568);
    assert_int_equal(vrrp_packet_choose_checksum(&quirks, VRRP_CHECKSUM_AUTO),
                     VRRP_CHECKSUM_RFC9568);
    assert_int_equal(vrrp_packet_choose_checksum(&quirks, VRRP_CHECKSUM_RFC5798),
                     VRRP_CHECKSUM_RFC5798);
    receive_checksum_form(&quirks, VRRP_CHECKSUM_RFC5798);
    assert_int_equal(vrrp_packet_choose_checksum(&quirks, VRRP_CHECKSUM_AUTO),
                     VRRP_CHECKSUM_RFC5798);
    assert_int_equal(vrrp_packet_choose_checksum(&quirks, VRRP_CHECKSUM_RFC9568),
                     VRRP_CHECKSUM_RFC9568);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_accepts_or_drops_each_packet),
        cmocka_unit_test(test_every_reason_has_a_packet),
        cmocka_unit_test(test_decodes_reference_packets),
        cmocka_unit_test(test_encodes_reference_packets),
        cmocka_unit_test(test_flags_interval_and_address_mismatch),
        cmocka_unit_test(test_compares_sender_address_unsigned),
        cmocka_unit_test(test_unicast_checks_source_and_destination),
        cmocka_unit_test(test_open_multicast_rejects_unicast),
        cmocka_unit_test(test_unicast_without_peers_rejects_senders),
        cmocka_unit_test(test_adapts_to_peer_checksum_form),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
