/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk - tests the disks of this node's Garage server with a small flushed write.
 *
 * The mount flags do not show that a file system has aborted. The test overwrites one block of a file
 * that stays in each directory, so it needs no free space.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_DISK_H
#define SUPERVISORD_ADMIN_MONITOR_DISK_H

#include "base/err.h"
#include "supervisord/policy/replica.h"

/*
 * Changes to the server's user and root directory and can block forever, so call it in a child
 * process. While it blocks, `err` names the directory.
 */
enum replica_test admin_monitor_disk_test(bool is_managed, struct err *err);

#endif
