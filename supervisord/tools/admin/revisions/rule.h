/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rule - the table of the settings that a restore changes and of those that it keeps.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_ADMIN_REVISIONS_RULE_H
#define SUPERVISORD_ADMIN_REVISIONS_RULE_H

enum admin_rule {
    ADMIN_RULE_NONE,   /* The table lacks the key, which is then treated as a secret. */
    ADMIN_RULE_SECRET, /* Kept, and the value is neither recorded nor shown. */
    ADMIN_RULE_KEEP,
    ADMIN_RULE_RESTORE,
    /* Restored only if the backup still has the same location and purpose. */
    ADMIN_RULE_RESTORE_FOR_SAME_BACKUP,
};

/* `key` is written as in values.h. The name in brackets may be left out. */
enum admin_rule admin_rule_find(const char *key);

#endif
