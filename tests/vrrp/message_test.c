/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that regha-vrrp's messages survive a round trip, and that every enum value has a unique
 * name.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/message.h"

static const struct wire_layout *const layouts[] = {
    &vrrp_message_desired_state,
    &vrrp_message_status,
    &vrrp_message_transition,
    &vrrp_message_counters,
    &vrrp_message_unmatched_counters,
    &vrrp_message_cluster,
    &vrrp_message_peer,
};

static void check_round_trip(const struct wire_layout *layout, const void *value)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    void *decoded = calloc(1, layout->struct_bytes);
    const int length = wire_encode(layout, value, bytes, sizeof(bytes));

    assert_non_null(decoded);
    assert_true(length > 0);
    assert_int_equal(wire_decode(layout, bytes, (size_t)length, decoded, layout->struct_bytes), 0);
    assert_memory_equal(decoded, value, layout->struct_bytes);
    free(decoded);
}

static void fill_addresses(struct address *addresses, size_t count)
{
    for (size_t i = 0; i < count; i++)
        addresses[i] = (struct address){AF_INET6, 64, {(uint8_t)(i + 1), 7, 9}};
}

/* The largest possible desired state must fit into one message. */
static void test_largest_desired_state_round_trip(void **state)
{
    struct vrrp_desired_state desired_state;
    struct vrrp_params *params = &desired_state.params;

    (void)state;
    memset(&desired_state, 0, sizeof(desired_state)); /* The padding is compared, too. */
    memset(params->name, 'n', sizeof(params->name) - 1);
    memset(params->interface, 'i', sizeof(params->interface) - 1);
    params->vrid = 255;
    params->family = AF_INET;
    params->version = 3;
    params->priority = VRRP_PRIORITY_MAX;
    params->transport = VRRP_TRANSPORT_UNICAST;
    params->checksum_mode = VRRP_CHECKSUM_RFC9568;
    params->preempt = true;
    params->virtual_mac = true;
    params->address_count = VRRP_PARAMS_ADDRESSES_MAX;
    fill_addresses(params->addresses, VRRP_PARAMS_ADDRESSES_MAX);
    params->source = (struct address){AF_INET, 32, {10, 0, 0, 1}};
    params->peer_count = VRRP_PARAMS_PEERS_MAX;
    fill_addresses(params->peers, VRRP_PARAMS_PEERS_MAX);
    params->foreign_router_count = VRRP_PARAMS_FOREIGN_ROUTERS_MAX;
    fill_addresses(params->foreign_routers, VRRP_PARAMS_FOREIGN_ROUTERS_MAX);
    params->advert_interval_ns = VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    params->preempt_delay_ns = 3 * NS_PER_S;
    params->link_up_delay_ns = 30 * NS_PER_S;
    params->fencing_timeout_ns = 300 * NS_PER_MS;
    params->announce_repeat_count = 5;
    params->announce_interval_ns = 60 * NS_PER_S;
    desired_state.priority = VRRP_PRIORITY_WITHOUT_REGHAD;
    desired_state.may_be_active = true;
    desired_state.reghad_loss_grace_ns = 10 * NS_PER_S;
    check_round_trip(&vrrp_message_desired_state, &desired_state);
}

static void test_counters_round_trip(void **state)
{
    struct vrrp_counters counters;
    struct vrrp_unmatched_counters strays;

    (void)state;
    memset(&counters, 0, sizeof(counters));
    memset(&strays, 0, sizeof(strays));
    counters.vrid = 51;
    counters.family = AF_INET;
    counters.adverts_sent = UINT64_MAX;
    counters.send_errors = 3;
    for (size_t i = 0; i < VRRP_DROP_REASON_COUNT; i++) {
        counters.discarded[i] = i + 1;
        strays.discarded[i] = i + 100;
    }
    check_round_trip(&vrrp_message_counters, &counters);
    check_round_trip(&vrrp_message_unmatched_counters, &strays);
}

static void test_status_and_transition_round_trip(void **state)
{
    struct vrrp_status status;
    struct vrrp_transition transition;

    (void)state;
    memset(&status, 0, sizeof(status));
    memset(&transition, 0, sizeof(transition));
    status.state = VRRP_ACTIVE;
    status.priority = 255;
    status.is_reghad_lost = true;
    status.active_address = (struct address){AF_INET, 32, {10, 0, 0, 2}};
    status.active_down_interval_ns = 361 * NS_PER_MS;
    transition.from_state = VRRP_BACKUP;
    transition.to_state = VRRP_ACTIVE;
    transition.reason = VRRP_REASON_SHUTDOWN;
    transition.last_advert_ns = 17;
    check_round_trip(&vrrp_message_status, &status);
    check_round_trip(&vrrp_message_transition, &transition);
}

/* These must also fit into one message at their maximum size. */
static void test_cluster_and_peer_round_trip(void **state)
{
    struct vrrp_cluster_desired_state cluster;
    struct vrrp_peer_state peer;

    (void)state;
    memset(&cluster, 0, sizeof(cluster));
    memset(&peer, 0, sizeof(peer));
    cluster.self_index = 31;
    cluster.port = 9652;
    cluster.heartbeat_interval_ns = 200 * NS_PER_MS;
    cluster.key_count = 2;
    memset(cluster.keys, 0xa5, sizeof(cluster.keys));
    cluster.node_count = VRRP_CLUSTER_NODES_MAX;
    for (size_t i = 0; i < VRRP_CLUSTER_NODES_MAX; i++) {
        memset(cluster.nodes[i].name, 'n', sizeof(cluster.nodes[i].name) - 1);
        cluster.nodes[i].address = (struct address){AF_INET, 32, {10, 0, 0, (uint8_t)i}};
        cluster.nodes[i].link_local = (struct address){AF_INET6, 128, {0xfe, 0x80, (uint8_t)i}};
    }
    cluster.status_blob_bytes = VRRP_PEER_STATUS_BLOB_BYTES;
    memset(cluster.status_blob, 0x5a, sizeof(cluster.status_blob));
    check_round_trip(&vrrp_message_cluster, &cluster);

    memset(peer.name, 'p', sizeof(peer.name) - 1);
    peer.is_reachable = true;
    peer.process_instance_id = UINT64_MAX;
    for (size_t i = 0; i < VRRP_HEARTBEAT_DROP_REASON_COUNT; i++)
        peer.rejected_heartbeats[i] = i + 1;
    peer.router_count = VRRP_PEER_ROUTERS_MAX;
    for (size_t i = 0; i < VRRP_PEER_ROUTERS_MAX; i++)
        peer.routers[i] = (struct vrrp_peer_router){(uint8_t)i, AF_INET, VRRP_ACTIVE, 150};
    peer.status_blob_bytes = VRRP_PEER_STATUS_BLOB_BYTES;
    check_round_trip(&vrrp_message_peer, &peer);
}

static void test_message_types_are_unique(void **state)
{
    (void)state;
    for (size_t a = 0; a < ARRAY_SIZE(layouts); a++)
        for (size_t b = 0; b < a; b++)
            assert_int_not_equal(layouts[a]->type, layouts[b]->type);
}

static void set_array_counts_to_one(const struct wire_layout *layout, uint8_t *value)
{
    for (const struct wire_field *field = layout->fields; field->size != 0; field++)
        if (field->kind == WIRE_KIND_ARRAY)
            value[field->element_count_offset] = 1;
}

/*
 * Processes of different releases must reject each other's incompatible messages. If you change a
 * message's fields, and thus its length, increase its version.
 */
static void test_layout_change_requires_new_version(void **state)
{
    static const struct {
        const struct wire_layout *layout;
        uint8_t version;
        /* Size, including the header, of a zeroed message with one entry in each array. */
        int bytes;
    } rows[] = {
        {&vrrp_message_desired_state, 5, 156},
        {&vrrp_message_status, 4, 85},
        {&vrrp_message_transition, 1, 27},
        {&vrrp_message_counters, 2, 264},
        {&vrrp_message_unmatched_counters, 2, 174},
        {&vrrp_message_cluster, 2, 89},
        {&vrrp_message_peer, 3, 155},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct wire_layout *layout = rows[i].layout;
        uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
        void *zeros = calloc(1, layout->struct_bytes);

        assert_non_null(zeros);
        set_array_counts_to_one(layout, zeros);
        print_message("%s\n", layout->name);
        assert_int_equal(wire_encode(layout, zeros, bytes, sizeof(bytes)), rows[i].bytes);
        assert_int_equal(layout->version, rows[i].version);
        bytes[1]--;
        assert_int_equal(
            wire_decode(layout, bytes, (size_t)rows[i].bytes, zeros, layout->struct_bytes),
            -EPROTONOSUPPORT);
        free(zeros);
    }
}

/* A missing or duplicate name would merge two series of a metric. */
static void check_names(const char *(*name)(int value), int count)
{
    for (int a = 0; a < count; a++) {
        assert_non_null(name(a));
        assert_string_not_equal(name(a), "unknown");
        for (int b = 0; b < a; b++)
            assert_string_not_equal(name(a), name(b));
    }
    assert_string_equal(name(count), "unknown");
}

static const char *state_name(int value)
{
    return vrrp_message_state_name((enum vrrp_state)value);
}

static const char *reason_name(int value)
{
    return vrrp_message_reason_name((enum vrrp_transition_reason)value);
}

static const char *drop_name(int value)
{
    return vrrp_message_drop_name((enum vrrp_drop_reason)value);
}

static const char *frame_drop_name(int value)
{
    return vrrp_message_heartbeat_drop_name((enum vrrp_heartbeat_drop)value);
}

static void test_enum_names_are_unique(void **state)
{
    (void)state;
    check_names(state_name, VRRP_STATE_COUNT);
    check_names(reason_name, VRRP_REASON_COUNT);
    check_names(drop_name, VRRP_DROP_REASON_COUNT);
    check_names(frame_drop_name, VRRP_HEARTBEAT_DROP_REASON_COUNT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_largest_desired_state_round_trip),
        cmocka_unit_test(test_counters_round_trip),
        cmocka_unit_test(test_status_and_transition_round_trip),
        cmocka_unit_test(test_cluster_and_peer_round_trip),
        cmocka_unit_test(test_message_types_are_unique),
        cmocka_unit_test(test_layout_change_requires_new_version),
        cmocka_unit_test(test_enum_names_are_unique),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
