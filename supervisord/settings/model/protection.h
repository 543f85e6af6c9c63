/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/protection - the settings of regha.conf whose loss goes unnoticed until they are needed.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_PROTECTION_H
#define SUPERVISORD_SETTINGS_MODEL_PROTECTION_H

#include "supervisord/settings/model/model.h"

enum protection {
    PROTECTION_LOGIN_GUARD,
    PROTECTION_UNDO,
    PROTECTION_MANAGED_STORE,
    PROTECTION_GC_SCHEDULE,
    PROTECTION_BACKUP_SCHEDULE,
    PROTECTION_PROXY_RULES,
    PROTECTION_COUNT,
};

/* Returns a set with the bit `1 << protection` for each protection that the registry has. */
unsigned protection_find_all(const struct settings_registry *registry);

/* Returns the protection's name and key, and the consequence of its loss. */
const char *protection_describe_loss(enum protection protection);

#endif
