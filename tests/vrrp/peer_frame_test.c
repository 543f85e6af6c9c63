/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the heartbeat protocol between two nodes: handshake, restart, silence and replay attacks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/peer_frame.h"

#define HEARTBEAT_NS (200 * NS_PER_MS)
#define MAX_FRAMES   64

static const struct monotime start_time = {1000 * NS_PER_S};

/* One node: its own state and its view of the other node. */
struct node {
    struct vrrp_peer_self self;
    struct vrrp_peer peer;
    uint64_t counter;
};

/* Records all frames, so that tests can replay them. */
struct wire {
    struct vrrp_peer_frame frames[MAX_FRAMES];
    size_t count;
    struct monotime now;
};

static struct node node_new(uint64_t incarnation)
{
    return (struct node){.self = {incarnation, incarnation * 1000, HEARTBEAT_NS, HEARTBEAT_NS}};
}

static bool is_reachable(const struct node *node, struct monotime now)
{
    return vrrp_liveness_evaluate(&node->peer.liveness, now).reachable;
}

static enum vrrp_frame_drop deliver(struct wire *wire, struct node *to, struct node *from,
                                    const struct vrrp_peer_frame *frame)
{
    struct vrrp_peer_frame reply_frame = {0};
    bool wants_reply;

    to->self.fresh_nonce++;
    const enum vrrp_frame_drop drop =
        vrrp_peer_frame_validate(&to->peer, frame, &to->self, wire->now, &wants_reply);
    if (wants_reply && from) {
        vrrp_peer_frame_prepare_reply(&to->peer, &to->self, frame, &reply_frame);
        reply_frame.counter = ++to->counter;
        assert_true(wire->count < MAX_FRAMES); /* The exchange must terminate. */
        wire->frames[wire->count++] = reply_frame;
        (void)deliver(wire, from, to, &reply_frame);
    }
    return drop;
}

static void send_heartbeat(struct wire *wire, struct node *from, struct node *to, bool leaving)
{
    struct vrrp_peer_frame frame = {.leaving = leaving};

    from->self.fresh_nonce++;
    vrrp_peer_frame_prepare(&from->peer, &from->self, &frame);
    frame.counter = ++from->counter;
    wire->frames[wire->count++] = frame;
    (void)deliver(wire, to, from, &frame);
}

static void test_handshake_makes_peers_reachable(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    send_heartbeat(&wire, &one, &two, false);
    assert_true(is_reachable(&one, wire.now) && is_reachable(&two, wire.now));
    assert_int_equal(one.peer.incarnation, 2);
    assert_int_equal(two.peer.incarnation, 1);
    /* A challenge, a reply with a second challenge, and its reply. */
    assert_int_equal(wire.count, 3);
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(wire.count, 4); /* Known peers need no further handshake. */
    assert_int_equal(one.peer.accepted_count, 2);
}

static void test_accepts_restarted_peer(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    send_heartbeat(&wire, &one, &two, false);
    two = node_new(3);
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.incarnation, 3);
    assert_int_equal(two.peer.incarnation, 1);
    assert_true(is_reachable(&one, wire.now) && is_reachable(&two, wire.now));
}

/* Replaying any recorded frame later changes nothing. */
static void test_rejects_replayed_frames(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    send_heartbeat(&wire, &one, &two, false);
    send_heartbeat(&wire, &two, &one, false);
    two = node_new(3);
    send_heartbeat(&wire, &two, &one, false);
    wire.now = monotime_add(start_time, 10 * NS_PER_S);
    assert_false(is_reachable(&one, wire.now));

    const size_t recorded = wire.count;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < recorded; i++)
            assert_int_not_equal(deliver(&wire, &one, NULL, &wire.frames[i]), VRRP_FRAME_ACCEPTED);
        assert_false(is_reachable(&one, wire.now));
        assert_int_equal(one.peer.incarnation, 3);
        one = node_new(4); /* The same holds after the receiver restarts with a new incarnation. */
        one.peer.incarnation = 3;
    }
}

/* Replayed frames do not disturb the live connection. */
static void test_replay_does_not_disconnect_peers(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);
    struct vrrp_peer_frame old;

    (void)state;
    send_heartbeat(&wire, &two, &one, false);
    old = wire.frames[wire.count - 1];
    two = node_new(3);
    send_heartbeat(&wire, &two, &one, false);
    for (int i = 0; i < 5; i++) {
        (void)deliver(&wire, &one, NULL, &old);
        send_heartbeat(&wire, &two, &one, false);
        send_heartbeat(&wire, &one, &two, false);
        assert_true(is_reachable(&one, wire.now) && is_reachable(&two, wire.now));
        assert_int_equal(one.peer.incarnation, 3);
    }
}

static void test_silent_peer_becomes_unreachable(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    assert_false(is_reachable(&one, start_time));
    send_heartbeat(&wire, &two, &one, false);
    assert_true(is_reachable(&one, monotime_add(start_time, 3 * HEARTBEAT_NS)));
    assert_false(is_reachable(&one, monotime_add(start_time, 7 * HEARTBEAT_NS / 2)));
    wire.now = monotime_add(start_time, 10 * HEARTBEAT_NS);
    send_heartbeat(&wire, &two, &one, false);
    assert_true(is_reachable(&one, wire.now));
}

/* A peer with a longer heartbeat interval gets a longer timeout, up to a limit. */
static void test_timeout_follows_peer_interval(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    two.self.heartbeat_ns = two.self.next_frame_ns = NS_PER_S;
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.frame_timeout_ns, 7 * NS_PER_S / 2);
    assert_int_equal(two.peer.liveness.frame_timeout_ns, 7 * NS_PER_S / 2);
    two.self.heartbeat_ns = two.self.next_frame_ns = 4000 * NS_PER_S;
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.frame_timeout_ns, 35 * NS_PER_S);
}

/* A peer that sends more often becomes overdue sooner, but its silence timeout stays the same. */
static void test_tracks_announced_next_frame(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    two.self.next_frame_ns = HEARTBEAT_NS / 2;
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.frame_interval_ns, HEARTBEAT_NS / 2);
    assert_int_equal(one.peer.liveness.frame_timeout_ns, 7 * HEARTBEAT_NS / 2);
    two.self.next_frame_ns = HEARTBEAT_NS; /* The peer is no longer Active. */
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.frame_interval_ns, HEARTBEAT_NS);
    two.self.next_frame_ns = -NS_PER_MS; /* The heartbeat is already late. */
    send_heartbeat(&wire, &two, &one, false);
    assert_true(one.peer.liveness.frame_interval_ns > 0 &&
                one.peer.liveness.frame_interval_ns < HEARTBEAT_NS);
    assert_int_equal(one.peer.liveness.frame_timeout_ns, 7 * HEARTBEAT_NS / 2);
}

static void test_leaving_is_not_silence(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    send_heartbeat(&wire, &two, &one, false);
    send_heartbeat(&wire, &two, &one, true);
    assert_true(one.peer.leaving);
    assert_false(is_reachable(&one, wire.now));
    assert_false(
        vrrp_liveness_evaluate(&one.peer.liveness, monotime_add(start_time, 100 * HEARTBEAT_NS))
            .silent);
    two = node_new(3);
    send_heartbeat(&wire, &two, &one, false);
    assert_false(one.peer.leaving);
    assert_true(is_reachable(&one, wire.now));
}

static const struct {
    const char *description;
    struct vrrp_peer_frame frame;
    enum vrrp_frame_drop drop;
    bool reply;
} rows[] = {
    {"the next one", {.from = 2, .to = 1, .counter = 8}, VRRP_FRAME_ACCEPTED, false},
    {"one was lost", {.from = 2, .to = 1, .counter = 99}, VRRP_FRAME_ACCEPTED, false},
    {"challenged: answer", {.from = 2, .to = 1, .counter = 8, .challenge = 5}, 0, true},
    {"the same once more", {.from = 2, .to = 1, .counter = 7}, VRRP_FRAME_REPLAY, false},
    {"an older one", {.from = 2, .to = 1, .counter = 6, .challenge = 5}, VRRP_FRAME_REPLAY, false},
    {"to nobody yet", {.from = 2, .to = 0, .counter = 8}, VRRP_FRAME_RECEIVER, true},
    {"to a former life", {.from = 2, .to = 77, .counter = 8}, VRRP_FRAME_RECEIVER, true},
    {"of another life", {.from = 3, .to = 1, .counter = 8}, VRRP_FRAME_INCARNATION, true},
    {"with a wrong echo", {.from = 3, .to = 1, .echo = 1}, VRRP_FRAME_INCARNATION, true},
    {"of nobody", {.from = 0, .to = 1, .counter = 8}, VRRP_FRAME_MALFORMED, false},
};

static void test_accepts_or_drops_each_frame(void **state)
{
    const struct vrrp_peer_self self = {1, 4711, HEARTBEAT_NS, HEARTBEAT_NS};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_peer peer = {.incarnation = 2, .last_sequence = 7};
        bool reply;
        const enum vrrp_frame_drop drop =
            vrrp_peer_frame_validate(&peer, &rows[i].frame, &self, start_time, &reply);

        if (drop != rows[i].drop || reply != rows[i].reply)
            fail_msg("%s: %s, reply %d", rows[i].description, vrrp_message_frame_drop_name(drop),
                     reply);
        assert_int_equal(vrrp_liveness_evaluate(&peer.liveness, start_time).reachable,
                         drop == VRRP_FRAME_ACCEPTED);
        assert_int_equal(peer.incarnation, 2);
        assert_int_equal(peer.rejected_counts[drop], drop != VRRP_FRAME_ACCEPTED);
        assert_int_equal(peer.challenge, rows[i].frame.from == 3 ? 4711 : 0);
    }
}

/* The largest frame fits and survives a round trip. */
static void test_largest_frame_round_trip(void **state)
{
    struct vrrp_peer_frame frame, decoded;
    uint8_t bytes[VRRP_PEER_FRAME_BYTES];

    (void)state;
    memset(&frame, 0, sizeof(frame));
    frame.from = UINT64_MAX;
    frame.counter = 1;
    frame.leaving = true;
    frame.router_count = VRRP_PEER_ROUTERS;
    for (size_t i = 0; i < VRRP_PEER_ROUTERS; i++)
        frame.routers[i] = (struct vrrp_peer_router){(uint8_t)i, AF_INET6, VRRP_BACKUP, 254};
    frame.blob_bytes = VRRP_PEER_BLOB_BYTES;
    memset(frame.blob, 0x77, sizeof(frame.blob));
    assert_int_equal(wire_encode(&vrrp_peer_frame_layout, &frame, bytes, sizeof(bytes)),
                     VRRP_PEER_FRAME_BYTES);
    assert_int_equal(
        wire_decode(&vrrp_peer_frame_layout, bytes, sizeof(bytes), &decoded, sizeof(decoded)), 0);
    assert_memory_equal(&decoded, &frame, sizeof(frame));
}

/* A frame as a newer or older release may send it. */
struct other_version_frame {
    struct vrrp_peer_frame known;
    uint64_t votes;
};

static const struct wire_field newer_fields[] = {
    WIRE_INT(other_version_frame, known.from),
    WIRE_INT(other_version_frame, known.to),
    WIRE_INT(other_version_frame, known.counter),
    WIRE_INT(other_version_frame, known.challenge),
    WIRE_INT(other_version_frame, known.echo),
    WIRE_BOOL(other_version_frame, known.leaving),
    WIRE_BOOL(other_version_frame, known.witness),
    WIRE_INT(other_version_frame, known.next_us),
    /* The array is empty, so its element layout does not matter. */
    WIRE_ARRAY(other_version_frame, known.routers, known.router_count, wire_address_fields),
    WIRE_VARIABLE_BYTES(other_version_frame, known.blob, known.blob_bytes),
    WIRE_INT(other_version_frame, known.times.clock_ns),
    WIRE_INT(other_version_frame, known.times.returned_ns),
    WIRE_INT(other_version_frame, known.times.kept_ns),
    WIRE_INT(other_version_frame, known.times.followed_ns),
    WIRE_INT(other_version_frame, votes),
    WIRE_END,
};

static const struct wire_field older_fields[] = {
    WIRE_INT(other_version_frame, known.from),
    WIRE_INT(other_version_frame, known.to),
    WIRE_INT(other_version_frame, known.counter),
    WIRE_END,
};

static void test_accepts_compatible_versions(void **state)
{
    static const struct {
        const char *description;
        const struct wire_field *fields;
        uint8_t version_offset;
        enum vrrp_frame_drop drop;
    } versions[] = {
        {"one field more", newer_fields, 0, VRRP_FRAME_ACCEPTED},
        {"fewer fields", older_fields, 0, VRRP_FRAME_ACCEPTED},
        {"another major version", newer_fields, 1, VRRP_FRAME_VERSION},
    };
    const struct other_version_frame other = {{.from = 2, .to = 1, .counter = 8}, UINT64_MAX};
    const struct vrrp_peer_self self = {1, 4711, HEARTBEAT_NS, HEARTBEAT_NS};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
        struct wire_layout layout = vrrp_peer_frame_layout;
        struct vrrp_peer peer = {.incarnation = 2, .last_sequence = 7};
        struct vrrp_peer_frame frame;
        uint8_t bytes[VRRP_PEER_FRAME_BYTES_MAX];
        bool reply;

        print_message("%s\n", versions[i].description);
        layout.fields = versions[i].fields;
        layout.version = (uint8_t)(layout.version + versions[i].version_offset);
        const int length = wire_encode(&layout, &other, bytes, sizeof(bytes));
        assert_true(length > 0);
        assert_int_equal(vrrp_peer_frame_decode(bytes, (size_t)length, &frame), versions[i].drop);
        if (versions[i].drop == VRRP_FRAME_ACCEPTED)
            assert_int_equal(vrrp_peer_frame_validate(&peer, &frame, &self, start_time, &reply),
                             VRRP_FRAME_ACCEPTED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_handshake_makes_peers_reachable),
        cmocka_unit_test(test_accepts_restarted_peer),
        cmocka_unit_test(test_rejects_replayed_frames),
        cmocka_unit_test(test_replay_does_not_disconnect_peers),
        cmocka_unit_test(test_silent_peer_becomes_unreachable),
        cmocka_unit_test(test_timeout_follows_peer_interval),
        cmocka_unit_test(test_tracks_announced_next_frame),
        cmocka_unit_test(test_leaving_is_not_silence),
        cmocka_unit_test(test_accepts_or_drops_each_frame),
        cmocka_unit_test(test_largest_frame_round_trip),
        cmocka_unit_test(test_accepts_compatible_versions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
