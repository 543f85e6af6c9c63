/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * garage_monitor - the two files through which reghad and `regha-admin monitor` communicate.
 *
 * reghad has access neither to Garage's directories nor to its admin API. Each side rewrites its file
 * every second, and continues from that file after a restart. The files are on tmpfs, so the
 * functions do not block. They return 0 or a negative errno.
 */
#ifndef SUPERVISORD_SETTINGS_GARAGE_MONITOR_H
#define SUPERVISORD_SETTINGS_GARAGE_MONITOR_H

#include "base/err.h"
#include "supervisord/policy/replica.h"
#include "supervisord/settings/model/upload_cleanup.h"

/* The writer of an older file counts as stopped. */
#define GARAGE_MONITOR_LIFETIME_NS   (15 * NS_PER_S)
#define GARAGE_MONITOR_VERSION_BYTES 32

/* The other servers' sequence numbers; see tools/admin/monitor/record.h. */
struct garage_monitor_peers {
    bool is_known; /* False while a starting reghad waits for the heartbeats. */
    uint32_t lowest_sequence, highest_sequence; /* A server without a number counts as 0. */
};

struct garage_monitor_request {
    struct monotime written_at;
    bool is_managed; /* Otherwise the monitor only tests the disks. */
    bool is_gc_deleting;
    bool may_stop_server;
    struct monotime disrupted_at; /* See replica_evaluate_copies(). */
    struct monotime check_after;  /* See replica_choose_step(). */
    bool is_layout_pending;       /* A node command has not finished. */
    struct garage_monitor_peers peers;
    bool is_space_critical;
    /* When gc last deleted while the disk could be exhausted between two tests; 0 is never. */
    struct monotime unsafe_deletion_at;
    bool may_start_stale_server; /* No registry accepts pushes, until the server has caught up. */
    struct upload_cleanup_plan cleanup; /* Empty unless this node may run it now. */
};

struct garage_monitor_report {
    struct monotime written_at;
    uint8_t disk;            /* An enum replica_disk. */
    struct err disk_problem; /* Why `disk` is not REPLICA_DISK_WORKS. */
    bool is_server_stopped;  /* Known only while the disk has failed. */
    bool must_start_server;  /* The monitor, not an operator, has stopped the server. */
    struct replica_progress progress;
    struct err catch_up_problem;  /* Why the last attempt failed, or "". */
    uint32_t corrupt_block_count; /* Since the server started. */
    struct monotime corruption_found_at;
    uint32_t failed_step_count; /* Consecutive, since the last disruption. */
    char untested_version[GARAGE_MONITOR_VERSION_BYTES]; /* Of the running server, or "". */
    uint32_t block_check_s;    /* How long a check of all blocks probably takes; 0 is unknown. */
    struct monotime rescan_at; /* See ADMIN_WORKERS_CLEAR_AND_SCAN; 0 is never. */
    uint32_t object_count;     /* On this server, including those deleted within a day. */
    bool is_disk_exhausted;    /* See struct replica_disk_history. */
    uint32_t sequence;         /* As flushed to the disk; 0 is unknown. */
    uint8_t scan_percent;      /* The progress while `progress.scan` is set. */
    struct monotime scan_finished_at; /* Of the last check of all blocks; 0 is never. */
    /* The server is MANAGED_STORE_SAFE_VERSION or later. Unknown while `object_count` is 0. */
    bool is_patched;
};

int garage_monitor_save_request(const struct garage_monitor_request *request);
int garage_monitor_save_report(const struct garage_monitor_report *report);

/* After an error the result is all zero. */
int garage_monitor_load_request(struct garage_monitor_request *ret_request);
int garage_monitor_load_report(struct garage_monitor_report *ret_report);

bool garage_monitor_is_recent(struct monotime written_at, struct monotime now);

#endif
