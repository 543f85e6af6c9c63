/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cache/files - puts the configuration of a managed cache into a change, or takes it out.
 *
 * Functions return 0, or a negative errno with a message.
 */
#ifndef SUPERVISORD_ADMIN_CACHE_FILES_H
#define SUPERVISORD_ADMIN_CACHE_FILES_H

#include "supervisord/tools/admin/cache/place.h"
#include "supervisord/tools/admin/cache/request.h"
#include "supervisord/tools/admin/change/target.h"

/* The request must have its port. */
int admin_cache_files_add(const struct admin_target *first,
                          const struct admin_cache_request *request,
                          const struct admin_cache_place *place, struct err *err);

int admin_cache_files_remove(struct admin_change *change, const char *name, struct err *err);

/* Returns the Distribution 3 that a new cache runs. */
const char *admin_cache_files_get_program(const struct settings_registry *first);

#endif
