/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * packets - valid and corrupted IPv4 packets of protocol 112, each with its expected result.
 *
 * Shared by the tests of the decoder and of the dispatcher, which counts and logs drops.
 */
#ifndef TESTS_VRRP_PACKETS_H
#define TESTS_VRRP_PACKETS_H

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "vrrp/protocol/packet.h"

#define PACKETS_BYTES       512
#define PACKETS_VRRP_OFFSET 20

/*
 * From 192.0.2.2 to 224.0.0.18: VRID 1, priority 100, interval 100 cs, address 192.0.2.1, RFC 5798
 * checksum.
 */
#define PACKETS_GOOD "45c0002000000000ff701899c0000202e00000123101640100640606c0000201"
#define PACKETS_V2                                                                                 \
    "45c0002800000000ff701891c0000202e0000012210164010001b8fac00002010000000000000000"
#define PACKETS_CARP                                                                               \
    "45c0003800000000ff701881c0000202e00000122101000700010000"                                     \
    "000000000000000000000000000000000000000000000000000000000000"

struct packets_row {
    const char *description;
    const char *hex;
    /* Bytes to overwrite in the IP packet: "OFFSET:BYTE ...", with BYTE in hex. */
    const char *edits;
    /*
     * Number of zeros to append; if negative, of bytes to remove. The IP total length is adjusted.
     */
    int grow_bytes;
    bool fix_checksum; /* Recompute the RFC 5798 checksum after editing. */
    enum vrrp_drop_reason expected;
};

/* Returns the parameters of the receiving router. */
static inline struct vrrp_params packets_params(void)
{
    return (struct vrrp_params){
        .name = "registry",
        .interface = "test0",
        .vrid = 1,
        .family = AF_INET,
        .version = 3,
        .priority = 150,
        .transport = VRRP_TRANSPORT_MULTICAST,
        .address_count = 1,
        .addresses = {{AF_INET, 32, {192, 0, 2, 1}}},
        .source = {AF_INET, 32, {192, 0, 2, 9}},
        .peer_count = 2,
        .peers = {{AF_INET, 32, {192, 0, 2, 2}}, {AF_INET, 32, {192, 0, 2, 3}}},
        .foreign_router_count = 1,
        .foreign_routers = {{AF_INET, 32, {192, 0, 2, 4}}},
        .advert_interval_ns = NS_PER_S,
        .announce_repeat_count = 5,
    };
}

static const struct packets_row packets_rows[] = {
    {"good", PACKETS_GOOD, "", 0, false, VRRP_ACCEPTED},
    {"checksum without pseudo-header (RFC 9568)", PACKETS_GOOD, "26:a8 27:97", 0, false,
     VRRP_ACCEPTED},
    {"reserved bits are ignored", PACKETS_GOOD, "24:f0", 0, true, VRRP_ACCEPTED},
    {"IP options are skipped",
     "46c0002400000000ff700000c0000202e0000012010101013101640100640606c0000201", "", 0, false,
     VRRP_ACCEPTED},
    {"priority 255 of somebody else is his word", PACKETS_GOOD, "22:ff", 0, true, VRRP_ACCEPTED},
    {"a listed foreign router is welcome", PACKETS_GOOD, "15:04", 0, true, VRRP_ACCEPTED},
    {"padding of a short frame is no part of it", PACKETS_GOOD "0000000000000000", "", 0, false,
     VRRP_ACCEPTED},

    {"no byte at all", "", "", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"IP header cut", "45c0002000000000ff701899c0000202e00000", "", 0, false,
     VRRP_DROP_BAD_IP_HEADER},
    {"IP version 6", PACKETS_GOOD, "0:65", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"header length below 5 words", PACKETS_GOOD, "0:44", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"header longer than the packet", PACKETS_GOOD, "0:4f", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"total length above what arrived", PACKETS_GOOD, "3:21", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"total length below the header", PACKETS_GOOD, "3:13", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"another protocol", PACKETS_GOOD, "9:11", 0, false, VRRP_DROP_BAD_IP_HEADER},
    {"7.1 TTL 64", PACKETS_GOOD, "8:40", 0, false, VRRP_DROP_BAD_TTL},
    {"7.1 TTL 254", PACKETS_GOOD, "8:fe", 0, false, VRRP_DROP_BAD_TTL},
    {"no VRRP byte", PACKETS_GOOD, "", -12, false, VRRP_DROP_TRUNCATED},
    {"7 bytes", PACKETS_GOOD, "", -5, false, VRRP_DROP_TRUNCATED},
    {"7.1 version 1", PACKETS_GOOD, "20:11", 0, true, VRRP_DROP_BAD_VERSION},
    {"7.1 version 4", PACKETS_GOOD, "20:41", 0, true, VRRP_DROP_BAD_VERSION},
    {"7.1 type 2", PACKETS_GOOD, "20:32", 0, true, VRRP_DROP_BAD_TYPE},
    {"CARP", PACKETS_CARP, "", 0, false, VRRP_DROP_CARP},
    {"7.1 VRID of nobody here", PACKETS_GOOD, "21:02", 0, true, VRRP_DROP_UNKNOWN_VRID},
    {"version 2 for a version 3 router", PACKETS_V2, "", 0, false, VRRP_DROP_VERSION_MISMATCH},
    {"erratum 8299: no address", PACKETS_GOOD, "23:00", -4, true, VRRP_DROP_NO_ADDRESSES},
    {"count + 1", PACKETS_GOOD, "23:02", 0, true, VRRP_DROP_BAD_LENGTH},
    {"count 255", PACKETS_GOOD, "23:ff", 0, true, VRRP_DROP_BAD_LENGTH},
    {"one byte less", PACKETS_GOOD, "", -1, false, VRRP_DROP_BAD_LENGTH},
    {"one byte more", PACKETS_GOOD, "", 1, false, VRRP_DROP_BAD_LENGTH},
    {"8 zeros more, which the checksum does not see", PACKETS_GOOD, "", 8, true,
     VRRP_DROP_BAD_LENGTH},
    {"28 bytes more, an authentication trailer", PACKETS_GOOD, "", 28, true, VRRP_DROP_BAD_LENGTH},
    {"checksum 0", PACKETS_GOOD, "26:00 27:00", 0, false, VRRP_DROP_BAD_CHECKSUM},
    {"checksum flipped", PACKETS_GOOD, "26:f9 27:f9", 0, false, VRRP_DROP_BAD_CHECKSUM},
    {"checksum one off", PACKETS_GOOD, "27:07", 0, false, VRRP_DROP_BAD_CHECKSUM},
    {"priority changed on the way", PACKETS_GOOD, "22:65", 0, false, VRRP_DROP_BAD_CHECKSUM},
    {"erratum 8301: interval 0", PACKETS_GOOD, "24:00 25:00", 0, true, VRRP_DROP_ZERO_INTERVAL},
    {"interval 0 beside reserved bits", PACKETS_GOOD, "24:f0 25:00", 0, true,
     VRRP_DROP_ZERO_INTERVAL},
    {"to us, from a node whose transport has changed first", PACKETS_GOOD,
     "16:c0 17:00 18:02 19:09", 0, true, VRRP_ACCEPTED},
    {"to somebody else", PACKETS_GOOD, "16:c0 17:00 18:02 19:08", 0, true,
     VRRP_DROP_BAD_DESTINATION},
    {"another group", PACKETS_GOOD, "19:13", 0, true, VRRP_DROP_BAD_DESTINATION},
    {"our own address", PACKETS_GOOD, "15:09", 0, true, VRRP_DROP_OWN_SOURCE},
    {"a stray router", PACKETS_GOOD, "15:05", 0, true, VRRP_DROP_UNKNOWN_SOURCE},
    {"from no address", PACKETS_GOOD, "12:00 13:00 14:00 15:00", 0, true, VRRP_DROP_BAD_SOURCE},
    {"from a loopback address", PACKETS_GOOD, "12:7f", 0, true, VRRP_DROP_BAD_SOURCE},
    {"from a group", PACKETS_GOOD, "12:e0", 0, true, VRRP_DROP_BAD_SOURCE},
};

#define PACKETS_ROWS ARRAY_SIZE(packets_rows)

/* True for the drop reasons of VRRPv2 and IPv6, which packet_versions_test covers instead. */
static inline bool packets_has_no_row(enum vrrp_drop_reason drop)
{
    return drop == VRRP_DROP_MISSING_LINK_LOCAL || drop == VRRP_DROP_AUTHENTICATION ||
           drop == VRRP_DROP_INTERVAL_MISMATCH || drop == VRRP_DROP_ADDRESS_MISMATCH;
}

static inline size_t packets_from_hex(const char *hex, uint8_t *bytes)
{
    size_t length = 0;

    for (unsigned byte; sscanf(hex, "%2x", &byte) == 1; hex += 2)
        bytes[length++] = (uint8_t)byte;
    return length;
}

static inline void packets_put_checksum(uint8_t *bytes, size_t length)
{
    uint32_t sum = VRRP_PACKET_IP_PROTOCOL + (uint32_t)(length - PACKETS_VRRP_OFFSET);

    bytes[26] = bytes[27] = 0;
    for (size_t i = 12; i + 1 < length; i += 2)
        sum += (uint32_t)(bytes[i] << 8 | bytes[i + 1]);
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    bytes[26] = (uint8_t)(~sum >> 8);
    bytes[27] = (uint8_t)~sum;
}

/* Builds the row's packet in `bytes`, which must hold PACKETS_BYTES, and returns its length. */
static inline size_t packets_build(const struct packets_row *row, uint8_t *bytes)
{
    size_t length;
    unsigned offset, value;
    int used;

    memset(bytes, 0, PACKETS_BYTES);
    length = packets_from_hex(row->hex, bytes);
    length = (size_t)((int)length + row->grow_bytes);
    if (row->grow_bytes != 0)
        bytes[3] = (uint8_t)length;
    for (const char *edits = row->edits; sscanf(edits, "%u:%x%n", &offset, &value, &used) == 2;
         edits += used)
        bytes[offset] = (uint8_t)value;
    if (row->fix_checksum)
        packets_put_checksum(bytes, length);
    return length;
}

#endif
