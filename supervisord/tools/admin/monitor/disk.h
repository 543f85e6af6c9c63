/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk - tests the disks of this node's Garage server with a small flushed write.
 *
 * The mount flags do not show that a file system has aborted. The test overwrites one block of a file
 * that stays in each directory, and checks that the metadata directory has free space.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_DISK_H
#define SUPERVISORD_ADMIN_MONITOR_DISK_H

#include "base/err.h"
#include "supervisord/tools/admin/monitor/record.h"

struct admin_monitor_disk_task {
    bool is_managed;
    bool allocates; /* See admin_space_check(). */
    bool keeps_ballast;
    /* For the record of a managed server: */
    struct garage_monitor_peers peers;
    struct admin_record_work known_work;
    bool is_first;
};

struct admin_monitor_disk_result {
    struct err problem;
    struct admin_record_work added_work; /* Set once the record is read. */
    bool is_new_server;                  /* The faults of the previous disk no longer matter. */
    bool is_record_saved;
    uint32_t sequence;
};

/*
 * Changes to the server's user and root directory and can block forever, so call it in a child
 * process. While it blocks, `result->problem` names the directory.
 */
enum replica_test admin_monitor_disk_test(const struct admin_monitor_disk_task *task,
                                          struct admin_monitor_disk_result *result);

#endif
