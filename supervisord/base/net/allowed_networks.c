/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/allowed_networks.h"

#include <errno.h>

#include "base/macro.h"
#include "base/strbuf.h"

#define EXCERPT_CHARS_MAX 80

static struct address clear_host_bits(struct address address)
{
    for (size_t bit = address.prefix_bits; bit < 8 * address_size_bytes(&address); bit++)
        address.bytes[bit / 8] &= (uint8_t) ~(0x80U >> bit % 8);
    return address;
}

int allowed_networks_check(const struct address *network, struct err *err)
{
    /* RFC 4291 section 2.5.5.2. Logs show such addresses, but no packet has one. */
    static const struct address ipv4_mapped = {AF_INET6, 96, {[10] = 0xff, [11] = 0xff}};
    const struct address prefix = clear_host_bits(*network);
    char text[ADDRESS_TEXT_BYTES], prefix_text[ADDRESS_TEXT_BYTES], host_text[ADDRESS_TEXT_BYTES];

    address_format(network, text);
    if (address_network_contains(&ipv4_mapped, network))
        return err_set(err, EINVAL, "%s is an IPv4-mapped address; write it as IPv4", text);
    if (!address_is_same(&prefix, network))
        return err_set(err, EINVAL, "%s has host bits; write %s for the network or %s for the host",
                       text, address_format(&prefix, prefix_text),
                       address_format_host(network, host_text));
    return 0;
}

bool allowed_networks_covers(const struct allowed_networks *list, const struct address *network)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->networks[i].prefix_bits <= network->prefix_bits &&
            address_network_contains(&list->networks[i], network))
            return true;
    return false;
}

int allowed_networks_add(struct allowed_networks *list, const struct address *network,
                         struct err *err)
{
    const int r = allowed_networks_check(network, err);

    list->is_set = true;
    if (r < 0 || allowed_networks_covers(list, network))
        return r;
    if (list->count == ALLOWED_NETWORKS_MAX)
        return err_set(err, E2BIG, "at most %d networks can be allowed", ALLOWED_NETWORKS_MAX);
    list->networks[list->count++] = *network;
    return 0;
}

static int parse_network(const char *text, size_t length, struct allowed_networks *list,
                         struct err *err)
{
    const int excerpt_length = (int)MIN(length, (size_t)EXCERPT_CHARS_MAX);
    char word[ADDRESS_TEXT_BYTES];
    struct address network;

    if (strbuf_format_exact(word, sizeof(word), "%.*s", excerpt_length, text) < 0 ||
        address_parse(word, &network) < 0)
        return err_set(err, EINVAL, "\"%.*s\" is not an IP address or a network such as 10.0.0.0/8",
                       excerpt_length, text);
    return allowed_networks_add(list, &network, err);
}

int allowed_networks_parse(const char *text, struct allowed_networks *list, struct err *err)
{
    for (;;) {
        text += strspn(text, " ");
        const size_t length = strcspn(text, ",");
        const int r = parse_network(text, length, list, err);

        if (r < 0 || text[length] == '\0')
            return r;
        text += length + 1;
    }
}

const char *allowed_networks_format(const struct allowed_networks *list,
                                    char text[ALLOWED_NETWORKS_TEXT_BYTES])
{
    struct strbuf buf = strbuf_from_buffer(text, ALLOWED_NETWORKS_TEXT_BYTES);
    char network[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < list->count; i++)
        strbuf_add_item(&buf, ",", "%s", address_format(&list->networks[i], network));
    return text;
}
