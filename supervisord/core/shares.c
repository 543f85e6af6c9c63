/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/shares.h"

#include <string.h>

#include "base/log.h"
#include "supervisord/core/share_nodes.h"
#include "supervisord/world/world_lead.h"

#define BUNDLE_NS (2 * NS_PER_S) /* from a bundle in force to settings with its port */

_Static_assert(SETTINGS_SHARES_MAX == KERNEL_SHARES && PEERS_NEWS_SHARES == KERNEL_SHARES,
               "each is sent, and told of");
_Static_assert(SETTINGS_NODES_MAX == KERNEL_SHARE_NODES, "so is each node");
_Static_assert(VRRP_PARAMS_ADDRESSES == KERNEL_SHARE_ADDRESSES, "and each address");

/* Objects. */

/* Not by the name of the virtual router, which a reload may change on one node after the other. */
static uint32_t id_of(const struct world_router *router, const struct settings_share *settings)
{
    return (uint32_t)(settings->family == AF_INET6 ? 6 : 4) << 24 |
           (uint32_t)world_lead_number(router) << 16 | settings->port;
}

static struct world_share *find_share(struct world *world, uint32_t id)
{
    for (size_t at = 0; at < world->share_count; at++)
        if (world->shares[at].id == id)
            return &world->shares[at];
    return NULL;
}

static struct world_share_node *find_node(struct world_share *share, uint32_t id)
{
    for (size_t at = 0; share && at < share->node_count; at++)
        if (share->nodes[at].id == id)
            return &share->nodes[at];
    return NULL;
}

/* A port that a reload adds has no rules yet that could be harmed. */
static void make_share(struct core *core, const struct settings_share *settings,
                       struct world_share *share, struct monotime now)
{
    struct world *world = &core->world;
    struct world_router *router = world_find_router(world, settings->router, settings->family);
    struct world_share *former = router ? find_share(world, id_of(router, settings)) : NULL;

    *share = former ? *former
                    : (struct world_share){.made = now, .begun.ns = core->has_shared ? now.ns : 0};
    share->id = router ? id_of(router, settings) : 0;
    share->settings = *settings;
    share->router = router;
    share->deaf = (struct share_deaf){.counted = share->status.unanswered};
    share->registry = world_find_registry(world, settings->registry);
    share->node_count = world->node_count;
    for (size_t at = 0; at < world->node_count; at++) {
        const uint32_t id = peers_news_hash(world->nodes[at]->settings.name);
        const struct world_share_node *known = find_node(former, id);

        share->nodes[at] = known ? *known : (struct world_share_node){.id = id, .since = now};
        share->nodes[at].node = world->nodes[at];
    }
}

/* Without a key no node hears of another; a witness neither holds nor serves. */
void shares_apply(struct core *core, struct monotime now)
{
    struct world *world = &core->world;
    const struct settings *settings = world->settings;
    const bool takes_part = settings->self != SETTINGS_NO_NODE && core->key_count > 0 &&
                            !settings->nodes[settings->self].witness;
    struct world_share shares[SETTINGS_SHARES_MAX];
    size_t count = 0;

    for (size_t at = 0; at < settings->share_count && takes_part; at++) {
        make_share(core, &settings->shares[at], &shares[count], now);
        count += shares[count].router != NULL;
    }
    core->are_shares_sent &= count == world->share_count;
    for (size_t at = 0; at < count; at++)
        world->shares[at] = shares[at];
    world->share_count = count;
}

/* States of the other processes. */

void shares_take_status(struct core *core, const struct kernel_share_status *status,
                        struct monotime now)
{
    struct world_share *share = find_share(&core->world, status->id);

    if (!share)
        return;
    const struct kernel_share_counters *before = &share->status.counters;
    const uint64_t bytes = status->counters.sent_bytes + status->counters.received_bytes;
    if (status->unsent > 0 ||
        bytes - before->sent_bytes - before->received_bytes >= SHARE_BUSY_BYTES)
        share->leave.busy = now;
    core->is_dirty |= status->state != share->status.state ||
                      !address_is_same(&status->address, &share->status.address);
    share->status = *status;
    if (!share_deaf_hear(&share->deaf, status->unanswered, now))
        return;
    core->is_dirty = true;
    log_warning("connections to a shared port are not answered, a firewall may drop them",
                "vrouter=%s port=%u rest_seconds=%lld", share->settings.router,
                share->settings.port, (long long)(share->deaf.rest_ns / NS_PER_S));
}

/* A regha-vrrp that has just started knows less than its predecessor did. */
void shares_take_ring(struct core *core, const struct vrrp_ring_state *state)
{
    struct world_share *share = find_share(&core->world, state->id);

    if (!share)
        return;
    share->ended = state->ended;
    for (size_t at = 0; at < state->node_count; at++) {
        struct world_share_node *node = find_node(share, state->nodes[at].id);

        if (!node || state->nodes[at].path == VRRP_RING_UNTESTED)
            continue;
        core->is_dirty |= node->path != state->nodes[at].path;
        node->path = state->nodes[at].path;
    }
}

/* This node. */

static void judge_again(struct core *core, struct monotime when)
{
    (void)loop_timer_set(core->loop, &core->again, monotime_earlier(core->again.deadline, when));
}

void shares_judge_leave(struct core *core, struct monotime now)
{
    struct world *world = &core->world;

    for (size_t at = 0; at < world->share_count; at++) {
        struct world_share *share = &world->shares[at];

        if (world->operator.mode == OPERATOR_READY) {
            share->leave.since = (struct monotime){0};
        } else if (share->leave.since.ns == 0) {
            share->leave.since = now;
            share->finishes = true;
        }
        share->leave.limit_ns = world->settings->policy.share_drain_ns;
        share->finishes &= share->status.state <= KERNEL_SHARE_IN_FORCE &&
                           !world->operator_forced &&
                           !monotime_reached(share_leave_end(&share->leave), now);
        if (share->finishes)
            judge_again(core, share_leave_end(&share->leave));
    }
}

/* Goals. */

static void make_goal(const struct world_share *share, struct kernel_share_goal *goal)
{
    const struct vrrp_params *params = &share->router->settings.params;

    memset(goal, 0, sizeof(*goal)); /* it is compared as bytes */
    goal->id = share->id;
    memcpy(goal->interface, params->interface, sizeof(goal->interface));
    goal->port = share->settings.port;
    for (size_t at = 0; at < params->address_count; at++)
        if (!address_is_link_local(&params->addresses[at]))
            goal->addresses[goal->address_count++] = params->addresses[at];
    goal->is_early = share->begun.ns == 0;
    goal->failovers = share->failovers;
    goal->leaves = share->finishes;
    goal->node_count = (uint8_t)share->node_count;
    for (size_t at = 0; at < share->node_count; at++) {
        const struct world_share_node *node = &share->nodes[at];

        if (node->node->self)
            goal->self = (uint8_t)at;
        else
            goal->nodes[at].address = node->told.address;
        goal->nodes[at].id = node->id;
        goal->nodes[at].weight = (uint8_t)node->node->settings.weight;
        goal->nodes[at].in_ring = share_is_in_ring(node->state);
        goal->nodes[at].serves = node->state == SHARE_SERVES;
    }
}

/* A process that is away is sent all when it is back. */
static void send_goals(struct core *core, enum world_process_kind kind)
{
    static const struct kernel_share_goal nothing;
    struct channel_client *client = core->clients[kind];
    const struct world *world = &core->world;

    if (!world->processes[kind].connected)
        return;
    for (size_t at = 0; at < world->share_count || at == 0; at++)
        if (channel_client_want(client, &kernel_message_share_goal,
                                world->share_count > 0 ? &world->shares[at].sent : &nothing) < 0)
            return;
    (void)channel_client_end(client, true);
}

/* The port of a registry is in its own configuration, which regha-launcher reads, or in its bundle. */
static bool are_all_known(const struct core *core, struct monotime now)
{
    for (size_t at = 0; at < core->world.registry_count && !core->has_shared; at++) {
        const struct world_registry *registry = core->world.registries[at];

        if (registry->settings.mode == RUN_MODE_ACTIVE_ACTIVE && !registry->settings.facts_known &&
            (!world_has_bad_config(registry) || monotime_since(core->world.started, now) <
                                                    registry->settings.bundle_wait_ns + BUNDLE_NS))
            return false;
    }
    return true;
}

void shares_steer(struct core *core, struct monotime now)
{
    struct kernel_share_goal goal;

    for (size_t at = 0; at < core->world.share_count; at++) {
        struct world_share *share = &core->world.shares[at];

        share_nodes_judge(&core->world, share, now);
        if (share->begun.ns == 0)
            judge_again(core, monotime_add(now, core->world.settings->cluster.heartbeat_ns));
        make_goal(share, &goal);
        core->are_shares_sent &= memcmp(&goal, &share->sent, sizeof(goal)) == 0;
        memcpy(&share->sent, &goal, sizeof(goal));
    }
    if (core->are_shares_sent || !are_all_known(core, now))
        return;
    send_goals(core, WORLD_NET);
    send_goals(core, WORLD_VRRP);
    core->are_shares_sent = core->has_shared = true;
}

const struct world_share *shares_find_finishing(const struct world *world,
                                                const struct world_registry *registry)
{
    for (size_t at = 0; at < world->share_count; at++)
        if (world->shares[at].finishes && (!registry || world->shares[at].registry == registry))
            return &world->shares[at];
    return NULL;
}

bool shares_are_busy(const struct world *world, const struct world_registry *registry,
                     struct monotime now)
{
    for (size_t at = 0; at < world->share_count; at++)
        if (world->shares[at].registry == registry &&
            monotime_since(world->shares[at].leave.busy, now) < SHARE_QUIET_NS)
            return true;
    return false;
}

bool shares_outlive_move(const struct world *world, const struct world_registry *registry, int node)
{
    bool any = false;

    for (size_t at = 0; at < world->share_count && node >= 0; at++) {
        const struct world_share *share = &world->shares[at];

        if (share->registry != registry)
            continue;
        if (share->status.state != KERNEL_SHARE_IN_FORCE ||
            !share_is_in_ring(share->nodes[node].state))
            return false;
        any = true;
    }
    return any;
}
