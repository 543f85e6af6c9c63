/* SPDX-License-Identifier: GPL-2.0-or-later */
/* key - `reghactl key rotate`: replaces the cluster's internal secrets without an outage. */
#ifndef SUPERVISORD_ADMIN_KEYS_KEY_H
#define SUPERVISORD_ADMIN_KEYS_KEY_H

#include "supervisord/tools/admin/change/change.h"

admin_call_handler admin_key_run;

/* Records in `change` that all these secrets must be replaced after it. `reason` is one line. */
int admin_key_request_rotation(struct admin_change *change, const char *reason, struct err *err);

/* Runs a requested or interrupted rotation. Returns 1, 0 if there is none, or a negative errno. */
int admin_key_resume(struct admin_call *call, struct err *err);

#endif
