/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the authenticated content of a peer frame, as a faulty node that has the key could send
 * it. A rejected frame must not change the peer's state.
 *
 * Input: an encoded frame. It is validated repeatedly by a node that expects incarnation 2 of the
 * peer.
 */
#include "tests/fuzz/grown.h"
#include "vrrp/protocol/heartbeat.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static enum vrrp_heartbeat_drop validate_frame(struct vrrp_peer *peer,
                                               const struct vrrp_heartbeat *frame)
{
    const struct vrrp_heartbeat_local_state self = {1, 4711, 200 * NS_PER_MS, 100 * NS_PER_MS};
    const struct monotime now = {NS_PER_S};
    const struct vrrp_peer before = *peer;
    bool reply;
    const enum vrrp_heartbeat_drop drop = vrrp_heartbeat_validate(peer, frame, &self, now, &reply);

    assert(drop < VRRP_HEARTBEAT_DROP_REASON_COUNT);
    if (drop == VRRP_HEARTBEAT_ACCEPTED) {
        assert(frame->receiver_instance_id == self.process_instance_id &&
               peer->process_instance_id == frame->sender_instance_id);
        assert(frame->is_shutting_down || peer->liveness.heartbeat_interval_ns > 0);
        assert(frame->is_shutting_down || peer->liveness.heartbeat_timeout_ns >= 700 * NS_PER_MS);
        assert(peer->liveness.heartbeat_timeout_ns <= 35 * NS_PER_S);
        return drop;
    }
    assert(peer->process_instance_id == before.process_instance_id &&
           peer->last_sequence == before.last_sequence);
    assert(peer->liveness.last_heartbeat_at.ns == before.liveness.last_heartbeat_at.ns &&
           peer->last_seen_at.ns == before.last_seen_at.ns);
    return drop;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct vrrp_peer peer = {.process_instance_id = 2, .last_sequence = 7};
    struct vrrp_heartbeat frame;
    uint8_t reencoded[VRRP_HEARTBEAT_ENCODED_BYTES_MAX];
    int accepted = 0;

    if (vrrp_heartbeat_decode(bytes, size, &frame) != VRRP_HEARTBEAT_ACCEPTED)
        return 0;
    assert(frame.router_count <= VRRP_PEER_ROUTERS_MAX &&
           frame.payload_bytes <= VRRP_PEER_STATUS_BLOB_BYTES);
    check_reencoded(reencoded,
                    wire_encode(&vrrp_heartbeat_layout, &frame, reencoded, sizeof(reencoded)),
                    bytes, size);
    /*
     * A frame must be accepted at most once. The first delivery may only trigger the challenge,
     * whose value is fixed here.
     */
    for (int attempt = 0; attempt < 3; attempt++)
        accepted += validate_frame(&peer, &frame) == VRRP_HEARTBEAT_ACCEPTED;
    assert(accepted <= 1);
    return 0;
}
