/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * user - `reghactl user`: the users of a registry and their roles.
 *
 * One change adds the probes' credential and turns the login on. A commit restarts reghad with new
 * credentials before it publishes the registry's files, so the trial already reads with the login.
 * Nothing here turns the login off.
 */
#ifndef SUPERVISORD_ADMIN_USERS_USER_H
#define SUPERVISORD_ADMIN_USERS_USER_H

#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/users/htpasswd.h"

admin_call_handler admin_user_add, admin_user_passwd, admin_user_remove, admin_user_list,
    admin_user_enable_roles, admin_user_rotate_key;

/*
 * Turns on the login of the first registry and adds the user `name`. `ret_password` receives a
 * generated password, or "" if the user exists. Returns 1 if a file changed, 0 if not, or a
 * negative errno.
 */
int admin_user_enable_login(struct admin_change *change, const char *name,
                            struct admin_htpasswd_password *ret_password, struct err *err);

#endif
