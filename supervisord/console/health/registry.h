/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/registry - health checks for registries, probes and the storage behind them.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_REGISTRY_H
#define SUPERVISORD_CONSOLE_HEALTH_REGISTRY_H

#include "supervisord/console/health/report.h"

void health_registry_report_issues(struct health_report *report);
void health_registry_report_probe_issues(struct health_report *report);
void health_registry_report_breaker_issues(struct health_report *report);
void health_registry_report_garage_issues(struct health_report *report);

/* Returns the worst result of this node's storage probes. */
enum peer_status_storage health_registry_summarize_storage(const struct world *world);

#endif
