/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - one virtual router, and the nodes, as the configuration describes them on this node.
 *
 * A virtual router with addresses of both families is two of these with one name (RFC 9568
 * section 1.2).
 *
 * Source: RFC 9568 sections 5.2 and 6.1, RFC 3768 section 5.3, RFC 2338 section 5.3.6.
 */
#ifndef VRRP_PARAMS_H
#define VRRP_PARAMS_H

#include <net/if.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/monotime.h"
#include "base/net/address.h"

#define VRRP_PARAMS_NAME_BYTES 32
#define VRRP_PARAMS_ADDRESSES  20
#define VRRP_PARAMS_PEERS      32
#define VRRP_PARAMS_FOREIGN    8
#define VRRP_PARAMS_PASSWORD   8 /* bytes of authentication data in version 2 */

/* Max Advertise Interval is 12 bits of centiseconds. */
#define VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS (1 * NS_PER_CS)
#define VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS (4095 * NS_PER_CS)

/*
 * Priorities 1 to 8 are the degraded band: a node that has no working registry or reghad advertises
 * one, and a healthy Backup takes over from it even without preemption. Configured priorities are
 * above it.
 */
#define VRRP_PRIORITY_ORPHANED     1
#define VRRP_PRIORITY_DEGRADED_MAX 8
#define VRRP_PRIORITY_MIN          9
#define VRRP_PRIORITY_MAX          254
#define VRRP_PRIORITY_OWNER        255 /* of the addresses, RFC 9568 section 6.4.1 */

enum vrrp_transport {
    VRRP_TRANSPORT_MULTICAST,
    VRRP_TRANSPORT_UNICAST,
};

enum vrrp_checksum {
    VRRP_CHECKSUM_AUTO,    /* RFC 5798, unless peers only use the other; both are accepted */
    VRRP_CHECKSUM_RFC5798, /* IPv4 with pseudo-header, as deployed */
    VRRP_CHECKSUM_RFC9568, /* IPv4 without */
};

/*
 * The fields that each advert needs come first: hundreds of virtual routers do not fit a cache.
 *
 * `peers` are the addresses from which the other nodes advertise. Where the configuration does not
 * say them, each node tells the others in its peer frames (vrrp_status.source). Until all have
 * told, `hears_anybody` is set: if two nodes refused each other's adverts, both would be Active.
 */
struct vrrp_params {
    uint8_t vrid;     /* 1..255 */
    uint8_t family;   /* AF_INET or AF_INET6 */
    uint8_t version;  /* 2 (IPv4 alone, whole seconds) or 3 */
    uint8_t priority; /* 1..255 */
    uint8_t transport;
    uint8_t checksum;
    bool preempt;           /* false also where reghad hands over to the better node instead */
    bool virtual_mac;       /* the addresses, and multicast adverts, have the virtual router's */
    bool accept_any_source; /* accept adverts from any address: not all of the peers' are known */
    uint8_t address_count;
    uint8_t peer_count;
    uint8_t foreign_count;
    uint8_t password_bytes; /* of version 2, authentication type 1 of RFC 2338; 0: type 0, none */
    struct address
        source; /* this node's own address: where unicast is sent from, and the tie-break */
    int64_t advert_interval_ns;
    struct address addresses[VRRP_PARAMS_ADDRESSES]; /* the first IPv6 one is link-local */
    struct address peers[VRRP_PARAMS_PEERS]; /* the other nodes; adverts of others are refused */
    struct address
        foreign[VRRP_PARAMS_FOREIGN]; /* routers that are no nodes, whose adverts are accepted */
    uint8_t password[VRRP_PARAMS_PASSWORD];
    char name[VRRP_PARAMS_NAME_BYTES];
    char group[VRRP_PARAMS_NAME_BYTES]; /* all of it move as one; empty: none */
    char interface[IFNAMSIZ];
    int64_t preempt_delay_ns;
    int64_t link_delay_ns; /* after a start, and after the link came up: only listen */
    int64_t
        guard_ns; /* after so long without an advert the kernel silences the addresses; 0: never */
    uint8_t announce_repeat;
    int64_t announce_refresh_ns;
};

/*
 * The first address that clients may use wherever they are; a link-local one if there is no other.
 */
static inline const struct address *vrrp_params_client_address(const struct vrrp_params *params)
{
    for (size_t i = 0; i < params->address_count; i++)
        if (!address_is_link_local(&params->addresses[i]))
            return &params->addresses[i];
    return &params->addresses[0];
}

/*
 * Skew_Time: the higher the priority, the shorter the wait. It is a part of the Active router's
 * interval, RFC 9568 section 6.1; in version 2 of a second, RFC 3768 section 6.1.
 */
static inline int64_t vrrp_params_skew_ns(uint8_t version, uint8_t priority,
                                          int64_t active_interval_ns)
{
    return (256 - priority) * (version == 2 ? NS_PER_S : active_interval_ns) / 256;
}

/* The Active_Down_Interval without the skew: before that no Backup takes over. */
static inline int64_t vrrp_params_down_timeout_ns(int64_t interval_ns)
{
    return 3 * interval_ns;
}

struct vrrp_goal {
    struct vrrp_params params; /* params.priority: the configured one */
    uint8_t priority;          /* the effective one: params.priority, or in the degraded band */
    bool candidate;            /* false: resign, listen, never become Active */
    bool yield; /* without candidacy: remove the addresses first, then resign to the successor */
    bool successor; /* the named one: Active at once when the Active resigns */
    int64_t orphan_grace_ns;
};

#define VRRP_CLUSTER_NODES     32
#define VRRP_CLUSTER_KEY_BYTES 32

struct vrrp_cluster_key {
    uint8_t bytes[VRRP_CLUSTER_KEY_BYTES];
};

struct vrrp_cluster_node {
    char name[VRRP_PARAMS_NAME_BYTES];
    struct address address;    /* its frames' */
    struct address link_local; /* its adverts' over IPv6; family 0: not known */
};

static inline bool vrrp_cluster_node_has_address(const struct vrrp_cluster_node *node,
                                                 const struct address *source)
{
    return address_is_same(&node->address, source) || address_is_same(&node->link_local, source);
}

#define VRRP_PEER_BLOB_BYTES 1024
#define VRRP_PEER_ROUTERS    64

/* A virtual router as another node has it. */
struct vrrp_peer_router {
    uint8_t vrid;
    uint8_t family;
    uint8_t state;
    uint8_t priority; /* 0: it was Active, and its link is gone */
};

/*
 * One per set, or none. The keys are subkeys for frames alone; the first is the one to send with.
 */
struct vrrp_cluster_goal {
    uint8_t self; /* index of this node */
    uint16_t port;
    int64_t heartbeat_ns;
    uint8_t key_count;
    struct vrrp_cluster_key keys[2];
    uint8_t node_count;
    struct vrrp_cluster_node nodes[VRRP_CLUSTER_NODES];
    uint16_t blob_bytes; /* from this reghad to the others */
    uint8_t blob[VRRP_PEER_BLOB_BYTES];
};

#endif
