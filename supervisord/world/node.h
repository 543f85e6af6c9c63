/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node - the state of another node, as reported in its heartbeats.
 */
#ifndef SUPERVISORD_WORLD_NODE_H
#define SUPERVISORD_WORLD_NODE_H

#include "base/monotime.h"
#include "registry-launcher/message.h"
#include "supervisord/cluster/peer_status.h"
#include "supervisord/policy/outdated.h"
#include "supervisord/settings/settings.h"
#include "vrrp/message.h"

/* A virtual router for which a node reports that it is Active. */
struct world_node_active_router {
    uint8_t vrid, family;
    /* When the first heartbeat arrived that reported the router as Active. */
    struct monotime active_since;
};

/*
 * A node as described by its status reports. The entry for the local node is filled in by reghad.
 */
struct world_node {
    struct settings_node settings;
    bool is_local;
    bool is_reachable;
    bool is_heartbeat_overdue; /* A heartbeat or advert from the node is overdue. */
    bool is_shutting_down;     /* The node announced its shutdown, so its silence is expected. */
    struct monotime reachability_changed_at; /* When `is_reachable` last changed; 0 means never. */
    struct monotime last_seen_at;            /* When the node was last seen; 0 means never. */
    char version[32];
    uint8_t vrrp_state; /* The enum vrrp_state of the node's first virtual router. */
    /* Configuration digest of the node's first registry. */
    char config_digest[PEER_STATUS_DIGEST_PREFIX_BYTES];
    uint8_t registry_state;
    struct peer_status status; /* The node's complete last status. */
    /* When the current `status` first arrived; 0 means never. */
    struct monotime status_received_at;
    /* How far the node's wall clock was ahead of ours when `status` arrived. */
    int64_t clock_ahead_ns;
    /*
     * For each probe in `status`: since when it has succeeded on this peer while failing locally.
     */
    struct monotime probe_ok_on_peer_since[PEER_STATUS_PROBES_MAX];
    /*
     * Rejected heartbeats from this node, by reason. The local node's entry counts those from
     * unknown senders.
     */
    uint64_t rejected_heartbeat_counts[VRRP_HEARTBEAT_DROP_REASON_COUNT];
    /*
     * When the last heartbeat with a different cluster key arrived from this node; 0 means never.
     */
    struct monotime wrong_key_seen_at;
    struct monotime retired_key_seen_at; /* When the node last sent a request with such a key. */
    struct outdated_node config;         /* The node's shared configuration at the last poll. */
    struct monotime next_echo_at;        /* See core/membership.h. */
    /* When the node last replied that this node is outdated or removed, and what it can serve. */
    struct monotime rejection_received_at;
    uint8_t serves_routers[PEER_STATUS_VRID_COUNT];
    /* Local node only: the last sender that has our cluster key but is not in the node list. */
    struct address unlisted_sender;
    /* When `unlisted_sender` was last seen; 0 means never. */
    struct monotime unlisted_sender_seen_at;
    struct monotime renewal_offered_at; /* The last handover to this node for a renewal, or 0. */
    size_t active_router_count;
    /* The virtual routers for which the node is Active, according to its heartbeats. */
    struct world_node_active_router active_routers[VRRP_PEER_ROUTERS_MAX];
};

/*
 * Applies regha-vrrp's report on a peer: its rejected heartbeats and the virtual routers for which
 * it is Active.
 */
void world_node_apply_peer_state(struct world_node *node, const struct vrrp_peer_state *state,
                                 struct monotime now);

/* Whether the node is reachable and its status is recent. */
bool world_node_has_recent_status(const struct world_node *node, struct monotime now);

/*
 * Returns since when the node has reported being Active for this virtual router. Returns 0 if it is
 * not Active, is unreachable, or has several virtual routers with that VRID.
 */
struct monotime world_node_active_since(const struct world_node *node,
                                        const struct vrrp_params *params);

/*
 * Whether `source` is an address of the node, according to the configuration or the node's status.
 */
bool world_node_has_source_address(const struct world_node *node, const struct address *source);

#endif
