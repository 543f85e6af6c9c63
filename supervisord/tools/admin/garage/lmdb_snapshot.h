/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lmdb_snapshot - `regha-admin find-snapshot DIRECTORY`, which prints the newest usable snapshot of Garage's
 * database.
 *
 * Garage keeps a snapshot that it could not finish. It forgets a deletion after a day, so an older
 * snapshot would bring deleted layers back on all servers, without their blocks.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_LMDB_SNAPSHOT_H
#define SUPERVISORD_ADMIN_GARAGE_LMDB_SNAPSHOT_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_lmdb_snapshot_find;

#endif
