/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/target.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "probes/request.h"

/* 0: neither. */
static size_t scheme_bytes(const char *url)
{
    if (string_has_prefix(url, "https://"))
        return strlen("https://");
    return string_has_prefix(url, "http://") ? strlen("http://") : 0;
}

static bool is_server_byte(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= ':') || c == '.' ||
           c == '-' || c == '_' || c == '[' || c == ']';
}

static bool ends_server(char c)
{
    return c == '\0' || c == '/' || c == '?' || c == '#';
}

static bool is_loopback(const char *host)
{
    static const char *const hosts[] = {"localhost", "localhost.", "[::1]", "[::]", "0.0.0.0"};

    for (size_t at = 0; at < ARRAY_SIZE(hosts); at++) {
        const size_t bytes = strlen(hosts[at]);

        if (string_has_prefix(host, hosts[at]) && (host[bytes] == ':' || ends_server(host[bytes])))
            return true;
    }
    if (!string_has_prefix(host, "127."))
        return false;
    while (*host == '.' || (*host >= '0' && *host <= '9'))
        host++;
    return *host == ':' || ends_server(*host);
}

struct probe_target probe_target_judge(const struct probe_params *params, const char *url)
{
    const char *const server = url + scheme_bytes(url);
    struct probe_target target = {.kind = PROBE_TARGET_NONE};
    struct strbuf shown;
    size_t bytes = 0;

    while (is_server_byte(server[bytes]))
        bytes++;
    if (server == url || bytes == 0 || !ends_server(server[bytes]) ||
        strlen(url) >= PROBE_TARGET_URL_BYTES)
        return target;
    shown = strbuf_from(target.server, sizeof(target.server));
    strbuf_add_bytes(&shown, server, bytes);
    if (scheme_bytes(url) == scheme_bytes(params->url) && probe_request_is_own(params, url))
        target.kind = PROBE_TARGET_OWN;
    else if (is_loopback(server) && !is_loopback(params->url + scheme_bytes(params->url)))
        target.kind = PROBE_TARGET_LOOPBACK;
    else
        target.kind = PROBE_TARGET_FOREIGN;
    return target;
}
