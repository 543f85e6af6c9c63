/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_place.h"

#include <stddef.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"

static bool is_host(const char *host, size_t length)
{
    if (length == 0 || length >= REGISTRY_PLACE_HOST)
        return false;
    for (size_t at = 0; at < length; at++)
        if (host[at] <= ' ' || host[at] > '~' || host[at] == '\\' || host[at] == '"')
            return false;
    return true;
}

bool registry_place_parse(const char *text, struct registry_place *ret_place)
{
    const struct url_parts url = url_split(text);
    const bool is_bare_ipv6 = url_has_bare_ipv6(&url);
    const size_t length = is_bare_ipv6 ? (size_t)(url.rest - url.name.start) : url.name.length;

    if (!is_host(url.name.start, length))
        return false;
    ret_place->port = is_bare_ipv6 ? 0 : url_parse_port(url.port.start, url.port.length);
    memset(ret_place->host, 0, sizeof(ret_place->host));
    memcpy(ret_place->host, url.name.start, length);
    return true;
}

static bool is_dotted(const char *host, const char *first)
{
    return strncmp(host, first, strlen(first)) == 0 && host[strspn(host, "0123456789.")] == '\0';
}

bool registry_place_is_loopback(const char *host)
{
    static const char *const names[] = {
        "localhost", "localhost.localdomain", "ip6-localhost", "ip6-loopback", "::1", "::",
        "0.0.0.0"};
    const size_t length = strlen(host);

    for (size_t at = 0; at < ARRAY_SIZE(names); at++)
        if (strcmp(host, names[at]) == 0)
            return true;
    return is_dotted(host, "127.") ||
           (length > 10 && strcmp(host + length - 10, ".localhost") == 0);
}
