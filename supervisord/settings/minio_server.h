/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * minio_server - finds the drives and the unsafe settings of the MinIO or Silo server on this host.
 *
 * reghad cannot see that process, so `regha-admin store` saves the result for it.
 */
#ifndef SUPERVISORD_SETTINGS_MINIO_SERVER_H
#define SUPERVISORD_SETTINGS_MINIO_SERVER_H

#include "supervisord/settings/model/store.h"

#define MINIO_SERVER_DIRSYNC_PROBLEM "MinIO can lose acknowledged pushes in a power failure"

struct minio_server {
    int32_t pid; /* 0 if no drive was found. */
    uint16_t drives_bytes;
    char drives[SETTINGS_STORE_DISKS_BYTES]; /* Consecutive NUL-terminated paths. */
    bool lists_from_few_drives; /* MINIO_API_LIST_QUORUM makes a listing skip some drives. */
    bool lacks_dirsync; /* A power failure can undo the renames that complete a drive's writes. */
};

/* Blocks. Finds no drives if there are several pools, because a full pool does not stop writes. */
void minio_server_inspect(struct minio_server *ret_server);

/* Both return 0 or a negative errno. The file is on tmpfs, so they do not block. */
int minio_server_save(const struct minio_server *server);
int minio_server_load(struct minio_server *ret_server);

#endif
