/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * client_ports - the TCP ports that a registry's clients need, and the results of all nodes' checks
 * of these ports (core/yield/port_checks.h).
 */
#ifndef SUPERVISORD_WORLD_CLIENT_PORTS_H
#define SUPERVISORD_WORLD_CLIENT_PORTS_H

#include "supervisord/world/world.h"

struct world_client_port {
    uint32_t id; /* Hash of the VIP and the port; never 0. */
    uint16_t number;
};

struct world_client_ports {
    size_t count;
    struct world_client_port items[2]; /* The registry's port and the port for logins. */
};

/* The list is empty if the registry has no probe of its VIP, or an operator has disabled it. */
struct world_client_ports world_client_ports_list(const struct world *world,
                                                  const struct world_registry *registry);

struct world_client_port_results {
    enum yield_port_state address; /* At the node's own address. */
    enum yield_port_state vip;     /* At the VIP while that node is Active. */
    bool is_vip_failing;           /* At least one node's last handshake at the VIP failed. */
};

/* Combines the results that the reachable nodes report for `node`. */
struct world_client_port_results
world_client_ports_get_results(const struct world *world, const struct world_client_port *port,
                               const struct world_node *node, struct monotime now);

/* Returns a port that accepts no connections at the registry's VIP, or 0. */
uint16_t world_client_ports_find_blocked_at_vip(const struct world *world,
                                                const struct world_registry *registry,
                                                struct monotime now);

#endif
