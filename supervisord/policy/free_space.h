/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * free_space - decides when the disks of a store are too full for pushes.
 *
 * Pure: no I/O, clock or global state. Garage acknowledges blocks that it could not write, and gc
 * cannot take its lock on any full store. So each disk has a reserve, which pushes must not use:
 *
 *     free, in reserves   2 or more   below 2   below 1   below 3/4
 *     level               OK          LOW       FULL      CRITICAL
 *
 * At FULL the registries restart read-only, and the previous processes finish their transfers.
 * Those can be uploads of any size, so at CRITICAL these processes are killed. The rest of the
 * reserve is for the time that this takes, and for gc. FULL ends at 5/4 of the reserve.
 */
#ifndef SUPERVISORD_POLICY_FREE_SPACE_H
#define SUPERVISORD_POLICY_FREE_SPACE_H

#include "base/monotime.h"
#include "probes/message.h"

/* From best to worst. The values are sent between nodes. */
enum free_space_level {
    FREE_SPACE_UNREPORTED, /* The node's release does not watch the space. */
    FREE_SPACE_UNKNOWN,
    FREE_SPACE_OK,
    FREE_SPACE_LOW,
    FREE_SPACE_FULL, /* Also while the node's server is stale; see replica.h. */
    FREE_SPACE_CRITICAL,
    /* The write probe cannot read back a write, or a server with a failed disk must keep running. */
    FREE_SPACE_LOSING_WRITES,
    FREE_SPACE_LEVEL_COUNT,
};

#define FREE_SPACE_DEFAULT_RESERVE (-1)
/* A single write can be lost to a server that restarts between the write and the read. */
#define FREE_SPACE_LOST_WRITES_LIMIT 2U

struct free_space_limits {
    int reserve_mib; /* With 0 the level is at most LOW. */
    int warning_percent;
    unsigned unusable_percent; /* See struct store_kind_info. */
};

/* The level of a disk's bytes or of its inodes, whichever is worse, and the figures behind it. */
struct free_space_verdict {
    enum free_space_level level;
    bool is_about_inodes;
    uint64_t free, refuse_below, resume_at;
};

/*
 * `previous_level` is the disk's last result. A disk without one counts as having been full, so
 * that a restart of reghad does not resume pushes.
 */
struct free_space_verdict free_space_evaluate_disk(const struct free_space_limits *limits,
                                                   const struct probe_disk_usage *usage,
                                                   enum free_space_level previous_level);

/*
 * Whether a peer's level applies to this node. A store that runs on the nodes writes to the disks
 * of all of them, but a directory can be another file system on each node.
 */
bool free_space_applies_peer_level(bool is_directory, enum free_space_level local_level);

struct free_space_decision {
    bool refuses_pushes;
    bool ends_uploads; /* No process that can write may keep running, even to finish a request. */
    struct monotime last_full_at;
};

/*
 * Updates `decision` from the worst level of all nodes. Pushes resume only after `hold_ns`, which
 * also covers a peer whose reghad restarts.
 */
void free_space_decide(struct free_space_decision *decision, enum free_space_level worst_level,
                       int64_t hold_ns, struct monotime now);

const char *free_space_level_name(enum free_space_level level);

#endif
