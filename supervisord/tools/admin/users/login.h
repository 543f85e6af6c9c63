/* SPDX-License-Identifier: GPL-2.0-or-later */
/* login - a registry's htpasswd file and the credential of its probes, as they are in a change. */
#ifndef SUPERVISORD_ADMIN_USERS_LOGIN_H
#define SUPERVISORD_ADMIN_USERS_LOGIN_H

#include "supervisord/tools/admin/change/target.h"

/* A registry's login files. The strings are allocated, or NULL for a file that does not exist. */
struct admin_login {
    struct admin_target *target;
    char *htpasswd, *credential;
    char credential_path[PATH_MAX];
};

/* Fails with -EPERM for a third-party token server. `login` is all zero, except for its target. */
int admin_login_load(struct admin_login *login, struct err *err);
void admin_login_free(struct admin_login *login);
bool admin_login_is_on(const struct admin_login *login);

bool admin_login_is_probe_user(const struct admin_login *login, const char *name, size_t length);

/* Returns -EPERM if the probes log in as `name`. */
int admin_login_refuse_probe_user(const struct admin_login *login, const char *name,
                                  struct err *err);

/*
 * Puts the files into the change and turns the login on. An htpasswd file in a directory that regha
 * may not write is copied next to config.yml. Returns 1 if anything changed.
 */
int admin_login_store(struct admin_login *login, struct err *err);

/*
 * Gives the user regha-probe a new password in all registries. A user that the operator chose for
 * the probes is left alone. Returns 1 if a file changed, 0 if not, or a negative errno.
 */
int admin_login_replace_probe_password(struct admin_change *change, struct err *err);

#endif
