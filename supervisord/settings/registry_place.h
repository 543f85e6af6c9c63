/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_place - a host that a registry's configuration names, and what it is for.
 *
 * Pure.
 */
#ifndef SUPERVISORD_REGISTRY_PLACE_H
#define SUPERVISORD_REGISTRY_PLACE_H

#include <stdbool.h>
#include <stdint.h>

#define REGISTRY_PLACE_HOST 96

enum registry_place_kind {
    REGISTRY_PLACE_NONE,
    REGISTRY_PLACE_LISTEN,   /* http.addr */
    REGISTRY_PLACE_PUSH,     /* http.host: where clients send what they push */
    REGISTRY_PLACE_STORE,    /* the storage's endpoint */
    REGISTRY_PLACE_PULL,     /* where a middleware sends clients for images */
    REGISTRY_PLACE_REDIS,    /* the cache that each read asks first */
    REGISTRY_PLACE_LOGIN,    /* where clients get their tokens */
    REGISTRY_PLACE_REMOTE,   /* what a pull-through cache caches */
    REGISTRY_PLACE_NOTIFIED, /* who is told of pushes and pulls */
    REGISTRY_PLACE_CHECKED,  /* what must answer, else the registry answers 503 */
    REGISTRY_PLACES,
};

struct registry_place {
    uint8_t kind;
    uint16_t port;                  /* 0: none is written */
    uint32_t line;                  /* 0: the value is from the environment */
    char host[REGISTRY_PLACE_HOST]; /* a name, or an address without brackets; "": none */
};

/*
 * Host and port of "scheme://user@host:port/path" or a part of that; the user is not kept, for it
 * may come with a password. False: that is no host.
 */
bool registry_place_parse(const char *text, struct registry_place *ret_place);

/* This machine, whichever it is: a loopback address or a name for one. */
bool registry_place_is_loopback(const char *host);

#endif
