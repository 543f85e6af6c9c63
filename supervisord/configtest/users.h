/* SPDX-License-Identifier: GPL-2.0-or-later */
/* users - the part of `reghad -t` that checks each registry's htpasswd file. */
#ifndef SUPERVISORD_CONFIGTEST_USERS_H
#define SUPERVISORD_CONFIGTEST_USERS_H

#include <stdio.h>

#include "supervisord/settings/settings.h"

/* Warns about each file whose form keeps users from logging in. Unreadable files are skipped. */
void configtest_users_warn(const struct settings *settings, const struct settings_host_ops *host,
                           FILE *err);

#endif
