/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * validate - checks the corrected answers of a draft before the node is reset.
 *
 * The complete validation needs a machine without the draft's files. If that fails, the answers are
 * already saved, and the next run of setup corrects them.
 */
#ifndef SUPERVISORD_SETUP_CHOICES_DRAFT_VALIDATE_H
#define SUPERVISORD_SETUP_CHOICES_DRAFT_VALIDATE_H

#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"

int setup_validate_correction(const struct setup_machine *machine, const struct setup_answers *old,
                              struct setup_choices *choices, struct err *err);

#endif
