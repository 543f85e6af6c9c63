/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc - the registry garbage collections that this node has run.
 */
#ifndef SUPERVISORD_WORLD_GC_H
#define SUPERVISORD_WORLD_GC_H

#include "supervisord/cluster/gc_message.h"
#include "supervisord/cluster/peer_status.h"
#include "supervisord/policy/gc_schedule.h"

#define WORLD_GC_SUMMARY_BYTES    768
#define WORLD_GC_SIZE_BYTES       16
#define WORLD_GC_REPOSITORIES_MAX 20 /* Limits the number of series in the usage metrics. */

/* The times that core/gc/stamps keeps across a reboot. */
enum world_gc_stamp {
    WORLD_GC_STAMP_SCHEDULE,  /* See gc_schedule_get_stamp(). */
    WORLD_GC_STAMP_COMPLETED, /* These two are from struct gc_schedule_lag. */
    WORLD_GC_STAMP_DUE,
    WORLD_GC_STAMP_COUNT,
};

/* Garbage collections of one registry: the current one, the totals and the schedule. */
struct world_gc {
    struct gc_report report; /* Report of the running collection, or else of the last one. */
    bool is_running, dry_run;
    /* Finished collections by final phase (DONE or FAILED), excluding dry runs. */
    uint64_t outcome_counts[GC_PHASE_COUNT];
    uint64_t freed_bytes;            /* Bytes freed by all garbage collections together. */
    int64_t last_success_wall_ns;    /* Time of the last successful collection; 0 if none. */
    int64_t cluster_success_wall_ns; /* The same for any node. The heartbeats spread it. */
    int64_t next_run_wall_ns;        /* Time of the next scheduled collection; 0 if none. */
    struct gc_schedule schedule;
    struct gc_schedule_lag lag;
    int64_t stamps_wall_ns[WORLD_GC_STAMP_COUNT]; /* As last read or written; 0 if never. */
    /* A failure in `report` needs no attention: the run will be repeated, or a node has collected. */
    bool is_failure_handled;
    /* Why the scheduled collection is postponed; empty if it is not. */
    char postponement_reason[ERR_TEXT_BYTES];
    uint64_t removed_tag_count; /* Tags removed by all garbage collections together. */
    /* A collection skipped retention for lack of confirmation, and no node has applied it since. */
    bool is_retention_skipped;
    struct gc_broken_tags broken_tags; /* From the last collection or undelete on any node. */
    /* Since when an interrupted removal has waited for GC_TASK_RESUME on any node; 0 if none does. */
    struct monotime interrupted_at;
    char resume_error[ERR_TEXT_BYTES]; /* Why this node's last attempt failed; empty if none has. */
    /* From the last collection or `usage`, largest first. */
    struct gc_repository_usage largest_repositories[WORLD_GC_REPOSITORIES_MAX];
    size_t largest_repository_count;
};

/* The state of a pull-through cache. */
struct world_cache {
    uint32_t size_mib;          /* Rounded up. The heartbeats spread the latest measurement. */
    uint32_t measured_s;        /* Unix time; 0 if the size is unknown. */
    struct monotime checked_at; /* The end of this node's last scheduled run. */
    char error[ERR_TEXT_BYTES]; /* Why that run failed, or "". */
    struct monotime halved_at, failing_since;
    /* The result of core/inputs/upstream_watch. */
    struct world_upstream {
        uint32_t bundle_hash; /* Of the digest of the bundle that was checked. */
        struct monotime repeat_at;
        bool has_bad_login;
        int64_t challenged_pid; /* The cache's process when the upstream wanted a missing login. */
        struct err err;         /* Empty if there is nothing to report. */
    } upstream;
};

/* Records the end of a job on any node. */
void world_gc_record_outcome(struct world_gc *gc, enum gc_outcome outcome, int64_t wall_ns);

/* Formats like "512 B" or "1.5 GiB". */
const char *world_gc_format_size(uint64_t bytes, char text[WORLD_GC_SIZE_BYTES]);

/* Describes the collection's progress or result in one sentence. */
const char *world_gc_format_summary(const struct world_gc *gc, char text[WORLD_GC_SUMMARY_BYTES]);

/* Records the size that a finished job has measured, if any. */
void world_gc_record_cache_size(struct world_cache *cache, const struct gc_report *report,
                                int64_t wall_ns);

#define WORLD_GC_CACHE_SIZE_BYTES (2 * WORLD_GC_SIZE_BYTES + 8)

/* Formats like "1.5 GiB of 20.0 GiB". */
const char *world_gc_format_cache_size(const struct world_cache *cache, int limit_mib,
                                       char text[WORLD_GC_CACHE_SIZE_BYTES]);

#endif
