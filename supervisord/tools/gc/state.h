/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state - the state of one run of regha-gc, which all its steps share.
 */
#ifndef SUPERVISORD_GC_STATE_H
#define SUPERVISORD_GC_STATE_H

#include <time.h>

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/gc/graph.h"
#include "supervisord/tools/gc/removal_log.h"

struct gc_run {
    int socket;
    const struct gc_job *job;
    const struct registry_storage *config;
    struct gc_store *store;
    struct gc_report *report;
    struct err *err;
    struct gc_mark_state mark;
    struct gc_removal_log removal_log;
    int64_t start_ns; /* Start of the gc run on the storage's clock; all ages are relative to it. */
    struct monotime next_report_at, next_lock_renewal_at;
    struct monotime next_blob_read_at; /* For gc.verify_rate. */
    timer_t self_kill_timer;
    uint64_t deletion_count; /* Grows with each deletion, to detect pauses without progress. */
    /*
     * Number of manifests or tags, whichever is larger, that were deleted during the last registry
     * pause.
     */
    uint64_t deletions_in_last_pause;
    uint64_t pause_id; /* ID of the current registry pause; 0 while the registries are running. */
    struct monotime pause_start_at;
    struct monotime pause_end_at; /* No deletion starts after this time. */
    bool has_gc_lock; /* Also set while the storage has no space for the lock; see run.h. */
    bool can_recover_under_quota; /* All nodes have confirmed it. */
    /* The nodes have confirmed the pause, and nothing has been deleted since. */
    bool is_pause_confirmed;
};

#endif
