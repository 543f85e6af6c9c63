/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/requirements - the unmet requirements of all nodes.
 *
 * They are notes, because the node still works. A resulting failure has its own health code.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_REQUIREMENTS_H
#define SUPERVISORD_CONSOLE_HEALTH_REQUIREMENTS_H

#include "supervisord/console/health/report.h"

void health_requirements_report_issues(struct health_report *report);

#endif
