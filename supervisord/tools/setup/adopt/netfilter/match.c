/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/netfilter/match.h"

#include "base/macro.h"
#include "base/net/url.h"

static enum setup_match from_bool(bool is_match)
{
    return is_match ? SETUP_MATCH_YES : SETUP_MATCH_NO;
}

bool setup_match_is_subnet(const struct address *subnet, const struct address *network)
{
    return network->prefix_bits <= subnet->prefix_bits && address_network_contains(network, subnet);
}

static void collect(struct setup_match_networks *networks, const struct address *network)
{
    for (size_t i = 0; i < networks->count; i++)
        if (address_is_same(&networks->items[i], network) &&
            networks->items[i].prefix_bits == network->prefix_bits)
            return;
    if (networks->count == SETUP_MATCH_NETWORKS_MAX)
        networks->is_incomplete = true;
    else
        networks->items[networks->count++] = *network;
}

static enum setup_match compare_address(const struct address *address, struct setup_span value,
                                        struct setup_match_networks *seen)
{
    char text[ADDRESS_TEXT_BYTES];
    struct address network;

    if (!setup_span_copy(value, text, sizeof(text)) || address_parse(text, &network) < 0)
        return SETUP_MATCH_MAYBE;
    if (seen && network.family == address->family && !address_is_loopback(&network))
        collect(seen, &network);
    return from_bool(setup_match_is_subnet(address, &network));
}

static enum setup_match compare_port(uint16_t port, struct setup_span value)
{
    const char separator = setup_span_contains(value, ":") ? ':' : '-';
    const struct setup_span start = setup_span_take_until(&value, separator);
    const uint16_t first = url_parse_port(start.start, start.length);
    const uint16_t last = value.length > 0 ? url_parse_port(value.start, value.length) : first;

    return first == 0 || last == 0 ? SETUP_MATCH_MAYBE : from_bool(first <= port && port <= last);
}

static enum setup_match compare_interface(const char *interface, struct setup_span value)
{
    if (!interface)
        return SETUP_MATCH_MAYBE;
    /* getifaddrs() names an address by its label, such as "eth0:1". */
    struct setup_span name = {interface, strcspn(interface, ":")};
    if (strchr("+*", value.start[value.length - 1])) {
        value.length--;
        name.length = MIN(name.length, value.length);
    }
    return from_bool(setup_span_equals(name, value));
}

static enum setup_match compare_state(const struct setup_match_packet *packet,
                                      struct setup_span value)
{
    if (setup_span_is_one_of(value, "dnat DNAT"))
        return from_bool(packet->is_translated);
    return from_bool(setup_span_is_one_of(value, "new NEW"));
}

static enum setup_match compare_value(const struct setup_match_packet *packet,
                                      enum setup_match_field field, struct setup_span value)
{
    const struct setup_match_endpoint *destination =
        packet->is_translated ? &packet->container : &packet->host;
    const bool is_ipv6 = packet->source.family == AF_INET6;

    /* An operator, a concatenation, or an element with a timeout. */
    if (value.length == 0 || strchr("&|!<>=./@", value.start[0]) || setup_span_contains(value, " "))
        return SETUP_MATCH_MAYBE;
    switch (field) {
    case SETUP_FIELD_SOURCE:
        return compare_address(&packet->source, value, packet->sources);
    case SETUP_FIELD_DESTINATION:
        return compare_address(&destination->address, value, NULL);
    case SETUP_FIELD_ORIGINAL_DESTINATION:
        return compare_address(&packet->host.address, value, NULL);
    case SETUP_FIELD_DESTINATION_TYPE:
        return from_bool(
            setup_span_is_one_of(value, packet->is_translated ? "unicast UNICAST" : "local LOCAL"));
    case SETUP_FIELD_PORT:
        return compare_port(destination->port, value);
    case SETUP_FIELD_ORIGINAL_PORT:
        return compare_port(packet->host.port, value);
    case SETUP_FIELD_INPUT:
        return compare_interface(packet->host.interface, value);
    case SETUP_FIELD_OUTPUT:
        return compare_interface(packet->is_translated ? packet->container.interface : "", value);
    case SETUP_FIELD_FAMILY:
        return from_bool(setup_span_is_one_of(value, is_ipv6 ? "ipv6" : "ipv4"));
    case SETUP_FIELD_PROTOCOL:
        return from_bool(setup_span_is_one_of(value, "tcp 6"));
    case SETUP_FIELD_STATE:
        return compare_state(packet, value);
    case SETUP_FIELD_DIRECTION:
        return from_bool(setup_span_is_one_of(value, "original ORIGINAL"));
    case SETUP_FIELD_ABSENT:
    case SETUP_FIELD_IRRELEVANT:
        break;
    }
    return SETUP_MATCH_NO;
}

enum setup_match setup_match_compare(const struct setup_match_packet *packet,
                                     enum setup_match_field field, struct setup_span values)
{
    enum setup_match result = SETUP_MATCH_NO;

    if (field == SETUP_FIELD_IRRELEVANT)
        return SETUP_MATCH_YES;
    while (values.length > 0) {
        const struct setup_span value = setup_span_unwrap(setup_span_take_until(&values, ','));
        const enum setup_match match = compare_value(packet, field, value);

        result = MAX(result, match);
    }
    return result;
}
