/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drill - `setup --restore --drill`: a registry on one machine that tests a backup beside production.
 *
 * The saved files name production's storage, nodes, caches, webhooks and hooks, so none of them is
 * installed. The drill is a new cluster that takes only what admin/backup/identity.h copies.
 */
#ifndef SUPERVISORD_SETUP_CHOICES_REBUILD_DRILL_H
#define SUPERVISORD_SETUP_CHOICES_REBUILD_DRILL_H

#include "supervisord/tools/admin/backup/identity.h"
#include "supervisord/tools/setup/choices/rebuild/source.h"
#include "supervisord/tools/setup/facts/machine.h"

/* To initialize it, zero it. */
struct setup_drill {
    struct setup_rebuild_source source;
    struct admin_identity identity;
};

int setup_drill_check_machine(const struct setup_machine *machine,
                              const struct setup_answers *given, struct err *err);

/* Reads the backup, and completes the choices. Fails if they overlap with production. */
int setup_drill_prepare(struct setup_drill *drill, const struct setup_options *options,
                        struct setup_choices *choices, struct admin_call *call, struct err *err);
void setup_drill_fini(struct setup_drill *drill);

/* Adds the drill's settings to the files of a new cluster. */
int setup_drill_stage(const struct setup_drill *drill, struct admin_change *change,
                      struct err *err);

#endif
