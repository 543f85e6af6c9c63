/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/report.h"

#include <string.h>

#include "supervisord/bundle/diff.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"

/* The changed lines need not show it, because the YAML may be on one line or in the environment. */
static void report_realm(const struct admin_snapshot *old, const struct admin_snapshot *new,
                         const struct registry_params *params, FILE *out)
{
    struct registry_config_info before, after;
    struct err ignored_err;

    if (admin_stage_parse_registry(new, params, &after, &ignored_err) < 0 || !after.has_roles)
        return;
    if (admin_stage_parse_registry(old, params, &before, &ignored_err) < 0 || !before.has_roles)
        fprintf(out, "let clients log in at %s\n", after.token_realm);
    else if (strcmp(before.token_realm, after.token_realm) != 0)
        fprintf(out, "let clients log in at %s instead of %s\n", after.token_realm,
                before.token_realm);
}

void admin_report_differences(const struct admin_snapshot *old, const struct admin_snapshot *new,
                              const struct settings *settings, FILE *out)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, new) {
        const struct admin_file *old_file = admin_snapshot_find(old, file->path);

        if (file->path[0] != '/' || admin_snapshot_is_same_data(file, old_file))
            continue;
        fprintf(out, "%s %s\n", old_file ? "change" : "add", file->path);
        if (old_file && admin_disk_is_config_file(settings, file->path))
            bundle_diff_write_lines(old_file->data, file->data,
                                    strcmp(file->path, ADMIN_REGHA_CONF) == 0, out);
    }
    ADMIN_SNAPSHOT_FOR_EACH (file, old)
        if (file->path[0] == '/' && !admin_snapshot_find(new, file->path))
            fprintf(out, "remove %s\n", file->path);
    for (size_t i = 0; i < settings->registry_count; i++)
        if (settings->registries[i].issuer_port != 0)
            report_realm(old, new, &settings->registries[i].params, out);
}
