/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/operator.h"

#include <string.h>

bool operator_is_paused(const struct operator_overrides *overrides, int64_t now_wall_ns)
{
    return overrides->paused_until_wall_ns > now_wall_ns;
}

const char *operator_mode_name(enum operator_mode mode)
{
    static const char *const names[OPERATOR_MODE_COUNT] = {"ready", "drained", "maintenance"};

    return names[mode];
}

const struct operator_registry_override *
operator_registry_override(const struct operator_overrides *overrides, const char *name)
{
    for (size_t i = 0; i < overrides->registry_override_count; i++)
        if (strcmp(overrides->registry_overrides[i].name, name) == 0)
            return &overrides->registry_overrides[i];
    return NULL;
}

bool operator_has_stopped_registry(const struct operator_overrides *overrides, const char *name)
{
    const struct operator_registry_override *override = operator_registry_override(overrides, name);

    return override && override->run_override == OPERATOR_RUN_OVERRIDE_STOP;
}

struct operator_registry_override *
operator_add_registry_override(struct operator_overrides *overrides, const char *name)
{
    for (size_t i = 0; i < overrides->registry_override_count; i++)
        if (strcmp(overrides->registry_overrides[i].name, name) == 0)
            return &overrides->registry_overrides[i];
    if (overrides->registry_override_count == OPERATOR_REGISTRY_OVERRIDES_MAX ||
        strlen(name) >= OPERATOR_NAME_BYTES)
        return NULL;
    struct operator_registry_override *new_entry =
        &overrides->registry_overrides[overrides->registry_override_count++];
    *new_entry = (struct operator_registry_override){.run_override = OPERATOR_RUN_OVERRIDE_AUTO};
    memcpy(new_entry->name, name, strlen(name));
    return new_entry;
}

void operator_prune_overrides(struct operator_overrides *overrides)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < overrides->registry_override_count; i++)
        if (overrides->registry_overrides[i].run_override != OPERATOR_RUN_OVERRIDE_AUTO ||
            overrides->registry_overrides[i].write_override != OPERATOR_WRITE_OVERRIDE_AUTO)
            overrides->registry_overrides[kept_count++] = overrides->registry_overrides[i];
    overrides->registry_override_count = kept_count;
}

const struct operator_probe_override *
operator_probe_override(const struct operator_overrides *overrides, const char *name)
{
    for (size_t i = 0; i < overrides->disabled_probe_count; i++)
        if (strcmp(overrides->disabled_probes[i].name, name) == 0)
            return &overrides->disabled_probes[i];
    return NULL;
}

bool operator_disable_probe(struct operator_overrides *overrides,
                            const struct operator_probe_override *probe)
{
    if (operator_probe_override(overrides, probe->name))
        return true;
    if (overrides->disabled_probe_count == OPERATOR_DISABLED_PROBES_MAX)
        return false;
    overrides->disabled_probes[overrides->disabled_probe_count++] = *probe;
    return true;
}

void operator_enable_probe(struct operator_overrides *overrides, const char *name)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < overrides->disabled_probe_count; i++)
        if (strcmp(overrides->disabled_probes[i].name, name) != 0)
            overrides->disabled_probes[kept_count++] = overrides->disabled_probes[i];
    overrides->disabled_probe_count = kept_count;
}
