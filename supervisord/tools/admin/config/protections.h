/* SPDX-License-Identifier: GPL-2.0-or-later */
/* protections - warns about each protection that an edit of regha.conf removes. */
#ifndef SUPERVISORD_ADMIN_CONFIG_PROTECTIONS_H
#define SUPERVISORD_ADMIN_CONFIG_PROTECTIONS_H

#include "supervisord/settings/settings.h"

/* Compares `edited` with the cluster's settings `shared`. */
void admin_protections_warn_about_losses(const struct settings *edited,
                                         const struct settings *shared);

#endif
