/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/fields.h"

/*
 * For a state change `event`, returns the previous state change of the same object, which led to
 * the state that `event` leaves. Returns NULL if there is none.
 */
static const struct world_event *find_previous_state_change(const struct world *world,
                                                            const struct world_event *event)
{
    for (uint64_t event_number = event->number - 1; event_number > 0; event_number--) {
        const struct world_event *earlier_event = world_event_find(world, event_number);

        if (!earlier_event)
            return NULL;
        event_number = earlier_event->number;
        if (earlier_event->kind == event->kind &&
            strcmp(earlier_event->object_name, event->object_name) == 0 &&
            strcmp(earlier_event->to_state, event->from_state) == 0)
            return earlier_event;
    }
    return NULL;
}

/*
 * Returns true for an event of a probe that checks the storage common to all nodes. Other probe
 * events are left out of `show history`.
 */
static bool is_storage_probe_event(const struct world *world, const struct world_event *event)
{
    const struct probe_state *probe = NULL;

    if (event->kind == WORLD_EVENT_PROBE && world->probes)
        probe = probe_set_find_state(world->probes, event->object_name);
    return probe && probe->params.failure_scope == PROBE_FAILURE_SCOPE_SHARED;
}

static bool is_state_change(const struct world *world, const struct world_event *event)
{
    return (event->kind == WORLD_EVENT_ROUTER || event->kind == WORLD_EVENT_REGISTRY ||
            event->kind == WORLD_EVENT_ELIGIBILITY_DECISION ||
            event->kind == WORLD_EVENT_OPERATOR_OVERRIDE || event->kind == WORLD_EVENT_GC ||
            is_storage_probe_event(world, event)) &&
           event->to_state[0] != '\0';
}

/* Visits the requested number of most recent events, oldest first. */
static void visit_events(struct field_iterator *iterator, bool only_state_changes)
{
    const struct world *world = iterator->ctx.world;
    uint64_t first_event_number = world->event_count + 1,
             remaining_count = iterator->ctx.max_events;

    for (uint64_t event_number = world->event_count; event_number > 0 && remaining_count > 0;
         event_number--) {
        const struct world_event *event = world_event_find(world, event_number);

        if (!event)
            break;
        event_number = event->number;
        if (only_state_changes && !is_state_change(world, event))
            continue;
        first_event_number = event_number;
        remaining_count--;
    }
    for (uint64_t event_number = first_event_number; event_number <= world->event_count;
         event_number++) {
        const struct world_event *event = world_event_find(world, event_number);

        if (event->number == event_number && (!only_state_changes || is_state_change(world, event)))
            field_visit_object(iterator, event, 0);
    }
}

static void visit_state_changes(struct field_iterator *iterator)
{
    visit_events(iterator, true);
}

static void visit_all_events(struct field_iterator *iterator)
{
    visit_events(iterator, false);
}

static int64_t get_previous_state_duration_ns(const struct field_context *ctx)
{
    const struct world_event *event = ctx->object,
                             *previous_event = find_previous_state_change(ctx->world, event);

    return previous_event ? monotime_since(previous_event->occurred_at, event->occurred_at)
                          : FIELD_NO_VALUE;
}

FIELD_DEFINE_ENUM_NAME_FN(get_event_kind_name, world_event_kind_name, world_event_kind)

/* A collection's summary or error can name images. */
FIELD_DEFINE_TEXT_WRITER(write_cause, world_event,
                         ctx->hides_names && object->kind == WORLD_EVENT_GC ? "" : object->text)

static const struct field state_change_fields[] = {
    {"time", "TIME", FIELD_FROM_MEMBER(WALL_TIME, world_event, wall_ns),
     .help = "Time of the change."},
    {"kind", "KIND", FIELD_FROM_ENUM_MEMBER(world_event, kind, get_event_kind_name),
     .help = "Kind of the object."},
    {"object", "NAME", FIELD_FROM_MEMBER(STRING, world_event, object_name),
     .help = "Name of the object."},
    {"from", "FROM", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_event, from_state),
     .help = "The previous state."},
    {"to", "TO", FIELD_FROM_MEMBER(STRING, world_event, to_state), .help = "The new state."},
    {"former_seconds", "AFTER", FIELD_FROM_GETTER(DURATION, get_previous_state_duration_ns),
     .help = "Duration of the previous state."},
    {"cause", "CAUSE", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_cause),
     .help = "Cause of the change."},
    {.help = NULL},
};

const struct field_table state_change_field_table = {
    .title = "Last changes",
    .show_command = "show history",
    .empty_message = "no events have been recorded yet",
    .fields = state_change_fields,
    .for_each_object = visit_state_changes,
};

static const struct field event_fields[] = {
    {"number", "NUMBER", FIELD_FROM_MEMBER(NUMBER, world_event, number),
     .help = "Number of the event; reghad starts with 1."},
    {"time", "TIME", FIELD_FROM_MEMBER(WALL_TIME, world_event, wall_ns),
     .help = "Time of the event."},
    {"kind", "KIND", FIELD_FROM_ENUM_MEMBER(world_event, kind, get_event_kind_name),
     .help = "Kind of the object that the event is about."},
    {"object", "NAME", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_event, object_name),
     .help = "Name of the object."},
    {"from", "FROM", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_event, from_state),
     .help = "The previous state, if the event is a change of state."},
    {"to", "TO", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_event, to_state),
     .help = "The new state."},
    {"text", "TEXT", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_event, text),
     .help = "Description of the event, with its cause."},
    {.help = NULL},
};

const struct field_table event_field_table = {
    .title = "Last events",
    .show_command = "show events",
    .empty_message = "no events have been recorded yet",
    .fields = event_fields,
    .for_each_object = visit_all_events,
};
