/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/membership.h"

#include <stdio.h>
#include <string.h>

#include "base/fnv.h"

static struct net_nft_element *add_element(struct net_lb_membership *membership,
                                           const char *set_name, uint32_t key)
{
    struct net_nft_element *element = &membership->elements[membership->count++];

    *element = (struct net_nft_element){.set_name = set_name, .key_bytes = sizeof(key)};
    memcpy(element->key, &key, sizeof(key));
    return element;
}

static void add_flag_if(struct net_lb_membership *membership, uint32_t key, bool is_set)
{
    if (is_set)
        (void)add_element(membership, membership->flag_set_name, key);
}

/* Does nothing if `node` is NULL. */
static void add_peer(struct net_lb_membership *membership, uint32_t key,
                     const struct net_lb_node *node)
{
    if (node != NULL)
        add_element(membership, membership->peer_map_name, key)->value = node->address;
}

static bool has_share(const struct net_lb_node *node)
{
    return node->accepts_new_connections && !node->is_ejected;
}

/* Returns the next node of the forwarding ring, or the next one that has a share; NULL if none. */
static const struct net_lb_node *find_next_node(const struct net_lb_desired_state *desired_state,
                                                bool must_have_share)
{
    for (size_t step = 1; step < desired_state->node_count; step++) {
        const struct net_lb_node *node =
            &desired_state->nodes[(desired_state->self_index + step) % desired_state->node_count];

        if (must_have_share ? has_share(node) : node->is_in_forwarding_ring)
            return node;
    }
    return NULL;
}

void net_lb_membership_build(const struct net_lb_desired_state *desired_state,
                             struct net_lb_membership *ret_membership)
{
    struct net_lb_membership *membership = ret_membership;
    const struct net_lb_node *nodes = desired_state->nodes;
    const struct net_lb_node *next_in_ring = find_next_node(desired_state, false);
    const struct net_lb_node *next_with_share = find_next_node(desired_state, true);
    const bool is_serving = nodes[desired_state->self_index].accepts_new_connections;

    snprintf(membership->flag_set_name, sizeof(membership->flag_set_name),
             NET_LB_FLAG_SET_NAME_FORMAT, desired_state->id);
    snprintf(membership->peer_map_name, sizeof(membership->peer_map_name),
             NET_LB_PEER_MAP_NAME_FORMAT, desired_state->id);
    membership->count = 0;
    for (uint32_t i = 0; i < desired_state->node_count; i++)
        add_flag_if(membership,
                    i + (nodes[i].is_on_trial ? NET_LB_FLAG_TRIAL_SHARE : NET_LB_FLAG_FULL_SHARE),
                    has_share(&nodes[i]));
    add_flag_if(membership, NET_LB_FLAG_SERVING, is_serving);
    /* A probe stays on this node if it would come back here through the ring. */
    add_flag_if(membership, NET_LB_FLAG_REMOTE_PROBES,
                next_with_share != NULL || next_in_ring == NULL);
    add_flag_if(membership, NET_LB_FLAG_CONTROL_GROUP, desired_state->has_control_group);
    for (uint32_t i = 0; i < desired_state->node_count; i++) {
        if (i == desired_state->self_index || nodes[i].address.family == 0)
            continue;
        add_peer(membership, NET_LB_PEER_KNOWN + i, &nodes[i]);
        if (nodes[i].is_in_forwarding_ring)
            add_peer(membership, NET_LB_PEER_IN_RING + i, &nodes[i]);
    }
    add_peer(membership, NET_LB_PEER_NEXT_IN_RING, next_in_ring);
    if (!is_serving)
        add_peer(membership, NET_LB_PEER_SUBSTITUTE, next_with_share);
}

uint64_t net_lb_membership_hash(const struct net_lb_membership *membership)
{
    uint64_t hash = FNV64_INIT;

    for (size_t i = 0; i < membership->count; i++) {
        const struct net_nft_element *element = &membership->elements[i];

        hash = fnv64_add(hash, element->key, element->key_bytes);
        hash = fnv64_add_value(hash, element->value.family);
        hash = fnv64_add(hash, element->value.bytes, sizeof(element->value.bytes));
    }
    return hash | 1;
}
