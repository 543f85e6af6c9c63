/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/coordinator - starts the garbage collector (regha-gc) on this node, by command, by
 * schedule or to finish an interrupted run, and handles its messages.
 *
 * The collector decides what to delete. Its progress reports are stored in reghad's state, and its
 * requests for the lease go to gc/holder.
 *
 * Each request carries digests of the storage settings, the retention settings and the node list
 * from the start of the collection. A change of any of them therefore ends the collection.
 */
#ifndef SUPERVISORD_CORE_GC_COORDINATOR_H
#define SUPERVISORD_CORE_GC_COORDINATOR_H

#include "supervisord/core/gc/result.h"
#include "supervisord/core/state/state.h"

/* The running or latest job of regha-gc on this node. */
struct gc_coordinator_run {
    uint64_t serial; /* Counts the jobs. */
    bool is_running;
    struct gc_job job; /* Its retention rules are not valid. */
    struct gc_result result;
};

/* Call before any desired state is sent to the other processes. */
int gc_coordinator_new(struct core *core, struct err *err);
void gc_coordinator_free(struct core *core); /* Call before core->requests is freed. */

/* Finds the runs that were due while reghad was not running. Call once the registries exist. */
void gc_coordinator_load_schedules(struct core *core, const char *dir);

/*
 * Starts a job of regha-gc for `registry`. The caller fills in the `settings` and the options of
 * `job`. Returns 0, or a negative errno with the reason in `err`.
 */
int gc_coordinator_start_collection(struct core *core, struct world_registry *registry,
                                    struct gc_job job, struct monotime now, struct err *err);

const struct gc_coordinator_run *gc_coordinator_get_run(const struct core *core);

/* Refuses the collector's further requests, so that it rolls back its deletions and exits. */
void gc_coordinator_abort_collection(struct core *core);

/* Starts the jobs that are due, and detects a hung collector. Call every second. */
void gc_coordinator_run_periodic_checks(struct core *core, struct monotime now);

#endif
