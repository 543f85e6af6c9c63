/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/grant_check.h"

#include <errno.h>

#include "base/text/htpasswd.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"

static bool has_user_with_extended_grants(const struct admin_snapshot *files,
                                          const struct settings_registry *registry)
{
    struct registry_config_info info;
    struct htpasswd_entry user;
    struct err ignored_err;

    if (admin_stage_parse_registry(files, &registry->params, &info, &ignored_err) < 0)
        return false;
    const struct admin_file *users = admin_snapshot_find(files, info.htpasswd_path);
    for (const char *cursor = users ? users->data : NULL; htpasswd_next(&cursor, &user);)
        if (htpasswd_has_extended_grants(&user.rights))
            return true;
    return false;
}

unsigned admin_grant_check_find_features(const struct admin_snapshot *files,
                                         const struct settings *settings)
{
    unsigned features = 0;

    for (size_t i = 0; settings && i < settings->registry_count; i++) {
        if (has_user_with_extended_grants(files, &settings->registries[i]))
            features |= ADMIN_GRANT_FEATURE_USERS;
        if (settings->registries[i].anonymous_repositories_bytes > 0)
            features |= ADMIN_GRANT_FEATURE_ANONYMOUS;
    }
    return features;
}

int admin_grant_check_nodes(const struct settings *settings, struct err *err)
{
    char node[SETTINGS_NAME_BYTES];

    if (!admin_daemon_find_unsupporting_node(settings, "no-grants", node))
        return 0;
    return err_set(err, EPERM,
                   "node %s is down or runs an older release; several roles, --catalog and "
                   "anonymous_repositories need regha 0.3.0 on every node",
                   node);
}
