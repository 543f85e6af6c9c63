/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/legacy_pause.h"

#include <string.h>

#include "supervisord/world/journal.h"

static void end_pause(struct gc_legacy_pause *pause, const char *reason, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_INFO, pause->request.registry,
                                        "read-only", "open"};

    journal_add(&pause->core->world, now, &entry, "%s", reason);
    pause->core->world.gc_pause = (struct world_gc_pause){.is_in_effect = false};
    pause->core->needs_reconcile = true;
    gc_marker_update(&pause->marker, NULL, now);
}

void gc_legacy_pause_end(struct gc_legacy_pause *pause, uint64_t pause_id, struct monotime now)
{
    if (pause->core->world.gc_pause.is_in_effect && pause_id == pause->request.id)
        end_pause(pause, "the interrupted deletions are complete", now);
}

void gc_legacy_pause_check_deadline(struct gc_legacy_pause *pause, struct monotime now)
{
    struct world_gc_pause *state = &pause->core->world.gc_pause;
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING, pause->request.registry,
                                        "closed", "read-only"};

    if (!state->is_in_effect || state->interrupted_pause_id != 0 ||
        !monotime_is_deadline_reached(state->expires_at, now))
        return;
    if (state->unrecovered.pause_id == 0) {
        end_pause(pause, "the gc pause reached its time limit", now);
        return;
    }
    journal_add(&pause->core->world, now, &entry, "%s",
                "the gc pause was interrupted, so its deletions must be repeated");
    state->interrupted_pause_id = pause->request.id;
    state->unrecovered.duration_ms = 0;
}

/* The start of the pause is unknown, so it lasts for its whole duration again. */
static void begin_pause(struct gc_legacy_pause *pause, const struct gc_request *request,
                        struct monotime now)
{
    struct world_gc_pause *state = &pause->core->world.gc_pause;

    pause->request = *request;
    *state = (struct world_gc_pause){.is_in_effect = true,
                                     .expires_at = monotime_add(now, request->duration_ns)};
    memcpy(state->registry_name, request->registry, sizeof(state->registry_name));
    if (request->kind == GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED)
        state->unrecovered =
            (struct peer_status_gc_pause){request->id, peer_status_hash_name(request->registry),
                                          (uint32_t)(request->duration_ns / NS_PER_MS)};
    pause->core->needs_reconcile = true;
}

static const struct world_registry *find_registry_by_hash(const struct world *world, uint32_t hash)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (peer_status_hash_name(world->registries[i]->settings.params.name) == hash)
            return world->registries[i];
    return NULL;
}

static void adopt_pause_of_node(struct gc_legacy_pause *pause, const struct world_node *node,
                                struct monotime now)
{
    struct world *world = &pause->core->world;
    const struct peer_status_gc_pause *reported = &node->status.unrecovered_pause;
    const struct world_registry *registry =
        find_registry_by_hash(world, reported->registry_name_hash);

    if (!registry || reported->pause_id == 0 || reported->pause_id == pause->request.id)
        return;
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "open", "read-only"};
    struct gc_request request = {
        .kind = GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED,
        .readonly = true,
        .id = reported->pause_id,
        .duration_ns = MIN(reported->duration_ms * NS_PER_MS, GC_MESSAGE_DURATION_MAX_NS),
    };

    memcpy(request.registry, registry->settings.params.name, sizeof(request.registry));
    journal_add(world, now, &entry, "node %s reports unfinished deletions of a garbage collection",
                node->settings.name);
    gc_marker_update(&pause->marker, &request, now);
    begin_pause(pause, &request, now);
}

void gc_legacy_pause_adopt(struct gc_legacy_pause *pause, struct monotime now)
{
    const struct world *world = &pause->core->world;

    if (!settings_may_local_node_serve(world->settings))
        return;
    for (size_t i = 0; i < world->node_count && !world->gc_pause.is_in_effect; i++)
        if (!world->nodes[i]->is_local && world_node_has_recent_status(world->nodes[i], now))
            adopt_pause_of_node(pause, world->nodes[i], now);
}

void gc_legacy_pause_init(struct gc_legacy_pause *pause, struct core *core, const char *dir,
                          struct monotime now)
{
    *pause = (struct gc_legacy_pause){.core = core};
    gc_marker_init(&pause->marker, core->loop, dir, "gc-closed");
    if (pause->marker.request_on_disk.id != 0)
        begin_pause(pause, &pause->marker.request_on_disk, now);
}

void gc_legacy_pause_fini(struct gc_legacy_pause *pause)
{
    gc_marker_fini(&pause->marker);
}
