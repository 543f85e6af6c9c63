/* SPDX-License-Identifier: GPL-2.0-or-later */
/* summary - waits until the node works, and prints what clients and the other nodes need. */
#ifndef SUPERVISORD_SETUP_SUMMARY_H
#define SUPERVISORD_SETUP_SUMMARY_H

#include "supervisord/tools/setup/plan.h"

/* Call this after the plan was applied. Fails if a joining node reaches no other node. */
int setup_summary_report(struct setup_plan *plan, struct admin_call *call, struct err *err);

/* Warns on standard error of an open registry and of missing firewall rules. */
void setup_summary_warn(const struct setup_plan *plan);

void setup_summary_print_next_step(const struct setup_plan *plan);

#endif
