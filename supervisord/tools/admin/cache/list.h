/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cache/list - `reghactl cache list`. */
#ifndef SUPERVISORD_ADMIN_CACHE_LIST_H
#define SUPERVISORD_ADMIN_CACHE_LIST_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_cache_list_run;

#endif
