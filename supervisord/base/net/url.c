/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/url.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"

#define PORT_MAX 65535

static const struct scheme {
    const char *name;
    uint16_t port;
} schemes[] = {{"http", 80}, {"https", 443}, {"tcp", 0}};

#define SCHEME_COUNT ARRAY_SIZE(schemes)

static struct url_substring make_substring(const char *start, const char *end)
{
    return (struct url_substring){start, (size_t)(end - start)};
}

struct url_parts url_split(const char *text)
{
    const char *const separator = text + strcspn(text, ":/?#");
    const bool has_scheme = strncmp(separator, "://", strlen("://")) == 0;
    const char *const authority = has_scheme ? separator + strlen("://") : text;
    const char *const end = authority + strcspn(authority, "/?#");
    const char *const at_sign = memrchr(authority, '@', (size_t)(end - authority));
    const char *const host = at_sign ? at_sign + 1 : authority;
    const char *const closing_bracket =
        *host == '[' ? memchr(host, ']', (size_t)(end - host)) : NULL;
    const char *const port_search_start = closing_bracket ? closing_bracket : host;
    const char *const colon = memchr(port_search_start, ':', (size_t)(end - port_search_start));
    struct url_parts parts = {
        .authority = make_substring(authority, end),
        .has_user = at_sign != NULL,
        .host = make_substring(host, colon ? colon : end),
        .has_brackets = closing_bracket != NULL,
        .path_and_query = end,
    };

    parts.unbracketed_host =
        closing_bracket ? make_substring(host + 1, closing_bracket) : parts.host;
    if (has_scheme)
        parts.scheme = make_substring(text, separator);
    if (colon)
        parts.port = make_substring(colon + 1, end);
    return parts;
}

bool url_has_unbracketed_ipv6(const struct url_parts *parts)
{
    return !parts->has_brackets && parts->port.start &&
           memchr(parts->port.start, ':', parts->port.length);
}

uint16_t url_parse_port(const char *text, size_t length_bytes)
{
    uint32_t port = 0;

    for (size_t i = 0; i < length_bytes; i++) {
        if (text[i] < '0' || text[i] > '9' || port > PORT_MAX)
            return 0;
        port = port * 10 + (uint32_t)(text[i] - '0');
    }
    return port > PORT_MAX ? 0 : (uint16_t)port;
}

static bool is_host_char(char byte, bool is_ipv6)
{
    if (is_ipv6)
        return ascii_get_digit_value(byte) < 16 || byte == '.' || byte == ':';
    return ascii_is_alnum_or(byte, ".-_");
}

static enum url_error parse_host(const char *text, size_t length_bytes, struct url *url)
{
    if (length_bytes == 0)
        return URL_NO_HOST;
    if (length_bytes >= sizeof(url->host))
        return URL_BAD_HOST;
    for (size_t i = 0; i < length_bytes; i++)
        if (!is_host_char(text[i], url->is_ipv6))
            return URL_BAD_HOST;
    memcpy(url->host, text, length_bytes);
    return URL_OK;
}

static enum url_error parse_authority(const struct url_parts *parts, struct url *url)
{
    if (parts->has_user)
        return URL_HAS_USER;
    url->is_ipv6 = parts->has_brackets;
    const enum url_error parse_error =
        parse_host(parts->unbracketed_host.start, parts->unbracketed_host.length, url);
    if (parse_error != URL_OK)
        return parse_error;
    if (parts->has_brackets && parts->host.length > parts->unbracketed_host.length + strlen("[]"))
        return URL_BAD_PORT;
    if (!parts->port.start)
        return URL_OK;
    url->port = url_parse_port(parts->port.start, parts->port.length);
    return url->port > 0 ? URL_OK : URL_BAD_PORT;
}

static enum url_error parse_scheme(const char *text, size_t length_bytes, struct url *url)
{
    for (size_t i = 0; i < SCHEME_COUNT; i++) {
        if (strlen(schemes[i].name) == length_bytes &&
            memcmp(schemes[i].name, text, length_bytes) == 0) {
            memcpy(url->scheme, text, length_bytes);
            url->port = schemes[i].port;
            return URL_OK;
        }
    }
    return URL_UNKNOWN_SCHEME;
}

enum url_error url_parse(const char *text, struct url *ret_url)
{
    const struct url_parts parts = url_split(text);
    struct url url = {.port = 0};

    if (!parts.scheme.start)
        return URL_NO_SCHEME;
    enum url_error parse_error = parse_scheme(parts.scheme.start, parts.scheme.length, &url);
    if (parse_error == URL_OK)
        parse_error = parse_authority(&parts, &url);
    if (parse_error != URL_OK)
        return parse_error;
    if (strpbrk(parts.path_and_query, "?#"))
        return URL_HAS_QUERY;
    url.has_path = strlen(parts.path_and_query) > 1;
    *ret_url = url;
    return URL_OK;
}

struct url_authority url_format_authority(const char *host, uint16_t port)
{
    struct url_authority authority = {""};
    struct strbuf buf = strbuf_from_buffer(authority.text, sizeof(authority.text));

    strbuf_format(&buf, strchr(host, ':') ? "[%s]" : "%s", host);
    if (port != 0)
        strbuf_format(&buf, ":%u", port);
    assert(!buf.is_truncated);
    return authority;
}
