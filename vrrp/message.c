/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/message.h"

#include <assert.h>

#include "base/macro.h"

#define DEFINE_LAYOUT_FOR_STRUCT(message, struct_tag, type_, version_, fields_)                    \
    const struct wire_layout vrrp_message_##message = {                                            \
        .type = type_,                                                                             \
        .version = version_,                                                                       \
        .struct_bytes = sizeof(struct struct_tag),                                                 \
        .fields = fields_,                                                                         \
        .name = #struct_tag,                                                                       \
    }
#define DEFINE_LAYOUT(message, type_, version_, fields_)                                           \
    DEFINE_LAYOUT_FOR_STRUCT(message, vrrp_##message, type_, version_, fields_)

#define ADDRESS_FIELDS(struct_tag, name)                                                           \
    WIRE_BOUNDED_INT_FIELD(struct_tag, name.family, AF_INET6),                                     \
        WIRE_BOUNDED_INT_FIELD(struct_tag, name.prefix_bits, 128),                                 \
        WIRE_BYTES_FIELD(struct_tag, name.bytes)

/*
 * Wire fields for four consecutive elements of an integer array. A fixed-size array is encoded
 * element by element.
 */
#define FOUR_INT_ELEMENT_FIELDS(struct_tag, array, first)                                          \
    WIRE_INT_FIELD(struct_tag, array[first]), WIRE_INT_FIELD(struct_tag, array[first + 1]),        \
        WIRE_INT_FIELD(struct_tag, array[first + 2]), WIRE_INT_FIELD(struct_tag, array[first + 3])
#define DISCARD_COUNTER_FIELDS(struct_tag)                                                         \
    FOUR_INT_ELEMENT_FIELDS(struct_tag, discarded, 0),                                             \
        FOUR_INT_ELEMENT_FIELDS(struct_tag, discarded, 4),                                         \
        FOUR_INT_ELEMENT_FIELDS(struct_tag, discarded, 8),                                         \
        FOUR_INT_ELEMENT_FIELDS(struct_tag, discarded, 12),                                        \
        FOUR_INT_ELEMENT_FIELDS(struct_tag, discarded, 16),                                        \
        WIRE_INT_FIELD(struct_tag, discarded[20])
static_assert(VRRP_DROP_REASON_COUNT == 21, "DISCARDED() lists each reason");

static const struct wire_field desired_state_fields[] = {
    WIRE_TEXT_FIELD(vrrp_desired_state, params.name),
    WIRE_TEXT_FIELD(vrrp_desired_state, params.group),
    WIRE_TEXT_FIELD(vrrp_desired_state, params.interface),
    WIRE_INT_FIELD(vrrp_desired_state, params.vrid),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.family, AF_INET6),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.version, 3),
    WIRE_INT_FIELD(vrrp_desired_state, params.priority),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.transport, VRRP_TRANSPORT_UNICAST),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.checksum_mode, VRRP_CHECKSUM_RFC9568),
    WIRE_BOOL_FIELD(vrrp_desired_state, params.preempt),
    WIRE_BOOL_FIELD(vrrp_desired_state, params.virtual_mac),
    WIRE_ARRAY_FIELD(vrrp_desired_state, params.addresses, params.address_count,
                     wire_address_fields),
    ADDRESS_FIELDS(vrrp_desired_state, params.source),
    WIRE_BOOL_FIELD(vrrp_desired_state, params.accept_any_source),
    WIRE_ARRAY_FIELD(vrrp_desired_state, params.peers, params.peer_count, wire_address_fields),
    WIRE_ARRAY_FIELD(vrrp_desired_state, params.foreign_routers, params.foreign_router_count,
                     wire_address_fields),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.password_bytes, VRRP_PARAMS_PASSWORD_BYTES),
    WIRE_BYTES_FIELD(vrrp_desired_state, params.password),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.advert_interval_ns,
                           VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.preempt_delay_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.link_up_delay_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.fencing_timeout_ns, INT64_MAX),
    WIRE_INT_FIELD(vrrp_desired_state, params.announce_repeat_count),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, params.announce_interval_ns, INT64_MAX),
    WIRE_INT_FIELD(vrrp_desired_state, priority),
    WIRE_BOOL_FIELD(vrrp_desired_state, may_be_active),
    WIRE_BOOL_FIELD(vrrp_desired_state, is_handing_over),
    WIRE_BOOL_FIELD(vrrp_desired_state, is_handover_target),
    WIRE_BOUNDED_INT_FIELD(vrrp_desired_state, reghad_loss_grace_ns, INT64_MAX),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(desired_state, VRRP_MESSAGE_DESIRED_STATE, 5, desired_state_fields);

static const struct wire_field status_fields[] = {
    WIRE_TEXT_FIELD(vrrp_status, name),
    WIRE_TEXT_FIELD(vrrp_status, interface),
    WIRE_INT_FIELD(vrrp_status, vrid),
    WIRE_BOUNDED_INT_FIELD(vrrp_status, family, AF_INET6),
    WIRE_BOUNDED_INT_FIELD(vrrp_status, state, VRRP_STATE_COUNT - 1),
    WIRE_INT_FIELD(vrrp_status, priority),
    WIRE_BOOL_FIELD(vrrp_status, may_be_active),
    WIRE_BOOL_FIELD(vrrp_status, is_reghad_lost),
    WIRE_BOOL_FIELD(vrrp_status, is_regha_net_connected),
    WIRE_INT_FIELD(vrrp_status, state_changed_ns),
    ADDRESS_FIELDS(vrrp_status, active_address),
    WIRE_INT_FIELD(vrrp_status, active_priority),
    WIRE_INT_FIELD(vrrp_status, advert_interval_ns),
    WIRE_INT_FIELD(vrrp_status, active_down_interval_ns),
    WIRE_BOOL_FIELD(vrrp_status, is_missing_adverts),
    ADDRESS_FIELDS(vrrp_status, source),
    WIRE_INT_FIELD(vrrp_status, last_stall_at_ns),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(status, VRRP_MESSAGE_STATUS, 4, status_fields);

static const struct wire_field transition_fields[] = {
    WIRE_TEXT_FIELD(vrrp_transition, name),
    WIRE_INT_FIELD(vrrp_transition, vrid),
    WIRE_BOUNDED_INT_FIELD(vrrp_transition, family, AF_INET6),
    WIRE_BOUNDED_INT_FIELD(vrrp_transition, from_state, VRRP_STATE_COUNT - 1),
    WIRE_BOUNDED_INT_FIELD(vrrp_transition, to_state, VRRP_STATE_COUNT - 1),
    WIRE_BOUNDED_INT_FIELD(vrrp_transition, reason, VRRP_REASON_COUNT - 1),
    WIRE_INT_FIELD(vrrp_transition, occurred_at_ns),
    WIRE_INT_FIELD(vrrp_transition, last_advert_ns),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(transition, VRRP_MESSAGE_TRANSITION, 1, transition_fields);

static const struct wire_field counters_fields[] = {
    WIRE_TEXT_FIELD(vrrp_counters, name),
    WIRE_INT_FIELD(vrrp_counters, vrid),
    WIRE_BOUNDED_INT_FIELD(vrrp_counters, family, AF_INET6),
    WIRE_INT_FIELD(vrrp_counters, adverts_sent),
    WIRE_INT_FIELD(vrrp_counters, adverts_received),
    WIRE_INT_FIELD(vrrp_counters, adverts_late),
    WIRE_INT_FIELD(vrrp_counters, resignations_sent),
    WIRE_INT_FIELD(vrrp_counters, resignations_received),
    WIRE_INT_FIELD(vrrp_counters, resignations_ignored),
    WIRE_INT_FIELD(vrrp_counters, reply_adverts_sent),
    WIRE_INT_FIELD(vrrp_counters, rfc9568_checksum_count),
    WIRE_INT_FIELD(vrrp_counters, interval_mismatches),
    WIRE_INT_FIELD(vrrp_counters, address_mismatches),
    WIRE_INT_FIELD(vrrp_counters, send_errors),
    DISCARD_COUNTER_FIELDS(vrrp_counters),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(counters, VRRP_MESSAGE_COUNTERS, 2, counters_fields);

static const struct wire_field unmatched_counters_fields[] = {
    WIRE_TEXT_FIELD(vrrp_unmatched_counters, interface),
    DISCARD_COUNTER_FIELDS(vrrp_unmatched_counters),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(unmatched_counters, VRRP_MESSAGE_UNMATCHED_COUNTERS, 2, unmatched_counters_fields);

static const struct wire_field cluster_key_fields[] = {
    WIRE_BYTES_FIELD(vrrp_cluster_key, bytes),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field cluster_node_fields[] = {
    WIRE_TEXT_FIELD(vrrp_cluster_node, name),
    ADDRESS_FIELDS(vrrp_cluster_node, address),
    ADDRESS_FIELDS(vrrp_cluster_node, link_local),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field cluster_fields[] = {
    WIRE_BOUNDED_INT_FIELD(vrrp_cluster_desired_state, self_index, VRRP_CLUSTER_NODES_MAX - 1),
    WIRE_INT_FIELD(vrrp_cluster_desired_state, port),
    WIRE_BOUNDED_INT_FIELD(vrrp_cluster_desired_state, heartbeat_interval_ns, INT64_MAX),
    WIRE_ARRAY_FIELD(vrrp_cluster_desired_state, keys, key_count, cluster_key_fields),
    WIRE_ARRAY_FIELD(vrrp_cluster_desired_state, nodes, node_count, cluster_node_fields),
    WIRE_VARIABLE_BYTES_FIELD(vrrp_cluster_desired_state, status_blob, status_blob_bytes),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT_FOR_STRUCT(cluster, vrrp_cluster_desired_state, VRRP_MESSAGE_CLUSTER_CONFIG, 2,
                         cluster_fields);

static const struct wire_field peer_router_fields[] = {
    WIRE_INT_FIELD(vrrp_peer_router, vrid),
    WIRE_BOUNDED_INT_FIELD(vrrp_peer_router, family, AF_INET6),
    WIRE_BOUNDED_INT_FIELD(vrrp_peer_router, state, VRRP_STATE_COUNT - 1),
    WIRE_INT_FIELD(vrrp_peer_router, priority),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field peer_fields[] = {
    WIRE_TEXT_FIELD(vrrp_peer_state, name),
    WIRE_BOUNDED_INT_FIELD(vrrp_peer_state, node_index, VRRP_CLUSTER_NODES_MAX - 1),
    WIRE_BOOL_FIELD(vrrp_peer_state, is_reachable),
    WIRE_BOOL_FIELD(vrrp_peer_state, is_shutting_down),
    WIRE_INT_FIELD(vrrp_peer_state, last_heartbeat_ns),
    WIRE_INT_FIELD(vrrp_peer_state, reachability_changed_ns),
    WIRE_INT_FIELD(vrrp_peer_state, overdue_since_ns),
    WIRE_BOOL_FIELD(vrrp_peer_state, is_presumed_down),
    WIRE_INT_FIELD(vrrp_peer_state, process_instance_id),
    WIRE_INT_FIELD(vrrp_peer_state, accepted_heartbeats),
    FOUR_INT_ELEMENT_FIELDS(vrrp_peer_state, rejected_heartbeats, 0),
    FOUR_INT_ELEMENT_FIELDS(vrrp_peer_state, rejected_heartbeats, 4),
    WIRE_INT_FIELD(vrrp_peer_state, rejected_heartbeats[8]),
    ADDRESS_FIELDS(vrrp_peer_state, unlisted_node),
    WIRE_INT_FIELD(vrrp_peer_state, unlisted_node_seen_ns),
    WIRE_ARRAY_FIELD(vrrp_peer_state, routers, router_count, peer_router_fields),
    WIRE_VARIABLE_BYTES_FIELD(vrrp_peer_state, status_blob, status_blob_bytes),
    WIRE_END_OF_FIELDS,
};
static_assert(VRRP_HEARTBEAT_DROP_REASON_COUNT == 9, "peer_fields lists each reason");
DEFINE_LAYOUT_FOR_STRUCT(peer, vrrp_peer_state, VRRP_MESSAGE_PEER_STATE, 3, peer_fields);

static const struct wire_field conflict_fields[] = {
    WIRE_TEXT_FIELD(vrrp_address_conflict, name),
    WIRE_TEXT_FIELD(vrrp_address_conflict, interface),
    WIRE_BOUNDED_INT_FIELD(vrrp_address_conflict, family, AF_INET6),
    WIRE_BOOL_FIELD(vrrp_address_conflict, was_local_address),
    ADDRESS_FIELDS(vrrp_address_conflict, address),
    WIRE_BYTES_FIELD(vrrp_address_conflict, mac),
    ADDRESS_FIELDS(vrrp_address_conflict, source),
    WIRE_INT_FIELD(vrrp_address_conflict, count),
    WIRE_BOUNDED_INT_FIELD(vrrp_address_conflict, detected_ns, INT64_MAX),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(address_conflict, VRRP_MESSAGE_ADDRESS_CONFLICT, 1, conflict_fields);

static const struct wire_field lb_node_path_fields[] = {
    WIRE_INT_FIELD(vrrp_lb_node_path, id),
    WIRE_BOUNDED_INT_FIELD(vrrp_lb_node_path, ring_path_state, VRRP_LB_PATH_BROKEN),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field lb_state_fields[] = {
    WIRE_INT_FIELD(vrrp_lb_state, id),
    WIRE_INT_FIELD(vrrp_lb_state, reset_connection_count),
    WIRE_ARRAY_FIELD(vrrp_lb_state, nodes, node_count, lb_node_path_fields),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(lb_state, VRRP_MESSAGE_LB_STATE, 1, lb_state_fields);

static const struct wire_field lb_test_loss_fields[] = {
    WIRE_INT_FIELD(vrrp_lb_test_loss, id),
    WIRE_BOUNDED_INT_FIELD(vrrp_lb_test_loss, percent, 100),
    WIRE_END_OF_FIELDS,
};
DEFINE_LAYOUT(lb_test_loss, VRRP_MESSAGE_LB_TEST_LOSS, 1, lb_test_loss_fields);

const char *vrrp_message_state_name(enum vrrp_state state)
{
    static const char *const names[] = {
        [VRRP_INITIALIZE] = "initialize",
        [VRRP_BACKUP] = "backup",
        [VRRP_ACTIVE] = "active",
    };
    static_assert(ARRAY_SIZE(names) == VRRP_STATE_COUNT, "a name each");

    return state < VRRP_STATE_COUNT ? names[state] : "unknown";
}

const char *vrrp_message_reason_name(enum vrrp_transition_reason reason)
{
    static const char *const names[] = {
        [VRRP_REASON_STARTUP] = "startup",
        [VRRP_REASON_RESUMED_AFTER_RESTART] = "resumed",
        [VRRP_REASON_ACTIVE_TIMED_OUT] = "timeout",
        [VRRP_REASON_PEER_RESIGNED] = "peer-resigned",
        [VRRP_REASON_PEER_DEGRADED] = "peer-degraded",
        [VRRP_REASON_PREEMPTED] = "preempted",
        [VRRP_REASON_PREEMPTING] = "preempt",
        [VRRP_REASON_NOT_ELIGIBLE] = "not-candidate",
        [VRRP_REASON_INTERFACE_DOWN] = "interface-down",
        [VRRP_REASON_CANNOT_ADD_ADDRESSES] = "no-kernel",
        [VRRP_REASON_PROCESS_STALLED] = "overslept",
        [VRRP_REASON_ROUTER_REMOVED] = "removed",
        [VRRP_REASON_SHUTDOWN] = "shutdown",
        [VRRP_REASON_PLANNED_HANDOVER] = "handed-over",
    };
    static_assert(ARRAY_SIZE(names) == VRRP_REASON_COUNT, "a name each");

    return reason < VRRP_REASON_COUNT ? names[reason] : "unknown";
}

const char *vrrp_message_drop_name(enum vrrp_drop_reason drop_reason)
{
    static const char *const names[] = {
        [VRRP_ACCEPTED] = "accepted",
        [VRRP_DROP_BAD_IP_HEADER] = "ip-header",
        [VRRP_DROP_BAD_TTL] = "ttl",
        [VRRP_DROP_TRUNCATED] = "truncated",
        [VRRP_DROP_BAD_VERSION] = "version",
        [VRRP_DROP_BAD_TYPE] = "type",
        [VRRP_DROP_CARP] = "carp",
        [VRRP_DROP_UNKNOWN_VRID] = "vrid",
        [VRRP_DROP_VERSION_MISMATCH] = "version-mismatch",
        [VRRP_DROP_NO_ADDRESSES] = "address-count",
        [VRRP_DROP_BAD_LENGTH] = "length",
        [VRRP_DROP_BAD_CHECKSUM] = "checksum",
        [VRRP_DROP_ZERO_INTERVAL] = "interval",
        [VRRP_DROP_BAD_DESTINATION] = "destination",
        [VRRP_DROP_OWN_SOURCE] = "own-source",
        [VRRP_DROP_UNKNOWN_SOURCE] = "foreign-source",
        [VRRP_DROP_BAD_SOURCE] = "source",
        [VRRP_DROP_MISSING_LINK_LOCAL] = "link-local",
        [VRRP_DROP_AUTHENTICATION] = "authentication",
        [VRRP_DROP_INTERVAL_MISMATCH] = "interval-mismatch",
        [VRRP_DROP_ADDRESS_MISMATCH] = "addresses",
    };
    static_assert(ARRAY_SIZE(names) == VRRP_DROP_REASON_COUNT, "a name each");

    return drop_reason < VRRP_DROP_REASON_COUNT ? names[drop_reason] : "unknown";
}

const char *vrrp_message_heartbeat_drop_name(enum vrrp_heartbeat_drop drop_reason)
{
    static const char *const names[] = {
        [VRRP_HEARTBEAT_ACCEPTED] = "accepted",
        [VRRP_HEARTBEAT_UNKNOWN_SENDER] = "stranger",
        [VRRP_HEARTBEAT_BAD_LENGTH] = "length",
        [VRRP_HEARTBEAT_AUTH_FAILED] = "seal",
        [VRRP_HEARTBEAT_BAD_VERSION] = "version",
        [VRRP_HEARTBEAT_MALFORMED] = "malformed",
        [VRRP_HEARTBEAT_WRONG_RECEIVER] = "receiver",
        [VRRP_HEARTBEAT_UNVERIFIED_SENDER] = "incarnation",
        [VRRP_HEARTBEAT_REPLAYED] = "replay",
    };
    static_assert(ARRAY_SIZE(names) == VRRP_HEARTBEAT_DROP_REASON_COUNT, "a name each");

    return drop_reason < VRRP_HEARTBEAT_DROP_REASON_COUNT ? names[drop_reason] : "unknown";
}
