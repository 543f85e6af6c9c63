/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/redirect.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "probes/request.h"

#define HOST_PORT_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:.-_[]"

static bool is_http(const char *url)
{
    return string_has_prefix(url, "https://") || string_has_prefix(url, "http://");
}

static bool is_loopback(const char *url)
{
    static const char *const hosts[] = {"localhost", "localhost.", "[::1]", "[::]", "0.0.0.0"};
    const struct url_substring host = url_split(url).host;

    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++)
        if (host.length == strlen(hosts[i]) && string_has_prefix(host.start, hosts[i]))
            return true;
    return string_has_prefix(host.start, "127.") &&
           strspn(host.start, "0123456789.") == host.length;
}

struct probe_redirect probe_redirect_classify(const struct probe_params *params, const char *url)
{
    const struct url_substring server = url_split(url).authority;
    struct probe_redirect target = {.kind = PROBE_REDIRECT_INVALID};

    if (!is_http(url) || server.length == 0 ||
        strspn(server.start, HOST_PORT_CHARS) != server.length ||
        strlen(url) >= PROBE_REDIRECT_URL_BYTES)
        return target;
    snprintf(target.host_and_port, sizeof(target.host_and_port), "%.*s", (int)server.length,
             server.start);
    if (url_split(url).scheme.length == url_split(params->url).scheme.length &&
        probe_request_is_same_server(params, url))
        target.kind = PROBE_REDIRECT_SAME_ORIGIN;
    else if (is_loopback(url) && !is_loopback(params->url))
        target.kind = PROBE_REDIRECT_LOOPBACK;
    else
        target.kind = PROBE_REDIRECT_THIRD_PARTY;
    return target;
}
