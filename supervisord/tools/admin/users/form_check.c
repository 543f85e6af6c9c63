/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/form_check.h"

#include "base/text/htpasswd_fault.h"
#include "supervisord/tools/admin/config/stage.h"

void admin_form_check_warn(const struct admin_snapshot *files,
                           const struct settings_registry *registry, FILE *out)
{
    struct registry_config_info info;
    struct err ignored_err;

    if (admin_stage_parse_registry(files, &registry->params, &info, &ignored_err) < 0)
        return;
    const struct admin_file *users = admin_snapshot_find(files, info.htpasswd_path);
    if (!users)
        return;
    const struct htpasswd_fault fault = htpasswd_fault_find(users->data, users->length);
    if (fault.reason)
        fprintf(out, "Warning: %s:%u: %s\n", users->path, fault.line, fault.reason);
}
