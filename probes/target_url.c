/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/target_url.h"

#include <stddef.h>
#include <string.h>

#include "base/strbuf.h"
#include "base/text/ascii.h"

#define PING_SCHEME    "ping://"
#define EXEC_SCHEME    "exec://"
#define FILE_SCHEME    "file://"
#define IPV4_DOT_COUNT 3 /* Number of dots in an IPv4 address. */

static bool is_ip_address_char(char byte, bool is_ipv6)
{
    return ascii_get_digit_value(byte) < 16 || byte == '.' || (byte == ':' && is_ipv6);
}

/* Returns the address without its brackets, or NULL if they are unbalanced. */
static const char *strip_brackets(const char *host, size_t *ret_bytes)
{
    const size_t bytes = strlen(host);

    if (bytes > 0 && host[0] != '[') {
        *ret_bytes = bytes;
        return host;
    }
    if (bytes < 3 || host[bytes - 1] != ']')
        return NULL;
    *ret_bytes = bytes - 2;
    return host + 1;
}

static bool is_ipv6_zone_char(char byte)
{
    return byte > ' ' && byte <= '~' && byte != '/' && byte != '%' && byte != '[' && byte != ']';
}

/*
 * Accepts hex digits, dots and colons. An IPv6 address may be followed by "%" and an interface
 * name.
 */
static bool looks_like_ip_address(const char *text, size_t bytes, bool is_ipv6)
{
    size_t i = 0, dot_count = 0;

    for (; i < bytes && is_ip_address_char(text[i], is_ipv6); i++)
        dot_count += text[i] == '.';
    /*
     * Require all four parts of an IPv4 address, because getaddrinfo() would expand "10.1" to
     * another address.
     */
    if (!is_ipv6)
        return i == bytes && dot_count == IPV4_DOT_COUNT;
    if (i == 0 || i == bytes)
        return i != 0;
    if (text[i] != '%' || i + 1 == bytes)
        return false;
    for (i++; i < bytes && is_ipv6_zone_char(text[i]);)
        i++;
    return i == bytes;
}

static const char *validate_ping_url(const char *url)
{
    const char *host, *address;
    size_t bytes = 0;

    if (!string_has_prefix(url, PING_SCHEME))
        return "url must begin with ping://";
    host = url + strlen(PING_SCHEME);
    address = strip_brackets(host, &bytes);
    if (address == NULL || !looks_like_ip_address(address, bytes, host[0] == '['))
        return "url must contain an IP address, as in ping://10.0.0.1 or ping://[fd00::1]";
    if (bytes >= PROBE_TARGET_URL_HOST_BYTES)
        return "the address in url is too long";
    return NULL;
}

static const char *validate_file_params(const struct probe_params *params)
{
    if (!string_has_prefix(params->url, FILE_SCHEME "/"))
        return "url must begin with file:///";
    if (params->file.max_age_ns < 0)
        return "max_age must not be negative";
    return NULL;
}

const char *probe_target_url_validate(const struct probe_params *params)
{
    if (params->type == PROBE_TYPE_EXEC)
        return string_has_prefix(params->url, EXEC_SCHEME "/") &&
                       params->url[strlen(EXEC_SCHEME "/")] != '\0'
                   ? NULL
                   : "url must name a program, as in exec:///usr/local/bin/check";
    return params->type == PROBE_TYPE_FILE ? validate_file_params(params)
                                           : validate_ping_url(params->url);
}

void probe_target_url_get_ping_address(const struct probe_params *params,
                                       char ret_host[PROBE_TARGET_URL_HOST_BYTES])
{
    size_t bytes = 0;
    const char *const address = strip_brackets(params->url + strlen(PING_SCHEME), &bytes);

    memset(ret_host, 0, PROBE_TARGET_URL_HOST_BYTES);
    if (address != NULL && bytes < PROBE_TARGET_URL_HOST_BYTES)
        memcpy(ret_host, address, bytes);
}

const char *probe_target_url_get_file_path(const struct probe_params *params)
{
    return params->url + strlen(FILE_SCHEME);
}

const char *probe_target_url_get_program(const struct probe_params *params)
{
    return params->url + strlen(EXEC_SCHEME);
}
