/* SPDX-License-Identifier: GPL-2.0-or-later */
/* key - `reghactl key rotate`: replaces the cluster key and the admin key without an outage. */
#ifndef SUPERVISORD_ADMIN_KEY_H
#define SUPERVISORD_ADMIN_KEY_H

#include "supervisord/tools/admin/call.h"

/* Makes three changes, so no change may be open. Every node must be reachable. */
int admin_key_rotate(struct admin_call *call, struct err *err);

admin_call_handler admin_key_run;

#endif
