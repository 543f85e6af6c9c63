/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup_reach - shows how far back the snapshots will reach after a change of regha.conf. */
#ifndef SUPERVISORD_ADMIN_CONFIG_BACKUP_REACH_H
#define SUPERVISORD_ADMIN_CONFIG_BACKUP_REACH_H

#include <stdio.h>

#include "supervisord/settings/settings.h"

/* Prints a line for each scheduled backup whose rules differ from `former`. */
void admin_backup_reach_print(const struct settings *edited, const struct settings *former,
                              FILE *out);

#endif
