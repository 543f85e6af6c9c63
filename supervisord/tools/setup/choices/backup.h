/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup - offers a daily backup for a new cluster. */
#ifndef SUPERVISORD_SETUP_CHOICES_BACKUP_H
#define SUPERVISORD_SETUP_CHOICES_BACKUP_H

#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/choices.h"

int setup_backup_check_location(const char *path, struct err *err);

/* Prompts for `choices->backup_location` if the cluster is new. Returns 0 or -ECANCELED. */
int setup_backup_ask(const struct setup_machine *machine, struct setup_choices *choices,
                     struct err *err);

#endif
