/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the messages between reghad and regha-vrrp.
 *
 * reghad sends the desired state: one vrrp_desired_state per virtual router and address family, and
 * a vrrp_cluster_desired_state that configures the heartbeats. regha-vrrp reports:
 * - vrrp_status on connect and after each change;
 * - vrrp_transition for each state change, and the most recent ones on connect;
 * - vrrp_counters every second;
 * - vrrp_peer_state for each node on connect, after changes and every second;
 * - vrrp_address_conflict after the status, for each virtual address that another host uses.
 */
#ifndef VRRP_MESSAGE_H
#define VRRP_MESSAGE_H

#include "base/ipc/wire.h"
#include "vrrp/net/message.h"
#include "vrrp/params.h"

/*
 * The state that regha-vrrp reports for a load-balanced port. It is sent once a second, after each
 * update of the port's desired state, and when another node becomes reachable or unreachable for
 * forwarded packets.
 */

/*
 * Whether load-balanced packets reach another node. This is measured with test packets, which that
 * node's nftables rules send back.
 */
enum vrrp_lb_path_state {
    VRRP_LB_PATH_UNTESTED,
    VRRP_LB_PATH_WORKING,
    VRRP_LB_PATH_REPLY_OVERDUE, /* No reply for half a second. */
    VRRP_LB_PATH_BROKEN,        /* No reply for five seconds. */
};

struct vrrp_lb_node_path {
    uint32_t id;
    uint8_t ring_path_state; /* An enum vrrp_lb_path_state. */
};

struct vrrp_lb_state {
    uint32_t id; /* ID of the load-balanced port, as in struct net_lb_desired_state. */
    /*
     * Connections that regha-vrrp has reset since it started, because no node had a socket for
     * them.
     */
    uint32_t reset_connection_count;
    uint8_t node_count;
    struct vrrp_lb_node_path nodes[NET_LB_NODES_MAX];
};

/* Sent once a second, if the port's desired state has `wants_measurements`. */
struct vrrp_lb_test_loss {
    uint32_t id;
    uint8_t percent; /* Loss of test packets that this node has with nearly all peers. */
};

/* States and counters of virtual routers and peer nodes. */

/* The VRRP states of RFC 9568 section 6.3. */
enum vrrp_state {
    VRRP_INITIALIZE,
    VRRP_BACKUP,
    VRRP_ACTIVE,
    VRRP_STATE_COUNT,
};

/*
 * Why a virtual router changed its state; the `reason` label of the metric
 * regha_vrrp_transitions_total.
 */
enum vrrp_transition_reason {
    VRRP_REASON_STARTUP,               /* The router was started and listens as Backup. */
    VRRP_REASON_RESUMED_AFTER_RESTART, /* A restarted regha-vrrp continues as Active. */
    VRRP_REASON_ACTIVE_TIMED_OUT,      /* The Active_Down_Timer expired. */
    VRRP_REASON_PEER_RESIGNED,         /* An advert with priority 0 was received. */
    /* The Active router advertised a priority of 1 to 8, which signals that it is unhealthy. */
    VRRP_REASON_PEER_DEGRADED,
    /* An advert with a higher priority arrived, or with equal priority from a greater address. */
    VRRP_REASON_PREEMPTED,
    VRRP_REASON_PREEMPTING,     /* This node has the higher priority and may preempt. */
    VRRP_REASON_NOT_ELIGIBLE,   /* reghad has decided that this node must not be Active. */
    VRRP_REASON_INTERFACE_DOWN, /* No link or device, or no socket to send or receive on it. */
    VRRP_REASON_CANNOT_ADD_ADDRESSES, /* regha-net is not connected, or cannot add any address. */
    VRRP_REASON_PROCESS_STALLED, /* The process was stalled for so long that a peer may have taken over. */
    VRRP_REASON_ROUTER_REMOVED, /* The router was removed from the configuration. */
    VRRP_REASON_SHUTDOWN,
    VRRP_REASON_PLANNED_HANDOVER, /* The Active router resigned in a planned handover to this node. */
    VRRP_REASON_COUNT,
};

/* Why a packet is discarded, RFC 9568 section 7.1; labels of regha_vrrp_packets_discarded_total. */
enum vrrp_drop_reason {
    VRRP_ACCEPTED,
    VRRP_DROP_BAD_IP_HEADER,    /* Incomplete IPv4 header, or inconsistent lengths. */
    VRRP_DROP_BAD_TTL,          /* The TTL is not 255, so the packet crossed a router. */
    VRRP_DROP_TRUNCATED,        /* Shorter than the fixed VRRP header. */
    VRRP_DROP_BAD_VERSION,      /* Neither version 2 nor 3, or version 2 over IPv6. */
    VRRP_DROP_BAD_TYPE,         /* The packet type is not ADVERTISEMENT. */
    VRRP_DROP_CARP,             /* A CARP packet; CARP uses VRRP's protocol number. */
    VRRP_DROP_UNKNOWN_VRID,     /* The VRID is not configured on this interface. */
    VRRP_DROP_VERSION_MISMATCH, /* The version differs from our virtual router's. */
    VRRP_DROP_NO_ADDRESSES,     /* The address count is 0 (erratum 8299). */
    VRRP_DROP_BAD_LENGTH,       /* The length does not match the address count. */
    VRRP_DROP_BAD_CHECKSUM,
    VRRP_DROP_ZERO_INTERVAL, /* The interval is 0 (erratum 8301). */
    /*
     * The destination is not the VRRP multicast group, and the packet is not a unicast from a known
     * router to this host.
     */
    VRRP_DROP_BAD_DESTINATION,
    VRRP_DROP_OWN_SOURCE, /* The source is our own address: a loop or a duplicate address. */
    /* The source is neither a cluster node nor a configured non-regha router. */
    VRRP_DROP_UNKNOWN_SOURCE,
    VRRP_DROP_BAD_SOURCE, /* The source is not a valid router address, or not link-local over IPv6. */
    VRRP_DROP_MISSING_LINK_LOCAL, /* The first IPv6 address is not link-local (erratum 8300). */
    VRRP_DROP_AUTHENTICATION,     /* Version 2: wrong authentication type or password. */
    VRRP_DROP_INTERVAL_MISMATCH,  /* Version 2: the interval differs from ours. */
    /*
     * Version 2: the advertised addresses differ from ours, and the sender is not the address owner
     * (priority 255).
     */
    VRRP_DROP_ADDRESS_MISMATCH,
    VRRP_DROP_REASON_COUNT,
};

struct vrrp_status {
    char name[VRRP_PARAMS_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    uint8_t state; /* An enum vrrp_state. */
    /*
     * Advertised priority. It drops to 1 once reghad has been disconnected for the configured grace
     * period (orphan_grace).
     */
    uint8_t priority;
    bool may_be_active;
    bool is_reghad_lost;
    bool is_regha_net_connected;   /* regha-net is connected. */
    int64_t state_changed_ns;      /* CLOCK_MONOTONIC time of the last state change. */
    struct address active_address; /* Address of the Active router; family 0 if none was seen. */
    uint8_t active_priority;
    /* The advert interval in effect: our own, or learned from the Active router. */
    int64_t advert_interval_ns;
    int64_t active_down_interval_ns;
    /* This router receives no adverts, although another virtual router of its group does. */
    bool is_missing_adverts;
    struct address source;    /* Source address of our adverts; family 0 if there is none. */
    int64_t last_stall_at_ns; /* When this node last detected that it had stalled; 0 means never. */
};

struct vrrp_transition {
    char name[VRRP_PARAMS_NAME_BYTES];
    uint8_t vrid;
    uint8_t family;
    uint8_t from_state;
    uint8_t to_state;
    uint8_t reason;
    int64_t occurred_at_ns; /* CLOCK_MONOTONIC time of the transition. */
    /* When the last advert from the previous Active router arrived; 0 means never. */
    int64_t last_advert_ns;
};

struct vrrp_counters {
    char name[VRRP_PARAMS_NAME_BYTES];
    uint8_t vrid;
    uint8_t family;
    uint64_t adverts_sent;
    uint64_t adverts_received;
    uint64_t adverts_late; /* Adverts sent more than a tenth of the interval late. */
    uint64_t resignations_sent;
    uint64_t resignations_received;
    /* Adverts with priority 0 from routers other than the current Active router. */
    uint64_t resignations_ignored;
    /*
     * Adverts sent in immediate reply to another Active router with a lower priority, so that it
     * becomes Backup.
     */
    uint64_t reply_adverts_sent;
    uint64_t rfc9568_checksum_count; /* Received adverts whose checksum omits the pseudo-header. */
    uint64_t interval_mismatches;    /* Accepted adverts whose interval differs from ours. */
    uint64_t address_mismatches;     /* Accepted adverts whose addresses differ from ours. */
    uint64_t send_errors;
    /* Dropped packets with this router's VRID, by reason. */
    uint64_t discarded[VRRP_DROP_REASON_COUNT];
};

/* Per-interface counters of packets that belong to none of our virtual routers. */
struct vrrp_unmatched_counters {
    char interface[IFNAMSIZ];
    uint64_t discarded[VRRP_DROP_REASON_COUNT];
};

/* The most recent conflict with another host that uses one of our addresses. */
struct vrrp_address_conflict {
    char name[VRRP_PARAMS_NAME_BYTES]; /* Name of the virtual router. */
    char interface[IFNAMSIZ];
    uint8_t family;
    /* This node had the address at the time; if false, no cluster node had it. */
    bool was_local_address;
    struct address address;
    uint8_t mac[NET_MAC_BYTES]; /* The other host's MAC address; all zero if unknown. */
    /* Source address of the other host's Neighbor Advertisement; family 0 for ARP. */
    struct address source;
    uint64_t count;      /* Conflicts since regha-vrrp started. */
    int64_t detected_ns; /* CLOCK_MONOTONIC time at which the conflict was detected. */
};

/* Why a heartbeat packet from another node was rejected. */
enum vrrp_heartbeat_drop {
    VRRP_HEARTBEAT_ACCEPTED,
    VRRP_HEARTBEAT_UNKNOWN_SENDER, /* The source address belongs to no node. */
    VRRP_HEARTBEAT_BAD_LENGTH,     /* Too short or too long to be a heartbeat. */
    VRRP_HEARTBEAT_AUTH_FAILED,    /* Authentication failed: wrong key, or forged. */
    VRRP_HEARTBEAT_BAD_VERSION,    /* Authentic, but of an unsupported version. */
    VRRP_HEARTBEAT_MALFORMED,      /* Authentic, but cannot be decoded. */
    /* Addressed to another regha-vrrp process on this node, such as the one before a restart. */
    VRRP_HEARTBEAT_WRONG_RECEIVER,
    /*
     * The sender has not yet completed the handshake that proves that its heartbeats are not
     * replayed.
     */
    VRRP_HEARTBEAT_UNVERIFIED_SENDER,
    VRRP_HEARTBEAT_REPLAYED, /* Not newer than the last accepted heartbeat. */
    VRRP_HEARTBEAT_DROP_REASON_COUNT,
};

struct vrrp_peer_state {
    char name[VRRP_PARAMS_NAME_BYTES];
    /*
     * Index of the node in vrrp_cluster_desired_state.nodes. The local node's entry has no liveness
     * data; its `rejected_heartbeats` counts those from unknown senders.
     */
    uint8_t node_index;
    bool is_reachable;     /* Fewer than three consecutive heartbeats were missed. */
    bool is_shutting_down; /* The node announced its shutdown, so its silence is not a failure. */
    /* CLOCK_MONOTONIC time of the node's last accepted heartbeat; 0 means never. */
    int64_t last_heartbeat_ns;
    int64_t reachability_changed_ns; /* When `is_reachable` last changed. */
    /* When the first missing heartbeat or advert was due; 0 if none is missing. */
    int64_t overdue_since_ns;
    /*
     * The node is unreachable, or its adverts have stopped and no heartbeat has arrived since; see
     * protocol/liveness.h.
     */
    bool is_presumed_down;
    uint64_t process_instance_id; /* Random ID of the node's regha-vrrp process; 0 if unknown. */
    uint64_t accepted_heartbeats; /* Number of accepted heartbeats. */
    uint64_t rejected_heartbeats[VRRP_HEARTBEAT_DROP_REASON_COUNT];
    /*
     * The last sender that has the cluster key but is not a configured node; family 0 if none. Set
     * only in the local node's entry.
     */
    struct address unlisted_node;
    /* CLOCK_MONOTONIC time of the last heartbeat from `unlisted_node`. */
    int64_t unlisted_node_seen_ns;
    uint8_t router_count;
    struct vrrp_peer_router routers[VRRP_PEER_ROUTERS_MAX];
    uint16_t status_blob_bytes;
    uint8_t status_blob[VRRP_PEER_STATUS_BLOB_BYTES];
};

enum vrrp_message_type {
    VRRP_MESSAGE_DESIRED_STATE = 32,
    VRRP_MESSAGE_STATUS,
    VRRP_MESSAGE_TRANSITION,
    VRRP_MESSAGE_COUNTERS,
    VRRP_MESSAGE_UNMATCHED_COUNTERS,
    VRRP_MESSAGE_CLUSTER_CONFIG,
    VRRP_MESSAGE_PEER_STATE,
    VRRP_MESSAGE_ADDRESS_CONFLICT,
    VRRP_MESSAGE_LB_STATE,
    VRRP_MESSAGE_LB_TEST_LOSS,
};

extern const struct wire_layout vrrp_message_desired_state;
extern const struct wire_layout vrrp_message_status;
extern const struct wire_layout vrrp_message_transition;
extern const struct wire_layout vrrp_message_counters;
extern const struct wire_layout vrrp_message_unmatched_counters;
extern const struct wire_layout vrrp_message_cluster;
extern const struct wire_layout vrrp_message_peer;
extern const struct wire_layout vrrp_message_address_conflict, vrrp_message_lb_state;
extern const struct wire_layout vrrp_message_lb_test_loss;

/* Returns "initialize", "backup" or "active". */
const char *vrrp_message_state_name(enum vrrp_state state);
/* For example "peer-resigned". */
const char *vrrp_message_reason_name(enum vrrp_transition_reason reason);
/* Returns the metric label for a drop reason, for example "foreign-source". */
const char *vrrp_message_drop_name(enum vrrp_drop_reason drop_reason);
/* For example "replay". */
const char *vrrp_message_heartbeat_drop_name(enum vrrp_heartbeat_drop drop_reason);

#endif
