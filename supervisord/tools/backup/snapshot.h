/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot - formats and parses the list of one snapshot. README.md describes the format. */
#ifndef SUPERVISORD_BACKUP_SNAPSHOT_H
#define SUPERVISORD_BACKUP_SNAPSHOT_H

#include "supervisord/tools/backup/inventory.h"

#define BACKUP_SNAPSHOT_BYTES_MAX ((size_t)1024 * 1024 * 1024)

#define BACKUP_SNAPSHOT_KEY_BYTES 32

enum backup_snapshot_trust {
    BACKUP_SNAPSHOT_UNAUTHENTICATED, /* The list has no MAC, like those of release 0.3.0. */
    BACKUP_SNAPSHOT_UNKNOWN_KEY,
    BACKUP_SNAPSHOT_ALTERED,
    BACKUP_SNAPSHOT_AUTHENTIC,
};

/*
 * Lists the complete names, with a MAC unless `key` is NULL. The caller frees `*ret_text`. Returns 0 or
 * -ENOMEM.
 */
int backup_snapshot_format(struct backup_inventory *inventory, const char *name, const uint8_t *key,
                           char **ret_text, size_t *ret_length);

/* Verifies the MAC of a list that is not parsed yet. `key` may be NULL. */
enum backup_snapshot_trust backup_snapshot_authenticate(const char *text, size_t length,
                                                        const char *name, const uint8_t *key);

/*
 * Fills an empty inventory, whose names are then pending, and modifies `text`. Returns 0, -EBADMSG,
 * -EPROTONOSUPPORT for a later version, or -ENOMEM.
 */
int backup_snapshot_parse(char *text, size_t length, struct backup_inventory *inventory);

#endif
