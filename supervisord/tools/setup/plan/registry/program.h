/* SPDX-License-Identifier: GPL-2.0-or-later */
/* program - selects the registry program of a new or rebuilt cluster, and checks that a node has it. */
#ifndef SUPERVISORD_SETUP_PLAN_REGISTRY_PROGRAM_H
#define SUPERVISORD_SETUP_PLAN_REGISTRY_PROGRAM_H

#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"
#include "supervisord/tools/setup/model/options.h"

/* For a new cluster, whose regha.conf and config.yml are in the change. */
int setup_registry_program_stage(const struct setup_machine *machine,
                                 const struct setup_choices *choices, struct admin_change *change,
                                 struct err *err);

/* Keeps the version of a saved registry, unless only the other version is available. May install 2.8. */
int setup_registry_program_stage_saved(const struct setup_options *options,
                                       const struct settings_registry *saved,
                                       struct admin_change *change, struct err *err);

/*
 * Names the remedy for each missing program. That is a warning, because a script may install the
 * program afterwards. Only a join without regha's own build fails.
 */
int setup_registry_program_check(const struct setup_machine *machine,
                                 const struct settings *settings, struct err *err);

#endif
