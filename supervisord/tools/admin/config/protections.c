/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/protections.h"

#include <string.h>

#include "supervisord/settings/model/protection.h"

/* A renamed registry is recognized by its config.yml. */
static unsigned find_shared_protections(const struct settings *shared,
                                        const struct registry_params *params)
{
    unsigned protections = 0;

    for (size_t i = 0; i < shared->registry_count; i++) {
        const struct settings_registry *registry = &shared->registries[i];

        if (strcmp(registry->params.name, params->name) == 0)
            return protection_find_all(registry);
        if (strcmp(registry->params.config_path, params->config_path) == 0)
            protections = protection_find_all(registry);
    }
    return protections;
}

void admin_protections_warn_about_losses(const struct settings *edited,
                                         const struct settings *shared)
{
    for (size_t i = 0; i < edited->registry_count; i++) {
        const struct registry_params *params = &edited->registries[i].params;
        const unsigned former = find_shared_protections(shared, params);
        const unsigned lost = former & ~protection_find_all(&edited->registries[i]);

        for (enum protection each = 0; each < PROTECTION_COUNT; each++)
            if (lost & (1U << each))
                fprintf(stderr, "Warning: registry \"%s\" loses %s\n", params->name,
                        protection_describe_loss(each));
    }
}
