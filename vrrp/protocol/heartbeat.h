/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/heartbeat - the heartbeat that nodes exchange, and the rules for accepting one.
 *
 * Pure; crypto.h encrypts and authenticates heartbeats. At startup a process picks a random
 * instance ID, and it numbers its heartbeats. A heartbeat is accepted only if:
 * - it names the receiver's instance ID;
 * - its sender has echoed a random nonce from the receiver (challenge-response);
 * - it is newer than the last accepted heartbeat.
 *
 * A recorded heartbeat can therefore never be replayed, whichever side restarts. Neither
 * synchronised clocks nor state on disk are needed.
 */
#ifndef VRRP_PROTOCOL_HEARTBEAT_H
#define VRRP_PROTOCOL_HEARTBEAT_H

#include "vrrp/message.h"
#include "vrrp/protocol/liveness.h"
#include "vrrp/protocol/stall.h"

/* Encoded size of a heartbeat frame with all arrays full. */
#define VRRP_HEARTBEAT_ENCODED_BYTES_MAX                                                           \
    (WIRE_HEADER_BYTES + 5 * 8 + 2 + 4 + 1 + 4 * VRRP_PEER_ROUTERS_MAX + 2 +                       \
     VRRP_PEER_STATUS_BLOB_BYTES + 4 * 8)
/* Size limit for received heartbeat frames. It leaves space for fields that later versions add. */
#define VRRP_HEARTBEAT_RECEIVE_BYTES_MAX 2048

struct vrrp_heartbeat {
    uint64_t sender_instance_id; /* Random ID that the sending process picked at startup. */
    /* Random ID of the receiving process, as last learned; 0 if unknown. */
    uint64_t receiver_instance_id;
    uint64_t sequence; /* The sender's frame sequence number. */
    /*
     * Nonce that the receiver must echo to prove that its heartbeats are not replayed; 0 means
     * none.
     */
    uint64_t nonce_to_echo;
    /* Echo of the `nonce_to_echo` that the receiver sent earlier; 0 means none. */
    uint64_t echoed_nonce;
    bool is_shutting_down; /* The sender is shutting down and sends no further heartbeats. */
    /* Unused and always false; kept because older versions expect the field. */
    bool unused_legacy_flag;
    uint32_t next_heartbeat_in_us; /* Time until the sender's next heartbeat. */
    uint8_t router_count;
    struct vrrp_peer_router routers[VRRP_PEER_ROUTERS_MAX];
    uint16_t payload_bytes;
    uint8_t payload[VRRP_PEER_STATUS_BLOB_BYTES];
    struct vrrp_stall_timestamps timestamps;
};

extern const struct wire_layout vrrp_heartbeat_layout;

/*
 * Decodes a heartbeat frame, which may have extra fields from a later version. Returns
 * VRRP_HEARTBEAT_ACCEPTED, VRRP_HEARTBEAT_BAD_VERSION or VRRP_HEARTBEAT_MALFORMED.
 */
enum vrrp_heartbeat_drop vrrp_heartbeat_decode(const uint8_t *bytes, size_t length_bytes,
                                               struct vrrp_heartbeat *ret_heartbeat);

/* Replay protection and liveness state for one other node. */
struct vrrp_peer {
    /*
     * Random ID of the node's process that echoed our nonce, proving that its heartbeats are not
     * replayed; 0 if none has yet.
     */
    uint64_t process_instance_id;
    uint64_t last_sequence; /* Sequence number of the last accepted heartbeat. */
    uint64_t nonce_to_echo; /* The nonce that the node has yet to echo; 0 means none. */
    bool is_shutting_down;
    struct monotime last_seen_at; /* Time of the last accepted heartbeat; 0 means never. */
    struct vrrp_liveness liveness;
    uint64_t accepted_count;
    uint64_t rejected_counts[VRRP_HEARTBEAT_DROP_REASON_COUNT];
};

/* The local node's values that the heartbeat protocol needs. */
struct vrrp_heartbeat_local_state {
    uint64_t process_instance_id; /* Random ID of this process; never 0. */
    /* Unpredictable value for a peer to echo as replay protection; fresh for each call, never 0. */
    uint64_t fresh_nonce;
    int64_t heartbeat_interval_ns;
    int64_t next_heartbeat_in_ns; /* Time until this node's next heartbeat. */
};

/*
 * Checks an authenticated heartbeat against replay, and updates `peer` if it is accepted. A
 * rejected heartbeat changes only the counters and the nonce that the peer must echo. If
 * `*ret_needs_reply` is set, the caller must reply immediately, using
 * vrrp_heartbeat_fill_reply_header().
 */
enum vrrp_heartbeat_drop
vrrp_heartbeat_validate(struct vrrp_peer *peer, const struct vrrp_heartbeat *heartbeat,
                        const struct vrrp_heartbeat_local_state *local_state, struct monotime now,
                        bool *ret_needs_reply);

/*
 * Fills in the heartbeat's process IDs, replay protection nonce and time until the next heartbeat.
 * The caller fills in the other fields.
 */
void vrrp_heartbeat_fill_header(struct vrrp_peer *peer,
                                const struct vrrp_heartbeat_local_state *local_state,
                                struct vrrp_heartbeat *heartbeat);

/* Like vrrp_heartbeat_fill_header(), for a reply to `request`. */
void vrrp_heartbeat_fill_reply_header(struct vrrp_peer *peer,
                                      const struct vrrp_heartbeat_local_state *local_state,
                                      const struct vrrp_heartbeat *request,
                                      struct vrrp_heartbeat *heartbeat);

#endif
