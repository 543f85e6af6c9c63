/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proposal - prints a plan, with what the operator should know before confirming it. */
#ifndef SUPERVISORD_SETUP_REPORT_PROPOSAL_H
#define SUPERVISORD_SETUP_REPORT_PROPOSAL_H

#include "supervisord/tools/setup/plan/plan.h"

void setup_proposal_print(const struct setup_plan *plan, const struct setup_facts *facts);

#endif
