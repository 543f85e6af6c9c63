/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/coordinator - has a collector started on this node, by command or schedule, and serves it.
 *
 * The collector decides everything (gc/run.h). Its reports go into the world, and its orders to
 * all nodes, with the bundle and the list of nodes of its start, so that a change of those ends it.
 */
#ifndef SUPERVISORD_CORE_GC_COORDINATOR_H
#define SUPERVISORD_CORE_GC_COORDINATOR_H

#include "supervisord/core/state/state.h"

#define GC_COORDINATOR_OFFENDERS_MAX 50

/* The offenders that the latest collector on this node reported. The log has all of them. */
struct gc_coordinator_offenders {
    uint64_t count;
    struct gc_offender entries[GC_COORDINATOR_OFFENDERS_MAX];
};

/* Also creates this node's gc_gate, so call it before the first goal is sent. */
int gc_coordinator_new(struct core *core, struct err *err);
void gc_coordinator_free(struct core *core); /* Call before the requests module is freed. */

/* `job` has `settings` and the options. Returns 0, or a negative errno and the reason. */
int gc_coordinator_start(struct core *core, struct world_registry *registry, struct gc_job job,
                         struct monotime now, struct err *err);

/* NULL if the latest collector worked on another registry. */
const struct gc_coordinator_offenders *gc_coordinator_offenders(const struct core *core,
                                                                const char *registry);

/*
 * Aborts the collection by refusing the collector's next order, unless that order resumes the
 * nodes.
 */
void gc_coordinator_stop(struct core *core);

/* Call every second to run the schedule. */
void gc_coordinator_tick(struct core *core, struct monotime now);

#endif
