/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move - setup's part in `--move`: checks the options, and chooses and runs the next step.
 *
 * Setup prepares the new storage and edits the files as usual. admin/backup/move.h decides when.
 */
#ifndef SUPERVISORD_SETUP_MOVE_H
#define SUPERVISORD_SETUP_MOVE_H

#include "supervisord/tools/setup/plan.h"

/* Call before the answers are completed. */
int setup_move_check_options(const struct setup_machine *machine,
                             const struct setup_options *options, struct err *err);

/* Sets `move_step`. Call with the complete answers. */
void setup_move_choose_step(const struct setup_machine *machine, struct setup_options *options);

/* Replaces setup_plan_apply() and the summary. */
int setup_move_apply(struct setup_plan *plan, struct admin_call *call, struct err *err);

#endif
