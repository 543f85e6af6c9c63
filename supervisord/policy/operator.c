/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/operator.h"

#include <string.h>

bool operator_is_paused(const struct operator_state *state, int64_t wall_ns)
{
    return state->paused_until_wall_ns > wall_ns;
}

const char *operator_mode_name(enum operator_mode mode)
{
    static const char *const names[OPERATOR_MODE_COUNT] = {"ready", "drained", "maintenance"};

    return names[mode];
}

const struct operator_registry *operator_registry(const struct operator_state *state,
                                                  const char *name)
{
    for (size_t i = 0; i < state->registry_count; i++)
        if (strcmp(state->registries[i].name, name) == 0)
            return &state->registries[i];
    return NULL;
}

bool operator_has_stopped_registry(const struct operator_state *state, const char *name)
{
    const struct operator_registry *override = operator_registry(state, name);

    return override && override->run_override == OPERATOR_RUN_STOP;
}

struct operator_registry *operator_add_registry(struct operator_state *state, const char *name)
{
    for (size_t i = 0; i < state->registry_count; i++)
        if (strcmp(state->registries[i].name, name) == 0)
            return &state->registries[i];
    if (state->registry_count == OPERATOR_REGISTRIES_MAX || strlen(name) >= OPERATOR_NAME_BYTES)
        return NULL;
    struct operator_registry *new_entry = &state->registries[state->registry_count++];
    *new_entry = (struct operator_registry){.run_override = OPERATOR_RUN_AUTO};
    memcpy(new_entry->name, name, strlen(name));
    return new_entry;
}

void operator_prune(struct operator_state *state)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < state->registry_count; i++)
        if (state->registries[i].run_override != OPERATOR_RUN_AUTO ||
            state->registries[i].write_override != OPERATOR_WRITE_AUTO)
            state->registries[kept_count++] = state->registries[i];
    state->registry_count = kept_count;
}

const struct operator_probe *operator_probe(const struct operator_state *state, const char *name)
{
    for (size_t i = 0; i < state->probe_count; i++)
        if (strcmp(state->probes[i].name, name) == 0)
            return &state->probes[i];
    return NULL;
}

bool operator_disable_probe(struct operator_state *state, const struct operator_probe *probe)
{
    if (operator_probe(state, probe->name))
        return true;
    if (state->probe_count == OPERATOR_PROBES_MAX)
        return false;
    state->probes[state->probe_count++] = *probe;
    return true;
}

void operator_enable_probe(struct operator_state *state, const char *name)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < state->probe_count; i++)
        if (strcmp(state->probes[i].name, name) != 0)
            state->probes[kept_count++] = state->probes[i];
    state->probe_count = kept_count;
}
