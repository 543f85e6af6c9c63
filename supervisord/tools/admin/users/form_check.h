/* SPDX-License-Identifier: GPL-2.0-or-later */
/* users/form_check - warns about an htpasswd file whose form keeps users from logging in. */
#ifndef SUPERVISORD_ADMIN_USERS_FORM_CHECK_H
#define SUPERVISORD_ADMIN_USERS_FORM_CHECK_H

#include <stdio.h>

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

void admin_form_check_warn(const struct admin_snapshot *files,
                           const struct settings_registry *registry, FILE *out);

#endif
