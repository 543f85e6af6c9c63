/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/redirect.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "probes/request.h"

#define HOST_PORT_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:.-_[]"

static bool is_http_url(const char *url)
{
    return string_has_prefix(url, "https://") || string_has_prefix(url, "http://");
}

static bool is_loopback_url(const char *url)
{
    static const char *const loopback_hosts[] = {"localhost", "localhost.", "[::1]", "[::]",
                                                 "0.0.0.0"};
    const struct url_substring host = url_split(url).host;

    for (size_t i = 0; i < ARRAY_SIZE(loopback_hosts); i++)
        if (host.length == strlen(loopback_hosts[i]) &&
            string_has_prefix(host.start, loopback_hosts[i]))
            return true;
    return string_has_prefix(host.start, "127.") &&
           strspn(host.start, "0123456789.") == host.length;
}

struct probe_redirect probe_redirect_classify(const struct probe_params *params, const char *url)
{
    const struct url_substring authority = url_split(url).authority;
    struct probe_redirect target = {.kind = PROBE_REDIRECT_INVALID};

    if (!is_http_url(url) || authority.length == 0 ||
        strspn(authority.start, HOST_PORT_CHARS) != authority.length ||
        strlen(url) >= PROBE_REDIRECT_URL_BYTES)
        return target;
    strbuf_format_message(target.host_and_port, sizeof(target.host_and_port), "%.*s",
                          (int)authority.length, authority.start);
    if (url_split(url).scheme.length == url_split(params->url).scheme.length &&
        probe_request_is_same_server(params, url))
        target.kind = PROBE_REDIRECT_SAME_ORIGIN;
    else if (is_loopback_url(url) && !is_loopback_url(params->url))
        target.kind = PROBE_REDIRECT_LOOPBACK;
    else
        target.kind = PROBE_REDIRECT_THIRD_PARTY;
    return target;
}

void probe_redirect_copy_url(const struct probe_params *params, const char *url,
                             char ret_url[PROBE_REDIRECT_URL_BYTES])
{
    const struct url_substring authority = url_split(url).authority;
    size_t user_length = authority.length;

    while (user_length > 0 && authority.start[user_length - 1] != '@')
        user_length--;
    if (user_length > 0) {
        snprintf(ret_url, PROBE_REDIRECT_URL_BYTES, "%.*s%s", (int)(authority.start - url), url,
                 authority.start + user_length);
        if (probe_redirect_classify(params, ret_url).kind == PROBE_REDIRECT_SAME_ORIGIN)
            return;
    }
    snprintf(ret_url, PROBE_REDIRECT_URL_BYTES, "%s", url);
}
