/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copies - the monitor's work on the admin API of regha's own Garage. */
#ifndef SUPERVISORD_ADMIN_MONITOR_COPIES_H
#define SUPERVISORD_ADMIN_MONITOR_COPIES_H

#include "base/err.h"
#include "supervisord/settings/garage_monitor.h"

struct admin_monitor_copies_task {
    enum replica_step step;
    bool is_layout_pending;
    bool is_stale, is_scan_queued;
    /* See ADMIN_WORKERS_CLEAR_AND_SCAN: */
    bool may_be_cleared, must_rescan;
};

struct admin_monitor_copies {
    uint32_t missing_block_count, corrupt_block_count, object_count;
    bool is_patched;
    /* Set by REPLICA_STEP_FETCH_BLOCKS: */
    uint8_t fastest_method; /* An enum admin_workers_method. Set before the method is used. */
    uint32_t block_check_s;
    bool has_scanned, has_lost_files;
    uint64_t block_count, queue_length; /* Updated while the step runs. */
    char untested_version[GARAGE_MONITOR_VERSION_BYTES];
};

/*
 * Runs a step. `counts` has the previous figures, and is updated. Drops root's privileges and can take
 * hours, so call it in a child process. Returns 0, -EAGAIN if the step cannot begin yet, or another
 * negative errno.
 */
int admin_monitor_copies_advance(struct admin_monitor_copies_task task,
                                 struct admin_monitor_copies *counts, struct err *err);

/* Also needs a child process. Continues after a bucket fails, and returns the last error. */
int admin_monitor_copies_clean_up(const struct upload_cleanup_plan *plan, struct err *err);

#endif
