/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/clients - reports VIPs at which no client is served, and ports that block clients. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_CLIENTS_H
#define SUPERVISORD_CONSOLE_HEALTH_CLIENTS_H

#include "supervisord/console/health/report.h"

/* Must be the first check, so that an outage leads the list. */
void health_clients_report_issues(struct health_report *report);

/* Sets the object of an issue at the registry's VIP. An outage there counts for the Active node. */
void health_clients_set_vip_object(struct health_report *report,
                                   const struct world_registry *registry);

/* Reports a probe of the node's proxy, the public name or the realm. Returns false for any other. */
bool health_clients_report_probe(struct health_report *report, const struct probe_state *probe);

#endif
