/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rule - the tables of the settings that a restore or a promotion changes, and of those that it keeps.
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

/* Whether the setting or file can limit what clients may do, or change where they connect. */
bool admin_rule_affects_access(const char *key);

/* What a promotion with --all-settings does with a setting or a file of the main site. */
enum admin_site_rule {
    ADMIN_SITE_CARRY,
    ADMIN_SITE_OWN,      /* Kept, and listed as a difference. */
    ADMIN_SITE_INTERNAL, /* Not compared: a cluster's keys, or what the promotion sets itself. */
    ADMIN_SITE_LOGIN,    /* Internal, unless another server checks the main site's logins. */
};

enum admin_site_rule admin_rule_find_for_site(const char *key);

#endif
