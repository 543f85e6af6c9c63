/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/protection.h"

unsigned protection_find_all(const struct settings_registry *registry)
{
    const bool is_present[PROTECTION_COUNT] = {
        [PROTECTION_LOGIN_GUARD] = registry->requires_login,
        [PROTECTION_UNDO] = registry->gc.keep_deleted_ns > 0,
        [PROTECTION_MANAGED_STORE] = registry->store.managed_directory[0] != '\0',
        [PROTECTION_GC_SCHEDULE] = registry->gc.interval_ns > 0,
        [PROTECTION_BACKUP_SCHEDULE] = registry->backup.interval_ns > 0,
        [PROTECTION_PROXY_RULES] = registry->has_proxy_rules,
    };
    unsigned protections = 0;

    for (unsigned i = 0; i < PROTECTION_COUNT; i++)
        if (is_present[i])
            protections |= 1U << i;
    return protections;
}

const char *protection_describe_loss(enum protection protection)
{
    static const char *const descriptions[PROTECTION_COUNT] = {
        [PROTECTION_LOGIN_GUARD] =
            "the guard of its login (require_login): an edit of config.yml can open it to anyone",
        [PROTECTION_UNDO] =
            "undo (gc.keep_deleted): the next garbage collection frees deleted images for good",
        [PROTECTION_MANAGED_STORE] =
            "its managed store (store.managed_directory): regha no longer operates Garage",
        [PROTECTION_GC_SCHEDULE] =
            "its scheduled garbage collection (gc.daily_at or gc.every): only reghactl gc frees space",
        [PROTECTION_BACKUP_SCHEDULE] =
            "its scheduled backup (backup.every): only reghactl backup writes snapshots",
        [PROTECTION_PROXY_RULES] =
            "its nginx rules (proxy_rules): port 443 admits the clients that they refuse",
    };

    return descriptions[protection];
}
