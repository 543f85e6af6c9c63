/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move - setup's part in `store move`: checks the options, and chooses the next phase.
 *
 * Setup prepares the new storage and edits the files as usual. admin/backup/move.h decides when.
 */
#ifndef SUPERVISORD_SETUP_CHOICES_MOVE_H
#define SUPERVISORD_SETUP_CHOICES_MOVE_H

#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/options.h"

#define SETUP_MOVE_NO_REGISTRY_TEXT                                                                \
    "a move needs a registry that regha runs; add other images with `reghactl import`"

/* Call before the answers are completed. */
int setup_move_check_options(const struct setup_machine *machine,
                             const struct setup_choices *choices, struct err *err);

/* Sets `move_phase`. Call with the complete answers. */
void setup_move_choose_phase(const struct setup_machine *machine, enum setup_step step,
                             struct setup_choices *choices);

#endif
