/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/message.h"

#include "base/ipc/channel.h"

#define ADDRESS_FIELDS(struct_tag, name)                                                           \
    WIRE_BOUNDED_INT_FIELD(struct_tag, name.family, AF_INET6),                                     \
        WIRE_BOUNDED_INT_FIELD(struct_tag, name.prefix_bits, 128),                                 \
        WIRE_BYTES_FIELD(struct_tag, name.bytes)

/* One element of an array of booleans. */
static const struct wire_field bool_element_fields[] = {
    {WIRE_KIND_BOOL, 0, sizeof(bool), 1, 0, NULL},
    WIRE_END_OF_FIELDS,
};

static const struct wire_field address_desired_state_fields[] = {
    WIRE_TEXT_FIELD(net_address_desired_state, name),
    WIRE_TEXT_FIELD(net_address_desired_state, interface),
    WIRE_INT_FIELD(net_address_desired_state, vrid),
    WIRE_BOUNDED_INT_FIELD(net_address_desired_state, family, AF_INET6),
    WIRE_BOOL_FIELD(net_address_desired_state, should_own_addresses),
    WIRE_ARRAY_FIELD(net_address_desired_state, addresses, address_count, wire_address_fields),
    WIRE_INT_FIELD(net_address_desired_state, announce_repeat_count),
    WIRE_BOUNDED_INT_FIELD(net_address_desired_state, announce_interval_ns, INT64_MAX),
    WIRE_INT_FIELD(net_address_desired_state, announce_request_counter),
    WIRE_BOUNDED_INT_FIELD(net_address_desired_state, fencing_timeout_ns, INT64_MAX),
    WIRE_BYTES_FIELD(net_address_desired_state, reannounce_counters),
    WIRE_BOOL_FIELD(net_address_desired_state, virtual_mac),
    WIRE_END_OF_FIELDS,
};

/* `is_address_present` has as many elements as `addresses`, so both arrays use `address_count`. */
static const struct wire_field address_status_fields[] = {
    WIRE_TEXT_FIELD(net_status, name),
    WIRE_TEXT_FIELD(net_status, interface),
    WIRE_INT_FIELD(net_status, vrid),
    WIRE_BOUNDED_INT_FIELD(net_status, family, AF_INET6),
    WIRE_BOOL_FIELD(net_status, should_own_addresses),
    WIRE_ARRAY_FIELD(net_status, addresses, address_count, wire_address_fields),
    WIRE_ARRAY_FIELD(net_status, is_address_present, address_count, bool_element_fields),
    WIRE_BOOL_FIELD(net_status, is_converged),
    WIRE_INT_FIELD(net_status, error),
    WIRE_INT_FIELD(net_status, announcement_count),
    WIRE_INT_FIELD(net_status, readded_address_count),
    WIRE_INT_FIELD(net_status, removed_stale_address_count),
    WIRE_BOOL_FIELD(net_status, has_self_fencing),
    WIRE_INT_FIELD(net_status, fencing_rebuild_count),
    WIRE_BOUNDED_INT_FIELD(net_status, converged_at_ns, INT64_MAX),
    WIRE_TEXT_FIELD(net_status, device),
    WIRE_INT_FIELD(net_status, device_ifindex),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field link_fields[] = {
    WIRE_TEXT_FIELD(net_link, interface), WIRE_INT_FIELD(net_link, ifindex),
    WIRE_BOOL_FIELD(net_link, is_up),     WIRE_BYTES_FIELD(net_link, mac),
    WIRE_INT_FIELD(net_link, mtu),        ADDRESS_FIELDS(net_link, ipv4),
    ADDRESS_FIELDS(net_link, ipv6),       WIRE_END_OF_FIELDS,
};

static const struct wire_field mac_list_fields[] = {
    WIRE_VARIABLE_BYTES_FIELD(net_macs, addresses, used_bytes),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field breaker_peer_fields[] = {
    ADDRESS_FIELDS(net_breaker_peer, address),
    WIRE_INT_FIELD(net_breaker_peer, port),
    WIRE_BOOL_FIELD(net_breaker_peer, is_breaker_open),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field breaker_desired_state_fields[] = {
    WIRE_ARRAY_FIELD(net_breaker_desired_state, peers, peer_count, breaker_peer_fields),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field breaker_peer_status_fields[] = {
    ADDRESS_FIELDS(net_breaker_peer_status, address),
    WIRE_INT_FIELD(net_breaker_peer_status, port),
    WIRE_BOOL_FIELD(net_breaker_peer_status, is_breaker_open),
    WIRE_INT_FIELD(net_breaker_peer_status, socket_count),
    WIRE_BOOL_FIELD(net_breaker_peer_status, has_forwarded_traffic),
    WIRE_INT_FIELD(net_breaker_peer_status, destroyed_socket_count),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field breaker_status_fields[] = {
    WIRE_BOOL_FIELD(net_breaker_status, is_supported),
    WIRE_INT_FIELD(net_breaker_status, error),
    WIRE_ARRAY_FIELD(net_breaker_status, peers, peer_count, breaker_peer_status_fields),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field syn_hold_endpoint_fields[] = {
    ADDRESS_FIELDS(net_syn_hold_endpoint, address),
    WIRE_INT_FIELD(net_syn_hold_endpoint, port),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field syn_hold_desired_state_fields[] = {
    WIRE_INT_FIELD(net_syn_hold_desired_state, serial),
    WIRE_ARRAY_FIELD(net_syn_hold_desired_state, endpoints, endpoint_count,
                     syn_hold_endpoint_fields),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field syn_hold_status_fields[] = {
    WIRE_INT_FIELD(net_syn_hold_status, serial),
    WIRE_BOOL_FIELD(net_syn_hold_status, is_installed),
    WIRE_INT_FIELD(net_syn_hold_status, error),
    WIRE_INT_FIELD(net_syn_hold_status, unacked_connections),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field lb_node_fields[] = {
    WIRE_INT_FIELD(net_lb_node, id),
    ADDRESS_FIELDS(net_lb_node, address),
    WIRE_INT_FIELD(net_lb_node, weight),
    WIRE_BOOL_FIELD(net_lb_node, is_in_forwarding_ring),
    WIRE_BOOL_FIELD(net_lb_node, accepts_new_connections),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field lb_node_outlier_fields[] = {
    WIRE_BOOL_FIELD(net_lb_node, is_ejected),
    WIRE_BOOL_FIELD(net_lb_node, is_on_trial),
    WIRE_END_OF_FIELDS,
};

/* Extensible, because during an upgrade the previous reghad sends it to the new processes. */
static const struct wire_field lb_desired_state_fields[] = {
    WIRE_INT_FIELD(net_lb_desired_state, id),
    WIRE_TEXT_FIELD(net_lb_desired_state, interface),
    WIRE_INT_FIELD(net_lb_desired_state, port),
    WIRE_ARRAY_FIELD(net_lb_desired_state, addresses, address_count, wire_address_fields),
    WIRE_BOOL_FIELD(net_lb_desired_state, is_node_list_incomplete),
    WIRE_BOOL_FIELD(net_lb_desired_state, is_draining),
    WIRE_INT_FIELD(net_lb_desired_state, failover_count),
    WIRE_INT_FIELD(net_lb_desired_state, self_index),
    WIRE_ARRAY_FIELD(net_lb_desired_state, nodes, node_count, lb_node_fields),
    WIRE_ARRAY_FIELD(net_lb_desired_state, nodes, node_count, lb_node_outlier_fields),
    WIRE_INT_FIELD(net_lb_desired_state, smaller_peer_mtu),
    WIRE_BOOL_FIELD(net_lb_desired_state, has_control_group),
    WIRE_BOOL_FIELD(net_lb_desired_state, wants_measurements),
    ADDRESS_FIELDS(net_lb_desired_state, configured_address),
    WIRE_INT_FIELD(net_lb_desired_state, download_mib),
    WIRE_BOOL_FIELD(net_lb_desired_state, queues_uploads),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field lb_handshakes_fields[] = {
    WIRE_INT_FIELD(net_lb_handshakes, started),
    WIRE_INT_FIELD(net_lb_handshakes, completed),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field lb_measurements_fields[] = {
    WIRE_INT_FIELD(net_lb_measurements, id),
    WIRE_INT_FIELD(net_lb_measurements, mtu),
    WIRE_INT_FIELD(net_lb_measurements, rewritten_ttl_count),
    WIRE_INT_FIELD(net_lb_measurements, transfers.total),
    WIRE_INT_FIELD(net_lb_measurements, transfers.slow),
    WIRE_INT_FIELD(net_lb_measurements, transfers.retransmitting),
    WIRE_INT_FIELD(net_lb_measurements, transfers.refused),
    WIRE_INT_FIELD(net_lb_measurements, control_group.started),
    WIRE_INT_FIELD(net_lb_measurements, control_group.completed),
    WIRE_ARRAY_FIELD(net_lb_measurements, nodes, node_count, lb_handshakes_fields),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field lb_admission_status_fields[] = {
    WIRE_INT_FIELD(net_lb_admission_status, limit),
    WIRE_BOOL_FIELD(net_lb_admission_status, is_full),
    WIRE_BOOL_FIELD(net_lb_admission_status, has_delayed),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field lb_status_fields[] = {
    WIRE_INT_FIELD(net_lb_status, id),
    WIRE_BOUNDED_INT_FIELD(net_lb_status, state, NET_LB_STATE_COUNT - 1),
    ADDRESS_FIELDS(net_lb_status, address),
    WIRE_INT_FIELD(net_lb_status, unacked_connections),
    WIRE_INT_FIELD(net_lb_status, reserved),
    WIRE_INT_FIELD(net_lb_status, counters.connections),
    WIRE_INT_FIELD(net_lb_status, counters.sent_bytes),
    WIRE_INT_FIELD(net_lb_status, counters.received_bytes),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field filter_update_fields[] = {
    WIRE_INT_FIELD(net_filter_update, serial),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field filter_listener_fields[] = {
    ADDRESS_FIELDS(net_filter_listener, address),
    WIRE_INT_FIELD(net_filter_listener, port),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field filter_desired_state_fields[] = {
    WIRE_TEXT_FIELD(net_filter_desired_state, name),
    WIRE_ARRAY_FIELD(net_filter_desired_state, sources, source_count, wire_address_fields),
    WIRE_ARRAY_FIELD(net_filter_desired_state, vips, vip_count, wire_address_fields),
    WIRE_ARRAY_FIELD(net_filter_desired_state, listeners, listener_count, filter_listener_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field filter_status_fields[] = {
    WIRE_INT_FIELD(net_filter_status, serial),
    WIRE_BOOL_FIELD(net_filter_status, is_installed),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

const struct wire_layout net_message_address_desired_state = {
    NET_MESSAGE_ADDRESS_DESIRED_STATE,
    5,
    sizeof(struct net_address_desired_state),
    address_desired_state_fields,
    "kernel_goal",
};
const struct wire_layout net_message_address_status = {
    NET_MESSAGE_ADDRESS_STATUS,
    3,
    sizeof(struct net_status),
    address_status_fields,
    "kernel_status",
};
const struct wire_layout net_message_link_status = {
    NET_MESSAGE_LINK_STATUS, 1, sizeof(struct net_link), link_fields, "kernel_link",
};
const struct wire_layout net_message_mac_addresses = {
    NET_MESSAGE_MAC_ADDRESSES, 1, sizeof(struct net_macs), mac_list_fields, "kernel_macs",
};
const struct wire_layout net_message_breaker_desired_state = {
    NET_MESSAGE_BREAKER_DESIRED_STATE,
    1,
    sizeof(struct net_breaker_desired_state),
    breaker_desired_state_fields,
    "kernel_breaker_goal",
};
const struct wire_layout net_message_breaker_status = {
    NET_MESSAGE_BREAKER_STATUS, 1, sizeof(struct net_breaker_status), breaker_status_fields,
    "kernel_breaker_status",
};
const struct wire_layout net_message_syn_hold_desired_state = {
    NET_MESSAGE_SYN_HOLD_DESIRED_STATE,
    1,
    sizeof(struct net_syn_hold_desired_state),
    syn_hold_desired_state_fields,
    "kernel_hold_goal",
};
const struct wire_layout net_message_syn_hold_status = {
    NET_MESSAGE_SYN_HOLD_STATUS, 1, sizeof(struct net_syn_hold_status), syn_hold_status_fields,
    "kernel_hold_status",
};
const struct wire_layout net_message_lb_desired_state = {
    NET_MESSAGE_LB_DESIRED_STATE, 1, sizeof(struct net_lb_desired_state), lb_desired_state_fields,
    "kernel_share_goal",
};
const struct wire_layout net_message_lb_status = {
    NET_MESSAGE_LB_STATUS, 1, sizeof(struct net_lb_status), lb_status_fields, "kernel_share_status",
};
const struct wire_layout net_message_lb_measurements = {
    NET_MESSAGE_LB_MEASUREMENTS, 1, sizeof(struct net_lb_measurements), lb_measurements_fields,
    "kernel_share_measurements",
};
const struct wire_layout net_message_lb_admission_status = {
    NET_MESSAGE_LB_ADMISSION_STATUS,
    1,
    sizeof(struct net_lb_admission_status),
    lb_admission_status_fields,
    "lb_admission_status",
};
const struct wire_layout net_message_filter_update = {
    NET_MESSAGE_FILTER_UPDATE, 1, sizeof(struct net_filter_update), filter_update_fields,
    "filter_update",
};
const struct wire_layout net_message_filter_desired_state = {
    NET_MESSAGE_FILTER_DESIRED_STATE,
    1,
    sizeof(struct net_filter_desired_state),
    filter_desired_state_fields,
    "filter_desired_state",
};
const struct wire_layout net_message_filter_status = {
    NET_MESSAGE_FILTER_STATUS, 1, sizeof(struct net_filter_status), filter_status_fields,
    "filter_status",
};

/*
 * Whether the message has a port and addresses, a valid index for this node, and consistent node
 * entries.
 */
static bool is_lb_desired_state_valid(const struct net_lb_desired_state *desired_state)
{
    const uint8_t family = desired_state->addresses[0].family;
    bool is_valid = desired_state->port != 0 && desired_state->address_count > 0 &&
                    desired_state->self_index < desired_state->node_count &&
                    (family == AF_INET || family == AF_INET6);

    for (size_t i = 0; i < desired_state->node_count; i++) {
        const struct net_lb_node *node = &desired_state->nodes[i];

        is_valid &=
            !node->accepts_new_connections || (node->is_in_forwarding_ring && node->weight > 0);
        is_valid &= node->address.family == family ||
                    (node->address.family == 0 &&
                     (i == desired_state->self_index || !node->is_in_forwarding_ring));
    }
    return is_valid;
}

bool net_message_extract_lb_desired_states(
    const struct channel_desired_state *received_desired_states,
    struct net_lb_desired_states *ret_desired_states)
{
    bool has_lb_desired_state = false;

    ret_desired_states->count = 0;
    for (size_t i = 0; i < received_desired_states->count; i++) {
        if (received_desired_states->messages[i].layout != &net_message_lb_desired_state)
            continue;
        has_lb_desired_state = true;
        if (ret_desired_states->count < NET_LB_PORTS_MAX &&
            is_lb_desired_state_valid(received_desired_states->messages[i].value))
            ret_desired_states->items[ret_desired_states->count++] =
                received_desired_states->messages[i].value;
    }
    return has_lb_desired_state;
}

void net_message_get_virtual_mac(uint8_t family, uint8_t vrid, uint8_t ret_mac[NET_MAC_BYTES])
{
    const uint8_t virtual_mac[NET_MAC_BYTES] = {
        0x00, 0x00, 0x5e, 0x00, family == AF_INET6 ? 0x02 : 0x01, vrid};

    memcpy(ret_mac, virtual_mac, sizeof(virtual_mac));
}
