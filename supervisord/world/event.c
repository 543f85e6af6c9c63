/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/event.h"

#include <assert.h>
#include <string.h>

#include "supervisord/world/world.h"

const char *world_event_kind_name(enum world_event_kind kind)
{
    static const char *const names[WORLD_EVENT_KINDS] = {
        [WORLD_EVENT_ROUTER] = "router",     [WORLD_EVENT_ADDRESS] = "address",
        [WORLD_EVENT_PROBE] = "probe",       [WORLD_EVENT_REGISTRY] = "registry",
        [WORLD_EVENT_PROCESS] = "process",   [WORLD_EVENT_RELOAD] = "reload",
        [WORLD_EVENT_DECISION] = "decision", [WORLD_EVENT_NODE] = "node",
        [WORLD_EVENT_OPERATOR] = "operator", [WORLD_EVENT_BREAKER] = "breaker",
        [WORLD_EVENT_BUNDLE] = "bundle",     [WORLD_EVENT_GC] = "gc",
        [WORLD_EVENT_SHARE] = "share",
    };

    assert(kind < WORLD_EVENT_KINDS);
    return names[kind];
}

static size_t count_retained(const struct world *world)
{
    return world->event_count < WORLD_EVENTS ? (size_t)world->event_count : WORLD_EVENTS;
}

/*
 * Returns the slot to evict: the oldest event of the class (probe or other) that fills more than
 * half of the slots.
 */
static size_t find_slot_to_evict(const struct world *world)
{
    size_t probes = 0, oldest[2] = {WORLD_EVENTS, WORLD_EVENTS};

    for (size_t i = WORLD_EVENTS; i-- > 0;) {
        const bool is_probe = world->events[i].kind == WORLD_EVENT_PROBE;

        probes += is_probe;
        oldest[is_probe] = i;
    }
    return oldest[probes > WORLD_EVENTS / 2];
}

struct world_event *world_event_add(struct world *world, const struct world_event *event)
{
    size_t slot = (size_t)world->event_count;

    if (world->event_count >= WORLD_EVENTS) {
        const size_t evicted = find_slot_to_evict(world);

        slot = WORLD_EVENTS - 1;
        memmove(&world->events[evicted], &world->events[evicted + 1],
                (slot - evicted) * sizeof(world->events[0]));
    }
    world->events[slot] = *event;
    world->events[slot].number = ++world->event_count;
    return &world->events[slot];
}

const struct world_event *world_event_at(const struct world *world, uint64_t number)
{
    size_t from = 0, to = count_retained(world);

    while (from < to) {
        const size_t middle = from + (to - from) / 2;

        if (world->events[middle].number <= number)
            from = middle + 1;
        else
            to = middle;
    }
    return from > 0 ? &world->events[from - 1] : NULL;
}
