/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/peer_frame - the heartbeat frame that nodes exchange, and the rules for accepting one.
 *
 * Pure; crypto.h encrypts and authenticates frames. At startup a process picks a random ID, its
 * incarnation, and it numbers its frames. A frame is accepted only if:
 * - it names the receiver's incarnation;
 * - its sender has answered a challenge from the receiver;
 * - it is newer than the last accepted frame.
 *
 * A recorded frame can therefore never be replayed, whichever side restarts. Neither synchronised
 * clocks nor state on disk are needed.
 */
#ifndef VRRP_PROTOCOL_PEER_FRAME_H
#define VRRP_PROTOCOL_PEER_FRAME_H

#include "vrrp/message.h"
#include "vrrp/protocol/liveness.h"
#include "vrrp/protocol/stall.h"

/* Encoded size of a heartbeat frame with all arrays full. */
#define VRRP_PEER_FRAME_BYTES                                                                      \
    (WIRE_HEADER_BYTES + 5 * 8 + 2 + 4 + 1 + 4 * VRRP_PEER_ROUTERS + 2 + VRRP_PEER_BLOB_BYTES +    \
     4 * 8)
/* Size limit for received heartbeat frames. It leaves space for fields that later versions add. */
#define VRRP_PEER_FRAME_BYTES_MAX 2048

struct vrrp_peer_frame {
    uint64_t from;    /* Random ID of the sending process (its incarnation). */
    uint64_t to;      /* Random ID of the receiving process, as last learned; 0 if unknown. */
    uint64_t counter; /* The sender's frame sequence number. */
    /*
     * Nonce that the receiver must echo to prove that its heartbeats are not replayed; 0 means
     * none.
     */
    uint64_t challenge;
    uint64_t echo;    /* Echo of the nonce that the receiver sent as its challenge; 0 means none. */
    bool leaving;     /* The sender is shutting down and sends no further heartbeats. */
    bool witness;     /* Unused and always false; kept because older versions expect the field. */
    uint32_t next_us; /* Time until the sender's next heartbeat. */
    uint8_t router_count;
    struct vrrp_peer_router routers[VRRP_PEER_ROUTERS];
    uint16_t blob_bytes;
    uint8_t blob[VRRP_PEER_BLOB_BYTES];
    struct vrrp_stall_times times;
};

extern const struct wire_layout vrrp_peer_frame_layout;

/*
 * Decodes a heartbeat frame, which may have extra fields from a later version. Returns
 * VRRP_FRAME_ACCEPTED, VRRP_FRAME_VERSION or VRRP_FRAME_MALFORMED.
 */
enum vrrp_frame_drop vrrp_peer_frame_decode(const uint8_t *bytes, size_t length_bytes,
                                            struct vrrp_peer_frame *ret_frame);

/* Replay protection and liveness state for one other node. */
struct vrrp_peer {
    /* Random ID of the node's process that answered our challenge; 0 if none has yet. */
    uint64_t incarnation;
    uint64_t last_sequence; /* Sequence number of the last accepted heartbeat. */
    uint64_t challenge;     /* The nonce that the node has yet to echo; 0 means none. */
    bool leaving;
    struct monotime last_seen_at; /* Time of the last accepted heartbeat; 0 means never. */
    struct vrrp_liveness liveness;
    uint64_t accepted_count;
    uint64_t rejected_counts[VRRP_FRAME_DROPS];
};

/* The local node's values that the heartbeat protocol needs. */
struct vrrp_peer_self {
    uint64_t incarnation; /* Random ID of this process; never 0. */
    uint64_t
        fresh_nonce; /* Unpredictable value for a new challenge; fresh for each call, never 0. */
    int64_t heartbeat_ns;
    int64_t next_frame_ns; /* Time until this node's next heartbeat. */
};

/*
 * Checks an authenticated heartbeat against replay, and updates `peer` if it is accepted. A
 * rejected heartbeat changes only the counters and our own challenge. If `*ret_needs_reply` is set,
 * the caller must reply immediately, using vrrp_peer_frame_prepare_reply().
 */
enum vrrp_frame_drop vrrp_peer_frame_validate(struct vrrp_peer *peer,
                                              const struct vrrp_peer_frame *frame,
                                              const struct vrrp_peer_self *self,
                                              struct monotime now, bool *ret_needs_reply);

/*
 * Fills in the heartbeat's process IDs, challenge and time until the next heartbeat. The caller
 * fills in the other fields.
 */
void vrrp_peer_frame_prepare(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                             struct vrrp_peer_frame *frame);

/* Like vrrp_peer_frame_prepare(), for a reply to `request`. */
void vrrp_peer_frame_prepare_reply(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                                   const struct vrrp_peer_frame *request,
                                   struct vrrp_peer_frame *frame);

#endif
