/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * port/checker - checks whether a registry's ports are free, and finds the process that occupies a
 * busy port.
 *
 * The check uses bind(2), so it is exact within this network namespace. A helper process running as
 * the registry's user searches for the port's owner: sock_diag(7) gives the socket and its user,
 * the socket's cgroup gives the unit, and /proc gives the process if that user may see it.
 */
#ifndef REGISTRY_LAUNCHER_PORT_CHECKER_H
#define REGISTRY_LAUNCHER_PORT_CHECKER_H

#include "registry-launcher/context.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/helper_process.h"

#define REGISTRY_PORT_OWNER_DESCRIPTION_BYTES 192

struct registry_port_checker {
    const struct registry_launcher_context *context;
    const char *registry_name; /* Name of the registry. */
    void *owner;
    /* Called when `owner_description` has been updated. */
    void (*on_port_owner_found)(void *owner, struct monotime now);
    /*
     * Listen addresses for clients and for the debug server. An entry with port 0 is not checked.
     */
    struct registry_listen_address listen_addresses[2];
    /*
     * First listen address that was found in use; the helper searches for the process that occupies
     * it.
     */
    struct registry_listen_address busy_address;
    /* Message that names the process occupying the port; "" if the port is free. */
    char owner_description[REGISTRY_PORT_OWNER_DESCRIPTION_BYTES];
    struct monotime next_owner_search_at;
    struct registry_helper_process owner_search_helper;
};

void registry_port_checker_init(struct registry_port_checker *checker,
                                const struct registry_launcher_context *context, const char *name,
                                void *owner);

/*
 * Sets the ports to check from the listen addresses in `params`. No port is checked if the registry
 * is started through a container engine.
 */
void registry_port_checker_set_addresses(struct registry_port_checker *checker,
                                         const struct registry_params *params);

/* Returns true if any of the ports is in use. */
bool registry_port_checker_is_any_port_busy(struct registry_port_checker *checker);

/*
 * Returns true if the listen address is in use. A host name or non-local address cannot be checked
 * and counts as free.
 */
bool registry_port_checker_is_address_busy(const struct registry_listen_address *listen_address);

/*
 * Returns what is known about the process that occupies the port, such as "port 5000 is taken by
 * docker-registry (pid 123, docker-registry.service)". Also starts a background search for details,
 * which calls on_port_owner_found().
 */
const char *registry_port_checker_describe_port_owner(struct registry_port_checker *checker,
                                                      struct monotime now);

/*
 * Clears the description of the process that occupied the port, because the port is now free or
 * used by the registry.
 */
void registry_port_checker_forget_port_owner(struct registry_port_checker *checker,
                                             struct monotime now);

#endif
