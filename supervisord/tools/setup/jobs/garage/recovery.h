/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * recovery - `reghactl setup --recover-store`, which gives up two of the three storage servers.
 *
 * It needs no majority, because the machines may be lost with their disks. A new RPC secret locks the
 * lost servers out at once, so that they cannot bring back deleted objects. The joins of the other
 * nodes do the rest (admin/garage/layout.h), and the last one replaces the keys of lost machines.
 */
#ifndef SUPERVISORD_SETUP_JOBS_GARAGE_RECOVERY_H
#define SUPERVISORD_SETUP_JOBS_GARAGE_RECOVERY_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/model/options.h"

/* Can be repeated. Returns 0 or a negative errno. */
int setup_garage_recovery_run(const struct setup_options *options, struct admin_call *call,
                              struct err *err);

#endif
