/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lmdb - reads the header of Garage's database, or of a snapshot of it.
 *
 * The library itself would map the file and take part in the server's locking, and it crashes on a
 * truncated file. Source: MDB_page and MDB_meta in LMDB's mdb.c, data version 1.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_LMDB_H
#define SUPERVISORD_ADMIN_GARAGE_LMDB_H

#include <stdint.h>

struct admin_lmdb_header {
    uint64_t transaction_id; /* Grows with each write, and begins again in Garage's snapshots. */
    bool is_truncated;
};

/* Returns 0, -EBADMSG if the file is not a database of this architecture, or another negative errno. */
int admin_lmdb_read_header(int fd, struct admin_lmdb_header *ret_header);

#endif
