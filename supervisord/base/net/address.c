/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#define IPV4_BITS 32
#define IPV6_BITS 128

static int get_max_prefix_length(int family)
{
    return family == AF_INET6 ? IPV6_BITS : IPV4_BITS;
}

/* Parses a prefix length of 0 to `max_bits`, digits only. Returns -1 for anything else. */
static int parse_prefix_length(const char *text, int max_bits)
{
    int prefix_bits = 0;

    if (*text == '\0')
        return -1;
    for (; *text; text++) {
        if (*text < '0' || *text > '9')
            return -1;
        prefix_bits = prefix_bits * 10 + (*text - '0');
        if (prefix_bits > max_bits)
            return -1;
    }
    return prefix_bits;
}

int address_parse(const char *text, struct address *ret_address)
{
    struct address address = {.family = strchr(text, ':') ? AF_INET6 : AF_INET};
    const char *slash = strchr(text, '/');
    const size_t host_bytes = slash ? (size_t)(slash - text) : strlen(text);
    char host[INET6_ADDRSTRLEN];
    int prefix_bits = get_max_prefix_length(address.family);

    if (host_bytes >= sizeof(host))
        return -EINVAL;
    memcpy(host, text, host_bytes);
    host[host_bytes] = '\0';
    if (slash)
        prefix_bits = parse_prefix_length(slash + 1, prefix_bits);
    if (prefix_bits < 0 || inet_pton(address.family, host, address.bytes) != 1)
        return -EINVAL;
    address.prefix_bits = (uint8_t)prefix_bits;
    *ret_address = address;
    return 0;
}

const char *address_format_host(const struct address *address, char text[ADDRESS_TEXT_BYTES])
{
    if (address->family == 0 ||
        !inet_ntop(address->family, address->bytes, text, ADDRESS_TEXT_BYTES))
        memcpy(text, "none", sizeof("none"));
    return text;
}

const char *address_format(const struct address *address, char text[ADDRESS_TEXT_BYTES])
{
    address_format_host(address, text);
    if (address->family != 0 && address->prefix_bits != get_max_prefix_length(address->family)) {
        const size_t used_bytes = strlen(text);
        snprintf(text + used_bytes, ADDRESS_TEXT_BYTES - used_bytes, "/%u", address->prefix_bits);
    }
    return text;
}

struct address address_from_ipv4(struct in_addr ipv4)
{
    return address_from_bytes(AF_INET, &ipv4);
}

socklen_t address_to_sockaddr(const struct address *address, uint16_t port, unsigned scope_id,
                              struct sockaddr_storage *ret_sockaddr)
{
    struct sockaddr_in ipv4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 ipv6 = {
        .sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_scope_id = scope_id};

    memset(ret_sockaddr, 0, sizeof(*ret_sockaddr));
    if (address->family == AF_INET6) {
        memcpy(&ipv6.sin6_addr, address->bytes, sizeof(ipv6.sin6_addr));
        memcpy(ret_sockaddr, &ipv6, sizeof(ipv6));
        return sizeof(ipv6);
    }
    ipv4.sin_addr = address_to_in_addr(address);
    memcpy(ret_sockaddr, &ipv4, sizeof(ipv4));
    return sizeof(ipv4);
}

struct address address_from_sockaddr(const struct sockaddr_storage *sockaddr)
{
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;

    if (sockaddr->ss_family == AF_INET6) {
        memcpy(&ipv6, sockaddr, sizeof(ipv6));
        return address_from_bytes(AF_INET6, &ipv6.sin6_addr);
    }
    memcpy(&ipv4, sockaddr, sizeof(ipv4));
    return address_from_bytes(AF_INET, &ipv4.sin_addr);
}
