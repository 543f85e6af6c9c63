/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rewrite - writes the restored values into the current files, whose comments and layout stay. */
#ifndef SUPERVISORD_ADMIN_REVISIONS_REWRITE_H
#define SUPERVISORD_ADMIN_REVISIONS_REWRITE_H

#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/revisions/plan.h"

/* Edits the files of `change`, and returns the resulting settings. Free those even after an error. */
int admin_rewrite_files(struct admin_change *change, const struct admin_plan *plan,
                        struct settings **ret_settings, struct err *err);

#endif
