/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/heartbeat.h"

#include <errno.h>

#include "base/macro.h"

#define HEARTBEAT_MESSAGE_TYPE 1
#define HEARTBEAT_VERSION      1
/*
 * A node times out after 3.5 heartbeat intervals, when the third missing heartbeat is half an
 * interval late.
 */
#define HEARTBEAT_TIMEOUT_IN_HALF_INTERVALS 7
#define HEARTBEAT_INTERVAL_MIN_NS           (10 * NS_PER_MS)
/* Upper limit for the time until the next heartbeat that a peer can announce. */
#define HEARTBEAT_INTERVAL_MAX_NS (10 * NS_PER_S)

static const struct wire_field router_wire_fields[] = {
    WIRE_INT_FIELD(vrrp_peer_router, vrid),
    WIRE_BOUNDED_INT_FIELD(vrrp_peer_router, family, AF_INET6),
    WIRE_BOUNDED_INT_FIELD(vrrp_peer_router, state, VRRP_STATE_COUNT - 1),
    WIRE_INT_FIELD(vrrp_peer_router, priority),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field heartbeat_wire_fields[] = {
    WIRE_INT_FIELD(vrrp_heartbeat, sender_instance_id),
    WIRE_INT_FIELD(vrrp_heartbeat, receiver_instance_id),
    WIRE_INT_FIELD(vrrp_heartbeat, sequence),
    WIRE_INT_FIELD(vrrp_heartbeat, nonce_to_echo),
    WIRE_INT_FIELD(vrrp_heartbeat, echoed_nonce),
    WIRE_BOOL_FIELD(vrrp_heartbeat, is_shutting_down),
    WIRE_BOOL_FIELD(vrrp_heartbeat, unused_legacy_flag),
    WIRE_INT_FIELD(vrrp_heartbeat, next_heartbeat_in_us),
    WIRE_ARRAY_FIELD(vrrp_heartbeat, routers, router_count, router_wire_fields),
    WIRE_VARIABLE_BYTES_FIELD(vrrp_heartbeat, payload, payload_bytes),
    WIRE_INT_FIELD(vrrp_heartbeat, timestamps.sender_clock_ns),
    WIRE_INT_FIELD(vrrp_heartbeat, timestamps.echoed_clock_ns),
    WIRE_INT_FIELD(vrrp_heartbeat, timestamps.echo_delay_ns),
    WIRE_INT_FIELD(vrrp_heartbeat, timestamps.last_advert_received_ns),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

const struct wire_layout vrrp_heartbeat_layout = {
    .type = HEARTBEAT_MESSAGE_TYPE,
    .version = HEARTBEAT_VERSION,
    .struct_bytes = sizeof(struct vrrp_heartbeat),
    .fields = heartbeat_wire_fields,
    .name = "peer frame",
};

enum vrrp_heartbeat_drop vrrp_heartbeat_decode(const uint8_t *bytes, size_t length_bytes,
                                               struct vrrp_heartbeat *ret_heartbeat)
{
    const int r = wire_decode(&vrrp_heartbeat_layout, bytes, length_bytes, ret_heartbeat,
                              sizeof(*ret_heartbeat));

    if (r == -EPROTONOSUPPORT)
        return VRRP_HEARTBEAT_BAD_VERSION;
    return r < 0 ? VRRP_HEARTBEAT_MALFORMED : VRRP_HEARTBEAT_ACCEPTED;
}

static int64_t clamp_heartbeat_interval_ns(const struct vrrp_heartbeat *heartbeat)
{
    const int64_t heartbeat_interval_ns = heartbeat->next_heartbeat_in_us * NS_PER_US;

    if (heartbeat_interval_ns < HEARTBEAT_INTERVAL_MIN_NS)
        return HEARTBEAT_INTERVAL_MIN_NS;
    return MIN(heartbeat_interval_ns, HEARTBEAT_INTERVAL_MAX_NS);
}

/*
 * Returns the peer's heartbeat timeout. It is based on at least the configured interval, so a node
 * that sends more often does not time out sooner.
 */
static int64_t compute_peer_timeout_ns(int64_t heartbeat_interval_ns,
                                       const struct vrrp_heartbeat_local_state *local_state)
{
    return HEARTBEAT_TIMEOUT_IN_HALF_INTERVALS *
           MAX(heartbeat_interval_ns, local_state->heartbeat_interval_ns) / 2;
}

static void accept_heartbeat(struct vrrp_peer *peer, const struct vrrp_heartbeat *heartbeat,
                             const struct vrrp_heartbeat_local_state *local_state,
                             struct monotime now)
{
    const int64_t heartbeat_interval_ns = clamp_heartbeat_interval_ns(heartbeat);

    peer->accepted_count++;
    peer->is_shutting_down = heartbeat->is_shutting_down;
    peer->process_instance_id = heartbeat->sender_instance_id;
    peer->last_sequence = heartbeat->sequence;
    peer->nonce_to_echo = 0;
    peer->last_seen_at = now;
    if (heartbeat->is_shutting_down)
        peer->liveness = (struct vrrp_liveness){0};
    else
        vrrp_liveness_record_heartbeat(&peer->liveness, heartbeat_interval_ns,
                                       compute_peer_timeout_ns(heartbeat_interval_ns, local_state),
                                       now);
}

static enum vrrp_heartbeat_drop
check_for_replay(const struct vrrp_peer *peer, const struct vrrp_heartbeat *heartbeat,
                 const struct vrrp_heartbeat_local_state *local_state)
{
    if (heartbeat->sender_instance_id == 0)
        return VRRP_HEARTBEAT_MALFORMED;
    if (heartbeat->receiver_instance_id != local_state->process_instance_id)
        return VRRP_HEARTBEAT_WRONG_RECEIVER;
    if (heartbeat->sender_instance_id == peer->process_instance_id)
        return heartbeat->sequence > peer->last_sequence ? VRRP_HEARTBEAT_ACCEPTED
                                                         : VRRP_HEARTBEAT_REPLAYED;
    if (peer->nonce_to_echo == 0 || heartbeat->echoed_nonce != peer->nonce_to_echo)
        return VRRP_HEARTBEAT_UNVERIFIED_SENDER;
    return VRRP_HEARTBEAT_ACCEPTED;
}

enum vrrp_heartbeat_drop
vrrp_heartbeat_validate(struct vrrp_peer *peer, const struct vrrp_heartbeat *heartbeat,
                        const struct vrrp_heartbeat_local_state *local_state, struct monotime now,
                        bool *ret_needs_reply)
{
    const enum vrrp_heartbeat_drop drop_reason = check_for_replay(peer, heartbeat, local_state);
    const bool is_sender_unverified = drop_reason == VRRP_HEARTBEAT_UNVERIFIED_SENDER ||
                                      (drop_reason == VRRP_HEARTBEAT_WRONG_RECEIVER &&
                                       heartbeat->sender_instance_id != peer->process_instance_id);

    /* A reply is needed only between nodes that have not verified each other yet. */
    *ret_needs_reply = drop_reason != VRRP_HEARTBEAT_MALFORMED &&
                       drop_reason != VRRP_HEARTBEAT_REPLAYED &&
                       (heartbeat->nonce_to_echo != 0 || drop_reason != VRRP_HEARTBEAT_ACCEPTED);
    if (is_sender_unverified && peer->nonce_to_echo == 0)
        peer->nonce_to_echo = local_state->fresh_nonce;
    if (drop_reason != VRRP_HEARTBEAT_ACCEPTED) {
        peer->rejected_counts[drop_reason]++;
        return drop_reason;
    }
    accept_heartbeat(peer, heartbeat, local_state, now);
    return VRRP_HEARTBEAT_ACCEPTED;
}

void vrrp_heartbeat_fill_header(struct vrrp_peer *peer,
                                const struct vrrp_heartbeat_local_state *local_state,
                                struct vrrp_heartbeat *heartbeat)
{
    if (peer->process_instance_id == 0 && peer->nonce_to_echo == 0)
        peer->nonce_to_echo = local_state->fresh_nonce;
    heartbeat->sender_instance_id = local_state->process_instance_id;
    heartbeat->receiver_instance_id = peer->process_instance_id;
    heartbeat->nonce_to_echo = peer->nonce_to_echo;
    heartbeat->echoed_nonce = 0;
    heartbeat->next_heartbeat_in_us =
        local_state->next_heartbeat_in_ns > 0
            ? (uint32_t)(local_state->next_heartbeat_in_ns / NS_PER_US)
            : 0;
}

void vrrp_heartbeat_fill_reply_header(struct vrrp_peer *peer,
                                      const struct vrrp_heartbeat_local_state *local_state,
                                      const struct vrrp_heartbeat *request,
                                      struct vrrp_heartbeat *heartbeat)
{
    vrrp_heartbeat_fill_header(peer, local_state, heartbeat);
    heartbeat->receiver_instance_id = request->sender_instance_id;
    heartbeat->echoed_nonce = request->nonce_to_echo;
}
