/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/coordinator - starts the garbage collector (regha-gc) on this node, by command or schedule,
 * and relays its messages.
 *
 * The collector makes all decisions. Its progress reports are stored in reghad's state. Its
 * requests to pause and resume the registry (struct gc_request) are forwarded to all nodes.
 *
 * Each request carries digests of the registry configuration and the node list from the start of
 * the collection. A change of either one therefore ends the collection.
 */
#ifndef SUPERVISORD_CORE_GC_COORDINATOR_H
#define SUPERVISORD_CORE_GC_COORDINATOR_H

#include "supervisord/core/state/state.h"

#define GC_COORDINATOR_STORAGE_PROBLEMS_MAX 50

/*
 * The first storage problems that the latest garbage collection on this node reported. The log has
 * all of them.
 */
struct gc_coordinator_storage_problems {
    uint64_t count;
    struct gc_storage_problem entries[GC_COORDINATOR_STORAGE_PROBLEMS_MAX];
};

/*
 * Creates the coordinator and the state machine that pauses this node's registry for garbage
 * collection. Call before any desired state is sent to the other processes.
 */
int gc_coordinator_new(struct core *core, struct err *err);
void gc_coordinator_free(struct core *core); /* Call before core->requests is freed. */

/*
 * Starts a garbage collection for `registry`. The caller fills in the `settings` and the options of
 * `job`. Returns 0, or a negative errno with the reason in `err`.
 */
int gc_coordinator_start_collection(struct core *core, struct world_registry *registry,
                                    struct gc_job job, struct monotime now, struct err *err);

/*
 * Returns the storage problems that the latest garbage collection found; NULL if that collection
 * was for another registry.
 */
const struct gc_coordinator_storage_problems *
gc_coordinator_storage_problems(const struct core *core, const char *registry);

/*
 * Aborts the running garbage collection. The collector's further requests are refused, except the
 * request to resume the registries.
 */
void gc_coordinator_abort_collection(struct core *core);

/* Starts scheduled garbage collections and detects a hung collector. Call every second. */
void gc_coordinator_run_periodic_checks(struct core *core, struct monotime now);

#endif
