/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/replica - the health issues of the disks and the copies of this node's Garage server. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_REPLICA_H
#define SUPERVISORD_CONSOLE_HEALTH_REPLICA_H

#include "supervisord/console/health/report.h"

void health_replica_report_disk_issues(struct health_report *report);
void health_replica_report_copy_issues(struct health_report *report);
void health_replica_report_server_issues(struct health_report *report);

#endif
