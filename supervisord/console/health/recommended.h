/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/recommended - notes on the recommended settings that a registry lacks. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_RECOMMENDED_H
#define SUPERVISORD_CONSOLE_HEALTH_RECOMMENDED_H

#include "supervisord/console/health/report.h"

void health_recommended_report_issues(struct health_report *report);

#endif
