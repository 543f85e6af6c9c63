/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_share - a port of a virtual router, in one family, that every node serves.
 */
#ifndef SUPERVISORD_WORLD_SHARE_H
#define SUPERVISORD_WORLD_SHARE_H

#include "supervisord/policy/share.h"
#include "supervisord/world/node.h"
#include "supervisord/world/router.h"

struct world_registry;

/* One node's part in it. */
struct world_share_node {
    uint32_t id; /* the hash of its name */
    const struct world_node *node;
    struct peer_status_share report; /* last; of this node: what it tells */
    struct monotime report_at;       /* 0: never */
    enum vrrp_ring_path path;
    enum share_state state;
    struct monotime since;       /* of that state */
    struct monotime rejoined_at; /* when it last came back into the ring; 0: never */
    struct monotime lost_at;     /* when it last left the ring; 0: never */
    uint32_t lost_connections;   /* that all nodes ended in the minute after that */
};

struct world_share {
    struct settings_share settings;
    uint32_t id;
    struct world_router *router;
    struct world_registry *registry; /* NULL: a probe says whether this node serves */
    struct monotime created_at;
    struct monotime started_at;        /* the other nodes were heard, or waited for; 0: not yet */
    struct kernel_share_status status; /* by regha-net */
    uint32_t orphans_reset;            /* by regha-vrrp */
    struct address active_address;     /* the Active router, when one was last known */
    uint8_t failovers;                 /* changes of that while a node was missed */
    struct share_leave leave;
    struct share_syn_backoff syn_backoff;
    bool is_finishing; /* this node leaves, and still has connections to finish */
    size_t node_count;
    struct world_share_node nodes[SETTINGS_NODES_MAX]; /* in the order of the settings */
    struct kernel_share_goal sent;
};

#endif
