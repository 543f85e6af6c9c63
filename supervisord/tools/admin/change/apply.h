/* SPDX-License-Identifier: GPL-2.0-or-later */
/* apply - `reghactl apply`: makes the files that were edited on this node the configuration. */
#ifndef SUPERVISORD_ADMIN_CHANGE_APPLY_H
#define SUPERVISORD_ADMIN_CHANGE_APPLY_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_apply_run;

#endif
