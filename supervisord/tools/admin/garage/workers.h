/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * workers - decides from the states of a Garage server's workers whether a step of resync.h is done.
 *
 * Pure: no I/O, clock or global state. Sources: table/sync.rs, block/manager.rs and
 * block/resync_queue.rs of Garage.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_WORKERS_H
#define SUPERVISORD_ADMIN_GARAGE_WORKERS_H

#include "base/monotime.h"

/* Garage keeps a block for this long after it has lost its last reference. */
#define ADMIN_WORKERS_DELETION_DELAY_NS (610 * NS_PER_S)

/* Covers all tables. A server offloads the entries that it stores in no live layout. */
struct admin_workers_sync {
    uint64_t
        stuck_count; /* The longest queue in which all partitions fail, the last in an offload. */
    bool has_other_work;
    bool has_other_failure;
};

/* The latest full syncs of the images' tables. Garage reports them since 2.5.0+regha4. */
struct admin_workers_delivery {
    bool is_reported;
    uint64_t oldest_sync_id, newest_sync_id; /* The tables share one counter. */
    char failure[128];                       /* Why a receiver may still lack rows, or empty. */
};

struct admin_workers {
    bool is_hashing;         /* A sync would overlook entries that are not in a Merkle tree yet. */
    bool has_hashing_failed; /* As on a full disk. The worker then pauses for up to a minute. */
    bool is_syncing;
    struct admin_workers_sync sync;
    struct admin_workers_delivery delivery;
    bool is_scanning;      /* A block repair has not yet queued all blocks. */
    uint64_t last_scan_id; /* 0 if there was none. A repair is listed only after its first step. */
    bool is_queueing;      /* A batch of blocks is being written to the queue. */
    bool is_fetching;      /* A queued block is due. Blocks are also queued for later checks. */
    uint64_t queue_length;
    uint64_t error_count; /* The blocks whose last check has failed. */
    /* Since Garage 2.5, blocks are queued in batches, and a scan does not advance a queued check. */
    bool keeps_delays;
};

enum admin_workers_goal {
    ADMIN_WORKERS_HASHED_TABLES,
    ADMIN_WORKERS_SYNCED_TABLES,    /* The sync has ended, for which a quorum suffices. */
    ADMIN_WORKERS_DELIVERED_TABLES, /* The receivers also have all rows. */
    ADMIN_WORKERS_DUE_BLOCKS,
    ADMIN_WORKERS_DELAYED_BLOCKS, /* All checks that were queued at the start. */
    ADMIN_WORKERS_QUEUED_BLOCKS,  /* A scan has put all blocks into the queue. */
    ADMIN_WORKERS_SCANNED_BLOCKS,
};

struct admin_workers_wait {
    enum admin_workers_goal goal;
    struct monotime started_at;
    uint64_t previous_scan_id, previous_sync_id;
    bool is_queue_cleared;   /* The scan has begun with an empty queue. */
    uint32_t rpc_timeout_ms; /* The server's setting; 0 is Garage's default. */
    unsigned idle_count;     /* Initially 0. */
};

enum admin_workers_verdict {
    ADMIN_WORKERS_BUSY,
    ADMIN_WORKERS_DONE,
    ADMIN_WORKERS_SCAN_LOST, /* The server has probably restarted. */
    ADMIN_WORKERS_SYNC_LOST, /* Likewise. */
    ADMIN_WORKERS_UNDELIVERED,
};

/* The ways to have a server fetch the blocks that it lacks. */
enum admin_workers_method {
    ADMIN_WORKERS_AWAIT_CHECKS, /* Garage's own checks of the new blocks. */
    ADMIN_WORKERS_SCAN,
    /* Also drops the queued deletions, so another scan must follow when they are due. */
    ADMIN_WORKERS_CLEAR_AND_SCAN,
};

struct admin_workers_server {
    uint32_t block_count;
    uint64_t queue_length;
    uint32_t rpc_timeout_ms; /* 0 is Garage's default. */
    bool keeps_delays;
};

/* Returns the method that probably ends first. */
enum admin_workers_method admin_workers_choose_method(struct admin_workers_server server);

/*
 * Restricts the monitor's method. A node command would take a cleared queue for the end of its own
 * scan. A queue that was recently cleared may lack checks, if the scan after it was interrupted.
 */
enum admin_workers_method admin_workers_restrict_method(enum admin_workers_method method,
                                                        bool is_layout_pending,
                                                        bool may_be_cleared);

/* False if the server is too large for any node to have chosen ADMIN_WORKERS_CLEAR_AND_SCAN. */
bool admin_workers_is_clearable(struct admin_workers_server server);

/* The fewest block files that an intact server has. A queued block need not have a file. */
uint64_t admin_workers_count_required_files(struct admin_workers_server server);

/* The duration of the fastest method, without the time to transfer blocks. */
int64_t admin_workers_estimate_ns(struct admin_workers_server server);

enum admin_workers_verdict admin_workers_evaluate(struct admin_workers_wait *wait,
                                                  const struct admin_workers *workers,
                                                  struct monotime now);

/* The pause before the next poll. `was_idle` is true if the last one has raised `idle_count`. */
int64_t admin_workers_choose_pause_ns(const struct admin_workers_wait *wait, bool was_idle,
                                      struct monotime now);

#endif
