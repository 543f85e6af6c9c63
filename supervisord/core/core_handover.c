/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/core_handover.h"

#include <errno.h>
#include <string.h>

#include "supervisord/console/format/display.h"
#include "supervisord/core/holds.h"
#include "supervisord/core/vip_ask.h"
#include "supervisord/settings/router_family.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/world_lead.h"
#include "supervisord/world/world_ready.h"
#include "supervisord/world/world_taker.h"

_Static_assert(HANDOVER_PEERS >= SETTINGS_NODES_MAX, "each node has its bit");

#define PREPARE_MORE_NS (5 * NS_PER_S)
#define DRAIN_MORE_NS   (5 * NS_PER_S)

/* No registry that runs on the Active node only is left here. */
static bool is_drained_here(const struct world *world, const struct world_router *router)
{
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct world_registry *registry = world->registries[at];

        if (world_lead_follows(router, registry) && !registry->wanted && registry->known &&
            registry->status.pid != 0)
            return false;
        if (world_lead_follows(router, registry) && registry->wanted &&
            registry->settings.mode == RUN_MODE_ACTIVE_STANDBY)
            return false;
    }
    return true;
}

/*
 * Each registry that follows serves here, as its ready probe says; without a probe it runs. One
 * that an operator has stopped is not waited for.
 */
static bool is_ready_here(const struct world *world, const struct world_router *router)
{
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct world_registry *registry = world->registries[at];
        const struct probe_state *ready = world_ready_probe(world, registry);
        const bool serves =
            ready ? ready->health == PROBE_UP : registry->status.state == REGISTRY_RUNNING;

        if (world_lead_follows(router, registry) &&
            !operator_stops(&world->operator, registry->settings.params.name) &&
            (registry->status.pid == 0 || !serves))
            return false;
    }
    return true;
}

static struct handover_peer peer_of(const struct world *world, const struct world_router *router,
                                    size_t at, struct monotime now)
{
    const struct world_node *node = world->nodes[at];
    const char *objection = world_taker_objection(world, router, node, false, now);

    return (struct handover_peer){
        .node = (int)at,
        .priority = *router_family_priority(&router->settings, &node->settings),
        .could_take = !objection,
        .is_heard = !world_taker_objection(world, router, node, true, now),
        .is_ready = world_taker_is_ready(world, router, node),
        .objection = objection,
    };
}

static struct handover_evidence evidence_of(const struct core *core,
                                            const struct world_router *router, struct monotime now)
{
    const struct world *world = &core->world;
    struct handover_evidence evidence = {
        .is_active = router->status.state == VRRP_ACTIVE,
        .is_other_active = router->status.state == VRRP_BACKUP && router->status.active.family != 0,
        .is_drained = is_drained_here(world, router),
        .is_ready_here = is_ready_here(world, router),
        .hold = holds_of(core, router),
    };

    evidence.read = vip_ask_read(router, &evidence.read_text);
    for (size_t at = 0; at < world->node_count && evidence.peer_count < HANDOVER_PEERS; at++)
        if (!world->nodes[at]->self && !world->nodes[at]->settings.witness)
            evidence.peers[evidence.peer_count++] = peer_of(world, router, at, now);
    return evidence;
}

int core_handover_choose(const struct core *core, const struct world_router *router, int asked,
                         struct monotime now)
{
    const struct handover_evidence evidence = evidence_of(core, router->lead, now);

    return handover_choose(&evidence, asked);
}

static void begin(struct core *core, struct world_router *router, int node, struct monotime now)
{
    int64_t prepare_ns = PREPARE_MORE_NS, drain_ns = DRAIN_MORE_NS;

    for (size_t at = 0; at < core->world.registry_count; at++) {
        const struct world_registry *registry = core->world.registries[at];

        if (!world_lead_follows(router, registry))
            continue;
        if (registry->settings.start_timeout_ns + PREPARE_MORE_NS > prepare_ns)
            prepare_ns = registry->settings.start_timeout_ns + PREPARE_MORE_NS;
        if (registry->settings.params.drain_ns + DRAIN_MORE_NS > drain_ns)
            drain_ns = registry->settings.params.drain_ns + DRAIN_MORE_NS;
    }
    handover_begin(&router->handover, node, prepare_ns, drain_ns, now);
    vip_ask_begin(core, router);
    core->is_dirty = true;
}

static int refuse(const struct world *world, const struct world_router *router, int node,
                  struct monotime now, struct err *err)
{
    const char *name = router->settings.params.name, *why;

    if (node == HANDOVER_ANYBODY)
        return err_set(err, ENOENT,
                       "no other node could take virtual router %s over now; see show nodes", name);
    why = world_taker_objection(world, router, world->nodes[node], false, now);
    return err_set(err, ENOENT, "%s cannot take virtual router %s over: %s",
                   world->nodes[node]->settings.name, name, why ? why : "it is this one");
}

int core_handover_begin(struct core *core, struct world_router *router,
                        const struct core_handover_order *order, struct monotime now,
                        struct err *err)
{
    struct world_router *lead = router->lead;
    const char *name = lead->settings.params.name;

    if (lead->status.state != VRRP_ACTIVE)
        return err_set(err, EPERM, "virtual router %s is not held here", name);
    if (handover_is_under_way(&lead->handover))
        return err_set(err, EALREADY, "a hand-over of virtual router %s is under way", name);
    if (!order->is_forced && core_handover_choose(core, lead, order->node, now) < 0)
        return refuse(&core->world, lead, order->node, now, err);
    begin(core, lead, order->node, now);
    lead->handover.is_forced = order->is_forced;
    return 0;
}

/* Each phase with how long the one before it took. */
static void tell(struct core *core, struct world_router *router, enum handover_phase before,
                 struct monotime since, struct monotime now)
{
    const struct handover *handover = &router->handover;
    const bool failed = handover->phase == HANDOVER_FAILED;
    const struct journal_entry entry = {WORLD_EVENT_DECISION,
                                        failed ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
                                        router->settings.params.name, handover_phase_name(before),
                                        handover_phase_name(handover->phase)};
    const int node = handover_to(handover);
    const char *to = node >= 0 ? core->world.nodes[node]->settings.name : "nobody";
    char span[DISPLAY_DURATION_BYTES], again[DISPLAY_DURATION_BYTES] = "";
    const char *why = handover->why;

    if (before == HANDOVER_VERIFIES && handover->phase == HANDOVER_DRAINS)
        why = handover->is_verified ? "it answers a read through the address"
                                    : "not verified by a read through the address";
    if (before == HANDOVER_EMPTIES && handover->is_cut)
        why = "what is under way did not end in time and is cut";
    if (failed && router->is_emptied)
        (void)display_duration(monotime_since(now, handover_retry(handover)), again);
    journal_add(&core->world, now, &entry, "hand-over to %s, after %s%s%s%s%s", to,
                display_duration(monotime_since(since, now), span), why[0] ? ": " : "", why,
                again[0] ? "; tried again in " : "", again);
}

/* The former successor did not get ready in time, or is no longer well. */
static void tell_next(struct core *core, struct world_router *router, int former,
                      struct monotime now)
{
    const struct world *world = &core->world;
    const struct journal_entry entry = {WORLD_EVENT_DECISION, LOG_LEVEL_WARNING,
                                        router->settings.params.name, "", ""};

    journal_add(&core->world, now, &entry, "hand-over to %s, for %s did not get ready",
                world->nodes[router->handover.successor]->settings.name,
                world->nodes[former]->settings.name);
}

/*
 * Clients' reads are tried before and after the addresses move, by new connections each time: the
 * old ones lead to the former Active.
 */
static void follow_phase(struct core *core, struct world_router *router)
{
    const enum handover_phase phase = router->handover.phase;

    if (phase == HANDOVER_VERIFIES || phase == HANDOVER_RETURNS)
        vip_ask_begin(core, router);
    else
        vip_ask_end(router);
}

static void go_on(struct core *core, struct world_router *router, struct monotime now)
{
    struct handover *handover = &router->handover;
    const struct handover_evidence evidence = evidence_of(core, router, now);
    const struct handover before = *handover;

    /* It depends on the successor whether connections have to wait. By force nothing does. */
    if (handover->phase == HANDOVER_PREPARES)
        handover->hold_ns = !handover->is_forced && holds_is_possible(core, router)
                                ? core->world.settings->policy.handover_hold_ns
                                : 0;
    if (handover_step(handover, &evidence, now)) {
        tell(core, router, before.phase, before.since, now);
        follow_phase(core, router);
        (void)loop_timer_set(core->loop, &core->again, now); /* the next step may be due already */
    } else if (before.successor >= 0 && handover->successor != before.successor) {
        tell_next(core, router, before.successor, now);
    }
    (void)loop_timer_set(core->loop, &core->again,
                         monotime_earlier(core->again.deadline, handover_again(handover, now)));
}

/*
 * A node that is drained or in maintenance hands over what it holds, and tries again after a
 * failure, until an operator says that it is ready.
 */
static void follow_mode(struct core *core, struct world_router *router, struct monotime now)
{
    struct handover *handover = &router->handover;
    const bool is_out = core->world.operator.mode != OPERATOR_READY && !core->world.operator_forced;
    const bool may_retry =
        handover->phase != HANDOVER_FAILED || monotime_reached(handover_retry(handover), now);

    if (is_out && router->status.state == VRRP_ACTIVE && !handover_is_under_way(handover) &&
        may_retry) {
        begin(core, router, HANDOVER_ANYBODY, now);
        router->is_emptied = true;
    } else if (!is_out && router->is_emptied) {
        router->is_emptied = false;
        *handover = (struct handover){.phase = HANDOVER_NONE};
        vip_ask_end(router);
    }
}

/* This node's part in a hand-over that another node has announced in its news. */
static enum role_handover asked_of_us(const struct world *world, const struct world_router *router,
                                      struct monotime now, bool *ret_forced)
{
    const int self = world->settings->self;

    for (size_t at = 0; at < world->node_count; at++) {
        const struct world_node *node = world->nodes[at];
        const struct peer_status_router *theirs = &node->news.routers[world_lead_number(router)];

        if (node->self || theirs->successor_hash == 0 || !world_node_is_fresh(node, now))
            continue;
        *ret_forced = theirs->flags & PEER_STATUS_FORCED;
        /*
         * That node handed it to this one, finds no read through the address answered, and can take
         * it back.
         */
        if (router->status.state == VRRP_ACTIVE &&
            theirs->successor_hash == peer_status_hash(node->settings.name))
            return ROLE_HANDOVER_GIVE;
        return self != SETTINGS_NO_NODE &&
                       theirs->successor_hash == peer_status_hash(world->settings->nodes[self].name)
                   ? ROLE_HANDOVER_TAKE
                   : ROLE_HANDOVER_ELSEWHERE;
    }
    return ROLE_HANDOVER_NONE;
}

/*
 * A virtual router that was forced to this node stays for `forget`, whatever its health, or until
 * an operator says otherwise.
 */
static void impose(struct core *core, struct world_router *router, bool is_forced,
                   struct gather *gather, struct monotime now)
{
    struct world_router *memory = router;

    if (gather->evidence.handover == ROLE_HANDOVER_TAKE && is_forced)
        memory->imposed_until = monotime_add(now, core->world.settings->policy.forget_ns);
    else if (gather->evidence.handover == ROLE_HANDOVER_GIVE)
        memory->imposed_until = (struct monotime){0};
    gather->evidence.is_imposed = !monotime_reached(memory->imposed_until, now);
    if (gather->evidence.is_imposed)
        (void)loop_timer_set(core->loop, &core->again,
                             monotime_earlier(core->again.deadline, memory->imposed_until));
}

void core_handover_judge(struct core *core, struct world_router *router, struct gather *gather,
                         struct monotime now)
{
    bool is_forced = false;

    follow_mode(core, router, now);
    if (handover_is_under_way(&router->handover))
        go_on(core, router, now);
    if (router->handover.phase == HANDOVER_GIVES)
        gather->evidence.handover = ROLE_HANDOVER_GIVE;
    else if (router->handover.phase == HANDOVER_RETURNS)
        gather->evidence.handover = ROLE_HANDOVER_RETURN;
    else
        gather->evidence.handover = asked_of_us(&core->world, router, now, &is_forced);
    impose(core, router, is_forced, gather, now);
}
