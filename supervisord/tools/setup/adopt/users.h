/* SPDX-License-Identifier: GPL-2.0-or-later */
/* users - the logins of an adoption. A registry becomes open only if the operator chooses that. */
#ifndef SUPERVISORD_SETUP_ADOPT_USERS_H
#define SUPERVISORD_SETUP_ADOPT_USERS_H

#include "base/digest.h"
#include "supervisord/tools/admin/users/import.h"
#include "supervisord/tools/setup/adopt/source/source.h"
#include "supervisord/tools/setup/model/options.h"

struct setup_adopt_users {
    bool has_token_server;
    char path[PATH_MAX]; /* "" without a users file. */
    char digest[DIGEST_TEXT_BYTES];
    struct admin_import_users list;
    bool uses_roles; /* For apr1 passwords. */
};

/* Fills `users`, which is zero. Free its list even after a failure. */
int setup_adopt_users_complete(const struct setup_source *source,
                               const struct setup_options *options, struct setup_adopt_users *users,
                               struct err *err);

/* Counts the users who can log in to the cluster. */
size_t setup_adopt_users_count_kept(const struct admin_import_users *users);

#endif
