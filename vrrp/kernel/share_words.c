/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share_words.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#define LINE_BYTES 768

static void write_address(FILE *file, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];

    fputs(address_format_host(address, text), file);
}

static void write_virtual(FILE *file, const struct kernel_share_place *place)
{
    for (size_t at = 0; at < place->goal.address_count; at++) {
        fputs(at == 0 ? "{ " : ", ", file);
        write_address(file, &place->goal.addresses[at]);
    }
    fputs(" }", file);
}

static const char *find_word(const char *name, uint8_t family)
{
    static const struct {
        const char *name, *ipv4, *ipv6; /* NULL: the same */
    } words[] = {
        {"ip", "ip", "ip6"},
        {"ttl", "ip ttl", "ip6 hoplimit"},
        {"type", "ipv4_addr", "ipv6_addr"},
        {"lo", "127.0.0.1", "::1"},
        {"test", KERNEL_SHARE_TEST_IPV4, KERNEL_SHARE_TEST_IPV6},
        {"macvlans", "rg4-*", "rg6-*"},
        {"error", "icmp type destination-unreachable", "icmpv6 type packet-too-big"},
        {"whole", "ip frag-off & 0x3fff == 0", "ip6 nexthdr tcp"}, /* no fragment */
        {"syn", "tcp flags & (syn | ack | rst) == syn", NULL},
        {"socket", "socket transparent <= 1", NULL}, /* there is one, in whichever state */
        {"flow", "ip saddr . tcp sport . ip daddr . tcp dport",
         "ip6 saddr . tcp sport . ip6 daddr . tcp dport"},
    };

    for (size_t at = 0; at < sizeof(words) / sizeof(words[0]); at++)
        if (strcmp(words[at].name, name) == 0)
            return family == AF_INET6 && words[at].ipv6 ? words[at].ipv6 : words[at].ipv4;
    abort(); /* a mistake in our own rules */
}

static void write_word(FILE *file, const struct kernel_share_place *place, const char *name)
{
    if (strcmp(name, "id") == 0)
        fprintf(file, "%08x", place->goal.id);
    else if (strcmp(name, "port") == 0)
        fprintf(file, "%u", place->goal.port);
    else if (strcmp(name, "link") == 0)
        fprintf(file, "%u", place->index);
    else if (strcmp(name, "mac") == 0)
        for (size_t at = 0; at < KERNEL_MAC_BYTES; at++)
            fprintf(file, "%s%02x", at > 0 ? ":" : "", place->mac[at]);
    else if (strcmp(name, "own") == 0)
        write_address(file, &place->own);
    else if (strcmp(name, "virtual") == 0)
        write_virtual(file, place);
    else
        fputs(find_word(name, place->own.family), file);
}

void kernel_share_words_put(FILE *file, const struct kernel_share_place *place, const char *format,
                            ...)
{
    char line[LINE_BYTES], name[16];
    va_list arguments;
    int length;

    va_start(arguments, format);
    length = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    assert(length < LINE_BYTES);
    for (const char *at = line; *at != '\0'; at += length) {
        length = (int)strcspn(at, "$");
        if (length > 0)
            fwrite(at, 1, (size_t)length, file);
        else if (sscanf(at, "$%15[a-z]%n", name, &length) == 1)
            write_word(file, place, name);
        assert(length > 0);
    }
}
