/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_clients - whether clients are served at a registry's virtual address.
 *
 * The nodes that do not hold the address ask there, as a client would, with a probe that is derived
 * of the ready probe (derive_clients.c), and tell each other the result. So each of them knows what
 * the holder cannot see: that its address reaches nobody.
 */
#ifndef SUPERVISORD_WORLD_CLIENTS_H
#define SUPERVISORD_WORLD_CLIENTS_H

#include "supervisord/world/world.h"

enum world_clients {
    WORLD_CLIENTS_UNKNOWN, /* nobody asks, or nobody has a result */
    WORLD_CLIENTS_SERVED,
    WORLD_CLIENTS_PARTLY_SERVED, /* some nodes are answered, some are not, or meet an obstacle */
    WORLD_CLIENTS_NOT_SERVED,
};

/* `ret_names` gets the nodes that are not answered: "n2, n3"; NULL is fine. */
enum world_clients world_clients_evaluate(const struct world *world,
                                          const struct world_registry *registry,
                                          struct monotime now, char ret_names[128]);

/* The first node whose pulls meet an obstacle, and that in words; NULL: none. */
const struct world_node *world_clients_find_blocked(const struct world *world,
                                                    const struct world_registry *registry,
                                                    struct monotime now, const char **ret_reason);

/* The registry that this probe asks for as clients do; NULL: it is another probe. */
const struct world_registry *world_clients_registry_of_probe(const struct world *world,
                                                             const char *probe);

const char *world_clients_name(enum world_clients clients); /* "served", "not served" */

#endif
