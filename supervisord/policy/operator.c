/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/operator.h"

#include <string.h>

bool operator_is_paused(const struct operator_overrides *state, int64_t wall_ns)
{
    return state->paused_until_wall_ns > wall_ns;
}

const char *operator_mode_name(enum operator_mode mode)
{
    static const char *const names[OPERATOR_MODE_COUNT] = {"ready", "drained", "maintenance"};

    return names[mode];
}

const struct operator_registry_override *
operator_registry_override(const struct operator_overrides *state, const char *name)
{
    for (size_t i = 0; i < state->registry_count; i++)
        if (strcmp(state->registries[i].name, name) == 0)
            return &state->registries[i];
    return NULL;
}

bool operator_has_stopped_registry(const struct operator_overrides *state, const char *name)
{
    const struct operator_registry_override *override = operator_registry_override(state, name);

    return override && override->run_override == OPERATOR_RUN_OVERRIDE_STOP;
}

struct operator_registry_override *operator_add_registry_override(struct operator_overrides *state,
                                                                  const char *name)
{
    for (size_t i = 0; i < state->registry_count; i++)
        if (strcmp(state->registries[i].name, name) == 0)
            return &state->registries[i];
    if (state->registry_count == OPERATOR_REGISTRY_OVERRIDES_MAX ||
        strlen(name) >= OPERATOR_NAME_BYTES)
        return NULL;
    struct operator_registry_override *new_entry = &state->registries[state->registry_count++];
    *new_entry = (struct operator_registry_override){.run_override = OPERATOR_RUN_OVERRIDE_AUTO};
    memcpy(new_entry->name, name, strlen(name));
    return new_entry;
}

void operator_prune_overrides(struct operator_overrides *state)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < state->registry_count; i++)
        if (state->registries[i].run_override != OPERATOR_RUN_OVERRIDE_AUTO ||
            state->registries[i].write_override != OPERATOR_WRITE_OVERRIDE_AUTO)
            state->registries[kept_count++] = state->registries[i];
    state->registry_count = kept_count;
}

const struct operator_probe_override *
operator_probe_override(const struct operator_overrides *state, const char *name)
{
    for (size_t i = 0; i < state->disabled_probe_count; i++)
        if (strcmp(state->disabled_probes[i].name, name) == 0)
            return &state->disabled_probes[i];
    return NULL;
}

bool operator_disable_probe(struct operator_overrides *state,
                            const struct operator_probe_override *probe)
{
    if (operator_probe_override(state, probe->name))
        return true;
    if (state->disabled_probe_count == OPERATOR_DISABLED_PROBES_MAX)
        return false;
    state->disabled_probes[state->disabled_probe_count++] = *probe;
    return true;
}

void operator_enable_probe(struct operator_overrides *state, const char *name)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < state->disabled_probe_count; i++)
        if (strcmp(state->disabled_probes[i].name, name) != 0)
            state->disabled_probes[kept_count++] = state->disabled_probes[i];
    state->disabled_probe_count = kept_count;
}
