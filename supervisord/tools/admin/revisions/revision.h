/* SPDX-License-Identifier: GPL-2.0-or-later */
/* revision - `reghactl revision`: lists, compares and restores recent revisions of the configuration. */
#ifndef SUPERVISORD_ADMIN_REVISIONS_REVISION_H
#define SUPERVISORD_ADMIN_REVISIONS_REVISION_H

#include "supervisord/tools/admin/call.h"

int admin_revision_list(struct admin_call *call, struct err *err);

/* If `second` is NULL, shows what the revision `first` has changed. */
int admin_revision_diff(struct admin_call *call, const char *first, const char *second,
                        struct err *err);

int admin_revision_restore(struct admin_call *call, const char *revision, bool is_confirmed,
                           struct err *err);

#endif
