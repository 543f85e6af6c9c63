/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/event.h"

#include <assert.h>
#include <string.h>

#include "supervisord/world/world.h"

const char *world_event_kind_name(enum world_event_kind kind)
{
    static const char *const names[WORLD_EVENT_KIND_COUNT] = {
        [WORLD_EVENT_ROUTER] = "router",
        [WORLD_EVENT_ADDRESS] = "address",
        [WORLD_EVENT_PROBE] = "probe",
        [WORLD_EVENT_REGISTRY] = "registry",
        [WORLD_EVENT_PROCESS] = "process",
        [WORLD_EVENT_RELOAD] = "reload",
        [WORLD_EVENT_ELIGIBILITY_DECISION] = "decision",
        [WORLD_EVENT_NODE] = "node",
        [WORLD_EVENT_OPERATOR_OVERRIDE] = "operator",
        [WORLD_EVENT_CIRCUIT_BREAKER] = "breaker",
        [WORLD_EVENT_CONFIG_BUNDLE] = "bundle",
        [WORLD_EVENT_GC] = "gc",
        [WORLD_EVENT_LB_PORT] = "share",
    };

    assert(kind < WORLD_EVENT_KIND_COUNT);
    return names[kind];
}

static size_t count_retained_events(const struct world *world)
{
    return world->event_count < WORLD_EVENTS_MAX ? (size_t)world->event_count : WORLD_EVENTS_MAX;
}

/*
 * Returns the slot to evict: the oldest probe event if probe events fill more than half of the
 * slots, otherwise the oldest other event.
 */
static size_t find_slot_to_evict(const struct world *world)
{
    size_t probe_event_count = 0, oldest_slots[2] = {WORLD_EVENTS_MAX, WORLD_EVENTS_MAX};

    for (size_t i = WORLD_EVENTS_MAX; i-- > 0;) {
        const bool is_probe_event = world->events[i].kind == WORLD_EVENT_PROBE;

        probe_event_count += is_probe_event;
        oldest_slots[is_probe_event] = i;
    }
    return oldest_slots[probe_event_count > WORLD_EVENTS_MAX / 2];
}

struct world_event *world_event_add(struct world *world, const struct world_event *event)
{
    size_t slot = (size_t)world->event_count;

    if (world->event_count >= WORLD_EVENTS_MAX) {
        const size_t evicted_slot = find_slot_to_evict(world);

        slot = WORLD_EVENTS_MAX - 1;
        memmove(&world->events[evicted_slot], &world->events[evicted_slot + 1],
                (slot - evicted_slot) * sizeof(world->events[0]));
    }
    world->events[slot] = *event;
    world->events[slot].number = ++world->event_count;
    return &world->events[slot];
}

const struct world_event *world_event_find(const struct world *world, uint64_t max_sequence_number)
{
    size_t low = 0, high = count_retained_events(world);

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (world->events[middle].number <= max_sequence_number)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 ? &world->events[low - 1] : NULL;
}
