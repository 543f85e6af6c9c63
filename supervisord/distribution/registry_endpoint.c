/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_endpoint.h"

#include <stddef.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"

static bool is_valid_host(const char *host, size_t length)
{
    if (length == 0 || length >= REGISTRY_ENDPOINT_HOST_BYTES)
        return false;
    for (size_t i = 0; i < length; i++)
        if (host[i] <= ' ' || host[i] > '~' || host[i] == '\\' || host[i] == '"')
            return false;
    return true;
}

bool registry_endpoint_parse(const char *text, struct registry_endpoint *ret_endpoint)
{
    const struct url_parts url = url_split(text);
    const bool is_bare_ipv6 = url_has_unbracketed_ipv6(&url);
    const size_t length = is_bare_ipv6 ? (size_t)(url.path_and_query - url.unbracketed_host.start)
                                       : url.unbracketed_host.length;

    if (!is_valid_host(url.unbracketed_host.start, length))
        return false;
    ret_endpoint->port = is_bare_ipv6 ? 0 : url_parse_port(url.port.start, url.port.length);
    ret_endpoint->default_port = string_has_prefix(text, "https://") ? 443 : 0;
    if (string_has_prefix(text, "http://"))
        ret_endpoint->default_port = 80;
    memset(ret_endpoint->host, 0, sizeof(ret_endpoint->host));
    memcpy(ret_endpoint->host, url.unbracketed_host.start, length);
    return true;
}

bool registry_endpoint_is_loopback(const char *host)
{
    static const char *const local_host_names[] = {
        "localhost", "localhost.localdomain", "ip6-localhost", "ip6-loopback", "::1", "::",
        "0.0.0.0"};
    const size_t length = strlen(host);

    for (size_t i = 0; i < ARRAY_SIZE(local_host_names); i++)
        if (strcmp(host, local_host_names[i]) == 0)
            return true;
    return (string_has_prefix(host, "127.") && host[strspn(host, "0123456789.")] == '\0') ||
           (length > 10 && strcmp(host + length - 10, ".localhost") == 0);
}
