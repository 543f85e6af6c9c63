/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/gc - the health issues of a registry's garbage collection. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_GC_H
#define SUPERVISORD_CONSOLE_HEALTH_GC_H

#include "supervisord/console/health/report.h"

/* The registry must be the report's current object. */
void health_gc_report_issues(struct health_report *report, const struct world_registry *registry);

#endif
