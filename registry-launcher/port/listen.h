/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * port/listen - parses the listen address from a registry's configuration.
 *
 * Pure: no I/O, clock or global state. Accepts ":5000", "127.0.0.1:5000", "[::1]:5000" and
 * "localhost:5000". Other host names are not resolved, because that may block and the registry may
 * resolve them differently.
 */
#ifndef REGISTRY_LAUNCHER_PORT_LISTEN_H
#define REGISTRY_LAUNCHER_PORT_LISTEN_H

#include <stdint.h>

#include "registry-launcher/params.h"

struct registry_listen_address {
    /* Host part without brackets; "" is the wildcard address. */
    char host[REGISTRY_LISTEN_ADDRESS_BYTES];
    uint16_t port;
};

/* Parses a listen address such as ":5000". Returns false if `text` has no valid port. */
bool registry_listen_parse(const char *text, struct registry_listen_address *ret_address);

#endif
