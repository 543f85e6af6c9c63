/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node - the commands that check and meet the requirements of the installed shared configuration. */
#ifndef SUPERVISORD_SETUP_REQUIREMENTS_NODE_H
#define SUPERVISORD_SETUP_REQUIREMENTS_NODE_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/options.h"

/* For regha-requirements.service: updates regha's firewall rules and the report for reghad. */
int setup_node_check(struct err *err);

/* Repeats an earlier check, so that health drops what has just been corrected. */
void setup_node_refresh_report(void);

/* `reghactl setup --prepare`. Fails if a requirement stays unmet. */
int setup_node_prepare(const struct setup_options *options, struct admin_call *call,
                       struct err *err);

#endif
