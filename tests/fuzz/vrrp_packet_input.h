/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vrrp_packet_input - input format of the VRRP packet fuzzer, shared with the test of its seeds.
 *
 * One byte of flags, then an IPv4 packet, or for IPv6 the source, destination, hop limit and
 * message. The input is decoded from a buffer of exactly its size, so that ASan detects over-reads.
 */
#ifndef TESTS_FUZZ_VRRP_PACKET_INPUT_H
#define TESTS_FUZZ_VRRP_PACKET_INPUT_H

#include <stdlib.h>
#include <string.h>

#include "vrrp/protocol/packet.h"

#define INPUT_UNICAST  0x01
#define INPUT_NO_PEERS 0x02 /* No peers are configured. */
/* Correct the checksum, which random mutation would never get right. */
#define INPUT_FIX_CHECKSUM 0x04
#define INPUT_KIND_MASK    0x18
#define INPUT_V3           0x00 /* VRRPv3 over IPv4. */
#define INPUT_V2           0x08
#define INPUT_PASSWORD     0x10 /* VRRPv2 with a password. */
#define INPUT_V6           0x18

#define INPUT_IPV6_BYTES      (2 * ADDRESS_IPV6_BYTES + 1)
#define INPUT_BYTES_MAX       2048
#define INPUT_CHECKSUM_OFFSET 6

struct vrrp_packet_input {
    uint8_t *bytes; /* The caller must free() this. */
    struct vrrp_params params;
    struct vrrp_datagram datagram; /* Valid if the IP header was parsed. */
    struct vrrp_advert packet;     /* Valid if the packet was accepted. */
};

static inline struct vrrp_params vrrp_packet_input_params(uint8_t flags)
{
    const uint8_t kind = flags & INPUT_KIND_MASK;
    struct vrrp_params params = {
        .vrid = 1,
        .family = kind == INPUT_V6 ? AF_INET6 : AF_INET,
        .version = kind == INPUT_V2 || kind == INPUT_PASSWORD ? 2 : 3,
        .transport = flags & INPUT_UNICAST ? VRRP_TRANSPORT_UNICAST : VRRP_TRANSPORT_MULTICAST,
        .address_count = 1,
        .addresses = {{AF_INET, 32, {192, 0, 2, 1}}},
        .source = {AF_INET, 32, {192, 0, 2, 9}},
        .peer_count = flags & INPUT_NO_PEERS ? 0 : 1,
        .peers = {{AF_INET, 32, {192, 0, 2, 2}}},
        .advert_interval_ns = NS_PER_S,
    };

    if (kind == INPUT_PASSWORD) {
        params.password_bytes = VRRP_PARAMS_PASSWORD_BYTES;
        memcpy(params.password, "secret12", VRRP_PARAMS_PASSWORD_BYTES);
    }
    if (kind == INPUT_V6) {
        params.addresses[0] = (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 1}};
        params.source = (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 9}};
        params.peers[0] = (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 2}};
    }
    return params;
}

static inline void vrrp_packet_input_fix_checksum(struct vrrp_datagram *datagram, uint8_t *message)
{
    const size_t length = datagram->length_bytes;
    const size_t address_length = address_size_bytes(&datagram->source);
    uint32_t sum = 0;

    if (length < INPUT_CHECKSUM_OFFSET + 2)
        return;
    if (message[0] >> 4 == 3) {
        sum = VRRP_PACKET_IP_PROTOCOL + (uint32_t)length;
        for (size_t i = 0; i < address_length; i++)
            sum += (uint32_t)(datagram->source.bytes[i] + datagram->destination.bytes[i])
                   << (i % 2 ? 0 : 8);
    }
    message[INPUT_CHECKSUM_OFFSET] = message[INPUT_CHECKSUM_OFFSET + 1] = 0;
    for (size_t i = 0; i + 1 < length; i += 2)
        sum += (uint32_t)(message[i] << 8 | message[i + 1]);
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    message[INPUT_CHECKSUM_OFFSET] = (uint8_t)(~sum >> 8);
    message[INPUT_CHECKSUM_OFFSET + 1] = (uint8_t)~sum;
}

static inline enum vrrp_drop_reason vrrp_packet_input_unwrap(struct vrrp_packet_input *input,
                                                             size_t size)
{
    if (input->params.family != AF_INET6)
        return vrrp_packet_strip_ipv4_header(input->bytes, size, &input->datagram);
    if (size < INPUT_IPV6_BYTES)
        return VRRP_DROP_BAD_IP_HEADER;
    input->datagram = (struct vrrp_datagram){
        .source = {.family = AF_INET6, .prefix_bits = 128},
        .destination = {.family = AF_INET6, .prefix_bits = 128},
        .ttl = input->bytes[2 * ADDRESS_IPV6_BYTES],
        .bytes = input->bytes + INPUT_IPV6_BYTES,
        .length_bytes = size - INPUT_IPV6_BYTES,
    };
    memcpy(input->datagram.source.bytes, input->bytes, ADDRESS_IPV6_BYTES);
    memcpy(input->datagram.destination.bytes, input->bytes + ADDRESS_IPV6_BYTES,
           ADDRESS_IPV6_BYTES);
    return VRRP_ACCEPTED;
}

/*
 * Validates the input as the dispatcher would, with one virtual router. The caller must always free
 * `input->bytes`.
 */
static inline enum vrrp_drop_reason vrrp_packet_input_validate(const uint8_t *bytes, size_t size,
                                                               struct vrrp_packet_input *input)
{
    const uint8_t flags = size > 0 ? bytes[0] : 0;
    uint8_t vrid;

    *input = (struct vrrp_packet_input){.params = vrrp_packet_input_params(flags)};
    if (size == 0 || size > INPUT_BYTES_MAX)
        return VRRP_DROP_BAD_IP_HEADER;
    input->bytes = malloc(size > 1 ? size - 1 : 1);
    if (!input->bytes)
        abort();
    memcpy(input->bytes, bytes + 1, size - 1);
    enum vrrp_drop_reason drop = vrrp_packet_input_unwrap(input, size - 1);
    if (drop == VRRP_ACCEPTED && (flags & INPUT_FIX_CHECKSUM))
        vrrp_packet_input_fix_checksum(&input->datagram,
                                       input->bytes + (input->datagram.bytes - input->bytes));
    if (drop == VRRP_ACCEPTED)
        drop = vrrp_packet_check_header(&input->datagram, &vrid);
    if (drop == VRRP_ACCEPTED && vrid != input->params.vrid)
        drop = VRRP_DROP_UNKNOWN_VRID;
    if (drop == VRRP_ACCEPTED)
        drop = vrrp_packet_decode(&input->datagram, &input->params, &input->packet);
    return drop;
}

#endif
