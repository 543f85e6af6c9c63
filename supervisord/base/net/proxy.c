/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/proxy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Size of one NO_PROXY entry: a DNS name with a wildcard and a port. */
#define NO_PROXY_ENTRY_BYTES    320
#define IPV4_MAPPED_PREFIX_BITS 96

/* An IPv4 address is returned in its IPv4-mapped form. */
static bool parse_address(const char *host, struct in6_addr *ret_address)
{
    const bool has_brackets = host[0] == '[';
    char unbracketed_host[NO_PROXY_ENTRY_BYTES];

    snprintf(unbracketed_host, sizeof(unbracketed_host), "%.*s",
             (int)strcspn(host + has_brackets, "]"), host + has_brackets);
    *ret_address = (struct in6_addr){.s6_addr = {[10] = 0xff, [11] = 0xff}};
    return inet_pton(AF_INET, unbracketed_host, &ret_address->s6_addr[12]) == 1 ||
           inet_pton(AF_INET6, unbracketed_host, ret_address) == 1;
}

static bool cidr_matches(char *entry, const char *host)
{
    const char *const network_text = strsep(&entry, "/");
    struct in6_addr network, address;

    if (!entry[0] || strlen(entry) > 3 || entry[strspn(entry, "0123456789")] ||
        !parse_address(network_text, &network) || !parse_address(host, &address) ||
        IN6_IS_ADDR_V4MAPPED(&network) != IN6_IS_ADDR_V4MAPPED(&address))
        return false;
    const unsigned long bits =
        strtoul(entry, NULL, 10) + (strchr(network_text, ':') ? 0 : IPV4_MAPPED_PREFIX_BITS);
    for (unsigned long i = 0; i < bits; i++)
        if (i >= 128 || ((network.s6_addr[i / 8] ^ address.s6_addr[i / 8]) & (0x80 >> (i % 8))))
            return false;
    return true;
}

/*
 * "example.org" matches that domain and its subdomains; ".example.org" and "*.example.org" match
 * only the subdomains.
 */
static bool domain_matches(const char *entry, const char *host)
{
    const char *const domain = entry + (strncmp(entry, "*.", 2) == 0);
    const size_t length = strlen(domain), host_length = strlen(host);

    if (length == 0 || host_length < length || strcasecmp(host + host_length - length, domain) != 0)
        return false;
    return domain[0] == '.' || host_length == length || host[host_length - length - 1] == '.';
}

static bool no_proxy_entry_matches(char *entry, const char *host, const char *port)
{
    char *const colon = strrchr(entry, ':');
    struct in6_addr entry_address, address;

    if (strcmp(entry, "*") == 0)
        return true;
    if (strchr(entry, '/'))
        return cidr_matches(entry, host);
    /* In an IPv6 address without brackets the last colon does not start a port. */
    if (colon && (colon == strchr(entry, ':') || colon[-1] == ']')) {
        if (colon[1] && strcmp(colon + 1, port) != 0)
            return false;
        *colon = '\0';
    }
    if (parse_address(host, &address))
        return parse_address(entry, &entry_address) && IN6_ARE_ADDR_EQUAL(&entry_address, &address);
    return domain_matches(entry, host);
}

static bool is_loopback(const char *host)
{
    struct in6_addr address;

    if (!parse_address(host, &address))
        return strcmp(host, "localhost") == 0;
    return IN6_IS_ADDR_LOOPBACK(&address) ||
           (IN6_IS_ADDR_V4MAPPED(&address) && address.s6_addr[12] == 127);
}

bool proxy_is_bypassed(const char *no_proxy, const char *host, const char *port)
{
    if (is_loopback(host))
        return true;
    for (const char *next = no_proxy; *next;) {
        const char *const start = next + strspn(next, ", \t");
        size_t length = strcspn(start, ",");
        char entry[NO_PROXY_ENTRY_BYTES];

        next = start + length;
        while (length > 0 && strchr(" \t", start[length - 1]))
            length--;
        snprintf(entry, sizeof(entry), "%.*s", (int)length, start);
        if (length < sizeof(entry) && no_proxy_entry_matches(entry, host, port))
            return true;
    }
    return false;
}
