/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * port/port - checks whether a registry's ports are free, and finds the owner of one that is not.
 *
 * The check uses bind(2), so it is exact within this network namespace. A helper process running as
 * the registry's user searches for the owner: sock_diag(7) gives the socket and its user, the
 * socket's cgroup gives the unit, and /proc gives the process if that user may see it.
 */
#ifndef REGISTRY_LAUNCHER_PORT_PORT_H
#define REGISTRY_LAUNCHER_PORT_PORT_H

#include "registry-launcher/context.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/helper.h"

#define REGISTRY_PORT_DESCRIPTION_BYTES 192

struct registry_port {
    const struct registry_context *context;
    const char *name; /* Name of the registry. */
    void *owner;
    /* Called when `description` has been updated. */
    void (*owner_found)(void *owner, struct monotime now);
    /* Client and debug address. Port 0 is unknown and counts as free. */
    struct registry_listen listen_addresses[2];
    /* First address found in use; the search looks for its owner. */
    struct registry_listen busy_address;
    /* Last known owner of the port, as a message; "" if the port is free. */
    char description[REGISTRY_PORT_DESCRIPTION_BYTES];
    struct monotime next_search_time;
    struct registry_helper helper;
};

void registry_port_init(struct registry_port *port, const struct registry_context *context,
                        const char *name, void *owner);

/*
 * Sets the ports to check from `params`. No port is checked if the program is a container engine.
 */
void registry_port_set(struct registry_port *port, const struct registry_params *params);

/* Returns true if any of the ports is in use. */
bool registry_port_is_taken(struct registry_port *port);

/*
 * Returns true if the address is in use. A host name or non-local address counts as free and is
 * left for the registry to fail on.
 */
bool registry_port_is_bound(const struct registry_listen *listen);

/*
 * Returns what is known so far, such as "port 5000 is taken by docker-registry (pid 123,
 * docker-registry.service)". Also starts a search for details, which calls found().
 */
const char *registry_port_describe_owner(struct registry_port *port, struct monotime now);

/* Clears the recorded owner, because the port is free or belongs to the registry. */
void registry_port_clear_owner(struct registry_port *port, struct monotime now);

#endif
