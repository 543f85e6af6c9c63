/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/router - health checks for a virtual router, its addresses and its load-balanced ports.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_ROUTER_H
#define SUPERVISORD_CONSOLE_HEALTH_ROUTER_H

#include "supervisord/console/health/report.h"

void health_router_report_issues(struct health_report *report, const struct world_router *router);

void health_router_report_lb_port_issues(struct health_report *report,
                                         const struct world_lb_port *lb_port);

#endif
