/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - the configured parameters of one virtual router and of the cluster's nodes.
 *
 * A virtual router with addresses of both families has two vrrp_params with the same name (RFC 9568
 * section 1.2).
 *
 * Source: RFC 9568 sections 5.2 and 6.1, RFC 3768 section 5.3, RFC 2338 section 5.3.6.
 */
#ifndef VRRP_PARAMS_H
#define VRRP_PARAMS_H

#include <net/if.h>
#include <stdint.h>

#include "base/monotime.h"
#include "base/net/address.h"

#define VRRP_PARAMS_NAME_BYTES          32
#define VRRP_PARAMS_ADDRESSES_MAX       20
#define VRRP_PARAMS_PEERS_MAX           32
#define VRRP_PARAMS_FOREIGN_ROUTERS_MAX 8
#define VRRP_PARAMS_PASSWORD_BYTES      8 /* Bytes of authentication data in version 2. */

/* The advert's Max Advertise Interval field has 12 bits and counts centiseconds. */
#define VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS (1 * NS_PER_CENTISECOND)
#define VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS (4095 * NS_PER_CENTISECOND)

/*
 * regha reserves priorities 1 to 8 ("degraded") for a node without a working registry or reghad;
 * configured priorities are higher. A healthy Backup takes over from a degraded node even if
 * preemption is off.
 */
#define VRRP_PRIORITY_WITHOUT_REGHAD 1
#define VRRP_PRIORITY_DEGRADED_MAX   8
#define VRRP_PRIORITY_HEALTHY_MIN    9
#define VRRP_PRIORITY_MAX            254
#define VRRP_PRIORITY_ADDRESS_OWNER  255 /* The address owner, RFC 9568 section 6.4.1. */

enum vrrp_transport {
    VRRP_TRANSPORT_MULTICAST,
    VRRP_TRANSPORT_UNICAST,
};

enum vrrp_checksum_mode {
    /*
     * Accept both checksum forms. Send the RFC 5798 form, unless peers use only the RFC 9568 form.
     */
    VRRP_CHECKSUM_AUTO,
    VRRP_CHECKSUM_RFC5798, /* IPv4 checksum with a pseudo-header, as commonly deployed. */
    VRRP_CHECKSUM_RFC9568, /* IPv4 checksum without a pseudo-header. */
};

/*
 * The parameters of one virtual router for one address family. The fields needed for every advert
 * come first, because hundreds of virtual routers do not fit in the CPU cache.
 *
 * `peers` are the source addresses of the other nodes' adverts. If they are not configured, each
 * node reports its own address in its heartbeats. `accept_any_source` is set until all addresses
 * are known, because two nodes that rejected each other's adverts would both be Active.
 */
struct vrrp_params {
    uint8_t vrid;     /* Virtual router ID, 1 to 255. */
    uint8_t family;   /* AF_INET or AF_INET6 */
    uint8_t version;  /* 2 (IPv4 only, intervals in whole seconds) or 3. */
    uint8_t priority; /* Configured priority, 1 to 255. */
    uint8_t transport;
    uint8_t checksum_mode;
    /*
     * Preempt_Mode. False if preemption is off, or if reghad preempts with a graceful handover
     * instead.
     */
    bool preempt;
    bool virtual_mac; /* The addresses and multicast adverts use the virtual router MAC address. */
    /* Accept adverts from any address, because some peer addresses are still unknown. */
    bool accept_any_source;
    uint8_t address_count;
    uint8_t peer_count;
    uint8_t foreign_router_count;
    /*
     * Length of the version 2 password (RFC 2338 authentication type 1); 0 means no authentication.
     */
    uint8_t password_bytes;
    /* This node's own address. It is the source of unicast adverts and breaks priority ties. */
    struct address source;
    int64_t advert_interval_ns;
    /* The virtual addresses. For IPv6, the first one is link-local. */
    struct address addresses[VRRP_PARAMS_ADDRESSES_MAX];
    /* Source addresses of the other nodes' adverts; adverts from unlisted senders are rejected. */
    struct address peers[VRRP_PARAMS_PEERS_MAX];
    /* Routers that are not regha nodes but whose adverts are accepted. */
    struct address foreign_routers[VRRP_PARAMS_FOREIGN_ROUTERS_MAX];
    uint8_t password[VRRP_PARAMS_PASSWORD_BYTES];
    char name[VRRP_PARAMS_NAME_BYTES];
    /* Group name. Routers of one group fail over together; empty means no group. */
    char group[VRRP_PARAMS_NAME_BYTES];
    char interface[IFNAMSIZ];
    int64_t preempt_delay_ns;
    int64_t link_up_delay_ns; /* Listen-only period after startup and after the link comes up. */
    /*
     * Self-fencing timeout: the kernel blocks the virtual addresses if this node sends no advert
     * for this long; 0 means never.
     */
    int64_t fencing_timeout_ns;
    uint8_t announce_repeat_count;
    int64_t announce_interval_ns;
};

/*
 * Returns the virtual address that clients use: the first one that is not link-local, or the first
 * one if all are link-local.
 */
static inline const struct address *
vrrp_params_client_facing_address(const struct vrrp_params *params)
{
    for (size_t i = 0; i < params->address_count; i++)
        if (!address_is_link_local(&params->addresses[i]))
            return &params->addresses[i];
    return &params->addresses[0];
}

/*
 * Returns Skew_Time, which is shorter for a higher priority. It is a fraction of the Active
 * router's advert interval (RFC 9568 section 6.1), or of one second in version 2 (RFC 3768 section
 * 6.1).
 */
static inline int64_t vrrp_params_skew_ns(uint8_t version, uint8_t priority,
                                          int64_t active_interval_ns)
{
    return (256 - priority) * (version == 2 ? NS_PER_S : active_interval_ns) / 256;
}

/* Active_Down_Interval without the skew; no Backup takes over sooner. */
static inline int64_t vrrp_params_min_active_down_ns(int64_t interval_ns)
{
    return 3 * interval_ns;
}

struct vrrp_desired_state {
    struct vrrp_params params; /* The configured parameters, including the configured priority. */
    /* Priority to advertise: params.priority, or 1 to 8 while the node is unhealthy. */
    uint8_t priority;
    bool may_be_active; /* This node may be Active. If false, it resigns and stays Backup. */
    /* Graceful handover: if `may_be_active` is false, remove the addresses before resigning. */
    bool is_handing_over;
    /* This node is the handover target and becomes Active as soon as the Active router resigns. */
    bool is_handover_target;
    int64_t reghad_loss_grace_ns;
};

#define VRRP_CLUSTER_NODES_MAX 32
#define VRRP_CLUSTER_KEY_BYTES 32

struct vrrp_cluster_key {
    uint8_t bytes[VRRP_CLUSTER_KEY_BYTES];
};

struct vrrp_cluster_node {
    char name[VRRP_PARAMS_NAME_BYTES];
    struct address address;    /* Address used for the node's heartbeats. */
    struct address link_local; /* Source of the node's IPv6 adverts; family 0 if unknown. */
};

static inline bool vrrp_cluster_node_has_address(const struct vrrp_cluster_node *node,
                                                 const struct address *source)
{
    return address_is_same(&node->address, source) || address_is_same(&node->link_local, source);
}

#define VRRP_PEER_STATUS_BLOB_BYTES 1024
#define VRRP_PEER_ROUTERS_MAX       64

/* State of a virtual router on another node. */
struct vrrp_peer_router {
    uint8_t vrid;
    uint8_t family;
    uint8_t state;
    /*
     * Priority of the router. 0 signals a resignation: the router was Active and has lost its link.
     */
    uint8_t priority;
};

/*
 * The heartbeat configuration from reghad; an update contains at most one. `keys` authenticate only
 * the heartbeats and are computed from the cluster keys. The first key is used for sending.
 */
struct vrrp_cluster_desired_state {
    uint8_t self_index; /* Index of this node in `nodes`. */
    uint16_t port;
    int64_t heartbeat_interval_ns;
    uint8_t key_count;
    struct vrrp_cluster_key keys[2];
    uint8_t node_count;
    struct vrrp_cluster_node nodes[VRRP_CLUSTER_NODES_MAX];
    /*
     * Length of `status_blob`, the opaque status that this node's reghad sends to the other nodes.
     */
    uint16_t status_blob_bytes;
    uint8_t status_blob[VRRP_PEER_STATUS_BLOB_BYTES];
};

#endif
