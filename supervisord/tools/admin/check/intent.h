/* SPDX-License-Identifier: GPL-2.0-or-later */
/* intent - recognizes the changes that the client check must not undo, even if clients then fail. */
#ifndef SUPERVISORD_ADMIN_CHECK_INTENT_H
#define SUPERVISORD_ADMIN_CHECK_INTENT_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

struct admin_check_intent_side {
    const struct admin_snapshot *files;
    const struct settings *settings;
};

/*
 * Whether the change may replace a secret, reduce a right, or precede a change of a reverse proxy.
 * In doubt the result is true, which leaves the operator with a warning.
 */
bool admin_check_intent_must_keep(const struct admin_check_intent_side *before,
                                  const struct admin_check_intent_side *after);

#endif
