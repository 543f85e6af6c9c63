/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_frame - what the nodes tell each other at every heartbeat, and which frames are accepted.
 *
 * Pure; vrrp/seal encrypts and authenticates. A process draws a random number when it starts, its
 * incarnation, and counts its frames. A frame is accepted only if it names the receiver's
 * incarnation, if its sender has answered a challenge of the receiver, and if it is newer than the
 * last accepted one. So a recorded frame is never accepted again, whichever side restarts, and
 * neither synchronised clocks nor a state on the disk are needed.
 */
#ifndef VRRP_PROTOCOL_PEER_FRAME_H
#define VRRP_PROTOCOL_PEER_FRAME_H

#include "vrrp/message.h"
#include "vrrp/protocol/liveness.h"
#include "vrrp/protocol/stall.h"

/* Encoded, all of it used. */
#define VRRP_PEER_FRAME_BYTES                                                                      \
    (WIRE_HEADER_BYTES + 5 * 8 + 2 + 4 + 1 + 4 * VRRP_PEER_ROUTERS + 2 + VRRP_PEER_BLOB_BYTES +    \
     4 * 8)
#define VRRP_PEER_FRAME_BYTES_MAX 2048 /* a later version may say so much */

struct vrrp_peer_frame {
    uint64_t from;      /* the sender's incarnation */
    uint64_t to;        /* the receiver's, as last learnt; 0: not known */
    uint64_t counter;   /* of the sender's frames */
    uint64_t challenge; /* to be echoed, for the sender does not know the receiver; 0: none */
    uint64_t echo;      /* of the receiver's challenge; 0: none */
    bool leaving;       /* an orderly end: no frame follows */
    bool witness;       /* always false; older nodes expect the field */
    uint32_t next_us;   /* from this frame to the next */
    uint8_t router_count;
    struct vrrp_peer_router routers[VRRP_PEER_ROUTERS];
    uint16_t blob_bytes;
    uint8_t blob[VRRP_PEER_BLOB_BYTES];
    struct vrrp_stall_times times;
};

extern const struct wire_layout vrrp_peer_frame_layout;

/* Decode a frame of any minor version. Returns VRRP_FRAME_ACCEPTED, _VERSION or _MALFORMED. */
enum vrrp_frame_drop vrrp_peer_frame_decode(const uint8_t *bytes, size_t length_bytes,
                                            struct vrrp_peer_frame *ret_frame);

/* One other node. */
struct vrrp_peer {
    uint64_t incarnation; /* that has answered a challenge; 0: none yet */
    uint64_t counter;     /* of its last accepted frame */
    uint64_t challenge;   /* ours, unanswered; 0: none */
    bool leaving;
    struct monotime seen; /* its last accepted frame; 0: never */
    struct vrrp_liveness liveness;
    uint64_t received;
    uint64_t rejected[VRRP_FRAME_DROPS];
};

/* This node, and a number that cannot be guessed. */
struct vrrp_peer_self {
    uint64_t incarnation; /* never 0 */
    uint64_t random;      /* another one each time, never 0 */
    int64_t heartbeat_ns;
    int64_t next_ns; /* until the next frame */
};

/*
 * Judge an authentic frame; the peer changes only if it is VRRP_FRAME_ACCEPTED, but for counters
 * and our own challenge. `ret_reply`: answer it at once with vrrp_peer_frame_reply().
 */
enum vrrp_frame_drop vrrp_peer_frame_validate(struct vrrp_peer *peer,
                                              const struct vrrp_peer_frame *frame,
                                              const struct vrrp_peer_self *self,
                                              struct monotime now, bool *ret_reply);

/* Fill in what depends on the receiver; the rest is the caller's. */
void vrrp_peer_frame_prepare(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                             struct vrrp_peer_frame *frame);

/* The same for an answer to `asked`. */
void vrrp_peer_frame_prepare_reply(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                                   const struct vrrp_peer_frame *request,
                                   struct vrrp_peer_frame *frame);

#endif
