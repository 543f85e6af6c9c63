/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_place - a host that a registry's configuration names, and what it is for.
 *
 * Pure.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_ENDPOINT_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_ENDPOINT_H

#include <stdbool.h>
#include <stdint.h>

#define REGISTRY_ENDPOINT_HOST_BYTES 96

enum registry_endpoint_kind {
    REGISTRY_ENDPOINT_NONE,
    REGISTRY_ENDPOINT_LISTEN,       /* http.addr */
    REGISTRY_ENDPOINT_PUSH,         /* http.host: where clients send what they push */
    REGISTRY_ENDPOINT_STORE,        /* the storage's endpoint */
    REGISTRY_ENDPOINT_PULL,         /* where a middleware sends clients for images */
    REGISTRY_ENDPOINT_REDIS,        /* the cache that each read asks first */
    REGISTRY_ENDPOINT_LOGIN,        /* where clients get their tokens */
    REGISTRY_ENDPOINT_REMOTE,       /* what a pull-through cache caches */
    REGISTRY_ENDPOINT_NOTIFICATION, /* who is told of pushes and pulls */
    REGISTRY_ENDPOINT_HEALTH_CHECK, /* what must answer, else the registry answers 503 */
    REGISTRY_ENDPOINT_KIND_COUNT,
};

struct registry_endpoint {
    uint8_t kind;
    uint16_t port;                           /* 0: none is written */
    uint32_t line;                           /* 0: the value is from the environment */
    char host[REGISTRY_ENDPOINT_HOST_BYTES]; /* a name, or an address without brackets; "": none */
};

/*
 * Host and port of "scheme://user@host:port/path" or a part of that; the user is not kept, for it
 * may come with a password. False: that is no host.
 */
bool registry_endpoint_parse(const char *text, struct registry_endpoint *ret_endpoint);

/* This machine, whichever it is: a loopback address or a name for one. */
bool registry_endpoint_is_loopback(const char *host);

#endif
