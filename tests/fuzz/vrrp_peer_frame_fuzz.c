/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the authenticated content of a peer frame, as a faulty node that has the key could send
 * it. A rejected frame must not change the peer's state.
 *
 * Input: an encoded frame. It is validated repeatedly by a node that expects incarnation 2 of the
 * peer.
 */
#include "tests/fuzz/grown.h"
#include "vrrp/protocol/peer_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static enum vrrp_frame_drop validate_frame(struct vrrp_peer *peer,
                                           const struct vrrp_peer_frame *frame)
{
    const struct vrrp_peer_self self = {1, 4711, 200 * NS_PER_MS, 100 * NS_PER_MS};
    const struct monotime now = {NS_PER_S};
    const struct vrrp_peer before = *peer;
    bool reply;
    const enum vrrp_frame_drop drop = vrrp_peer_frame_validate(peer, frame, &self, now, &reply);

    assert(drop < VRRP_FRAME_DROPS);
    if (drop == VRRP_FRAME_ACCEPTED) {
        assert(frame->to == self.incarnation && peer->incarnation == frame->from);
        assert(frame->leaving || peer->liveness.frame_interval_ns > 0);
        assert(frame->leaving || peer->liveness.frame_timeout_ns >= 700 * NS_PER_MS);
        assert(peer->liveness.frame_timeout_ns <= 35 * NS_PER_S);
        return drop;
    }
    assert(peer->incarnation == before.incarnation && peer->last_sequence == before.last_sequence);
    assert(peer->liveness.last_frame.ns == before.liveness.last_frame.ns &&
           peer->last_seen_at.ns == before.last_seen_at.ns);
    return drop;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct vrrp_peer peer = {.incarnation = 2, .last_sequence = 7};
    struct vrrp_peer_frame frame;
    uint8_t reencoded[VRRP_PEER_FRAME_BYTES];
    int accepted = 0;

    if (vrrp_peer_frame_decode(bytes, size, &frame) != VRRP_FRAME_ACCEPTED)
        return 0;
    assert(frame.router_count <= VRRP_PEER_ROUTERS && frame.blob_bytes <= VRRP_PEER_BLOB_BYTES);
    check_reencoded(reencoded,
                    wire_encode(&vrrp_peer_frame_layout, &frame, reencoded, sizeof(reencoded)),
                    bytes, size);
    /*
     * A frame must be accepted at most once. The first delivery may only trigger the challenge,
     * whose value is fixed here.
     */
    for (int attempt = 0; attempt < 3; attempt++)
        accepted += validate_frame(&peer, &frame) == VRRP_FRAME_ACCEPTED;
    assert(accepted <= 1);
    return 0;
}
