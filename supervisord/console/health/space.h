/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/space - the health issues about the free space of a registry's store. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_SPACE_H
#define SUPERVISORD_CONSOLE_HEALTH_SPACE_H

#include "supervisord/console/health/report.h"

void health_space_report_issues(struct health_report *report,
                                const struct world_registry *registry);

#endif
