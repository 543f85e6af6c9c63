/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store - decides whether regha creates a Garage, and completes the answers for it. */
#ifndef SUPERVISORD_SETUP_CHOICES_GARAGE_STORE_H
#define SUPERVISORD_SETUP_CHOICES_GARAGE_STORE_H

#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"
#include "supervisord/tools/setup/model/step.h"

enum setup_garage_store_choice {
    SETUP_GARAGE_STORE_UNMANAGED,
    SETUP_GARAGE_STORE_MANAGED, /* The storage's values are in `choices->answers`. */
};

/* Offers to create the storage if there is none. Returns the choice, or a negative errno. */
int setup_garage_store_choose(const struct setup_machine *machine, enum setup_step step,
                              struct setup_choices *choices, bool is_interactive, struct err *err);

/* Checks the directory and the number of nodes for --create-store. */
int setup_garage_store_check_options(const struct setup_choices *choices, struct err *err);

#endif
