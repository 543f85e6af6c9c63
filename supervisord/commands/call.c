/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/call.h"

#include <stdarg.h>
#include <string.h>

#include "base/edit_distance.h"
#include "base/strbuf.h"

int command_call_set_pending(struct command_call *call, command_handler *poll_handler,
                             int64_t timeout_ns, const char *format, ...)
{
    va_list args;

    call->pending_state.poll_handler = poll_handler;
    call->pending_state.deadline = monotime_add(call->now, timeout_ns);
    va_start(args, format);
    strbuf_vformat_message(call->pending_state.description, sizeof(call->pending_state.description),
                           format, args);
    va_end(args);
    return COMMAND_RESULT_PENDING;
}

int command_call_set_progress(struct command_call *call, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(call->pending_state.description, sizeof(call->pending_state.description),
                           format, args);
    va_end(args);
    return COMMAND_RESULT_PENDING;
}

int command_call_set_handover_progress(struct command_call *call, const struct world_router *router)
{
    static const char *const activities[HANDOVER_PHASE_COUNT] = {
        [HANDOVER_NONE] = "waiting for the handover to begin",
        [HANDOVER_PREPARING] = "waiting for the registries on the target node",
        [HANDOVER_FINISHING_REQUESTS] = "waiting for requests in flight",
        [HANDOVER_RELEASING_VIPS] = "releasing the VIPs",
        [HANDOVER_VERIFYING] = "verifying that the target node serves through the VIP",
        [HANDOVER_REVERTING] = "taking the VIPs back",
        [HANDOVER_DRAINING] = "waiting for the registries on the previous Active node to exit",
        [HANDOVER_DONE] = "waiting for the target node to confirm the takeover",
        [HANDOVER_FAILED] = "waiting to retry the failed handover",
    };

    return command_call_set_progress(call, "virtual router \"%s\": %s",
                                     router->settings.params.name,
                                     activities[router->handover.phase]);
}

int command_call_finish(struct command_call *call, int result, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vfprintf(call->out, format, args);
    va_end(args);
    fputc('\n', call->out);
    return result;
}

const char *command_call_format_elapsed(const struct command_call *call,
                                        char text[DISPLAY_DURATION_TEXT_BYTES])
{
    return display_format_duration(monotime_since(call->started_at, call->now), text);
}

struct world_registry *command_call_find_registry(struct command_call *call, const char *name)
{
    const struct world *world = &call->context->core->world;
    struct world_registry *registry =
        name ? world_find_registry(world, name) : world_find_default_registry(world);
    const char *nearest_name = NULL;

    if (registry)
        return registry;

    if (!name) {
        fputs("specify the name of a registry; see reghactl show registries\n", call->out);
        return NULL;
    }
    for (size_t i = 0; i < world->registry_count; i++)
        nearest_name = edit_distance_pick_closer(name, nearest_name,
                                                 world->registries[i]->settings.params.name);
    fprintf(call->out, "there is no registry \"%.60s\"%s%s\n", name,
            nearest_name ? "; the closest match is " : "; see reghactl show registries",
            nearest_name ? nearest_name : "");
    return NULL;
}

int command_call_report_usage(struct command_call *call, const char *format, ...)
{
    char synopsis[CLI_HELP_TEXT_BYTES];
    va_list args;

    va_start(args, format);
    vfprintf(call->out, format, args);
    va_end(args);
    return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR, "\nusage: %s",
                               cli_help_format_synopsis(call->line.command, synopsis));
}

int command_call_report_unknown_node(struct command_call *call, const char *name)
{
    const struct world *world = &call->context->core->world;
    const char *nearest_name = NULL;

    for (size_t i = 0; i < world->node_count; i++)
        nearest_name =
            edit_distance_pick_closer(name, nearest_name, world->nodes[i]->settings.name);
    return command_call_finish(
        call, WORLD_COMMAND_USAGE_ERROR, "there is no node \"%.40s\"%s%s; see reghactl show nodes",
        name, nearest_name ? "; the closest match is " : "", nearest_name ? nearest_name : "");
}

static void insert_argument(struct command_call *call, size_t index, const char *name)
{
    memmove(&call->line.arguments[index + 1], &call->line.arguments[index],
            (call->line.argument_count - index) * sizeof(call->line.arguments[0]));
    snprintf(call->implied_name, sizeof(call->implied_name), "%s", name);
    call->line.arguments[index] = call->implied_name;
    call->line.argument_count++;
}

bool command_call_imply_registry(struct command_call *call, size_t index)
{
    const struct world_registry *registry = command_call_find_registry(call, NULL);

    if (registry)
        insert_argument(call, index, registry->settings.params.name);
    return registry != NULL;
}

bool command_call_imply_router(struct command_call *call, size_t index)
{
    const struct world *world = &call->context->core->world;
    const char *name = world->router_count > 0 ? world->routers[0]->settings.params.name : NULL;

    /* A dual-stack virtual router is listed twice. */
    for (size_t i = 1; name && i < world->router_count; i++)
        if (strcmp(world->routers[i]->settings.params.name, name) != 0)
            name = NULL;
    if (!name)
        fputs("specify the name of a virtual router; see reghactl show routers\n", call->out);
    else
        insert_argument(call, index, name);
    return name != NULL;
}
