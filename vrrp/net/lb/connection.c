/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/connection.h"

#include <string.h>

/* Size of a port number in an nftables set key, including padding. */
#define PORT_FIELD_BYTES 4

static_assert(sizeof(struct net_challenge_ack_connection) == 2 * (sizeof(struct address) + 2),
              "no padding: connections are compared as bytes");

size_t net_lb_connection_parse_key(uint8_t family, const uint8_t *key, size_t key_bytes,
                                   struct net_challenge_ack_connection *ret_connection)
{
    const size_t length = address_size_bytes(&(struct address){.family = family});
    const size_t endpoint_bytes = length + PORT_FIELD_BYTES;

    if (key_bytes < 2 * endpoint_bytes)
        return 0;
    const uint8_t *peer = key + endpoint_bytes;
    *ret_connection = (struct net_challenge_ack_connection){
        .target = address_from_bytes(family, key),
        .peer = address_from_bytes(family, peer),
        .target_port = (uint16_t)(key[length] << 8 | key[length + 1]),
        .peer_port = (uint16_t)(peer[length] << 8 | peer[length + 1]),
    };
    return 2 * endpoint_bytes;
}

int net_lb_connection_compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct net_challenge_ack_connection));
}
