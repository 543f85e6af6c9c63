/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * trouble_router - what is wrong with a virtual router, and with its addresses.
 */
#ifndef SUPERVISORD_TROUBLE_ROUTER_H
#define SUPERVISORD_TROUBLE_ROUTER_H

#include "supervisord/console/trouble_report.h"

void trouble_router_report(struct trouble_report *report, const struct world_router *router);

void trouble_router_report_share(struct trouble_report *report, const struct world_share *share);

#endif
