/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cache/add - `reghactl cache add`. */
#ifndef SUPERVISORD_ADMIN_CACHE_ADD_H
#define SUPERVISORD_ADMIN_CACHE_ADD_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_cache_add_run;

#endif
