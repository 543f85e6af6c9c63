/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/protections.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/settings/model/protection.h"
#include "supervisord/tools/admin/config/daemon.h"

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

static unsigned query_running_protections(const struct settings *settings, const char *name)
{
    CLEANUP(cleanup_free_string) char *reply = NULL;
    struct err ignored_err; /* The commit reports a reghad that does not answer. */

    if (admin_daemon_command(settings, &reply, &ignored_err, "bundle admin protections %s", name) <
        0)
        return 0;
    return (unsigned)strtoul(reply, NULL, 10);
}

void admin_protections_warn_about_losses(const struct settings *edited,
                                         const struct settings *shared)
{
    for (size_t i = 0; i < edited->registry_count; i++) {
        const struct registry_params *params = &edited->registries[i].params;
        const unsigned former = shared ? find_shared_protections(shared, params)
                                       : query_running_protections(edited, params->name);
        const unsigned lost = former & ~protection_find_all(&edited->registries[i]);

        for (enum protection each = 0; each < PROTECTION_COUNT; each++)
            if (lost & (1U << each))
                fprintf(stderr, "Warning: registry \"%s\" loses %s\n", params->name,
                        protection_describe_loss(each));
    }
}
