/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node - checks the requirements of the installed shared configuration. */
#ifndef SUPERVISORD_SETUP_ACTIONS_REQUIREMENTS_NODE_H
#define SUPERVISORD_SETUP_ACTIONS_REQUIREMENTS_NODE_H

#include "supervisord/tools/admin/shared/state.h"
#include "supervisord/tools/setup/facts/facts.h"

/* Sets the settings, needs and firewall of `facts`. Free the state even after a failure. */
int setup_node_load(struct admin_state **ret_state, struct setup_facts *facts, struct err *err);

/* For regha-requirements.service: updates regha's firewall rules and the report for reghad. */
int setup_node_check(struct err *err);

bool setup_node_has_report(void);

/* Repeats an earlier check, so that health drops what has just been corrected. */
void setup_node_refresh_report(void);

#endif
