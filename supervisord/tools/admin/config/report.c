/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/report.h"

#include <string.h>

#include "supervisord/bundle/diff.h"

static bool is_config_file(const struct settings *settings, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.config_path, path) == 0)
            return true;
    return strcmp(path, ADMIN_REGHA_CONF) == 0;
}

void admin_report_differences(const struct admin_snapshot *old, const struct admin_snapshot *new,
                              const struct settings *settings, FILE *out)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, new) {
        const struct admin_file *old_file = admin_snapshot_find(old, file->path);

        if (file->path[0] != '/' || admin_snapshot_is_same_data(file, old_file))
            continue;
        fprintf(out, "%s %s\n", old_file ? "change" : "add", file->path);
        if (old_file && is_config_file(settings, file->path))
            bundle_diff_write_lines(old_file->data, file->data,
                                    strcmp(file->path, ADMIN_REGHA_CONF) == 0, out);
    }
    ADMIN_SNAPSHOT_FOR_EACH (file, old)
        if (file->path[0] == '/' && !admin_snapshot_find(new, file->path))
            fprintf(out, "remove %s\n", file->path);
}
