/* SPDX-License-Identifier: GPL-2.0-or-later */
/* states - ends the special states in a snapshot's files, so that the rebuilt cluster serves. */
#ifndef SUPERVISORD_SETUP_CHOICES_REBUILD_STATES_H
#define SUPERVISORD_SETUP_CHOICES_REBUILD_STATES_H

#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/setup/model/choices.h"

/* `is_source` is true for the registry whose backup has the snapshot. */
int setup_rebuild_states_end(struct admin_target *target, const struct setup_choices *given,
                             bool is_source, struct err *err);

#endif
