/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot - formats and parses the list of one snapshot. README.md describes the format. */
#ifndef SUPERVISORD_BACKUP_SNAPSHOT_H
#define SUPERVISORD_BACKUP_SNAPSHOT_H

#include "supervisord/tools/backup/inventory.h"

#define BACKUP_SNAPSHOT_BYTES_MAX ((size_t)1024 * 1024 * 1024)

/* Lists the complete names. The caller frees `*ret_text`. Returns 0 or -ENOMEM. */
int backup_snapshot_format(struct backup_inventory *inventory, char **ret_text, size_t *ret_length);

/*
 * Fills an empty inventory, whose names are then pending, and modifies `text`. Returns 0, -EBADMSG,
 * -EPROTONOSUPPORT for a later version, or -ENOMEM.
 */
int backup_snapshot_parse(char *text, size_t length, struct backup_inventory *inventory);

#endif
