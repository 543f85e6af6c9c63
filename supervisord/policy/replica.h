/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replica - decides whether the disk of a node's Garage server has failed, and whether that server
 * has its copies.
 *
 * Pure: no I/O, clock or global state. Garage counts every connected server as healthy. A server
 * that has missed a deletion still lists the layer, so a registry discards a new upload of it.
 *
 * One rule therefore covers every reason for missed writes. While a server may miss any, gc deletes
 * nothing, and writes back what it has just deleted. If a server may lack deletions nevertheless, it
 * is *stale*, and pushes are refused until it has the others' metadata.
 */
#ifndef SUPERVISORD_POLICY_REPLICA_H
#define SUPERVISORD_POLICY_REPLICA_H

#include "base/monotime.h"

/* The values of the next two enums are sent between nodes. */
enum replica_disk {
    REPLICA_DISK_UNTESTED,
    REPLICA_DISK_WORKS,
    REPLICA_DISK_SUSPECT, /* Garbage collection deletes nothing. */
    REPLICA_DISK_FAILED,  /* In addition, the server must not serve beside pushes. */
    REPLICA_DISK_COUNT,
};

enum replica_copies {
    REPLICA_COPIES_UNKNOWN, /* regha does not manage the server, or the node's release is older. */
    REPLICA_COPIES_COMPLETE,
    REPLICA_COPIES_SYNCING_METADATA, /* The server's listings may be stale. */
    REPLICA_COPIES_FETCHING_BLOCKS,
    REPLICA_COPIES_MISSING_BLOCKS, /* The server has tried to fetch them, and failed. */
    REPLICA_COPIES_COUNT,
};

#define REPLICA_ERRORS_TO_FAIL    3U
#define REPLICA_PASSES_TO_RECOVER 10U
/* A flush on a saturated disk can take many seconds. */
#define REPLICA_STALL_SUSPECT_S 15U
#define REPLICA_STALL_FAILED_S  60U

enum replica_test {
    REPLICA_TEST_PASSED,
    REPLICA_TEST_FAILED,
    REPLICA_TEST_NO_SPACE,   /* The database cannot grow, for lack of bytes, inodes or quota. */
    REPLICA_TEST_IMPOSSIBLE, /* For example, the directory does not exist. */
    REPLICA_TEST_RUNNING,    /* Recorded once per second, so that a stalled machine adds no time. */
};

/* Initially all zero. */
struct replica_disk_history {
    enum replica_disk state;
    unsigned error_count; /* Since the disk last counted as working. */
    unsigned pass_count;  /* Consecutive. */
    unsigned running_s;
    bool is_failing;   /* The latest test has failed or stalls. */
    bool is_exhausted; /* The disk is suspect, and its latest fault was a lack of space. */
};

/* `error` is the errno of a test, or 0. */
enum replica_test replica_classify_test(int error);
void replica_record_test(struct replica_disk_history *history, enum replica_test test);

/* The check of all blocks after a disk fault. The values are stored. */
enum replica_scan {
    REPLICA_SCAN_NONE,
    REPLICA_SCAN_NEEDED,
    REPLICA_SCAN_QUEUED, /* Garage's queue survives a restart, and each catch-up waits for it. */
    REPLICA_SCAN_COUNT,
};

/* A catch-up covers what was acknowledged before its start, so these are start times; 0 is never. */
struct replica_progress {
    struct monotime has_metadata_of, has_blocks_of;
    uint32_t missing_block_count;
    /* When the server could last miss a deletion for good, and lose data that it had stored. */
    struct monotime stale_at, damaged_at;
    uint8_t scan; /* An enum replica_scan. */
};

bool replica_is_stale(const struct replica_progress *progress);
void replica_record_damage(struct replica_progress *progress, struct monotime now);

/* The definition of "has its copies". `disrupted_at` is when the server could last miss a write. */
enum replica_copies replica_evaluate_copies(const struct replica_progress *progress,
                                            struct monotime disrupted_at);

enum replica_step {
    REPLICA_STEP_SYNC_METADATA,
    REPLICA_STEP_QUEUE_SCAN,
    REPLICA_STEP_FETCH_BLOCKS,
    REPLICA_STEP_COUNT_ERRORS, /* Repeated while there is nothing else to do. */
};

/* `check_after` requests a catch-up that begins after that time, even without a disruption. */
enum replica_step replica_choose_step(const struct replica_progress *progress,
                                      struct monotime disrupted_at, struct monotime check_after,
                                      struct monotime now);

/* Records a step that has succeeded. */
void replica_record_step(struct replica_progress *progress, enum replica_step step,
                         struct monotime started_at);

/* The pause after this many consecutive failed steps. Each attempt makes work for all servers. */
int64_t replica_get_retry_delay_ns(uint32_t failure_count);

/*
 * How long a working server with this many objects can stay silent. For each upload, Garage scans
 * the objects in a thread that also serves the network.
 */
int64_t replica_get_scan_pause_ns(uint32_t object_count);

#define REPLICA_STOP_TIMEOUT_S 15U

enum replica_reaction {
    REPLICA_REACTION_NONE,
    REPLICA_REACTION_STOP_SERVER,
    REPLICA_REACTION_REFUSE_PUSHES,
};

/*
 * `can_spare_server` is false if pulls may depend on the server. `unstopped_s` is the time for which
 * it has been running on the failed disk.
 */
enum replica_reaction replica_choose_reaction(enum replica_disk disk, bool is_server_stopped,
                                              bool can_spare_server, unsigned unstopped_s);

#endif
