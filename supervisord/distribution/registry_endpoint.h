/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_endpoint - a host and port named in a registry's configuration, and what it is used for.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_ENDPOINT_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_ENDPOINT_H

#include <stdint.h>

#define REGISTRY_ENDPOINT_HOST_BYTES 96

enum registry_endpoint_kind {
    REGISTRY_ENDPOINT_NONE,
    REGISTRY_ENDPOINT_LISTEN, /* http.addr: the listen address. */
    /* http.host: the registry's external URL, to which clients send their uploads. */
    REGISTRY_ENDPOINT_EXTERNAL_URL,
    REGISTRY_ENDPOINT_STORAGE,           /* The storage endpoint. */
    REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT, /* Where a middleware redirects clients to download images. */
    /* The Redis server of the blob descriptor cache, which every read consults first. */
    REGISTRY_ENDPOINT_REDIS,
    REGISTRY_ENDPOINT_TOKEN_SERVER,      /* The token server that clients log in to. */
    REGISTRY_ENDPOINT_UPSTREAM_REGISTRY, /* The upstream registry of a pull-through cache. */
    REGISTRY_ENDPOINT_NOTIFICATION,      /* A receiver of push and pull notifications. */
    /*
     * Target of one of the registry's own health checks. The registry returns 503 while that target
     * is down.
     */
    REGISTRY_ENDPOINT_HEALTH_CHECK,
    REGISTRY_ENDPOINT_KIND_COUNT,
};

struct registry_endpoint {
    uint8_t kind;
    uint16_t port;         /* 0 if no port is given. */
    uint16_t default_port; /* The port of the URL's scheme; 0 if that is not http or https. */
    uint32_t line; /* Line in config.yml; 0 if the value comes from an environment variable. */
    /* A name, or an address without brackets; "" if none. */
    char host[REGISTRY_ENDPOINT_HOST_BYTES];
};

/*
 * Parses the host and port from "scheme://user@host:port/path" or a part of that. The user is
 * discarded, because it may include a password. Returns false if there is no valid host.
 */
bool registry_endpoint_parse(const char *text, struct registry_endpoint *ret_endpoint);

/*
 * Returns true if `host` always means the local machine: a loopback or wildcard address, or a name
 * for one.
 */
bool registry_endpoint_is_loopback(const char *host);

#endif
