/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/edit.h"
#include "supervisord/commands/command_remote.h"
#include "supervisord/commands/command_table.h"
#include "supervisord/core/core_handover.h"
#include "supervisord/settings/router_family.h"
#include "supervisord/world/world_lead.h"
#include "supervisord/world/world_taker.h"

/* From the end of the hand-over until the target says that it serves. */
#define WORD_NS (5 * NS_PER_S)

#define WITH_GROUP_BYTES (VRRP_PARAMS_NAME_BYTES + sizeof(", with its group ,"))

struct order {
    const char *router;
    int node; /* HANDOVER_ANYBODY */
    bool is_dry, is_forced;
    char **reasons; /* of force: up to the end */
};

static int misuse(struct command_call *call)
{
    return command_call_end(call, WORLD_USAGE, "usage: %s %s", call->row->words,
                            call->row->arguments);
}

static int read_order(struct command_call *call, struct order *order)
{
    const struct world *world = &call->desk->core->world;

    *order = (struct order){.router = call->arguments[0], .node = HANDOVER_ANYBODY};
    for (size_t at = 1; at < call->count; at++) {
        const char *word = call->arguments[at];
        const bool has_next = at + 1 < call->count;

        if (strcmp(word, "--dry-run") == 0) {
            order->is_dry = true;
        } else if (strcmp(word, "--force") == 0 && has_next) {
            order->is_forced = true;
            order->reasons = call->arguments + at + 1;
            return WORLD_DONE; /* all the rest are its words */
        } else if (strcmp(word, "to") == 0 && has_next) {
            order->node = command_remote_find(world, call->arguments[++at]);
            if (order->node < 0)
                return command_call_end(call, WORLD_USAGE,
                                        "there is no node \"%.40s\"; see show nodes",
                                        call->arguments[at]);
        } else {
            return misuse(call);
        }
    }
    return WORLD_DONE;
}

/* The one that leads the one of this name: they move as one. NULL: none. */
static struct world_router *find_router(const struct world *world, const char *name)
{
    const struct world_router *router = world_find_router(world, name, AF_UNSPEC);

    return router ? router->lead : NULL;
}

/* The rest of its group, in words behind the name. */
static const char *with_group(const struct world *world, const struct world_router *router,
                              char text[WITH_GROUP_BYTES])
{
    const struct vrrp_params *params = &router->settings.params;

    text[0] = '\0';
    for (size_t at = 0; at < world->router_count; at++)
        if (world->routers[at]->lead == router &&
            strcmp(world->routers[at]->settings.params.name, params->name) != 0)
            snprintf(text, WITH_GROUP_BYTES, ", with its group %s,", params->group);
    return text;
}

static int say_no_router(struct command_call *call, const char *name)
{
    const struct world *world = &call->desk->core->world;
    const char *near = NULL;

    for (size_t at = 0; at < world->router_count; at++)
        near = edit_nearer(name, near, world->routers[at]->settings.params.name);
    return command_call_end(call, WORLD_USAGE, "there is no virtual router \"%.40s\"%s%s", name,
                            near ? ", the nearest name is " : "; see show routers",
                            near ? near : "");
}

/* The node that is Active, as far as this one knows; -1: none. */
static int find_holder(const struct world *world, const struct world_router *router)
{
    for (size_t at = 0; at < world->node_count; at++) {
        const struct world_node *node = world->nodes[at];

        if (router->status.state == VRRP_ACTIVE
                ? node->self
                : world_node_sends_from(node, &router->status.active))
            return (int)at;
    }
    return -1;
}

/* Why it had better not go there, in words; NULL: nothing speaks against it. */
static const char *object(const struct command_call *call, const struct world_router *router,
                          const struct world_node *node, bool is_forced)
{
    const struct world *world = &call->desk->core->world;
    const char *why = world_taker_objection(world, router, node, is_forced, call->now);

    /* Not for a node that is to be empty: else it would go there all the same, and unprepared. */
    return !why && !is_forced && world_taker_differs(world, router, node)
               ? "its registry would run with another configuration"
               : why;
}

static int priority_of(const struct world_router *router, const struct world_node *node)
{
    return *router_family_priority(&router->settings, &node->settings);
}

/* The named one, or else the one with the highest priority that nothing speaks against. */
static int choose(struct command_call *call, const struct world_router *router,
                  const struct order *order)
{
    const struct world *world = &call->desk->core->world;
    int best = -1;

    for (size_t at = 0; at < world->node_count; at++) {
        const struct world_node *node = world->nodes[at];
        const char *why = object(call, router, node, order->is_forced);

        if (node->self || (order->node != HANDOVER_ANYBODY && order->node != (int)at))
            continue;
        if (why)
            fprintf(call->out, "%s cannot take virtual router %s over: %s\n", node->settings.name,
                    order->router, why);
        else if (best < 0 || priority_of(router, node) > priority_of(router, world->nodes[best]))
            best = (int)at;
    }
    return best;
}

static bool comes_back(const struct world *world, const struct world_router *router, int target)
{
    int64_t delay_ns;

    return world_lead_preempts(world, router, &delay_ns) &&
           router->settings.params.priority > priority_of(router, world->nodes[target]);
}

/* The answer comes later, when the words are gone. */
static void tell_reason(const struct command_call *call, const struct order *order, int target)
{
    char reason[256] = "", quoted[512];
    size_t used = 0;

    for (char **word = order->reasons; word < call->arguments + call->count; word++)
        if (used < sizeof(reason))
            used += (size_t)snprintf(reason + used, sizeof(reason) - used, "%s%s",
                                     used > 0 ? " " : "", *word);
    log_warning("a failover is forced", "vrouter=%s to=%s uid=%u reason=\"%s\"", order->router,
                call->desk->core->world.nodes[target]->settings.name, (unsigned)call->uid,
                log_quote(reason, quoted, sizeof(quoted)));
}

static command_verb is_handed_over;

static int begin(struct command_call *call, struct world_router *router, const struct order *order,
                 int target)
{
    const struct core_handover_order handover = {target, order->is_forced};
    struct err err;

    if (core_handover_begin(call->desk->core, router, &handover, call->now, &err) < 0)
        return command_call_end(call, WORLD_PRECONDITION, "%s", err.text);
    if (order->is_forced)
        tell_reason(call, order, target);
    return command_call_wait(call, is_handed_over, COMMAND_REMOTE_PATIENCE_NS, "%s is handed over",
                             order->router);
}

/* It is held here. */
static int hand_over(struct command_call *call, struct world_router *router,
                     const struct order *order)
{
    const struct world *world = &call->desk->core->world;
    char group[WITH_GROUP_BYTES];

    if (order->node != HANDOVER_ANYBODY && world->nodes[order->node]->self)
        return command_call_end(call, WORLD_DONE, "%s holds virtual router %s already",
                                world->nodes[order->node]->settings.name, order->router);
    if (operator_is_paused(&world->operator, world->wall_ns) && !order->is_forced)
        return command_call_end(call, WORLD_PRECONDITION,
                                "this node is paused: nothing changes by itself; see resume");
    const int target = choose(call, router, order);
    if (target < 0)
        return WORLD_PRECONDITION;
    const char *to = world->nodes[target]->settings.name;
    if (comes_back(world, router, target) && !order->is_forced)
        return command_call_end(call, WORLD_PRECONDITION,
                                "%s would not keep it: preempt is set, and this node has the "
                                "higher priority; drain it instead",
                                to);
    if (order->is_dry)
        return command_call_end(
            call, WORLD_DONE,
            "virtual router %s%s would go to %s: it is heard, %s; nothing was changed",
            order->router, with_group(world, router, group), to,
            order->is_forced ? "and no more is asked for" : "eligible, and of one configuration");
    return begin(call, router, order, target);
}

static int run(struct command_call *call, const struct order *order)
{
    const struct world *world = &call->desk->core->world;
    struct world_router *router = find_router(world, order->router);

    if (!router)
        return say_no_router(call, order->router);
    const int holder = find_holder(world, router);
    if (holder < 0)
        return command_call_end(call, WORLD_PRECONDITION,
                                "no node is known to hold virtual router %s; see show routers",
                                order->router);
    if (world->nodes[holder]->self)
        return hand_over(call, router, order);
    if (call->is_remote)
        return command_call_end(call, WORLD_PRECONDITION,
                                "virtual router %s is not held here any more", order->router);
    return command_remote_forward(call, holder);
}

int command_switch_run(struct command_call *call)
{
    struct order order;
    const int result = read_order(call, &order);

    if (result == WORLD_DONE && order.is_forced)
        return misuse(call);
    return result == WORLD_DONE ? run(call, &order) : result;
}

int command_switch_force(struct command_call *call)
{
    struct order order;
    const int result = read_order(call, &order);

    if (result == WORLD_DONE && (!order.is_forced || order.reasons[0][0] == '\0' || order.is_dry))
        return misuse(call);
    return result == WORLD_DONE ? run(call, &order) : result;
}

/* It is heard as Active, and says that each registry that follows serves there. */
static bool says_so(const struct world *world, const struct world_router *router,
                    const struct world_node *node)
{
    const int holder = find_holder(world, router);

    return holder >= 0 && world->nodes[holder] == node &&
           (router->handover.is_forced || world_taker_is_ready(world, router, node));
}

static int say_failed(struct command_call *call, const struct world_router *router)
{
    const bool is_back = router->status.state == VRRP_ACTIVE;
    const int to = handover_to(&router->handover);

    return command_call_end(
        call, WORLD_FAILED, "the hand-over%s%s %s: %s; virtual router %s is %s",
        to >= 0 ? " to " : "", to >= 0 ? call->desk->core->world.nodes[to]->settings.name : "",
        is_back ? "was rolled back" : "failed", router->handover.why, call->arguments[0],
        is_back ? "held by this node as before" : "not held by this node");
}

static int say_done(struct command_call *call, const struct world_router *router, bool is_sure)
{
    const struct world *world = &call->desk->core->world;
    const char *to = world->nodes[router->handover.successor]->settings.name;
    char span[WORDS_SPAN_BYTES], group[WITH_GROUP_BYTES];

    command_call_span(call, span);
    if (!is_sure)
        return command_call_end(
            call, WORLD_FAILED,
            "virtual router %s left this node %s ago, and %s does not say that it serves",
            call->arguments[0], span, to);
    return command_call_end(
        call, WORLD_DONE,
        "virtual router %s%s is held by %s after %s, %s; what served here has ended",
        call->arguments[0], with_group(world, router, group), to, span,
        router->handover.is_verified ? "which answers a read through the address"
                                     : "by its own word");
}

static int is_handed_over(struct command_call *call)
{
    const struct world *world = &call->desk->core->world;
    const struct world_router *router = find_router(world, call->arguments[0]);

    if (!router || router->handover.begun.ns < call->begun.ns)
        return command_call_end(call, WORLD_FAILED,
                                "virtual router %s is gone from the configuration",
                                call->arguments[0]);
    if (router->handover.phase == HANDOVER_FAILED)
        return say_failed(call, router);
    if (router->handover.phase == HANDOVER_DONE && router->handover.successor >= 0) {
        const struct monotime patience = monotime_add(router->handover.since, WORD_NS);
        const bool is_sure = says_so(world, router, world->nodes[router->handover.successor]);

        if (is_sure || monotime_reached(patience, call->now))
            return say_done(call, router, is_sure);
    }
    snprintf(call->wait.sentence, sizeof(call->wait.sentence), "%s %s", call->arguments[0],
             handover_phase_name(router->handover.phase));
    return COMMAND_WAITS;
}
