/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/share_nodes.h"

#include <string.h>

#include "supervisord/world/journal.h"
#include "supervisord/world/world_ready.h"

/* A node that has not told of a port by then is older, or has another configuration. */
#define BEGIN_NS (3 * NS_PER_S)
/* Unless it says that it is starting, too. */
#define STARTING_NS (30 * NS_PER_S)
/* A node that was cut off has tested all others by then. */
#define RETURN_NS (1500 * NS_PER_MS)
/* The news of a reghad that starts lack its ports. */
#define FORGET_NS (30 * NS_PER_S)
/* A restart of regha-net takes less. */
#define NET_AWAY_NS (3 * NS_PER_S)
/* Each client's keepalive has come by then. */
#define LOSS_NS (60 * NS_PER_S)

/* This node. */

/* A probe that people have disabled counts for nothing. */
static bool is_ready(const struct world *world, const struct world_share *share)
{
    const struct world_registry *registry = share->registry;
    const struct probe_state *probe = registry
                                          ? world_ready_probe(world, registry)
                                          : probe_set_find(world->probes, share->settings.probe);

    if (!registry)
        return probe && (probe->health == PROBE_UP || probe->health == PROBE_NOT_APPLICABLE);
    return registry->wanted && world_ready_is_alive(registry) &&
           world_ready_serves(world, registry) && !(probe && probe->health == PROBE_DOWN);
}

/* The address takes pushes if its holder does, as it is without sharing. */
static bool writes_as_holder(const struct world_share *share, struct monotime now)
{
    for (size_t at = 0; at < share->node_count && share->router->status.state != VRRP_ACTIVE;
         at++) {
        const struct world_node *node = share->nodes[at].node;
        const struct peers_news_registry *told =
            peers_news_registry(&node->news, share->settings.registry);

        if (told && !node->self && world_node_is_fresh(node, now) &&
            world_node_sends_from(node, &share->router->status.active))
            return share->registry->status.readonly == ((told->flags & PEERS_NEWS_READONLY) != 0);
    }
    return true;
}

/*
 * All that would take the address from this node takes its new connections, too. So does a new bundle that
 * others run already: clients are to meet one configuration, not both.
 */
static bool is_reserve(const struct world_share *share, struct monotime now)
{
    const struct world_registry *registry = share->registry;

    return registry && ((share->router->verdict.candidate && !share->router->eligible) ||
                        !writes_as_holder(share, now) ||
                        (registry->bundle.digest[0] != '\0' &&
                         strcmp(registry->bundle.digest, registry->status.digest) != 0));
}

static uint32_t hash_addresses(const struct vrrp_params *params)
{
    char text[ADDRESS_TEXT_BYTES];
    uint32_t hash = 0;

    for (size_t at = 0; at < params->address_count; at++)
        hash += peers_news_hash(address_format_host(&params->addresses[at], text));
    return hash;
}

static struct peers_news_share describe_self(const struct world *world,
                                             const struct world_share *share, struct monotime now)
{
    const struct world_process *net = &world->processes[WORLD_NET];

    return (struct peers_news_share){
        .id = share->id,
        .serves = share->status.state == KERNEL_SHARE_IN_FORCE && share->router->link.up &&
                  (net->connected || monotime_since(net->changed, now) < NET_AWAY_NS) &&
                  world->operator.mode == OPERATOR_READY && is_ready(world, share) &&
                  monotime_reached(share->deaf.until, now),
        .address = share->status.state <= KERNEL_SHARE_IN_FORCE ? share->status.address
                                                                : (struct address){0},
        .is_reserve = is_reserve(share, now),
        .addresses_hash = hash_addresses(&share->router->settings.params),
        .ended = share->ended,
        .connections = share->status.counters.connections,
        .sent_bytes = share->status.counters.sent_bytes,
        .received_bytes = share->status.counters.received_bytes,
    };
}

/* Each node. */

/* Ended connections are put down to the node that was lost last. */
static void count_ended(struct world_share *share, uint32_t count, struct monotime now)
{
    struct world_share_node *last = &share->nodes[0];

    for (size_t at = 1; at < share->node_count; at++)
        if (share->nodes[at].lost.ns > last->lost.ns)
            last = &share->nodes[at];
    if (last->lost.ns != 0 && monotime_since(last->lost, now) < LOSS_NS)
        last->lost_connections += count;
}

static void take_told(struct world_share *share, struct world_share_node *node,
                      const struct peers_news_share *told, struct monotime now)
{
    if (told && told->address.family == share->settings.family) {
        if (told->ended > node->told.ended && node->told_at.ns != 0)
            count_ended(share, told->ended - node->told.ended, now);
        node->told = *told;
        node->told_at = now;
        return;
    }
    node->told.serves = false;
    if (!node->node->self && monotime_since(node->told_at, now) < FORGET_NS)
        return;
    node->told.address = (struct address){0};
    node->path = VRRP_RING_UNTESTED;
}

/* Without its reghad a node passes packets on by a ring that no longer changes. */
static bool is_unsteered(const struct world *world, const struct world_node *node,
                         struct monotime now)
{
    return !node->self && !world_node_is_fresh(node, now) && node->news_at.ns != 0 &&
           monotime_since(node->news_at, now) > FORGET_NS + world->settings->policy.share_drain_ns;
}

static bool is_served_well(const struct world_share *share)
{
    for (size_t at = 0; at < share->node_count; at++)
        if (share->nodes[at].state == SHARE_SERVES && !share->nodes[at].told.is_reserve)
            return true;
    return false;
}

static enum share_state judge_node(const struct world *world, const struct world_share *share,
                                   const struct world_share_node *node, struct monotime now)
{
    const bool is_self = node->node->self;
    const struct share_evidence evidence = {
        .has_address = node->told.address.family != 0,
        .says_serves = node->told.serves && node->node->settings.weight > 0,
        .is_passed_over =
            (node->told.is_reserve && is_served_well(share)) ||
            node->told.addresses_hash != hash_addresses(&share->router->settings.params),
        .has_returned =
            !is_self && node->lost.ns != 0 &&
            (!share_is_in_ring(node->state) || monotime_since(node->returned, now) < RETURN_NS),
        .is_heard = node->node->reachable,
        .is_late = !is_self && (node->node->is_missed || !world_node_is_fresh(node->node, now)),
        .is_unsteered = is_unsteered(world, node->node, now),
        .is_beginning = share->begun.ns == 0 || monotime_since(share->begun, now) < BEGIN_NS,
        .path = is_self ? VRRP_RING_ANSWERS : node->path,
    };

    return share_judge(&evidence);
}

/* Steps into and out of the ring are told; those within it come with each late frame. */
static void set_state(struct world *world, const struct world_share *share,
                      struct world_share_node *node, enum share_state state, struct monotime now)
{
    const bool is_in = share_is_in_ring(state), was_in = share_is_in_ring(node->state);
    const struct journal_entry entry = {
        WORLD_EVENT_SHARE, is_in || node->node->leaving ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING,
        node->node->settings.name, share_state_name(node->state), share_state_name(state)};

    if (state == node->state)
        return;
    node->state = state;
    node->since = now;
    if (is_in != was_in)
        journal_add(world, now, &entry, "port %u of %s, IPv%d: %s", share->settings.port,
                    share->settings.router, share->settings.family == AF_INET6 ? 6 : 4,
                    is_in ? "it takes part" : "it takes no part, its connections are ended");
    if (is_in && !was_in)
        node->returned = now;
    if (is_in || !was_in)
        return;
    node->lost = now;
    node->lost_connections = 0;
}

/* Nodes that are up are heard within three heartbeats. */
static bool may_begin(const struct world *world, const struct world_share *share,
                      struct monotime now)
{
    const int64_t age_ns = monotime_since(share->made, now);
    const bool are_heard = world->processes[WORLD_VRRP].connected &&
                           age_ns >= 3 * world->settings->cluster.heartbeat_ns;

    for (size_t at = 0; at < share->node_count && age_ns < STARTING_NS; at++) {
        const struct world_node *node = share->nodes[at].node;

        if (share->nodes[at].told_at.ns == 0 && !node->settings.witness &&
            (age_ns < BEGIN_NS ? node->reachable || !are_heard
                               : node->reachable && node->news.awaits_shares))
            return false;
    }
    return true;
}

static void count_failovers(struct world_share *share)
{
    const struct vrrp_status *status = &share->router->status;
    const struct address *holder = status->state == VRRP_ACTIVE ? &status->source : &status->active;
    bool is_missed = false;

    if (holder->family == 0 || address_is_same(holder, &share->holder))
        return;
    for (size_t at = 0; at < share->node_count; at++)
        is_missed |= share->nodes[at].node->is_missed;
    if (is_missed && share->holder.family != 0)
        share->failovers++;
    share->holder = *holder;
}

void share_nodes_judge(struct world *world, struct world_share *share, struct monotime now)
{
    const struct peers_news_share own = describe_self(world, share, now);

    for (size_t at = 0; at < share->node_count; at++) {
        struct world_share_node *node = &share->nodes[at];

        take_told(share, node,
                  node->node->self ? &own : peers_news_share(&node->node->news, share->id), now);
        if (!node->told.is_reserve)
            set_state(world, share, node, judge_node(world, share, node, now), now);
    }
    for (size_t at = 0; at < share->node_count; at++) /* these depend on the others */
        if (share->nodes[at].told.is_reserve)
            set_state(world, share, &share->nodes[at],
                      judge_node(world, share, &share->nodes[at], now), now);
    count_failovers(share);
    if (share->begun.ns == 0 && may_begin(world, share, now))
        share->begun = now;
}
