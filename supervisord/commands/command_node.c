/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "supervisord/commands/command_table.h"
#include "supervisord/core/core_handover.h"
#include "supervisord/core/core_operator.h"
#include "supervisord/core/shares.h"

#define SAVE_WAIT_NS  (3 * NS_PER_S)
#define ASK_WAIT_NS   (15 * NS_PER_S)
#define EMPTY_MORE_NS (30 * NS_PER_S)

/* On the disk it outlives a restart; it is in force before that. */
static int is_saved(struct command_call *call)
{
    if (!call->desk->core->world.operator_unsaved)
        return WORLD_DONE;
    if (!monotime_reached(call->wait.deadline, call->now))
        return COMMAND_WAITS;
    return command_call_end(call, WORLD_FAILED,
                            "it is not on the disk, and would be forgotten at a restart");
}

static int wait_until_saved(struct command_call *call)
{
    return command_call_wait(call, is_saved, SAVE_WAIT_NS, "it is written to the disk");
}

int command_node_ready(struct command_call *call)
{
    core_operator_set_mode(call->desk->core, OPERATOR_READY, call->uid, 0, call->now);
    fputs("this node takes part again\n", call->out);
    return wait_until_saved(call);
}

int command_node_pause(struct command_call *call)
{
    int64_t until_ns = OPERATOR_FOR_EVER, span_ns = 0;
    char text[WORDS_TIME_BYTES];

    if (call->count > 0 && (duration_parse(call->arguments[0], &span_ns) < 0 || span_ns <= 0))
        return command_call_end(call, WORLD_USAGE,
                                "\"%.40s\" is neither a node nor a span; write a span as in 30m",
                                call->arguments[0]);
    /* Longer than any clock goes is for ever. */
    if (call->count > 0 &&
        __builtin_add_overflow(call->desk->core->world.wall_ns, span_ns, &until_ns))
        until_ns = OPERATOR_FOR_EVER;
    core_operator_pause(call->desk->core, until_ns, call->uid, call->now);
    fprintf(call->out, "paused until %s: nothing changes by itself\n",
            until_ns != OPERATOR_FOR_EVER ? words_time(until_ns, text) : "it is resumed");
    return wait_until_saved(call);
}

int command_node_resume(struct command_call *call)
{
    core_operator_pause(call->desk->core, 0, call->uid, call->now);
    fputs("resumed\n", call->out);
    return wait_until_saved(call);
}

static int enable_probe(struct command_call *call, bool enabled, const char *sentence)
{
    const char *name = call->arguments[0];
    struct err err;

    if (core_operator_enable_probe(call->desk->core, name, enabled, call->uid, &err) < 0)
        return command_call_end(call, WORLD_USAGE, "%s", err.text);
    fprintf(call->out, "probe %s %s\n", name, sentence);
    return wait_until_saved(call);
}

int command_node_enable(struct command_call *call)
{
    return enable_probe(call, true, "is asked again, and counts as soon as it has told");
}

int command_node_disable(struct command_call *call)
{
    return enable_probe(call, false, "is not asked and counts for nothing until it is enabled");
}

/* Drain and maint. */

static bool take_flags(struct command_call *call, unsigned *ret_flags)
{
    *ret_flags = 0;
    for (size_t at = 0; at < call->count; at++) {
        if (strcmp(call->arguments[at], "--force") == 0)
            *ret_flags |= CORE_OPERATOR_FORCED;
        else if (strcmp(call->arguments[at], "--once") == 0)
            *ret_flags |= CORE_OPERATOR_ONCE;
        else if (call->arguments[at][0] != '-') {
            fprintf(call->out, "there is no node \"%.40s\"; see show nodes\n", call->arguments[at]);
            return false;
        } else {
            fprintf(call->out, "\"%.40s\" is no option; usage: %s %s\n", call->arguments[at],
                    call->row->words, call->row->arguments);
            return false;
        }
    }
    return true;
}

/* Another node could take each router that is held here. */
static bool may_empty(struct command_call *call)
{
    const struct core *core = call->desk->core;

    for (size_t at = 0; at < core->world.router_count; at++) {
        const struct world_router *router = core->world.routers[at];

        if (router->lead != router || !router->known || router->status.state != VRRP_ACTIVE ||
            core_handover_choose(core, router, HANDOVER_ANYBODY, call->now) >= 0)
            continue;
        fprintf(call->out,
                "no other node could take virtual router %s over; see show nodes, or --force\n",
                router->settings.params.name);
        return false;
    }
    return true;
}

/* Still held here, or on its way from here. */
static const struct world_router *find_held(const struct world *world)
{
    for (size_t at = 0; at < world->router_count; at++)
        if (world->routers[at]->known && (world->routers[at]->status.state == VRRP_ACTIVE ||
                                          handover_is_under_way(&world->routers[at]->handover)))
            return world->routers[at];
    return NULL;
}

/* It follows a router that went, and ends. */
static const struct world_registry *find_draining(const struct world *world)
{
    for (size_t at = 0; at < world->registry_count; at++)
        if (world->registries[at]->known && world->registries[at]->status.pid != 0)
            return world->registries[at];
    return NULL;
}

static const struct world_router *find_failed(const struct world *world, struct monotime since)
{
    for (size_t at = 0; at < world->router_count; at++)
        if (world->routers[at]->handover.phase == HANDOVER_FAILED &&
            world->routers[at]->handover.since.ns >= since.ns &&
            world->routers[at]->status.state == VRRP_ACTIVE)
            return world->routers[at];
    return NULL;
}

static int say_empty(struct command_call *call)
{
    const struct world *world = &call->desk->core->world;
    char span[WORDS_SPAN_BYTES], address[ADDRESS_TEXT_BYTES];

    for (size_t at = 0; at < world->router_count; at++) {
        const struct vrrp_status *status = &world->routers[at]->status;
        if (world->routers[at]->known)
            fprintf(call->out, "virtual router %s is held by %s\n", status->name,
                    status->active.family != 0 ? address_format_host(&status->active, address)
                                               : "nobody that is heard");
    }
    return command_call_end(call, WORLD_DONE, "%s after %s; reghactl ready ends it",
                            operator_mode_name(world->operator.mode),
                            command_call_span(call, span));
}

static int is_empty(struct command_call *call)
{
    const struct world *world = &call->desk->core->world;
    const struct world_router *failed = find_failed(world, call->begun);
    const struct world_router *held = find_held(world);
    const struct world_registry *draining = find_draining(world);
    const struct world_share *finishing = shares_find_finishing(world, NULL);

    if (world->operator.mode == OPERATOR_READY)
        return command_call_end(call, WORLD_FAILED, "somebody said that this node is ready");
    if (failed && !world->operator_forced) {
        core_operator_set_mode(call->desk->core, call->former_mode, call->uid, call->former_flags,
                               call->now);
        return command_call_end(call, WORLD_FAILED, "%s; this node stays as it was: %s",
                                failed->handover.why, operator_mode_name(call->former_mode));
    }
    if (!held && finishing) {
        snprintf(call->wait.sentence, sizeof(call->wait.sentence), "connections at port %u go on",
                 finishing->settings.port);
        return COMMAND_WAITS;
    }
    if (!held && !draining && !world->operator_unsaved)
        return say_empty(call);
    snprintf(call->wait.sentence, sizeof(call->wait.sentence), "%s %s",
             held       ? held->settings.params.name
             : draining ? draining->settings.params.name
                        : "state",
             held       ? handover_phase_name(held->handover.phase)
             : draining ? "drains"
                        : "is written to the disk");
    return COMMAND_WAITS;
}

static int wait_until_empty(struct command_call *call)
{
    const struct world *world = &call->desk->core->world;
    int64_t longest_ns = 0;

    call->former_mode = world->operator.mode;
    call->former_flags = (world->operator.mode_is_once ? CORE_OPERATOR_ONCE : 0) |
                         (world->operator_forced ? CORE_OPERATOR_FORCED : 0);
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct settings_registry *registry = &world->registries[at]->settings;
        const int64_t ns = registry->start_timeout_ns + registry->params.drain_ns;
        longest_ns = MAX(ns, longest_ns);
    }
    if (world->share_count > 0)
        longest_ns += world->settings->policy.share_drain_ns;
    return command_call_wait(call, is_empty, longest_ns + EMPTY_MORE_NS, "it is handed over");
}

static int empty(struct command_call *call, enum operator_mode mode, unsigned flags)
{
    if (!(flags & CORE_OPERATOR_FORCED) && !may_empty(call))
        return WORLD_PRECONDITION;
    const int result = wait_until_empty(call);
    core_operator_set_mode(call->desk->core, mode, call->uid, flags, call->now);
    return result;
}

int command_node_drain(struct command_call *call)
{
    const struct world *world = &call->desk->core->world;
    const enum operator_mode mode = world->operator.mode;
    unsigned flags;

    if (!take_flags(call, &flags))
        return WORLD_USAGE;
    if (!(flags & CORE_OPERATOR_ONCE) || mode == OPERATOR_READY)
        return empty(call, OPERATOR_DRAINED, flags);
    /* Before a shutdown, and in maintenance already: that is in force, and is the stronger one. */
    if (find_held(world) || find_draining(world))
        return wait_until_empty(call);
    return command_call_end(call, WORLD_DONE, "this node is %s already", operator_mode_name(mode));
}

static int may_leave(struct command_call *call)
{
    const struct maint_answer *answer = &call->desk->core->world.maint;
    const char *why = answer->text[0] ? answer->text : "no answer";

    if (answer->kind == MAINT_ANSWER_PENDING && !monotime_reached(call->wait.deadline, call->now))
        return COMMAND_WAITS;
    if (answer->kind == MAINT_ANSWER_NEEDED)
        return command_call_end(call, WORLD_PRECONDITION,
                                "MinIO needs this node for its quorum (%s); --force goes on", why);
    if (answer->kind == MAINT_ANSWER_HEALING)
        return command_call_end(call, WORLD_PRECONDITION,
                                "MinIO heals drives, and until they are whole no node should leave "
                                "(%s); --force goes on",
                                why);
    if (answer->kind == MAINT_ANSWER_NOBODY)
        fputs("MinIO was not asked: no probe of it is configured\n", call->out);
    else if (answer->kind == MAINT_ANSWER_ABSENT)
        fprintf(call->out, "MinIO was not asked: it is not on this node (%s)\n", why);
    else if (answer->kind == MAINT_ANSWER_MAY)
        fprintf(call->out, "MinIO may do without this node (%s)\n", why);
    else
        return command_call_end(
            call, WORLD_PRECONDITION,
            "MinIO did not say whether it may do without this node (%s); --force goes on", why);
    return empty(call, OPERATOR_MAINTENANCE, 0);
}

int command_node_maint(struct command_call *call)
{
    struct core *core = call->desk->core;
    unsigned flags;

    if (!take_flags(call, &flags))
        return WORLD_USAGE;
    if (flags & CORE_OPERATOR_FORCED)
        return empty(call, OPERATOR_MAINTENANCE, flags);
    if (!may_empty(call))
        return WORLD_PRECONDITION;
    maint_ask_start(&core->maint_ask, core->world.settings, call->now);
    return command_call_wait(call, may_leave, ASK_WAIT_NS, "MinIO is asked");
}
