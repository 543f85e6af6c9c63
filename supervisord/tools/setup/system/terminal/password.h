/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * password - keeps a generated password until setup has shown it, so that an interruption loses none.
 *
 * Only root can read the file, and the shared configuration and backups omit it.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_TERMINAL_PASSWORD_H
#define SUPERVISORD_SETUP_SYSTEM_TERMINAL_PASSWORD_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/setup/model/choices.h"

struct setup_password {
    char user[SETUP_CHOICES_USER_BYTES];
    struct admin_htpasswd_password secret; /* Its text is "" if there is nothing to show. */
};

/* Call before the user is committed. */
int setup_password_save(const struct setup_password *password, struct err *err);

/* Loads the password that an interrupted setup has saved, if `htpasswd_path` still has it. */
void setup_password_recover(const char *htpasswd_path, struct setup_password *ret_password);

/* Prints the password and removes the file. With -j, it only adds the password to the result. */
void setup_password_report(struct setup_password *password, struct admin_call *call);

void setup_password_remove_file(void);

#endif
