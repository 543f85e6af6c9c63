/* SPDX-License-Identifier: GPL-2.0-or-later */
/* actions - prints, executes and undoes the actions of a plan. */
#ifndef SUPERVISORD_SETUP_ACTIONS_ACTIONS_H
#define SUPERVISORD_SETUP_ACTIONS_ACTIONS_H

#include "supervisord/tools/setup/actions/action.h"

void setup_actions_print(const struct setup_plan *plan, const struct setup_facts *facts,
                         bool is_short);

/* Stops at the first failure. */
int setup_actions_execute(const struct setup_plan *plan, struct setup_execution *run,
                          struct err *err);
void setup_actions_free_execution(struct setup_execution *run);

void setup_actions_print_undo(const struct setup_plan *plan, const struct setup_reset *reset);

/* Call these in order. The first waits for running transfers, and keeps all data in place. */
int setup_actions_undo_services(const struct setup_plan *plan, const struct setup_reset *reset,
                                struct err *err);
int setup_actions_undo_files(const struct setup_plan *plan, const struct setup_reset *reset,
                             struct err *err);

void setup_actions_print_remains(const struct setup_reset *reset);

#endif
