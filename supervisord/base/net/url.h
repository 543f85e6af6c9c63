/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/url - splits any URL into its parts, and validates the URLs of the configuration.
 *
 * Pure: no I/O, clock or global state. Source: RFC 3986 section 3.
 */
#ifndef SUPERVISORD_BASE_NET_URL_H
#define SUPERVISORD_BASE_NET_URL_H

#include <stddef.h>
#include <stdint.h>

#define URL_SCHEME_BYTES 8
#define URL_HOST_BYTES   128

/* A part of a string. It is not NUL-terminated. */
struct url_substring {
    const char *start;
    size_t length;
};

/* The parts of a URL of the form [SCHEME://][USER@]HOST[:PORT][REST]. */
struct url_parts {
    struct url_substring scheme;    /* The scheme; its `start` is NULL if the URL has no "://". */
    struct url_substring authority; /* [USER@]HOST[:PORT] */
    bool has_user;
    struct url_substring host;             /* The host as written, including any brackets. */
    struct url_substring unbracketed_host; /* The host without the brackets of an IPv6 address. */
    bool has_brackets;                     /* The host is enclosed in square brackets. */
    /* The text after the host's colon; `start` is NULL if there is no colon. */
    struct url_substring port;
    const char *path_and_query; /* The rest of the URL: path, query and fragment. */
};

/* Splits a URL without validating it. The result points into `text`. */
struct url_parts url_split(const char *text);

/*
 * Whether the URL has an IPv6 address without brackets, recognized by further colons in the port
 * part.
 */
bool url_has_unbracketed_ipv6(const struct url_parts *parts);

struct url {
    char scheme[URL_SCHEME_BYTES]; /* "http", "https" or "tcp". */
    char host[URL_HOST_BYTES];     /* An IPv6 address is stored without its brackets. */
    bool is_ipv6;
    uint16_t port; /* The explicit port or the scheme's default; 0 if there is neither. */
    bool has_path; /* The URL has a path other than "/". */
};

enum url_error {
    URL_OK,
    URL_NO_SCHEME,
    URL_UNKNOWN_SCHEME,
    URL_NO_HOST,
    URL_BAD_HOST,
    URL_BAD_PORT,
    URL_HAS_USER,
    URL_HAS_QUERY,
    URL_ERROR_COUNT,
};

/*
 * Parses scheme://host[:port][/path]. A user and password are rejected because URLs are displayed
 * to operators. `ret_url` is written only on success.
 */
enum url_error url_parse(const char *text, struct url *ret_url);

struct url_authority {
    char text[URL_HOST_BYTES + sizeof("[]:65535")];
};

/*
 * Formats "host:port", with brackets around an IPv6 address. Port 0 is omitted. `host` must be
 * shorter than URL_HOST_BYTES.
 */
struct url_authority url_format_authority(const char *host, uint16_t port);

/* Parses a decimal port from 1 to 65535. Returns 0 if it is invalid. */
uint16_t url_parse_port(const char *text, size_t length_bytes);

#endif
