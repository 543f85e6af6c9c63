/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_schedule - decides when a node starts a scheduled garbage collection.
 *
 * Pure: no I/O, clock or global state. A run is *pending* from its scheduled time until it starts or
 * any node has collected or abandoned it. All nodes remember a run that one of them has postponed,
 * because a reboot of one node after the other both postpones the run and moves the VIP.
 *
 * A run is *missed* if this node was off, or no node was Active, at its time. Once a node has been
 * Active for a while, the Active node makes its missed run up, and the other nodes forget theirs.
 */
#ifndef SUPERVISORD_POLICY_GC_SCHEDULE_H
#define SUPERVISORD_POLICY_GC_SCHEDULE_H

#include "base/monotime.h"

/* To initialize it, zero it. */
struct gc_schedule {
    bool is_pending;
    bool was_postponed_by_peer; /* A peer's report counts once, because it can outlast the run. */
    unsigned retry_count;
    struct monotime retry_at;
    bool is_missed;
    struct monotime make_up_at; /* 0 until a node is Active. */
};

struct gc_schedule_inputs {
    bool is_enabled;        /* gc.every is set. */
    bool is_scheduled_time; /* A scheduled time has passed since the last call. */
    bool is_active;
    bool is_any_node_active;
    bool is_collecting; /* A collection is running on this node. */
    bool is_collected;  /* A node has collected since the last scheduled time. */
    bool is_postponed_by_peer;
};

enum gc_schedule_action {
    GC_SCHEDULE_IDLE,
    GC_SCHEDULE_WAIT_FOR_RETRY, /* Also on a Backup, whose peers thereby learn of the run. */
    GC_SCHEDULE_START,          /* Is repeated until gc_schedule_record_start(). */
};

enum gc_schedule_action gc_schedule_evaluate(struct gc_schedule *schedule,
                                             const struct gc_schedule_inputs *inputs,
                                             struct monotime now);

/*
 * Returns the last scheduled time whose run is neither pending nor missed, for gc_schedule_resume().
 * Returns 0 without a schedule, and if the next run would always precede a run that is made up.
 */
int64_t gc_schedule_get_stamp(const struct gc_schedule *schedule, int64_t last_time_ns,
                              int64_t interval_ns);

/* Call after a restart. `last_time_ns` is the last scheduled time, and `stamp_ns` is 0 if unknown. */
void gc_schedule_resume(struct gc_schedule *schedule, int64_t stamp_ns, int64_t last_time_ns);

void gc_schedule_record_start(struct gc_schedule *schedule);

/* Plans to repeat a run that a passing cause has ended. Returns false after too many attempts. */
bool gc_schedule_plan_retry(struct gc_schedule *schedule, struct monotime now);

/* Call if any node has collected, or if the scheduled run has failed and is not repeated. */
void gc_schedule_reset(struct gc_schedule *schedule);

/*
 * How far the cluster's collections are behind. A collection is *complete* if it has covered the
 * whole storage and skipped no retention. Times are by the wall clock. To initialize it, zero it.
 */
struct gc_schedule_lag {
    int64_t completed_ns; /* End of the last complete collection on any node; 0 if unknown. */
    int64_t due_ns;       /* The first scheduled time after that; 0 until one has passed. */
    bool is_overdue;      /* The run after the one at `due_ns` was not complete either. */
};

struct gc_schedule_lag_inputs {
    int64_t wall_ns;
    int64_t interval_ns; /* 0 if no collection is expected. */
    int64_t
        scheduled_ns; /* The next scheduled time, which may just have passed, or a missed one. */
    /* A run is under way or will be made up, so a shutdown or a clock step alone raises no alarm. */
    bool may_catch_up;
};

void gc_schedule_update_lag(struct gc_schedule_lag *lag,
                            const struct gc_schedule_lag_inputs *inputs);

#endif
