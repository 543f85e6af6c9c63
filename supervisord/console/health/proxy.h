/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/proxy - reports rules and web files that the node proxy lacks, or that differ. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_PROXY_H
#define SUPERVISORD_CONSOLE_HEALTH_PROXY_H

#include "supervisord/console/health/report.h"

void health_proxy_report_issues(struct health_report *report);

#endif
