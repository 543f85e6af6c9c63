/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grant_check - refuses a cluster's first extended grant until all nodes understand it.
 *
 * Extended grants are a user's second role, the catalog grant and anonymous_repositories. Version
 * 0.2.0 would deny that access after a failover. Later changes are not checked, so that rights can
 * always be withdrawn.
 */
#ifndef SUPERVISORD_ADMIN_USERS_GRANT_CHECK_H
#define SUPERVISORD_ADMIN_USERS_GRANT_CHECK_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

enum admin_grant_feature {
    ADMIN_GRANT_FEATURE_USERS = 1 << 0,
    ADMIN_GRANT_FEATURE_ANONYMOUS = 1 << 1,
};

/* Returns a mask of the features in use. `settings` are those of `files`, or NULL. */
unsigned admin_grant_check_find_features(const struct admin_snapshot *files,
                                         const struct settings *settings);

/* Returns -EPERM unless each node has reported its support, or reghad is not running. */
int admin_grant_check_nodes(const struct settings *settings, struct err *err);

#endif
