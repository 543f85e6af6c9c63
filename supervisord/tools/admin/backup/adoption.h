/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adoption - the edits that end an adoption, at its cutover or in a snapshot from before that. */
#ifndef SUPERVISORD_ADMIN_BACKUP_ADOPTION_H
#define SUPERVISORD_ADMIN_BACKUP_ADOPTION_H

#include "supervisord/tools/admin/change/target.h"

/* Gives the registry the port that its clients use. The caller commits the change. */
int admin_adoption_stage_client_port(struct admin_target *target, bool is_running, struct err *err);

/* If saved files are those of an unfinished adoption, ends it in them, and warns. */
int admin_adoption_end_in_saved(struct admin_target *target, struct err *err);

#endif
