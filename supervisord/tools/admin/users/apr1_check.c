/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/apr1_check.h"

#include <errno.h>
#include <string.h>

#include "base/text/htpasswd.h"
#include "supervisord/tools/admin/config/stage.h"

#define LOCKED_OUT_FORMAT                                                                          \
    "without roles, %zu user(s) with an adopted apr1 hash cannot log in, such as %.*s"

static size_t count_locked_out(const struct admin_snapshot *files,
                               const struct settings_registry *registry,
                               struct htpasswd_entry *ret_example)
{
    struct registry_config_info info;
    struct htpasswd_entry user;
    struct err ignored_err;
    size_t count = 0;

    if (admin_stage_parse_registry(files, &registry->params, &info, &ignored_err) < 0 ||
        strcmp(info.auth_backend, "htpasswd") != 0)
        return 0;
    const struct admin_file *users = admin_snapshot_find(files, info.htpasswd_path);
    for (const char *cursor = users ? users->data : NULL; htpasswd_next(&cursor, &user);)
        if (htpasswd_is_adopted_apr1(&user) && count++ == 0)
            *ret_example = user;
    return count;
}

int admin_apr1_check_run(const struct admin_call *call, const struct admin_snapshot *base,
                         const struct admin_snapshot *files, const struct settings *settings,
                         struct err *err)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        struct htpasswd_entry user = {.name = ""};
        const size_t former_count = count_locked_out(base, &settings->registries[i], &user);
        const size_t count = count_locked_out(files, &settings->registries[i], &user);

        if (count > former_count && !call->is_forced)
            return err_set(err, EPERM,
                           LOCKED_OUT_FORMAT "; use roles, run reghactl user passwd for each of "
                                             "them, or add --force",
                           count, (int)user.name_length, user.name);
        if (count > 0)
            fprintf(call->out, "Warning: " LOCKED_OUT_FORMAT ". `reghactl user list` shows them.\n",
                    count, (int)user.name_length, user.name);
    }
    return 0;
}
