/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cache/bundles - deletes the bundles that reghad has stored for a removed cache. */
#ifndef SUPERVISORD_ADMIN_CACHE_BUNDLES_H
#define SUPERVISORD_ADMIN_CACHE_BUNDLES_H

#include "supervisord/settings/settings.h"

/*
 * Deletes those of each managed cache that only one of the two configurations has. Otherwise a new
 * cache would start with the upstream and the login of an earlier one of the same name.
 */
void admin_cache_bundles_forget(const struct settings *former, const struct settings *next);

#endif
