/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pause - the state of a run, and its coordination with the nodes: pauses, lock renewal and reports.
 *
 * run.h describes the protocol. Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_PAUSE_H
#define SUPERVISORD_GC_PAUSE_H

#include <time.h>

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/gc/graph.h"
#include "supervisord/tools/gc/removal_log.h"

#define GC_PAUSE_STORAGE_CLOCK_RESOLUTION_NS NS_PER_S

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

/* From now on, storage requests also renew the lock and send progress reports. */
int gc_pause_init(struct gc_run *gc_run);
void gc_pause_fini(struct gc_run *gc_run);

int gc_pause_send_progress(struct gc_run *gc_run);
/* A gc_problem_callback whose `owner` is the struct gc_run. */
int gc_pause_send_problem(void *owner, const struct gc_storage_problem *problem);

/* Announces a removal. `key` is a path in the repository or tag, or "". `blob` may be NULL. */
int gc_pause_send_removal(const struct gc_run *gc_run, const char *key, const struct gc_blob *blob,
                          const char *reason);

/* Fails unless deleting from the storage is safe and no other collector runs. */
int gc_pause_acquire_lock(struct gc_run *gc_run);

/* Sends a request to all nodes through reghad. Returns -EAGAIN if one refused or did not reply. */
int gc_pause_send_request(const struct gc_run *gc_run, enum gc_request_kind kind,
                          int64_t duration_ns, struct err *err);

int gc_pause_begin(struct gc_run *gc_run);
/* Renews the gc lock and has every node extend its pause, so that deleting is safe until `end`. */
int gc_pause_extend(struct gc_run *gc_run, struct monotime end);
/* Fails unless all registries are still paused. Call before each batch of deletions. */
int gc_pause_confirm(struct gc_run *gc_run);
/* Call even if gc_pause_begin() failed. Returns `result` if that is an error, else its own. */
int gc_pause_end(struct gc_run *gc_run, int result);

/* Sets the error for a pause that was too short. Returns -EAGAIN if another pause may succeed. */
int gc_pause_fail_timeout(const struct gc_run *gc_run);

/* Returns true if no further deletion may start in this pause. */
bool gc_pause_is_over(const struct gc_run *gc_run);

/* Lets the registries serve the clients that have waited for the last pause. */
int gc_pause_wait_for_next(struct gc_run *gc_run);

/* Sleeps, and keeps renewing the lock meanwhile. */
int gc_pause_sleep(struct gc_run *gc_run, int64_t duration_ns);

#endif
