/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/peer_frame - the heartbeat frame that nodes exchange, and the rules for accepting one.
 *
 * Pure; crypto.h encrypts and authenticates frames. At startup a process picks a random number, its
 * incarnation, and it numbers its frames. A frame is accepted only if it names the receiver's
 * incarnation, its sender has answered a challenge from the receiver, and it is newer than the last
 * accepted frame. A recorded frame can therefore never be replayed, whichever side restarts, and
 * neither synchronised clocks nor state on disk are needed.
 */
#ifndef VRRP_PROTOCOL_PEER_FRAME_H
#define VRRP_PROTOCOL_PEER_FRAME_H

#include "vrrp/message.h"
#include "vrrp/protocol/liveness.h"
#include "vrrp/protocol/stall.h"

/* Encoded size of a frame with all arrays full. */
#define VRRP_PEER_FRAME_BYTES                                                                      \
    (WIRE_HEADER_BYTES + 5 * 8 + 2 + 4 + 1 + 4 * VRRP_PEER_ROUTERS + 2 + VRRP_PEER_BLOB_BYTES +    \
     4 * 8)
/* Size limit for received frames, which a later version may extend. */
#define VRRP_PEER_FRAME_BYTES_MAX 2048

struct vrrp_peer_frame {
    uint64_t from;    /* The sender's incarnation. */
    uint64_t to;      /* The receiver's incarnation as last learned; 0 if unknown. */
    uint64_t counter; /* The sender's frame sequence number. */
    /* Nonce for the receiver to echo, because the sender has not verified it yet; 0 means none. */
    uint64_t challenge;
    uint64_t echo;    /* The receiver's challenge, echoed; 0 means none. */
    bool leaving;     /* Orderly shutdown: no further frame follows. */
    bool witness;     /* Always false; older nodes expect the field. */
    uint32_t next_us; /* Time until the sender's next frame. */
    uint8_t router_count;
    struct vrrp_peer_router routers[VRRP_PEER_ROUTERS];
    uint16_t blob_bytes;
    uint8_t blob[VRRP_PEER_BLOB_BYTES];
    struct vrrp_stall_times times;
};

extern const struct wire_layout vrrp_peer_frame_layout;

/* Decodes a frame of any minor version. Returns VRRP_FRAME_ACCEPTED, _VERSION or _MALFORMED. */
enum vrrp_frame_drop vrrp_peer_frame_decode(const uint8_t *bytes, size_t length_bytes,
                                            struct vrrp_peer_frame *ret_frame);

/* Replay protection and liveness state for one other node. */
struct vrrp_peer {
    uint64_t incarnation;   /* The incarnation that answered our challenge; 0 if none has yet. */
    uint64_t last_sequence; /* Sequence number of the last accepted frame. */
    uint64_t challenge;     /* Our outstanding challenge; 0 means none. */
    bool leaving;
    struct monotime last_seen_at; /* Time of the last accepted frame; 0 means never. */
    struct vrrp_liveness liveness;
    uint64_t accepted_count;
    uint64_t rejected_counts[VRRP_FRAME_DROPS];
};

/* This node's inputs to the frame protocol. */
struct vrrp_peer_self {
    uint64_t incarnation; /* Random ID of this process; never 0. */
    uint64_t
        fresh_nonce; /* Unpredictable value for a new challenge; fresh for each call, never 0. */
    int64_t heartbeat_ns;
    int64_t next_frame_ns; /* Time until this node's next frame. */
};

/*
 * Validates an authenticated frame. Apart from the counters and our own challenge, `peer` changes
 * only if the result is VRRP_FRAME_ACCEPTED. If `*ret_reply` is set, reply immediately with
 * vrrp_peer_frame_prepare_reply().
 */
enum vrrp_frame_drop vrrp_peer_frame_validate(struct vrrp_peer *peer,
                                              const struct vrrp_peer_frame *frame,
                                              const struct vrrp_peer_self *self,
                                              struct monotime now, bool *ret_needs_reply);

/* Fills in the fields that depend on the receiver; the caller fills in the rest. */
void vrrp_peer_frame_prepare(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                             struct vrrp_peer_frame *frame);

/* Like vrrp_peer_frame_prepare(), for a reply to `request`. */
void vrrp_peer_frame_prepare_reply(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                                   const struct vrrp_peer_frame *request,
                                   struct vrrp_peer_frame *frame);

#endif
