/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/address - an IP address with its prefix length, as used in the configuration and in messages.
 *
 * It is stored as plain bytes in network order, so it can be compared, hashed and sent directly.
 */
#ifndef SUPERVISORD_BASE_NET_ADDRESS_H
#define SUPERVISORD_BASE_NET_ADDRESS_H

#include <netinet/in.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

#define ADDRESS_IPV4_BYTES 4
#define ADDRESS_IPV6_BYTES 16
/* Large enough for "ffff:...:ffff/128". */
#define ADDRESS_TEXT_BYTES (INET6_ADDRSTRLEN + 4)

struct address {
    uint8_t family;      /* AF_INET or AF_INET6; 0 means no address. */
    uint8_t prefix_bits; /* Defaults to 32 for IPv4 and 128 for IPv6. */
    uint8_t bytes[ADDRESS_IPV6_BYTES];
};

/*
 * Parses "10.0.0.1", "10.0.0.1/24" or "fd00::1/64". Returns 0, or -EINVAL if `text` is malformed.
 */
int address_parse(const char *text, struct address *ret_address);

/* Formats the address, with "/len" only if the prefix is shorter than the address. */
const char *address_format(const struct address *address, char text[ADDRESS_TEXT_BYTES]);

/* Formats the address without its prefix length, for sockets and URLs. */
const char *address_format_host(const struct address *address, char text[ADDRESS_TEXT_BYTES]);

struct address address_from_ipv4(struct in_addr ipv4);

/*
 * Converts to a socket address and returns its length. `scope_id` is the interface index for a
 * link-local IPv6 address, or 0; the kernel ignores it for other addresses.
 */
socklen_t address_to_sockaddr(const struct address *address, uint16_t port, unsigned scope_id,
                              struct sockaddr_storage *ret_sockaddr);

/* Extracts the IP address from an IPv4 or IPv6 sockaddr. */
struct address address_from_sockaddr(const struct sockaddr_storage *sockaddr);

/* Builds a host address from `bytes`, which are in network order, as in a packet. */
static inline struct address address_from_bytes(uint8_t family, const void *bytes)
{
    const size_t length = family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;
    struct address address = {.family = family, .prefix_bits = (uint8_t)(8 * length)};

    memcpy(address.bytes, bytes, length);
    return address;
}

static inline size_t address_size_bytes(const struct address *address)
{
    return address->family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;
}

static inline struct in_addr address_to_in_addr(const struct address *address)
{
    struct in_addr ipv4;

    memcpy(&ipv4, address->bytes, sizeof(ipv4));
    return ipv4;
}

/* fe80::/10, RFC 4291 section 2.5.6. */
static inline bool address_is_link_local(const struct address *address)
{
    return address->family == AF_INET6 && address->bytes[0] == 0xfe &&
           (address->bytes[1] & 0xc0) == 0x80;
}

/* 127.0.0.0/8, RFC 1122 section 3.2.1.3, and ::1, RFC 4291 section 2.5.3. */
static inline bool address_is_loopback(const struct address *address)
{
    static const uint8_t loopback[ADDRESS_IPV6_BYTES] = {[ADDRESS_IPV6_BYTES - 1] = 1};

    return address->family == AF_INET6 ? memcmp(address->bytes, loopback, sizeof(loopback)) == 0
                                       : address->bytes[0] == 127;
}

/* Compares host addresses, ignoring prefix lengths. */
static inline bool address_is_same(const struct address *a, const struct address *b)
{
    return a->family == b->family && memcmp(a->bytes, b->bytes, address_size_bytes(a)) == 0;
}

/* Returns the first of the `count` addresses in `list` that is the same as `address`, or NULL. */
static inline const struct address *address_find(const struct address *list, size_t count,
                                                 const struct address *address)
{
    for (size_t i = 0; i < count; i++)
        if (address_is_same(&list[i], address))
            return &list[i];
    return NULL;
}

/* Whether `address` is within the prefix `network`. */
static inline bool address_network_contains(const struct address *network,
                                            const struct address *address)
{
    const size_t whole_prefix_bytes = network->prefix_bits / 8;
    const int remaining_prefix_bits = network->prefix_bits % 8;

    return network->family == address->family &&
           memcmp(network->bytes, address->bytes, whole_prefix_bytes) == 0 &&
           (remaining_prefix_bits == 0 ||
            (network->bytes[whole_prefix_bytes] ^ address->bytes[whole_prefix_bytes]) >>
                    (8 - remaining_prefix_bits) ==
                0);
}

#endif
