/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report - prints how two snapshots differ, without secrets. */
#ifndef SUPERVISORD_ADMIN_CONFIG_REPORT_H
#define SUPERVISORD_ADMIN_CONFIG_REPORT_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/* Prints one line for each file that differs, and for regha.conf and config.yml also the lines. */
void admin_report_differences(const struct admin_snapshot *old, const struct admin_snapshot *new,
                              const struct settings *settings, FILE *out);

#endif
