/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share - the state of a shared (load-balanced) port of a virtual router, in one address family.
 */
#ifndef SUPERVISORD_WORLD_LB_H
#define SUPERVISORD_WORLD_LB_H

#include "supervisord/policy/lb.h"
#include "supervisord/world/node.h"
#include "supervisord/world/router.h"

struct world_registry;

/* One node's participation in a load-balanced port. */
struct world_lb_node {
    uint32_t id; /* Hash of the node's name. */
    const struct world_node *node;
    /* The node's last report; for the local node, the report that we send. */
    struct peer_status_lb_port report;
    struct monotime report_received_at; /* Time of the last reload; 0 means never. */
    enum vrrp_lb_path_state path_state;
    enum lb_node_state state;
    struct monotime state_entered_at; /* When `state` was entered. */
    /* When the node last rejoined the forwarding ring; 0 means never. */
    struct monotime rejoined_at;
    struct monotime left_ring_at; /* When the node last left the forwarding ring; 0 means never. */
    uint32_t lost_connections; /* Connections that all nodes reset in the minute after lost_at. */
};

struct world_lb_port {
    struct settings_lb_port settings;
    uint32_t id;
    struct world_router *router;
    /* The registry behind the port; NULL if a probe decides whether this node serves. */
    struct world_registry *registry;
    struct monotime created_at;
    /*
     * When startup completed: all other nodes had reported, or the wait for them timed out. 0
     * during startup.
     */
    struct monotime startup_completed_at;
    struct kernel_lb_status status; /* As reported by regha-net. */
    /* Number of connections that regha-vrrp has reset because no node owned them. */
    uint32_t orphan_reset_count;
    struct address active_address; /* Address of the last known Active router. */
    uint8_t failover_count; /* Number of times active_address changed while a node was missing. */
    struct lb_drain drain;
    struct lb_syn_backoff syn_backoff;
    bool
        is_finishing_connections; /* This node accepts no new connections but still has some to finish. */
    size_t node_count;
    struct world_lb_node nodes[SETTINGS_NODES_MAX]; /* In the order of the settings. */
    struct kernel_lb_goal last_goal;
};

#endif
