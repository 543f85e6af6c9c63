/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * deletion - decides whether other settings could delete more images. In doubt, they could.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_ADMIN_REVISIONS_DELETION_H
#define SUPERVISORD_ADMIN_REVISIONS_DELETION_H

#include "supervisord/settings/model/model.h"

/* Returns the first reason why `next` could delete what `current` keeps, or NULL. */
const char *admin_deletion_find_risk(const struct settings_registry *current,
                                     const struct settings_registry *next);

/* Whether a value of values.h lets clients delete images. */
bool admin_deletion_is_enabled_by(const char *key, const char *value);

#endif
