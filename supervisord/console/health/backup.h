/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/backup - reports a failed or overdue backup, an unfinished move, and a second site's lag. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_BACKUP_H
#define SUPERVISORD_CONSOLE_HEALTH_BACKUP_H

#include "supervisord/console/health/report.h"

void health_backup_report_issues(struct health_report *report);

#endif
