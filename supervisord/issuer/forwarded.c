/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/forwarded.h"

#include "base/strbuf.h"

static bool is_trusted(const struct issuer_desired_state *settings, const struct address *address)
{
    for (size_t i = 0; i < settings->trusted_proxy_count; i++)
        if (address_network_contains(&settings->trusted_proxies[i], address))
            return true;
    return false;
}

static bool parse_entry(const char *start, const char *end, struct address *ret_address)
{
    /* A proxy with a dual-stack socket writes this before an IPv4 address. */
    static const char mapped_prefix[] = "::ffff:";
    char text[ADDRESS_TEXT_BYTES] = "";

    start += strspn(start, " \t");
    while (end > start && (end[-1] == ' ' || end[-1] == '\t'))
        end--;
    if ((size_t)(end - start) >= sizeof(text))
        return false;
    memcpy(text, start, (size_t)(end - start));
    const size_t offset = string_has_prefix(text, mapped_prefix) ? strlen(mapped_prefix) : 0;
    return !strchr(text, '/') && address_parse(text + offset, ret_address) == 0;
}

struct address issuer_forwarded_find_client(const struct issuer_desired_state *settings,
                                            struct address peer, const char *header)
{
    const char *end = header + strlen(header);

    while (end && is_trusted(settings, &peer)) {
        const char *comma = memrchr(header, ',', (size_t)(end - header));
        struct address client;

        /* On loopback, the probes' user is exempt from the login limits. */
        if (!parse_entry(comma ? comma + 1 : header, end, &client) || address_is_loopback(&client))
            break;
        peer = client;
        end = comma;
    }
    return peer;
}
