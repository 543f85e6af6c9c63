/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * port - the ports that a registry will bind: whether they are free, and whose one is if not.
 *
 * Taken is what bind(2) says, so it is exact in this network namespace. The owner is looked for by
 * a child running as the registry's user (port_owner): by sock_diag(7) its socket and user, by the
 * socket's cgroup its unit, in /proc what that user may see.
 */
#ifndef REGISTRY_LAUNCHER_PORT_PORT_H
#define REGISTRY_LAUNCHER_PORT_PORT_H

#include "registry-launcher/context.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/helper.h"

#define REGISTRY_PORT_DESCRIPTION_BYTES 192

struct registry_port {
    const struct registry_context *context;
    const char *name; /* of the registry */
    void *owner;
    void (*found)(void *owner, struct monotime now); /* `words` are up to date */
    struct registry_listen listens[2];   /* clients', debug; port 0: unknown, and counts as free */
    struct registry_listen busy_address; /* the first one that was found taken, for the search */
    char description
        [REGISTRY_PORT_DESCRIPTION_BYTES]; /* whose it was, as found last; "": not taken */
    struct monotime next_search;
    struct registry_helper helper;
};

void registry_port_init(struct registry_port *port, const struct registry_context *context,
                        const char *name, void *owner);

/* The ports of these parameters; none is checked for a program that runs containers. */
void registry_port_set(struct registry_port *port, const struct registry_params *params);

/* Whether any of them is. */
bool registry_port_is_taken(struct registry_port *port);

/* A host that is a name, or an address of another host, counts as free: the registry will fail. */
bool registry_port_is_bound(const struct registry_listen *listen);

/*
 * "port 5000 is taken by docker-registry (pid 123, docker-registry.service)". Says what is known,
 * and begins to search for more; found() follows.
 */
const char *registry_port_describe_owner(struct registry_port *port, struct monotime now);

/* It is free, or the registry's own. */
void registry_port_clear_owner(struct registry_port *port, struct monotime now);

#endif
