/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/backup_reach.h"

#include <inttypes.h>
#include <string.h>

#include "supervisord/settings/model/cluster_state.h"

#define MINUTE_S 60
#define HOUR_S   (60 * MINUTE_S)
#define DAY_S    (24 * HOUR_S)

static bool is_unchanged(const struct settings_registry *registry, const struct settings *former)
{
    for (size_t i = 0; i < former->registry_count; i++) {
        const struct settings_backup *backup = &former->registries[i].backup;

        if (strcmp(former->registries[i].params.name, registry->params.name) == 0)
            return backup->interval_ns == registry->backup.interval_ns &&
                   memcmp(&backup->retention, &registry->backup.retention,
                          sizeof(backup->retention)) == 0;
    }
    return false;
}

static void print_reach(const struct backup_retention_rules *rules, int64_t interval_ns, FILE *out)
{
    const int64_t reach_s = backup_retention_get_reach_s(rules, interval_ns);

    if (reach_s >= 2 * DAY_S)
        fprintf(out, "%" PRId64 " days.\n", reach_s / DAY_S);
    else if (reach_s >= 2 * HOUR_S)
        fprintf(out, "%" PRId64 " hours.\n", reach_s / HOUR_S);
    else if (reach_s >= 2 * MINUTE_S)
        fprintf(out, "%" PRId64 " minutes.\n", reach_s / MINUTE_S);
    else
        fprintf(out, "%" PRId64 " seconds.\n", reach_s);
}

void admin_backup_reach_print(const struct settings *edited, const struct settings *former,
                              FILE *out)
{
    for (size_t i = 0; i < edited->registry_count; i++) {
        const struct settings_registry *registry = &edited->registries[i];
        const struct settings_backup *backup = &registry->backup;

        if (backup->interval_ns == 0 || cluster_state_is(registry, CLI_STATE_SECOND_SITE) ||
            is_unchanged(registry, former))
            continue;
        fprintf(out, "The snapshots of registry \"%s\" will reach back about ",
                registry->params.name);
        print_reach(&backup->retention, backup->interval_ns, out);
    }
}
