/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb - the state of a load-balanced port of a virtual router, in one address family.
 *
 * The nodes that may have connections on the port form a forwarding ring: a node passes a packet of
 * an unknown connection to the next node.
 */
#ifndef SUPERVISORD_WORLD_LB_H
#define SUPERVISORD_WORLD_LB_H

#include "supervisord/policy/lb/lb.h"
#include "supervisord/policy/lb/outlier.h"
#include "supervisord/world/node.h"
#include "supervisord/world/router.h"

struct world_registry;

/* One node's participation in a load-balanced port. */
struct world_lb_node {
    uint32_t id; /* Hash of the node's name. */
    const struct world_node *node;
    /*
     * The node's last status for this port; for the local node, the status that we send to the
     * others.
     */
    struct peer_status_lb_port port_status;
    struct monotime status_received_at; /* When `port_status` arrived; 0 means never. */
    enum vrrp_lb_path_state ring_path_state;
    /* `port_status` at the previous sample of outlier detection; its ID is 0 if there was none. */
    struct peer_status_lb_port sampled_status;
    struct net_lb_counters sampled_traffic; /* The traffic of all ports at that sample. */
    uint16_t mtu; /* The last MTU that the node reported; 0 if it never did. */
    struct lb_flap_damping flap_damping;
    bool is_late; /* A heartbeat or test reply is late, or flap damping treats it so. */
    enum lb_node_state state;
    struct monotime state_entered_at; /* When `state` was entered. */
    /* When the node last rejoined the load balancing; 0 means never. */
    struct monotime rejoined_at;
    /* When the node last dropped out of the load balancing; 0 means never. */
    struct monotime dropped_out_at;
    /*
     * Number of client connections that the cluster reset in the minute after this node dropped out
     * of the load balancing.
     */
    uint32_t lost_connection_count;
};

struct world_lb_port {
    struct settings_lb_port settings;
    uint32_t id;
    struct world_router *router;
    /*
     * The registry behind the port; NULL if a probe decides whether this node accepts connections.
     */
    struct world_registry *registry;
    struct monotime created_at;
    /*
     * When startup completed: all other nodes had reported, or the wait for them timed out. 0
     * during startup.
     */
    struct monotime startup_completed_at;
    struct net_lb_status status; /* As reported by regha-net. */
    /* Number of connections that regha-vrrp has reset because no node had a socket for them. */
    uint32_t reset_connection_count;
    struct address active_address; /* Address of the last known Active router. */
    uint8_t failover_count; /* Number of times active_address changed while a node was missing. */
    struct lb_drain_state drain_state;
    struct lb_outlier_detector outliers; /* Its nodes are indexed like `nodes`. */
    struct lb_suspension suspension;
    struct lb_admission admission;
    struct net_lb_transfers transfers; /* This node's totals, as reported by regha-net. */
    uint8_t test_loss_percent;         /* As reported by regha-vrrp. */
    /* No outlier hands over before these times, because this node or another one has done so. */
    struct monotime own_handover_block_ends_at, peer_handover_block_ends_at;
    /* This node accepts no new connections, and its registry keeps running for the existing ones. */
    bool is_finishing_connections;
    /* This node is drained, and its clients may not have received all of their responses yet. */
    bool is_delivering_responses;
    struct monotime registry_exited_at;    /* During a drain; 0 while the registry has a process. */
    struct monotime status_received_at;    /* When `status` arrived; 0 means never. */
    struct monotime last_bulk_transfer_at; /* See LB_BULK_THRESHOLD_BYTES_PER_S; 0 means never. */
    size_t node_count;
    struct world_lb_node nodes[SETTINGS_NODES_MAX]; /* In the order of the configured node list. */
    struct net_lb_desired_state last_desired_state;
};

#endif
