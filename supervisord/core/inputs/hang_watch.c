/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/hang_watch.h"

#include <string.h>

#include "base/log.h"
#include "supervisord/world/readiness.h"

#define LIVENESS_PROBE_INTERVAL_NS NS_PER_S

static_assert(PROBE_NAME_BYTES == REGISTRY_NAME_BYTES, "a liveness probe has its registry's name");

struct liveness_probes {
    size_t count;
    struct probe_params params[SETTINGS_REGISTRIES_MAX];
};

static const struct probe_state *find_liveness_probe(const struct core *core, const char *name)
{
    return core->liveness_probes ? probe_set_find_state(core->liveness_probes, name) : NULL;
}

/* Other types of probes send the registry no request, or are not safe to run twice at a time. */
static bool can_be_copied(const struct probe_params *params)
{
    return params->type == PROBE_TYPE_REGISTRY || params->type == PROBE_TYPE_HTTP ||
           params->type == PROBE_TYPE_HARBOR;
}

static void add_liveness_probe(struct liveness_probes *probes,
                               const struct world_registry *registry,
                               const struct probe_params *readiness_probe)
{
    struct probe_params *params = &probes->params[probes->count++];

    *params = *readiness_probe;
    memcpy(params->name, registry->settings.params.name, sizeof(params->name));
    params->interval_ns = LIVENESS_PROBE_INTERVAL_NS;
    params->timeout_ns = hang_get_limit_ns(readiness_probe);
    params->test_image_pull = false;
}

static bool are_running(const struct core *core, const struct liveness_probes *probes)
{
    for (size_t i = 0; i < probes->count; i++) {
        const struct probe_state *probe = find_liveness_probe(core, probes->params[i].name);

        if (!probe || !probe_params_are_equal(&probe->params, &probes->params[i]))
            return false;
    }
    return probe_set_count(core->liveness_probes) == probes->count;
}

static void handle_probe_result(void *owner, const struct probe_state *state, bool health_changed,
                                struct monotime now)
{
    struct core *core = owner;

    (void)state;
    (void)health_changed;
    (void)now;
    core->needs_reconcile = true;
}

static void start_probes(struct core *core, const struct liveness_probes *probes)
{
    struct err err;
    int r = 0;

    if (!core->liveness_probes)
        r = probe_set_new(core->loop, handle_probe_result, core, &core->liveness_probes, &err);
    if (r == 0)
        r = probe_set_reconfigure(core->liveness_probes, probes->params, probes->count, &err);
    if (r < 0)
        log_warning("cannot check whether the registry is slow or hangs", "reason=\"%s\"",
                    err.text);
}

void hang_watch_update(struct core *core, struct monotime now)
{
    struct liveness_probes needed;

    needed.count = 0;
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        const struct hang_inputs inputs = {
            .readiness_probe = world_readiness_find_probe(&core->world, registry),
            .liveness_probe = find_liveness_probe(core, registry->settings.params.name),
            .process_started_at = {registry->status.started_ns},
            .is_paused = operator_is_paused(&core->world.overrides, core->world.wall_ns),
        };

        hang_update_verdict(&registry->hang, &inputs, now);
        if (registry->hang.verdict != HANG_VERDICT_NO_TIMEOUT &&
            can_be_copied(&inputs.readiness_probe->params))
            add_liveness_probe(&needed, registry, &inputs.readiness_probe->params);
    }
    if (needed.count == 0)
        hang_watch_stop(core);
    else if (!are_running(core, &needed))
        start_probes(core, &needed);
}

void hang_watch_stop(struct core *core)
{
    probe_set_free(core->liveness_probes);
    core->liveness_probes = NULL;
}
