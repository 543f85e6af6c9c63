/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files - reads and edits the shared files of regha's own Garage (settings/managed_store.h). */
#ifndef SUPERVISORD_ADMIN_GARAGE_FILES_H
#define SUPERVISORD_ADMIN_GARAGE_FILES_H

#include <limits.h>

#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/garage/api.h"

/* Returns the data directory, or NULL if regha does not manage the storage. */
const char *admin_garage_files_get_directory(const struct settings *settings);

struct admin_garage_files {
    struct admin_api api;
    char rpc_secret[ADMIN_API_SECRET_BYTES], id[ADMIN_API_SECRET_BYTES];
    struct admin_layout_record record;
};

/* Without a shared configuration, a change has only the files that were asked for. */
void admin_garage_files_load(struct admin_change *change);

int admin_garage_files_read(const struct admin_snapshot *files,
                            struct admin_garage_files *ret_files, struct err *err);

/* Generates the files that are missing. */
int admin_garage_files_create(struct admin_change *change, struct err *err);

int admin_garage_files_put_record(struct admin_change *change,
                                  const struct admin_layout_record *record, struct err *err);

/* Also writes the record to the disk, in place of a commit. Only without a shared configuration. */
int admin_garage_files_write_record(struct admin_change *change,
                                    const struct admin_layout_record *record, struct err *err);

/* Servers that keep the former secret can no longer connect. */
int admin_garage_files_replace_rpc_secret(struct admin_change *change, struct err *err);

#endif
