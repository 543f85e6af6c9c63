/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admins - lists the users who become admins when a registry gets roles. */
#ifndef SUPERVISORD_SETUP_SYSTEM_TERMINAL_ADMINS_H
#define SUPERVISORD_SETUP_SYSTEM_TERMINAL_ADMINS_H

#include <stdio.h>

/* Prints one indented line, or nothing if the file cannot be read. */
void setup_admins_print(const char *htpasswd_path, FILE *out);

#endif
