/* SPDX-License-Identifier: GPL-2.0-or-later */
/* carry - compares a promoted site's settings and shared files with the main site's, and takes them. */
#ifndef SUPERVISORD_ADMIN_BACKUP_CARRY_H
#define SUPERVISORD_ADMIN_BACKUP_CARRY_H

#include "supervisord/tools/admin/backup/identity.h"

/*
 * Call it after admin_identity_stage(). Lists the remaining differences and, with
 * `identity->takes_all_settings`, removes those that are not the site's own (revisions/rule.c). The
 * edits are in the target's change, but `target` itself does not show them.
 */
int admin_carry_settings(const struct admin_identity *identity, const struct admin_target *target,
                         struct err *err);

#endif
