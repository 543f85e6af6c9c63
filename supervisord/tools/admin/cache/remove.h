/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cache/remove - `reghactl cache remove`.
 *
 * It removes the cache from the configuration, and then deletes its images. The second step needs only
 * the name, so the same command finishes an interrupted removal.
 */
#ifndef SUPERVISORD_ADMIN_CACHE_REMOVE_H
#define SUPERVISORD_ADMIN_CACHE_REMOVE_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_cache_remove_run;

#endif
