/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - what regha-vrrp is asked for, and what it reports.
 *
 * reghad sends one vrrp_goal per virtual router and family. regha-vrrp answers with a vrrp_status
 * on connect and after each change, with a vrrp_transition for each change of state (the last
 * ones on connect, too), and with vrrp_counters each second. With a vrrp_cluster_goal it exchanges
 * peer frames, and tells a vrrp_peer_state per node, on connect, after changes and each second. A
 * vrrp_address_conflict follows the status for each address that another host was found to have.
 */
#ifndef VRRP_MESSAGE_H
#define VRRP_MESSAGE_H

#include "base/ipc/wire.h"
#include "vrrp/kernel/message.h"
#include "vrrp/params.h"

/*
 * The state that regha-vrrp reports for a shared port; part of message.h.
 *
 * It is sent after each set of kernel_share_goal, after each path change, and once a second.
 */

/* State of the round trip to a node's rules, as measured by test packets. */
enum vrrp_ring_path {
    VRRP_RING_UNTESTED,
    VRRP_RING_REACHABLE,
    VRRP_RING_LATE,   /* No reply for half a second. */
    VRRP_RING_BROKEN, /* No reply for five seconds. */
};

struct vrrp_ring_node {
    uint32_t id;
    uint8_t path; /* enum vrrp_ring_path */
};

struct vrrp_ring_state {
    uint32_t id;               /* ID of the share goal. */
    uint32_t terminated_count; /* Orphaned connections terminated since regha-vrrp started. */
    uint8_t node_count;
    struct vrrp_ring_node nodes[KERNEL_SHARE_NODES_MAX];
};

/* Goals and states of virtual routers and peers. */

/* RFC 9568 section 6.3. */
enum vrrp_state {
    VRRP_INITIALIZE,
    VRRP_BACKUP,
    VRRP_ACTIVE,
    VRRP_STATES,
};

/* Why a state changed; the label `reason` of regha_vrrp_transitions_total. */
enum vrrp_reason {
    VRRP_REASON_STARTUP,        /* First goal received; the router starts listening as Backup. */
    VRRP_REASON_RESUMED,        /* A restarted regha-vrrp continues as Active. */
    VRRP_REASON_TIMEOUT,        /* The Active_Down_Timer expired. */
    VRRP_REASON_PEER_RESIGNED,  /* An advert with priority 0 was received. */
    VRRP_REASON_PEER_DEGRADED,  /* The Active router advertised a degraded priority. */
    VRRP_REASON_PREEMPTED,      /* A router of higher rank advertised. */
    VRRP_REASON_PREEMPT,        /* This node has the higher priority and may preempt. */
    VRRP_REASON_NOT_CANDIDATE,  /* reghad withdrew this node's candidacy. */
    VRRP_REASON_INTERFACE_DOWN, /* No link or device, or no socket to send or receive on it. */
    VRRP_REASON_NO_KERNEL,      /* regha-net is not connected, or cannot add any address. */
    VRRP_REASON_STALLED,        /* The process stalled for longer than a peer waits. */
    VRRP_REASON_REMOVED,        /* The router was removed from the configuration. */
    VRRP_REASON_SHUTDOWN,
    VRRP_REASON_HANDED_OVER, /* The Active router resigned, and this node is its successor. */
    VRRP_REASONS,
};

/* Why a packet is discarded, RFC 9568 section 7.1; labels of regha_vrrp_packets_discarded_total. */
enum vrrp_drop {
    VRRP_ACCEPTED,
    VRRP_DROP_IP_HEADER,        /* Incomplete IPv4 header, or inconsistent lengths. */
    VRRP_DROP_TTL,              /* The TTL is not 255, so the packet crossed a router. */
    VRRP_DROP_TRUNCATED,        /* Shorter than the fixed VRRP header. */
    VRRP_DROP_VERSION,          /* Neither version 2 nor 3, or version 2 over IPv6. */
    VRRP_DROP_TYPE,             /* The packet type is not ADVERTISEMENT. */
    VRRP_DROP_CARP,             /* A CARP packet; CARP uses VRRP's protocol number. */
    VRRP_DROP_VRID,             /* The VRID is not configured on this interface. */
    VRRP_DROP_VERSION_MISMATCH, /* The version differs from our virtual router's. */
    VRRP_DROP_ADDRESS_COUNT,    /* The address count is 0 (erratum 8299). */
    VRRP_DROP_LENGTH,           /* The length does not match the address count. */
    VRRP_DROP_CHECKSUM,
    VRRP_DROP_INTERVAL,    /* The interval is 0 (erratum 8301). */
    VRRP_DROP_DESTINATION, /* Neither sent to the VRRP group nor unicast to us by a known router. */
    VRRP_DROP_OWN_SOURCE,  /* The source is our own address: a loop or a duplicate address. */
    VRRP_DROP_FOREIGN_SOURCE, /* The source is neither a node nor a listed foreign router. */
    VRRP_DROP_SOURCE, /* The source is not a valid router address, or not link-local over IPv6. */
    VRRP_DROP_LINK_LOCAL,        /* The first IPv6 address is not link-local (erratum 8300). */
    VRRP_DROP_AUTHENTICATION,    /* Version 2: wrong authentication type or password. */
    VRRP_DROP_INTERVAL_MISMATCH, /* Version 2: the interval differs from ours. */
    /* Version 2: the addresses differ from ours, and the sender is not their owner. */
    VRRP_DROP_ADDRESSES,
    VRRP_DROP_REASONS,
};

struct vrrp_status {
    char name[VRRP_PARAMS_NAME_BYTES];
    char interface[IFNAMSIZ];
    uint8_t vrid;
    uint8_t family;
    uint8_t state;    /* enum vrrp_state */
    uint8_t priority; /* Advertised priority; VRRP_PRIORITY_ORPHANED while orphaned. */
    bool candidate;
    bool orphaned;
    bool kernel_ready;     /* regha-net is connected. */
    int64_t since_ns;      /* CLOCK_MONOTONIC time of the last state change. */
    struct address active; /* The Active router; family 0 if none was seen. */
    uint8_t active_priority;
    /* Effective interval: our own, or learned from the Active router. */
    int64_t advert_interval_ns;
    int64_t down_interval_ns;
    /* No adverts arrive, although another virtual router of the group has an Active node. */
    bool is_missing_adverts;
    struct address source; /* Source address of our adverts; family 0 if there is none. */
    int64_t last_stall_ns; /* When this node last detected that it had stalled; 0 means never. */
};

struct vrrp_transition {
    char name[VRRP_PARAMS_NAME_BYTES];
    uint8_t vrid;
    uint8_t family;
    uint8_t from;
    uint8_t to;
    uint8_t reason;
    int64_t at_ns;          /* CLOCK_MONOTONIC */
    int64_t last_advert_ns; /* Last advert from the previous Active router; 0 means never. */
};

struct vrrp_counters {
    char name[VRRP_PARAMS_NAME_BYTES];
    uint8_t vrid;
    uint8_t family;
    uint64_t adverts_sent;
    uint64_t adverts_received;
    uint64_t adverts_late; /* Sent more than a tenth of the interval late. */
    uint64_t resignations_sent;
    uint64_t resignations_received;
    uint64_t resignations_ignored; /* From routers other than the followed Active router. */
    uint64_t reply_adverts_sent;   /* Adverts sent in immediate reply to a router of lower rank. */
    uint64_t checksums_rfc9568;    /* Received adverts whose checksum omits the pseudo-header. */
    uint64_t interval_mismatches;  /* Accepted adverts whose interval differs from ours. */
    uint64_t address_mismatches;   /* Accepted adverts whose addresses differ from ours. */
    uint64_t send_errors;
    uint64_t discarded[VRRP_DROP_REASONS]; /* Counts only packets with this VRID. */
};

/* Per-interface counters of packets that belong to none of our virtual routers. */
struct vrrp_strays {
    char interface[IFNAMSIZ];
    uint64_t discarded[VRRP_DROP_REASONS];
};

/* The most recent conflict with another host that uses one of our addresses. */
struct vrrp_address_conflict {
    char name[VRRP_PARAMS_NAME_BYTES]; /* Name of the virtual router. */
    char interface[IFNAMSIZ];
    uint8_t family;
    bool held; /* This node held the address; otherwise none of our nodes did. */
    struct address address;
    uint8_t mac[KERNEL_MAC_BYTES]; /* The other host's MAC address; all zero if unknown. */
    struct address source;         /* Source of its Neighbor Advertisement; family 0 for ARP. */
    uint64_t count;                /* Conflicts since regha-vrrp started. */
    int64_t at_ns;                 /* CLOCK_MONOTONIC */
};

/* Why a peer frame was rejected. */
enum vrrp_frame_drop {
    VRRP_FRAME_ACCEPTED,
    VRRP_FRAME_UNKNOWN_SENDER, /* The source address belongs to no node. */
    VRRP_FRAME_LENGTH,         /* Too short or too long to be a frame. */
    VRRP_FRAME_AUTHENTICATION, /* Authentication failed: wrong key, or forged. */
    VRRP_FRAME_VERSION,        /* Authentic, but of an unsupported version. */
    VRRP_FRAME_MALFORMED,      /* Authentic, but cannot be decoded. */
    VRRP_FRAME_RECEIVER,       /* Addressed to a previous or unknown incarnation of this node. */
    VRRP_FRAME_INCARNATION,    /* The sending process has not answered a challenge yet. */
    VRRP_FRAME_REPLAY,         /* Not newer than the last accepted frame. */
    VRRP_FRAME_DROPS,
};

struct vrrp_peer_state {
    char name[VRRP_PARAMS_NAME_BYTES];
    /*
     * Index in the cluster goal. This node's own entry has no liveness data, and its `rejected`
     * counts frames from unknown senders.
     */
    uint8_t node;
    bool reachable;    /* Fewer than three frames were missed. */
    bool leaving;      /* The node announced its shutdown, so its silence is not a failure. */
    int64_t seen_ns;   /* CLOCK_MONOTONIC time of its last accepted frame; 0 means never. */
    int64_t since_ns;  /* When `reachable` last changed. */
    int64_t missed_ns; /* When the first missing frame or advert was due; 0 if none is missing. */
    /* Unreachable, or its adverts stopped and no frame arrived since; see protocol/liveness.h. */
    bool silent;
    uint64_t incarnation; /* Random ID of the node's regha-vrrp process; 0 if unknown. */
    uint64_t received;    /* Number of accepted frames. */
    uint64_t rejected[VRRP_FRAME_DROPS];
    /*
     * Own entry only: the last sender that has our key but is not a configured node; family 0 if
     * none.
     */
    struct address unlisted_node;
    int64_t unlisted_node_ns; /* CLOCK_MONOTONIC time of that sender's last frame. */
    uint8_t router_count;
    struct vrrp_peer_router routers[VRRP_PEER_ROUTERS];
    uint16_t blob_bytes;
    uint8_t blob[VRRP_PEER_BLOB_BYTES];
};

enum vrrp_message_type {
    VRRP_MESSAGE_GOAL = 32,
    VRRP_MESSAGE_STATUS,
    VRRP_MESSAGE_TRANSITION,
    VRRP_MESSAGE_COUNTERS,
    VRRP_MESSAGE_STRAYS,
    VRRP_MESSAGE_CLUSTER,
    VRRP_MESSAGE_PEER,
    VRRP_MESSAGE_CONFLICT,
    VRRP_MESSAGE_RING,
};

extern const struct wire_layout vrrp_message_goal;
extern const struct wire_layout vrrp_message_status;
extern const struct wire_layout vrrp_message_transition;
extern const struct wire_layout vrrp_message_counters;
extern const struct wire_layout vrrp_message_strays;
extern const struct wire_layout vrrp_message_cluster;
extern const struct wire_layout vrrp_message_peer;
extern const struct wire_layout vrrp_message_address_conflict, vrrp_message_ring_state;

/* Returns "initialize", "backup" or "active". */
const char *vrrp_message_state_name(enum vrrp_state state);
const char *vrrp_message_reason_name(enum vrrp_reason reason); /* For example "peer-resigned". */
const char *vrrp_message_drop_name(enum vrrp_drop drop);       /* For example "foreign-source". */
const char *vrrp_message_frame_drop_name(enum vrrp_frame_drop drop); /* For example "replay". */

#endif
