/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/peer_frame.h"

#include <errno.h>

#include "base/macro.h"

#define FRAME_TYPE    1
#define FRAME_VERSION 1
/*
 * A node times out after 3.5 heartbeat intervals, when the third missing heartbeat is half an
 * interval late.
 */
#define TIMEOUT_HALF_INTERVALS 7
#define FRAME_INTERVAL_MIN_NS  (10 * NS_PER_MS)
/* Upper limit for the time until the next heartbeat that a peer can announce. */
#define FRAME_INTERVAL_MAX_NS (10 * NS_PER_S)

static const struct wire_field router_fields[] = {
    WIRE_INT(vrrp_peer_router, vrid),
    WIRE_BOUNDED_INT(vrrp_peer_router, family, AF_INET6),
    WIRE_BOUNDED_INT(vrrp_peer_router, state, VRRP_STATES - 1),
    WIRE_INT(vrrp_peer_router, priority),
    WIRE_END,
};

static const struct wire_field frame_fields[] = {
    WIRE_INT(vrrp_peer_frame, from),
    WIRE_INT(vrrp_peer_frame, to),
    WIRE_INT(vrrp_peer_frame, counter),
    WIRE_INT(vrrp_peer_frame, challenge),
    WIRE_INT(vrrp_peer_frame, echo),
    WIRE_BOOL(vrrp_peer_frame, leaving),
    WIRE_BOOL(vrrp_peer_frame, witness),
    WIRE_INT(vrrp_peer_frame, next_us),
    WIRE_ARRAY(vrrp_peer_frame, routers, router_count, router_fields),
    WIRE_VARIABLE_BYTES(vrrp_peer_frame, blob, blob_bytes),
    WIRE_INT(vrrp_peer_frame, times.clock_ns),
    WIRE_INT(vrrp_peer_frame, times.returned_ns),
    WIRE_INT(vrrp_peer_frame, times.kept_ns),
    WIRE_INT(vrrp_peer_frame, times.followed_ns),
    WIRE_END_EXTENSIBLE,
};

const struct wire_layout vrrp_peer_frame_layout = {
    .type = FRAME_TYPE,
    .version = FRAME_VERSION,
    .struct_bytes = sizeof(struct vrrp_peer_frame),
    .fields = frame_fields,
    .name = "peer frame",
};

enum vrrp_frame_drop vrrp_peer_frame_decode(const uint8_t *bytes, size_t length_bytes,
                                            struct vrrp_peer_frame *ret_frame)
{
    const int r =
        wire_decode(&vrrp_peer_frame_layout, bytes, length_bytes, ret_frame, sizeof(*ret_frame));

    if (r == -EPROTONOSUPPORT)
        return VRRP_FRAME_VERSION;
    return r < 0 ? VRRP_FRAME_MALFORMED : VRRP_FRAME_ACCEPTED;
}

static int64_t clamp_frame_interval_ns(const struct vrrp_peer_frame *frame)
{
    const int64_t frame_interval_ns = frame->next_us * NS_PER_US;

    if (frame_interval_ns < FRAME_INTERVAL_MIN_NS)
        return FRAME_INTERVAL_MIN_NS;
    return MIN(frame_interval_ns, FRAME_INTERVAL_MAX_NS);
}

/*
 * Returns the peer's heartbeat timeout. It is based on at least the configured interval, so a node
 * that sends more often does not time out sooner.
 */
static int64_t compute_timeout_ns(int64_t frame_interval_ns, const struct vrrp_peer_self *self)
{
    return TIMEOUT_HALF_INTERVALS * MAX(frame_interval_ns, self->heartbeat_ns) / 2;
}

static void accept_frame(struct vrrp_peer *peer, const struct vrrp_peer_frame *frame,
                         const struct vrrp_peer_self *self, struct monotime now)
{
    const int64_t frame_interval_ns = clamp_frame_interval_ns(frame);

    peer->accepted_count++;
    peer->leaving = frame->leaving;
    peer->incarnation = frame->from;
    peer->last_sequence = frame->counter;
    peer->challenge = 0;
    peer->last_seen_at = now;
    if (frame->leaving)
        peer->liveness = (struct vrrp_liveness){0};
    else
        vrrp_liveness_record_frame(&peer->liveness, frame_interval_ns,
                                   compute_timeout_ns(frame_interval_ns, self), now);
}

static enum vrrp_frame_drop check_frame(const struct vrrp_peer *peer,
                                        const struct vrrp_peer_frame *frame,
                                        const struct vrrp_peer_self *self)
{
    if (frame->from == 0)
        return VRRP_FRAME_MALFORMED;
    if (frame->to != self->incarnation)
        return VRRP_FRAME_RECEIVER;
    if (frame->from == peer->incarnation)
        return frame->counter > peer->last_sequence ? VRRP_FRAME_ACCEPTED : VRRP_FRAME_REPLAY;
    if (peer->challenge == 0 || frame->echo != peer->challenge)
        return VRRP_FRAME_INCARNATION;
    return VRRP_FRAME_ACCEPTED;
}

enum vrrp_frame_drop vrrp_peer_frame_validate(struct vrrp_peer *peer,
                                              const struct vrrp_peer_frame *frame,
                                              const struct vrrp_peer_self *self,
                                              struct monotime now, bool *ret_needs_reply)
{
    const enum vrrp_frame_drop drop = check_frame(peer, frame, self);
    const bool is_sender_unverified =
        drop == VRRP_FRAME_INCARNATION ||
        (drop == VRRP_FRAME_RECEIVER && frame->from != peer->incarnation);

    /* A reply is needed only between nodes that have not verified each other yet. */
    *ret_needs_reply = drop != VRRP_FRAME_MALFORMED && drop != VRRP_FRAME_REPLAY &&
                       (frame->challenge != 0 || drop != VRRP_FRAME_ACCEPTED);
    if (is_sender_unverified && peer->challenge == 0)
        peer->challenge = self->fresh_nonce;
    if (drop != VRRP_FRAME_ACCEPTED) {
        peer->rejected_counts[drop]++;
        return drop;
    }
    accept_frame(peer, frame, self, now);
    return VRRP_FRAME_ACCEPTED;
}

void vrrp_peer_frame_prepare(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                             struct vrrp_peer_frame *frame)
{
    if (peer->incarnation == 0 && peer->challenge == 0)
        peer->challenge = self->fresh_nonce;
    frame->from = self->incarnation;
    frame->to = peer->incarnation;
    frame->challenge = peer->challenge;
    frame->echo = 0;
    frame->next_us = self->next_frame_ns > 0 ? (uint32_t)(self->next_frame_ns / NS_PER_US) : 0;
}

void vrrp_peer_frame_prepare_reply(struct vrrp_peer *peer, const struct vrrp_peer_self *self,
                                   const struct vrrp_peer_frame *request,
                                   struct vrrp_peer_frame *frame)
{
    vrrp_peer_frame_prepare(peer, self, frame);
    frame->to = request->from;
    frame->echo = request->challenge;
}
