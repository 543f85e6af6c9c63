/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests VRRPv2, and VRRPv3 over IPv6, with valid packets, including those of real routers, and with
 * each kind of corruption.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "tests/vrrp/packets.h"

#define MESSAGE_BYTES   256
#define CHECKSUM_OFFSET 6

/* From 192.0.2.2: VRID 1, priority 100, interval 1 s, address 192.0.2.1. */
#define V2_GOOD  "210164010001b8fac00002010000000000000000"
#define V2_OWNER "2101ff01000100ffc00002010000000000000000"
/* Like V2_GOOD, with authentication type 1 and password "secret12". */
#define V2_PASSWORD "2101640101010000c00002017365637265743132"
/* From fe80::2: VRID 1, priority 100, interval 100 cs, addresses fe80::1 and 2001:db8::1. */
#define V6_GOOD                                                                                    \
    "310164020064402cfe800000000000000000000000000001"                                             \
    "20010db8000000000000000000000001"
#define V6_GLOBAL_ONLY "310164010064000020010db8000000000000000000000001"
#define CARP_IPV6                                                                                  \
    "2101000700010000"                                                                             \
    "00000000000000000000000000000000000000000000000000000000"

enum kind {
    V2,
    V2_WITH_PASSWORD,
    V6,
    V6_UNICAST,
    V3, /* VRRPv3 over IPv4. */
    KINDS,
};

struct row {
    const char *description;
    enum kind kind;    /* Kind of the receiving router. */
    const char *hex;   /* The VRRP message. */
    const char *edits; /* Bytes to overwrite in the message: "OFFSET:BYTE ...", with BYTE in hex. */
    int grow_bytes;    /* Number of zeros to append; if negative, of bytes to remove. */
    bool fix_checksum; /* Recompute the checksum after editing. */
    const char *source, *destination;
    int ttl;
    enum vrrp_drop_reason expected;
};

#define IPV4(description, kind, hex, edits, grow, sum, expected)                                   \
    {                                                                                              \
        description, kind, hex, edits, grow, sum, "192.0.2.2", "224.0.0.18", 255, expected         \
    }
#define IPV6(description, kind, hex, edits, grow, sum, expected)                                   \
    {                                                                                              \
        description, kind, hex, edits, grow, sum, "fe80::2", "ff02::12", 255, expected             \
    }

static const struct row rows[] = {
    IPV4("version 2", V2, V2_GOOD, "", 0, false, VRRP_ACCEPTED),
    IPV4("version 2, priority 0", V2, "2101000100011cfbc00002010000000000000000", "", 0, false,
         VRRP_ACCEPTED),
    IPV4("data of type 0 is ignored", V2, V2_GOOD, "12:61 19:62", 0, true, VRRP_ACCEPTED),
    IPV4("the owner may list what he has", V2, V2_OWNER, "11:07", 0, true, VRRP_ACCEPTED),
    IPV4("the right password", V2_WITH_PASSWORD, V2_PASSWORD, "", 0, true, VRRP_ACCEPTED),
    {"TTL 254", V2, V2_GOOD, "", 0, false, "192.0.2.2", "224.0.0.18", 254, VRRP_DROP_BAD_TTL},
    IPV4("version 3 to version 2", V2, "3101640100640606c0000201", "", 0, false,
         VRRP_DROP_VERSION_MISMATCH),
    IPV4("version 2 to version 3", V3, V2_GOOD, "", 0, false, VRRP_DROP_VERSION_MISMATCH),
    IPV4("no address", V2, V2_GOOD, "3:00", -4, true, VRRP_DROP_NO_ADDRESSES),
    IPV4("authentication data missing", V2, V2_GOOD, "", -8, true, VRRP_DROP_BAD_LENGTH),
    IPV4("one byte less", V2, V2_GOOD, "", -1, true, VRRP_DROP_BAD_LENGTH),
    IPV4("one byte more", V2, V2_GOOD, "", 1, false, VRRP_DROP_BAD_LENGTH),
    IPV4("count + 1", V2, V2_GOOD, "3:02", 0, true, VRRP_DROP_BAD_LENGTH),
    IPV4("count 255", V2, V2_GOOD, "3:ff", 0, true, VRRP_DROP_BAD_LENGTH),
    IPV4("checksum 0", V2, V2_GOOD, "6:00 7:00", 0, false, VRRP_DROP_BAD_CHECKSUM),
    IPV4("checksum with a pseudo-header", V2, V2_GOOD, "6:16 7:51", 0, false,
         VRRP_DROP_BAD_CHECKSUM),
    IPV4("authentication data is in the checksum", V2, V2_GOOD, "19:01", 0, false,
         VRRP_DROP_BAD_CHECKSUM),
    IPV4("interval 0", V2, V2_GOOD, "5:00", 0, true, VRRP_DROP_ZERO_INTERVAL),
    IPV4("RFC 3768 7.1: another interval", V2, V2_GOOD, "5:02", 0, true,
         VRRP_DROP_INTERVAL_MISMATCH),
    IPV4("RFC 3768 7.1: other addresses", V2, V2_GOOD, "11:07", 0, true,
         VRRP_DROP_ADDRESS_MISMATCH),
    IPV4("one address more", V2, V2_GOOD, "3:02", 4, true, VRRP_DROP_ADDRESS_MISMATCH),
    IPV4("a password, and we have none", V2, V2_PASSWORD, "", 0, true, VRRP_DROP_AUTHENTICATION),
    IPV4("authentication type 2", V2, V2_GOOD, "4:02", 0, true, VRRP_DROP_AUTHENTICATION),
    IPV4("no password, and we have one", V2_WITH_PASSWORD, V2_GOOD, "", 0, true,
         VRRP_DROP_AUTHENTICATION),
    IPV4("another password", V2_WITH_PASSWORD, V2_PASSWORD, "19:33", 0, true,
         VRRP_DROP_AUTHENTICATION),
    IPV4("the beginning of the password", V2_WITH_PASSWORD, V2_PASSWORD, "19:00", 0, true,
         VRRP_DROP_AUTHENTICATION),
    {"a stray router", V2, V2_GOOD, "", 0, false, "192.0.2.77", "224.0.0.18", 255,
     VRRP_DROP_UNKNOWN_SOURCE},

    IPV6("IPv6", V6, V6_GOOD, "", 0, false, VRRP_ACCEPTED),
    IPV6("IPv6, priority 0", V6, V6_GOOD, "2:00 6:a4", 0, false, VRRP_ACCEPTED),
    IPV6("reserved bits are ignored", V6, V6_GOOD, "4:f0", 0, true, VRRP_ACCEPTED),
    IPV6("other addresses are worth a line", V6, V6_GOOD, "39:09", 0, true, VRRP_ACCEPTED),
    {"unicast", V6_UNICAST, V6_GOOD, "", 0, true, "fe80::2", "fe80::9", 255, VRRP_ACCEPTED},
    {"unicast of a global address", V6_UNICAST, V6_GOOD, "", 0, true, "2001:db8::2", "fe80::9", 255,
     VRRP_ACCEPTED},
    {"hop limit 254", V6, V6_GOOD, "", 0, false, "fe80::2", "ff02::12", 254, VRRP_DROP_BAD_TTL},
    {"unicast, hop limit 254", V6_UNICAST, V6_GOOD, "", 0, true, "fe80::2", "fe80::9", 254,
     VRRP_DROP_BAD_TTL},
    IPV6("7 bytes", V6, V6_GOOD, "", -33, false, VRRP_DROP_TRUNCATED),
    IPV6("version 2 over IPv6", V6, V2_GOOD, "", 0, false, VRRP_DROP_BAD_VERSION),
    IPV6("version 4", V6, V6_GOOD, "0:41", 0, true, VRRP_DROP_BAD_VERSION),
    IPV6("type 2", V6, V6_GOOD, "0:32", 0, true, VRRP_DROP_BAD_TYPE),
    IPV6("CARP", V6, CARP_IPV6, "", 0, false, VRRP_DROP_CARP),
    IPV6("VRID of nobody here", V6, V6_GOOD, "1:02", 0, true, VRRP_DROP_UNKNOWN_VRID),
    IPV6("erratum 8299: no address", V6, V6_GOOD, "3:00", -32, true, VRRP_DROP_NO_ADDRESSES),
    IPV6("count + 1", V6, V6_GOOD, "3:03", 0, true, VRRP_DROP_BAD_LENGTH),
    IPV6("as long as IPv4 addresses", V6, V6_GOOD, "", -24, true, VRRP_DROP_BAD_LENGTH),
    IPV6("8 zeros more", V6, V6_GOOD, "", 8, true, VRRP_DROP_BAD_LENGTH),
    IPV6("28 bytes more, an authentication trailer", V6, V6_GOOD, "", 28, true,
         VRRP_DROP_BAD_LENGTH),
    IPV6("checksum one off", V6, V6_GOOD, "7:2d", 0, false, VRRP_DROP_BAD_CHECKSUM),
    IPV6("checksum of the message alone", V6, V6_GOOD, "6:3f 7:f6", 0, false,
         VRRP_DROP_BAD_CHECKSUM),
    {"checksum of another destination", V6_UNICAST, V6_GOOD, "", 0, false, "fe80::2", "fe80::9",
     255, VRRP_DROP_BAD_CHECKSUM},
    IPV6("erratum 8301: interval 0", V6, V6_GOOD, "4:00 5:00", 0, true, VRRP_DROP_ZERO_INTERVAL),
    IPV6("erratum 8300: the first address is global", V6, V6_GOOD, "8:20 9:01", 0, true,
         VRRP_DROP_MISSING_LINK_LOCAL),
    IPV6("our addresses without the link-local one, as of a keepalived that has none", V6,
         V6_GLOBAL_ONLY, "", 0, true, VRRP_ACCEPTED),
    IPV6("other ones without it", V6, V6_GLOBAL_ONLY, "23:07", 0, true,
         VRRP_DROP_MISSING_LINK_LOCAL),
    IPV6("erratum 8300: fec0::", V6, V6_GOOD, "9:c0", 0, true, VRRP_DROP_MISSING_LINK_LOCAL),
    {"unicast to a multicast router", V6, V6_GOOD, "", 0, true, "fe80::2", "fe80::9", 255,
     VRRP_ACCEPTED},
    {"multicast to a unicast router", V6_UNICAST, V6_GOOD, "", 0, false, "fe80::2", "ff02::12", 255,
     VRRP_ACCEPTED},
    {"to somebody else", V6, V6_GOOD, "", 0, true, "fe80::2", "fe80::8", 255,
     VRRP_DROP_BAD_DESTINATION},
    {"another group", V6, V6_GOOD, "", 0, true, "fe80::2", "ff02::1", 255,
     VRRP_DROP_BAD_DESTINATION},
    {"RFC 9568 5.1.2.1: not link-local", V6, V6_GOOD, "", 0, true, "2001:db8::2", "ff02::12", 255,
     VRRP_DROP_BAD_SOURCE},
    {"from no address", V6, V6_GOOD, "", 0, true, "::", "ff02::12", 255, VRRP_DROP_BAD_SOURCE},
    {"unicast from a group", V6_UNICAST, V6_GOOD, "", 0, true, "ff02::2", "fe80::9", 255,
     VRRP_DROP_BAD_SOURCE},
    {"our own address", V6, V6_GOOD, "", 0, true, "fe80::9", "ff02::12", 255, VRRP_DROP_OWN_SOURCE},
    {"a stray router", V6, V6_GOOD, "", 0, true, "fe80::77", "ff02::12", 255,
     VRRP_DROP_UNKNOWN_SOURCE},
    {"unicast from a stranger", V6_UNICAST, V6_GOOD, "", 0, true, "fe80::77", "fe80::9", 255,
     VRRP_DROP_UNKNOWN_SOURCE},
};

#define ROWS ARRAY_SIZE(rows)

static struct address address_of(const char *text)
{
    struct address address = {0};

    assert_int_equal(address_parse(text, &address), 0);
    return address;
}

static struct vrrp_params params_of(enum kind kind)
{
    struct vrrp_params params = packets_params();

    if (kind == V2 || kind == V2_WITH_PASSWORD)
        params.version = 2;
    if (kind == V2_WITH_PASSWORD) {
        params.password_bytes = 8;
        memcpy(params.password, "secret12", 8);
    }
    if (kind != V6 && kind != V6_UNICAST)
        return params;
    params.family = AF_INET6;
    params.transport = kind == V6_UNICAST ? VRRP_TRANSPORT_UNICAST : VRRP_TRANSPORT_MULTICAST;
    params.address_count = 2;
    params.addresses[0] = address_of("fe80::1");
    params.addresses[1] = address_of("2001:db8::1");
    params.source = address_of("fe80::9");
    params.peer_count = 3;
    params.peers[0] = address_of("fe80::2");
    params.peers[1] = address_of("2001:db8::2");
    params.peers[2] = address_of("ff02::2");
    params.foreign_router_count = 0;
    return params;
}

/* A straightforward bytewise checksum, independent of the code under test. */
static void put_checksum(const struct row *row, uint8_t *bytes, size_t length)
{
    const struct address endpoints[] = {address_of(row->source), address_of(row->destination)};
    const bool pseudo = bytes[0] >> 4 == 3;
    uint32_t sum = pseudo ? 112 + (uint32_t)length : 0;

    bytes[CHECKSUM_OFFSET] = bytes[CHECKSUM_OFFSET + 1] = 0;
    for (size_t i = 0; i < length; i++)
        sum += (uint32_t)bytes[i] << (i % 2 ? 0 : 8);
    for (size_t j = 0; pseudo && j < 2; j++)
        for (size_t i = 0; i < address_size_bytes(&endpoints[j]); i++)
            sum += (uint32_t)endpoints[j].bytes[i] << (i % 2 ? 0 : 8);
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    bytes[CHECKSUM_OFFSET] = (uint8_t)(~sum >> 8);
    bytes[CHECKSUM_OFFSET + 1] = (uint8_t)~sum;
}

static size_t build_message(const struct row *row, uint8_t *bytes)
{
    unsigned offset, value;
    int used;

    memset(bytes, 0, MESSAGE_BYTES);
    const size_t length = (size_t)((int)packets_from_hex(row->hex, bytes) + row->grow_bytes);
    for (const char *edits = row->edits; sscanf(edits, "%u:%x%n", &offset, &value, &used) == 2;
         edits += used)
        bytes[offset] = (uint8_t)value;
    if (row->fix_checksum)
        put_checksum(row, bytes, length);
    return length;
}

/* Decodes from a buffer of exactly the message's size, so that ASan detects over-reads. */
static enum vrrp_drop_reason validate_row(const struct row *row, struct vrrp_advert *ret_packet)
{
    const struct vrrp_params params = params_of(row->kind);
    uint8_t bytes[MESSAGE_BYTES], vrid;
    const size_t length = build_message(row, bytes);
    uint8_t *exact = test_malloc(length);
    const struct vrrp_datagram datagram = {
        .source = address_of(row->source),
        .destination = address_of(row->destination),
        .ttl = (uint8_t)row->ttl,
        .bytes = exact,
        .length_bytes = length,
    };

    memcpy(exact, bytes, length);
    enum vrrp_drop_reason drop = vrrp_packet_check_header(&datagram, &vrid);
    if (drop == VRRP_ACCEPTED && vrid != params.vrid)
        drop = VRRP_DROP_UNKNOWN_VRID;
    if (drop == VRRP_ACCEPTED)
        drop = vrrp_packet_decode(&datagram, &params, ret_packet);
    test_free(exact);
    return drop;
}

static void test_accepts_or_drops_each_packet(void **state)
{
    (void)state;
    for (size_t i = 0; i < ROWS; i++) {
        struct vrrp_advert packet = {.priority = 77};
        const enum vrrp_drop_reason got = validate_row(&rows[i], &packet);

        if (got != rows[i].expected)
            fail_msg("%s: %s, want %s", rows[i].description, vrrp_message_drop_name(got),
                     vrrp_message_drop_name(rows[i].expected));
        if (got != VRRP_ACCEPTED && packet.priority != 77)
            fail_msg("%s: dropped, yet the packet was touched", rows[i].description);
    }
}

/*
 * Covers every drop reason except an invalid IP header, including those that VRRPv3 over IPv4
 * cannot produce.
 */
static void test_every_reason_has_a_packet(void **state)
{
    bool seen[VRRP_DROP_REASON_COUNT] = {[VRRP_DROP_BAD_IP_HEADER] = true};

    (void)state;
    for (size_t i = 0; i < ROWS; i++)
        seen[rows[i].expected] = true;
    for (size_t i = 0; i < VRRP_DROP_REASON_COUNT; i++)
        if (!seen[i])
            fail_msg("no packet is dropped for %s",
                     vrrp_message_drop_name((enum vrrp_drop_reason)i));
}

static void test_decodes_advert_fields(void **state)
{
    struct vrrp_advert packet;

    (void)state;
    assert_int_equal(validate_row(&rows[0], &packet), VRRP_ACCEPTED);
    assert_int_equal(packet.priority, 100);
    assert_int_equal(packet.advert_interval_ns, NS_PER_S);
    /* The default form, which is not logged. */
    assert_int_equal(packet.checksum_form, VRRP_CHECKSUM_RFC5798);
    assert_false(packet.has_greater_sender_address || packet.interval_differs ||
                 packet.addresses_differ);
    for (size_t i = 0; i < ROWS; i++) {
        if (rows[i].expected != VRRP_ACCEPTED)
            continue;
        assert_int_equal(validate_row(&rows[i], &packet), VRRP_ACCEPTED);
        assert_int_equal(packet.advert_interval_ns, NS_PER_S);
        assert_int_equal(packet.checksum_form, VRRP_CHECKSUM_RFC5798);
    }
}

/* All 16 bytes are compared, as unsigned values. */
static void test_compares_ipv6_sender_address(void **state)
{
    struct row row = {"", V6, V6_GOOD, "", 0, true, "fe80::f0", "ff02::12", 255, VRRP_ACCEPTED};
    struct vrrp_params params = params_of(V6);
    struct vrrp_advert packet;
    uint8_t bytes[MESSAGE_BYTES];
    const struct vrrp_datagram datagram = {
        .source = address_of(row.source),
        .destination = address_of(row.destination),
        .ttl = 255,
        .length_bytes = build_message(&row, bytes),
        .bytes = bytes,
    };

    (void)state;
    params.peer_count = 0;
    assert_int_equal(vrrp_packet_decode(&datagram, &params, &packet), VRRP_ACCEPTED);
    assert_true(packet.has_greater_sender_address);
    params.source = address_of("fe80::1:0");
    assert_int_equal(vrrp_packet_decode(&datagram, &params, &packet), VRRP_ACCEPTED);
    assert_false(packet.has_greater_sender_address);
}

/*
 * Captured from keepalived 2.2.7 or computed with independent tools. Used for both encoding and
 * decoding.
 */
static const struct {
    const char *description, *hex, *source;
    uint8_t version, vrid, priority;
    int64_t interval_ns;
    size_t count;
    const char *addresses[3];
} vectors[] = {
    {"version 2", V2_GOOD, "192.0.2.2", 2, 1, 100, NS_PER_S, 1, {"192.0.2.1"}},
    {"version 2, owner of two",
     "210aff0200015beac0000201c00002050000000000000000",
     "192.0.2.1",
     2,
     10,
     255,
     NS_PER_S,
     2,
     {"192.0.2.1", "192.0.2.5"}},
    {"keepalived, version 2",
     "210bc80100015483c000026e0000000000000000",
     "192.0.2.2",
     2,
     11,
     200,
     NS_PER_S,
     1,
     {"192.0.2.110"}},
    {"keepalived, version 2, stopping",
     "210b000100011c84c000026e0000000000000000",
     "192.0.2.2",
     2,
     11,
     0,
     NS_PER_S,
     1,
     {"192.0.2.110"}},
    {"IPv6", V6_GOOD, "fe80::2", 3, 1, 100, NS_PER_S, 2, {"fe80::1", "2001:db8::1"}},
    {"IPv6, priority 0",
     "310100020064a42cfe80000000000000000000000000000120010db8000000000000000000000001",
     "fe80::2",
     3,
     1,
     0,
     NS_PER_S,
     2,
     {"fe80::1", "2001:db8::1"}},
    {"IPv6, owner, 1 cs",
     "3107ff010001d354fe800000000000000000000000000001",
     "fe80::1",
     3,
     7,
     255,
     NS_PER_CENTISECOND,
     1,
     {"fe80::1"}},
    {"keepalived, IPv6",
     "310cc8020032da55fe80000000000000000000000000010020010db8000000000000000000000100",
     "fe80::1",
     3,
     12,
     200,
     NS_PER_S / 2,
     2,
     {"fe80::100", "2001:db8::100"}},
};

static struct vrrp_params params_of_vector(size_t vector)
{
    struct vrrp_params params = {
        .vrid = vectors[vector].vrid,
        .version = vectors[vector].version,
        .source = address_of(vectors[vector].source),
        .advert_interval_ns = vectors[vector].interval_ns,
        .address_count = (uint8_t)vectors[vector].count,
    };

    params.family = params.source.family;
    for (size_t j = 0; j < vectors[vector].count; j++)
        params.addresses[j] = address_of(vectors[vector].addresses[j]);
    return params;
}

static void test_encodes_and_decodes_reference_packets(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(vectors); i++) {
        struct vrrp_params params = params_of_vector(i);
        const struct vrrp_advert advert = {
            .priority = vectors[i].priority,
            .checksum_form = VRRP_CHECKSUM_RFC9568, /* Irrelevant for VRRPv2 and IPv6. */
        };
        const struct address group = vrrp_packet_multicast_group(params.family);
        uint8_t expected[MESSAGE_BYTES], got[VRRP_PACKET_BYTES_MAX], vrid;
        const size_t length = packets_from_hex(vectors[i].hex, expected);
        const struct vrrp_datagram datagram = {params.source, group, 255, expected, length, {0}};
        struct vrrp_advert packet;

        assert_int_equal(vrrp_packet_encode(&params, &advert, &group, got), length);
        assert_memory_equal(got, expected, length);
        params.source.bytes[3] ^= 1; /* Decode as a different router. */
        if (vrrp_packet_check_header(&datagram, &vrid) != VRRP_ACCEPTED ||
            vrrp_packet_decode(&datagram, &params, &packet) != VRRP_ACCEPTED)
            fail_msg("%s is not accepted", vectors[i].description);
        assert_int_equal(packet.priority, vectors[i].priority);
        assert_false(packet.interval_differs || packet.addresses_differ);
    }
}

/*
 * keepalived drops adverts that list more addresses than it has, so a router omits the link-local
 * address if its peer does.
 */
static void test_omits_link_local_if_peer_does(void **state)
{
    const struct vrrp_params params = params_of(V6);
    struct vrrp_peer_quirks quirks = {0};
    struct vrrp_advert advert = {.priority = 100};
    const struct address group = vrrp_packet_multicast_group(AF_INET6);
    struct vrrp_advert packet;
    uint8_t bytes[VRRP_PACKET_BYTES_MAX];
    const struct row global = IPV6("", V6, V6_GLOBAL_ONLY, "", 0, true, VRRP_ACCEPTED);
    const struct row with_link_local = IPV6("", V6, V6_GOOD, "", 0, false, VRRP_ACCEPTED);

    (void)state;
    assert_int_equal(validate_row(&global, &packet), VRRP_ACCEPTED);
    vrrp_packet_update_peer_quirks(&quirks, &packet);
    advert.omits_link_local_address = quirks.omits_link_local_address;
    assert_int_equal(vrrp_packet_encode(&params, &advert, &group, bytes), 24);
    assert_int_equal(bytes[3], 1);
    assert_memory_equal(bytes + 8, params.addresses[1].bytes, ADDRESS_IPV6_BYTES);
    assert_int_equal(validate_row(&with_link_local, &packet), VRRP_ACCEPTED);
    vrrp_packet_update_peer_quirks(&quirks, &packet);
    assert_false(quirks.omits_link_local_address);
}

/* A short password is padded with zeros, as in keepalived. */
static void test_sends_zero_padded_password(void **state)
{
    struct vrrp_params params = params_of(V2);
    const struct vrrp_advert advert = {.priority = 100};
    const struct address group = vrrp_packet_multicast_group(AF_INET);
    uint8_t bytes[VRRP_PACKET_BYTES_MAX];
    struct vrrp_advert packet;
    struct vrrp_datagram datagram = {params.peers[0], group, 255, bytes, 0, {0}};

    (void)state;
    params.password_bytes = 4;
    memcpy(params.password, "1111", 4);
    datagram.length_bytes = vrrp_packet_encode(&params, &advert, &group, bytes);
    assert_int_equal(datagram.length_bytes, 20);
    assert_int_equal(bytes[4], 1);
    assert_memory_equal(bytes + 12, "1111\0\0\0\0", 8);
    assert_int_equal(vrrp_packet_decode(&datagram, &params, &packet), VRRP_ACCEPTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_accepts_or_drops_each_packet),
        cmocka_unit_test(test_every_reason_has_a_packet),
        cmocka_unit_test(test_decodes_advert_fields),
        cmocka_unit_test(test_compares_ipv6_sender_address),
        cmocka_unit_test(test_encodes_and_decodes_reference_packets),
        cmocka_unit_test(test_sends_zero_padded_password),
        cmocka_unit_test(test_omits_link_local_if_peer_does),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
