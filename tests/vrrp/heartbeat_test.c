/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the heartbeat protocol between two nodes: handshake, restart, silence and replay attacks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/heartbeat.h"

#define HEARTBEAT_NS (200 * NS_PER_MS)
#define MAX_FRAMES   64

static const struct monotime start_time = {1000 * NS_PER_S};

/* One node: its own state and its view of the other node. */
struct node {
    struct vrrp_heartbeat_local_state self;
    struct vrrp_peer peer;
    uint64_t counter;
};

/* Records all frames, so that tests can replay them. */
struct wire {
    struct vrrp_heartbeat frames[MAX_FRAMES];
    size_t count;
    struct monotime now;
};

static struct node node_new(uint64_t incarnation)
{
    return (struct node){.self = {incarnation, incarnation * 1000, HEARTBEAT_NS, HEARTBEAT_NS}};
}

static bool is_reachable(const struct node *node, struct monotime now)
{
    return vrrp_liveness_evaluate(&node->peer.liveness, now).is_reachable;
}

static enum vrrp_heartbeat_drop deliver(struct wire *wire, struct node *to, struct node *from,
                                        const struct vrrp_heartbeat *frame)
{
    struct vrrp_heartbeat reply_frame = {0};
    bool wants_reply;

    to->self.fresh_nonce++;
    const enum vrrp_heartbeat_drop drop =
        vrrp_heartbeat_validate(&to->peer, frame, &to->self, wire->now, &wants_reply);
    if (wants_reply && from) {
        vrrp_heartbeat_fill_reply_header(&to->peer, &to->self, frame, &reply_frame);
        reply_frame.sequence = ++to->counter;
        assert_true(wire->count < MAX_FRAMES); /* The exchange must terminate. */
        wire->frames[wire->count++] = reply_frame;
        (void)deliver(wire, from, to, &reply_frame);
    }
    return drop;
}

static void send_heartbeat(struct wire *wire, struct node *from, struct node *to, bool leaving)
{
    struct vrrp_heartbeat frame = {.is_shutting_down = leaving};

    from->self.fresh_nonce++;
    vrrp_heartbeat_fill_header(&from->peer, &from->self, &frame);
    frame.sequence = ++from->counter;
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
    assert_int_equal(one.peer.process_instance_id, 2);
    assert_int_equal(two.peer.process_instance_id, 1);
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
    assert_int_equal(one.peer.process_instance_id, 3);
    assert_int_equal(two.peer.process_instance_id, 1);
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
            assert_int_not_equal(deliver(&wire, &one, NULL, &wire.frames[i]),
                                 VRRP_HEARTBEAT_ACCEPTED);
        assert_false(is_reachable(&one, wire.now));
        assert_int_equal(one.peer.process_instance_id, 3);
        one = node_new(4); /* The same holds after the receiver restarts with a new incarnation. */
        one.peer.process_instance_id = 3;
    }
}

/* Replayed frames do not disturb the live connection. */
static void test_replay_does_not_disconnect_peers(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);
    struct vrrp_heartbeat old;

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
        assert_int_equal(one.peer.process_instance_id, 3);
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
    two.self.heartbeat_interval_ns = two.self.next_heartbeat_in_ns = NS_PER_S;
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.heartbeat_timeout_ns, 7 * NS_PER_S / 2);
    assert_int_equal(two.peer.liveness.heartbeat_timeout_ns, 7 * NS_PER_S / 2);
    two.self.heartbeat_interval_ns = two.self.next_heartbeat_in_ns = 4000 * NS_PER_S;
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.heartbeat_timeout_ns, 35 * NS_PER_S);
}

/* A peer that sends more often becomes overdue sooner, but its silence timeout stays the same. */
static void test_tracks_announced_next_frame(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    two.self.next_heartbeat_in_ns = HEARTBEAT_NS / 2;
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.heartbeat_interval_ns, HEARTBEAT_NS / 2);
    assert_int_equal(one.peer.liveness.heartbeat_timeout_ns, 7 * HEARTBEAT_NS / 2);
    two.self.next_heartbeat_in_ns = HEARTBEAT_NS; /* The peer is no longer Active. */
    send_heartbeat(&wire, &two, &one, false);
    assert_int_equal(one.peer.liveness.heartbeat_interval_ns, HEARTBEAT_NS);
    two.self.next_heartbeat_in_ns = -NS_PER_MS; /* The heartbeat is already late. */
    send_heartbeat(&wire, &two, &one, false);
    assert_true(one.peer.liveness.heartbeat_interval_ns > 0 &&
                one.peer.liveness.heartbeat_interval_ns < HEARTBEAT_NS);
    assert_int_equal(one.peer.liveness.heartbeat_timeout_ns, 7 * HEARTBEAT_NS / 2);
}

static void test_leaving_is_not_silence(void **state)
{
    struct wire wire = {.now = start_time};
    struct node one = node_new(1), two = node_new(2);

    (void)state;
    send_heartbeat(&wire, &two, &one, false);
    send_heartbeat(&wire, &two, &one, true);
    assert_true(one.peer.is_shutting_down);
    assert_false(is_reachable(&one, wire.now));
    assert_false(
        vrrp_liveness_evaluate(&one.peer.liveness, monotime_add(start_time, 100 * HEARTBEAT_NS))
            .is_presumed_down);
    two = node_new(3);
    send_heartbeat(&wire, &two, &one, false);
    assert_false(one.peer.is_shutting_down);
    assert_true(is_reachable(&one, wire.now));
}

static const struct {
    const char *description;
    struct vrrp_heartbeat frame;
    enum vrrp_heartbeat_drop drop;
    bool reply;
} rows[] = {
    {"the next one",
     {.sender_instance_id = 2, .receiver_instance_id = 1, .sequence = 8},
     VRRP_HEARTBEAT_ACCEPTED,
     false},
    {"one was lost",
     {.sender_instance_id = 2, .receiver_instance_id = 1, .sequence = 99},
     VRRP_HEARTBEAT_ACCEPTED,
     false},
    {"challenged: answer",
     {.sender_instance_id = 2, .receiver_instance_id = 1, .sequence = 8, .nonce_to_echo = 5},
     0,
     true},
    {"the same once more",
     {.sender_instance_id = 2, .receiver_instance_id = 1, .sequence = 7},
     VRRP_HEARTBEAT_REPLAYED,
     false},
    {"an older one",
     {.sender_instance_id = 2, .receiver_instance_id = 1, .sequence = 6, .nonce_to_echo = 5},
     VRRP_HEARTBEAT_REPLAYED,
     false},
    {"to nobody yet",
     {.sender_instance_id = 2, .receiver_instance_id = 0, .sequence = 8},
     VRRP_HEARTBEAT_WRONG_RECEIVER,
     true},
    {"to a former life",
     {.sender_instance_id = 2, .receiver_instance_id = 77, .sequence = 8},
     VRRP_HEARTBEAT_WRONG_RECEIVER,
     true},
    {"of another life",
     {.sender_instance_id = 3, .receiver_instance_id = 1, .sequence = 8},
     VRRP_HEARTBEAT_UNVERIFIED_SENDER,
     true},
    {"with a wrong echo",
     {.sender_instance_id = 3, .receiver_instance_id = 1, .echoed_nonce = 1},
     VRRP_HEARTBEAT_UNVERIFIED_SENDER,
     true},
    {"of nobody",
     {.sender_instance_id = 0, .receiver_instance_id = 1, .sequence = 8},
     VRRP_HEARTBEAT_MALFORMED,
     false},
};

static void test_accepts_or_drops_each_frame(void **state)
{
    const struct vrrp_heartbeat_local_state self = {1, 4711, HEARTBEAT_NS, HEARTBEAT_NS};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_peer peer = {.process_instance_id = 2, .last_sequence = 7};
        bool reply;
        const enum vrrp_heartbeat_drop drop =
            vrrp_heartbeat_validate(&peer, &rows[i].frame, &self, start_time, &reply);

        if (drop != rows[i].drop || reply != rows[i].reply)
            fail_msg("%s: %s, reply %d", rows[i].description,
                     vrrp_message_heartbeat_drop_name(drop), reply);
        assert_int_equal(vrrp_liveness_evaluate(&peer.liveness, start_time).is_reachable,
                         drop == VRRP_HEARTBEAT_ACCEPTED);
        assert_int_equal(peer.process_instance_id, 2);
        assert_int_equal(peer.rejected_counts[drop], drop != VRRP_HEARTBEAT_ACCEPTED);
        assert_int_equal(peer.nonce_to_echo, rows[i].frame.sender_instance_id == 3 ? 4711 : 0);
    }
}

/* The largest frame fits and survives a round trip. */
static void test_largest_frame_round_trip(void **state)
{
    struct vrrp_heartbeat frame, decoded;
    uint8_t bytes[VRRP_HEARTBEAT_ENCODED_BYTES_MAX];

    (void)state;
    memset(&frame, 0, sizeof(frame));
    frame.sender_instance_id = UINT64_MAX;
    frame.sequence = 1;
    frame.is_shutting_down = true;
    frame.router_count = VRRP_PEER_ROUTERS_MAX;
    for (size_t i = 0; i < VRRP_PEER_ROUTERS_MAX; i++)
        frame.routers[i] = (struct vrrp_peer_router){(uint8_t)i, AF_INET6, VRRP_BACKUP, 254};
    frame.payload_bytes = VRRP_PEER_STATUS_BLOB_BYTES;
    memset(frame.payload, 0x77, sizeof(frame.payload));
    assert_int_equal(wire_encode(&vrrp_heartbeat_layout, &frame, bytes, sizeof(bytes)),
                     VRRP_HEARTBEAT_ENCODED_BYTES_MAX);
    assert_int_equal(
        wire_decode(&vrrp_heartbeat_layout, bytes, sizeof(bytes), &decoded, sizeof(decoded)), 0);
    assert_memory_equal(&decoded, &frame, sizeof(frame));
}

/* A frame as a newer or older release may send it. */
struct other_version_frame {
    struct vrrp_heartbeat known;
    uint64_t votes;
};

static const struct wire_field newer_fields[] = {
    WIRE_INT_FIELD(other_version_frame, known.sender_instance_id),
    WIRE_INT_FIELD(other_version_frame, known.receiver_instance_id),
    WIRE_INT_FIELD(other_version_frame, known.sequence),
    WIRE_INT_FIELD(other_version_frame, known.nonce_to_echo),
    WIRE_INT_FIELD(other_version_frame, known.echoed_nonce),
    WIRE_BOOL_FIELD(other_version_frame, known.is_shutting_down),
    WIRE_BOOL_FIELD(other_version_frame, known.unused_legacy_flag),
    WIRE_INT_FIELD(other_version_frame, known.next_heartbeat_in_us),
    /* The array is empty, so its element layout does not matter. */
    WIRE_ARRAY_FIELD(other_version_frame, known.routers, known.router_count, wire_address_fields),
    WIRE_VARIABLE_BYTES_FIELD(other_version_frame, known.payload, known.payload_bytes),
    WIRE_INT_FIELD(other_version_frame, known.timestamps.sender_clock_ns),
    WIRE_INT_FIELD(other_version_frame, known.timestamps.echoed_clock_ns),
    WIRE_INT_FIELD(other_version_frame, known.timestamps.echo_delay_ns),
    WIRE_INT_FIELD(other_version_frame, known.timestamps.last_advert_received_ns),
    WIRE_INT_FIELD(other_version_frame, votes),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field older_fields[] = {
    WIRE_INT_FIELD(other_version_frame, known.sender_instance_id),
    WIRE_INT_FIELD(other_version_frame, known.receiver_instance_id),
    WIRE_INT_FIELD(other_version_frame, known.sequence),
    WIRE_END_OF_FIELDS,
};

static void test_accepts_compatible_versions(void **state)
{
    static const struct {
        const char *description;
        const struct wire_field *fields;
        uint8_t version_offset;
        enum vrrp_heartbeat_drop drop;
    } versions[] = {
        {"one field more", newer_fields, 0, VRRP_HEARTBEAT_ACCEPTED},
        {"fewer fields", older_fields, 0, VRRP_HEARTBEAT_ACCEPTED},
        {"another major version", newer_fields, 1, VRRP_HEARTBEAT_BAD_VERSION},
    };
    const struct other_version_frame other = {
        {.sender_instance_id = 2, .receiver_instance_id = 1, .sequence = 8}, UINT64_MAX};
    const struct vrrp_heartbeat_local_state self = {1, 4711, HEARTBEAT_NS, HEARTBEAT_NS};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
        struct wire_layout layout = vrrp_heartbeat_layout;
        struct vrrp_peer peer = {.process_instance_id = 2, .last_sequence = 7};
        struct vrrp_heartbeat frame;
        uint8_t bytes[VRRP_HEARTBEAT_RECEIVE_BYTES_MAX];
        bool reply;

        print_message("%s\n", versions[i].description);
        layout.fields = versions[i].fields;
        layout.version = (uint8_t)(layout.version + versions[i].version_offset);
        const int length = wire_encode(&layout, &other, bytes, sizeof(bytes));
        assert_true(length > 0);
        assert_int_equal(vrrp_heartbeat_decode(bytes, (size_t)length, &frame), versions[i].drop);
        if (versions[i].drop == VRRP_HEARTBEAT_ACCEPTED)
            assert_int_equal(vrrp_heartbeat_validate(&peer, &frame, &self, start_time, &reply),
                             VRRP_HEARTBEAT_ACCEPTED);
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
