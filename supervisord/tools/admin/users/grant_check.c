/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/grant_check.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/text/htpasswd.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"

#define HEARTBEAT_TIMEOUT_NS (5 * NS_PER_S) /* reghad may just have started. */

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
    const struct monotime deadline = monotime_add(monotime_now(), HEARTBEAT_TIMEOUT_NS);

    for (;; admin_daemon_pause()) {
        CLEANUP(cleanup_free_string) char *answer = NULL;
        const int r = admin_daemon_command(settings, &answer, err, "bundle admin no-grants");

        if (r == -ECONNREFUSED || (r == 0 && strcmp(answer, "-\n") == 0))
            return 0;
        const char *node = r == 0 ? answer : settings_get_local_node_name(settings);
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(
                err, EPERM,
                "node %.*s is down or runs an older release; several roles, --catalog and "
                "anonymous_repositories need regha 0.3.0 on every node",
                (int)strcspn(node, "\n"), node);
    }
}
