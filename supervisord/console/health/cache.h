/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/cache - the size and the upstream of each pull-through cache. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_CACHE_H
#define SUPERVISORD_CONSOLE_HEALTH_CACHE_H

#include "supervisord/console/health/report.h"

void health_cache_report_issues(struct health_report *report,
                                const struct world_registry *registry);

#endif
