/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share - the state of a shared (load-balanced) port of a virtual router, in one address family.
 */
#ifndef SUPERVISORD_WORLD_SHARE_H
#define SUPERVISORD_WORLD_SHARE_H

#include "supervisord/policy/share.h"
#include "supervisord/world/node.h"
#include "supervisord/world/router.h"

struct world_registry;

/* One node's participation in the shared port. */
struct world_share_node {
    uint32_t id; /* Hash of the node's name. */
    const struct world_node *node;
    /* The node's last report; for the local node, the report that we send. */
    struct peer_status_share report;
    struct monotime report_at; /* When that report arrived; 0 means never. */
    enum vrrp_ring_path ring_path;
    enum share_state state;
    struct monotime since;       /* When `state` was entered. */
    struct monotime rejoined_at; /* When the node last rejoined the ring; 0 means never. */
    struct monotime lost_at;     /* When the node last left the ring; 0 means never. */
    uint32_t lost_connections;   /* Connections that all nodes reset in the minute after that. */
};

struct world_share {
    struct settings_share settings;
    uint32_t id;
    struct world_router *router;
    struct world_registry *registry; /* NULL if a probe decides whether this node serves. */
    struct monotime created_at;
    /* When the other nodes were seen or the wait for them ended; 0 until then. */
    struct monotime started_at;
    struct kernel_share_status status; /* As reported by regha-net. */
    uint32_t orphans_reset;            /* Orphaned connections that regha-vrrp has reset. */
    struct address active_address;     /* Address of the last known Active router. */
    uint8_t failover_count; /* Number of times that address changed while a node was missing. */
    struct share_leave leave;
    struct share_syn_backoff syn_backoff;
    bool is_finishing; /* This node is leaving but still has connections to finish. */
    size_t node_count;
    struct world_share_node nodes[SETTINGS_NODES_MAX]; /* In the order of the settings. */
    struct kernel_share_goal last_goal;
};

#endif
