/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/name_watch.h"

#include <string.h>

#define LOOKUP_INTERVAL_NS (30 * NS_PER_S)
#define LOOKUP_TIMEOUT_NS  (20 * NS_PER_S) /* The resolver waits 5 s for each of three servers. */

static int look_up(void *owner)
{
    const struct core *core = owner;

    return (int)name_lookup_run(core->world.settings, core->looked_up_name);
}

static void handle_lookup_done(void *owner, int status, struct monotime now)
{
    struct core *core = owner;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];

        if (strcmp(registry->settings.public_name, core->looked_up_name) != 0)
            continue;
        memcpy(registry->lookup.name, core->looked_up_name, sizeof(registry->lookup.name));
        registry->lookup.result = status < 0 ? NAME_LOOKUP_FAILED : (enum name_lookup_result)status;
        registry->lookup.repeat_at = monotime_add(now, LOOKUP_INTERVAL_NS);
        core->needs_reconcile = true;
    }
}

static bool is_due(const struct world_registry *registry, struct monotime now)
{
    const char *name = registry->settings.public_name;

    return name[0] != '\0' && (strcmp(name, registry->lookup.name) != 0 ||
                               monotime_is_deadline_reached(registry->lookup.repeat_at, now));
}

void name_watch_poll(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++) {
        const struct world_registry *registry = core->world.registries[i];

        if (!is_due(registry, now) || child_job_is_busy(&core->name_lookup))
            continue;
        memcpy(core->looked_up_name, registry->settings.public_name, sizeof(core->looked_up_name));
        (void)child_job_start(&core->name_lookup, now);
    }
}

void name_watch_init(struct core *core)
{
    child_job_init(&core->name_lookup, core->loop, "name lookup");
    core->name_lookup.run = look_up;
    core->name_lookup.on_done = handle_lookup_done;
    core->name_lookup.argument = core;
    core->name_lookup.timeout_ns = LOOKUP_TIMEOUT_NS;
}

void name_watch_fini(struct core *core)
{
    child_job_fini(&core->name_lookup);
}
