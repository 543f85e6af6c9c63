/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/fields.h"

/*
 * `event` is a change from an old state to a new one. Returns the earlier event with which the same
 * object entered that old state, or NULL.
 */
static const struct world_event *find_previous_change(const struct world *world,
                                                      const struct world_event *event)
{
    for (uint64_t number = event->number - 1; number > 0; number--) {
        const struct world_event *earlier_event = world_event_find(world, number);

        if (!earlier_event)
            return NULL;
        number = earlier_event->number;
        if (earlier_event->kind == event->kind &&
            strcmp(earlier_event->object_name, event->object_name) == 0 &&
            strcmp(earlier_event->to_state, event->from_state) == 0)
            return earlier_event;
    }
    return NULL;
}

/* Probe events appear in the history only if the probe checks the shared storage. */
static bool is_storage_event(const struct world *world, const struct world_event *event)
{
    const struct probe_state *probe = NULL;

    if (event->kind == WORLD_EVENT_PROBE && world->probes)
        probe = probe_set_find(world->probes, event->object_name);
    return probe && probe->params.scope == PROBE_SCOPE_SHARED;
}

static bool is_state_change(const struct world *world, const struct world_event *event)
{
    return (event->kind == WORLD_EVENT_ROUTER || event->kind == WORLD_EVENT_REGISTRY ||
            event->kind == WORLD_EVENT_DECISION || event->kind == WORLD_EVENT_OPERATOR ||
            event->kind == WORLD_EVENT_GC || is_storage_event(world, event)) &&
           event->to_state[0] != '\0';
}

/* Visits the requested number of most recent events, oldest first. */
static void visit_events(struct field_walk *walk, bool changes_only)
{
    const struct world *world = walk->ctx.world;
    uint64_t first_number = world->event_count + 1, remaining_count = walk->ctx.max_events;

    for (uint64_t number = world->event_count; number > 0 && remaining_count > 0; number--) {
        const struct world_event *event = world_event_find(world, number);

        if (!event)
            break;
        number = event->number;
        if (changes_only && !is_state_change(world, event))
            continue;
        first_number = number;
        remaining_count--;
    }
    for (uint64_t number = first_number; number <= world->event_count; number++) {
        const struct world_event *event = world_event_find(world, number);

        if (event->number == number && (!changes_only || is_state_change(world, event)))
            field_visit(walk, event, 0);
    }
}

static void visit_state_changes(struct field_walk *walk)
{
    visit_events(walk, true);
}

static void visit_all_events(struct field_walk *walk)
{
    visit_events(walk, false);
}

static int64_t previous_state_ns(const struct field_context *ctx)
{
    const struct world_event *event = ctx->object,
                             *previous_event = find_previous_change(ctx->world, event);

    return previous_event ? monotime_since(previous_event->occurred_at, event->occurred_at)
                          : FIELD_NONE;
}

FIELD_DEFINE_NAMES(kind_name, world_event_kind_name, world_event_kind)

static const struct field history_fields[] = {
    {"time", "TIME", FIELD_VALUE(TIME, world_event, wall_ns), .help = "Time of the change."},
    {"kind", "KIND", FIELD_ENUM(world_event, kind, kind_name), .help = "Kind of the object."},
    {"object", "NAME", FIELD_VALUE(NAME, world_event, object_name), .help = "Name of the object."},
    {"from", "FROM", FIELD_VALUE(TEXT, world_event, from_state), .help = "The former state."},
    {"to", "TO", FIELD_VALUE(NAME, world_event, to_state), .help = "The new state."},
    {"former_seconds", "AFTER", FIELD_GET(DURATION, previous_state_ns),
     .help = "Duration of the former state."},
    {"cause", "CAUSE", FIELD_VALUE(TEXT, world_event, text), .help = "Cause of the change."},
    {.help = NULL},
};

const struct field_table fields_history = {
    .title = "Last changes",
    .command = "show history",
    .empty_message = "nothing has happened yet",
    .fields = history_fields,
    .each = visit_state_changes,
};

static const struct field event_fields[] = {
    {"number", "NUMBER", FIELD_VALUE(NUMBER, world_event, number),
     .help = "Number of the event; reghad starts with 1."},
    {"time", "TIME", FIELD_VALUE(TIME, world_event, wall_ns), .help = "Time of the event."},
    {"kind", "KIND", FIELD_ENUM(world_event, kind, kind_name),
     .help = "Kind of the object that the event is about."},
    {"object", "NAME", FIELD_VALUE(TEXT, world_event, object_name), .help = "Name of the object."},
    {"from", "FROM", FIELD_VALUE(TEXT, world_event, from_state),
     .help = "The former state, if the event is a change of state."},
    {"to", "TO", FIELD_VALUE(TEXT, world_event, to_state), .help = "The new state."},
    {"text", "TEXT", FIELD_VALUE(TEXT, world_event, text),
     .help = "The event in words, with its cause."},
    {.help = NULL},
};

const struct field_table fields_events = {
    .title = "Last events",
    .command = "show events",
    .empty_message = "nothing has happened yet",
    .fields = event_fields,
    .each = visit_all_events,
};
