/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/gc_schedule.h"

/* The delay doubles, because each attempt may scan the whole storage. The sum is about 15 minutes. */
#define FIRST_RETRY_DELAY_NS (30 * NS_PER_S)
#define RETRIES_MAX          5
/* Lets the other nodes boot, and report whether they have collected. */
#define MAKE_UP_DELAY_NS NS_PER_MINUTE

static void make_up_missed_run(struct gc_schedule *schedule,
                               const struct gc_schedule_inputs *inputs, struct monotime now)
{
    if (inputs->is_collected)
        schedule->is_missed = false;
    if (!schedule->is_missed || !inputs->is_any_node_active) {
        schedule->make_up_at = (struct monotime){0};
    } else if (schedule->make_up_at.ns == 0) {
        schedule->make_up_at = monotime_add(now, MAKE_UP_DELAY_NS);
    } else if (now.ns >= schedule->make_up_at.ns) {
        schedule->is_missed = false;
        schedule->is_pending |= inputs->is_active;
    }
}

enum gc_schedule_action gc_schedule_evaluate(struct gc_schedule *schedule,
                                             const struct gc_schedule_inputs *inputs,
                                             struct monotime now)
{
    if (!inputs->is_enabled) {
        gc_schedule_reset(schedule);
        return GC_SCHEDULE_IDLE;
    }
    if (inputs->is_collecting)
        return GC_SCHEDULE_IDLE;
    if (inputs->is_scheduled_time) {
        schedule->is_pending = inputs->is_active || inputs->is_postponed_by_peer;
        schedule->retry_at = now;
        schedule->is_missed = !inputs->is_any_node_active;
    }
    make_up_missed_run(schedule, inputs, now);
    schedule->is_pending |= inputs->is_postponed_by_peer && !schedule->was_postponed_by_peer;
    schedule->was_postponed_by_peer = inputs->is_postponed_by_peer;
    if (!schedule->is_pending)
        return GC_SCHEDULE_IDLE;
    if (now.ns < schedule->retry_at.ns)
        return GC_SCHEDULE_WAIT_FOR_RETRY;
    return inputs->is_active ? GC_SCHEDULE_START : GC_SCHEDULE_IDLE;
}

int64_t gc_schedule_get_stamp(const struct gc_schedule *schedule, int64_t last_time_ns,
                              int64_t interval_ns)
{
    if (interval_ns <= MAKE_UP_DELAY_NS)
        return 0;
    return schedule->is_pending || schedule->is_missed ? last_time_ns - interval_ns : last_time_ns;
}

void gc_schedule_resume(struct gc_schedule *schedule, int64_t stamp_ns, int64_t last_time_ns)
{
    schedule->is_missed = stamp_ns != 0 && stamp_ns < last_time_ns;
}

void gc_schedule_record_start(struct gc_schedule *schedule)
{
    schedule->is_pending = schedule->is_missed = false;
}

bool gc_schedule_plan_retry(struct gc_schedule *schedule, struct monotime now)
{
    if (schedule->retry_count >= RETRIES_MAX)
        return false;
    schedule->is_pending = true;
    schedule->retry_at = monotime_add(now, FIRST_RETRY_DELAY_NS << schedule->retry_count);
    schedule->retry_count++;
    return true;
}

void gc_schedule_reset(struct gc_schedule *schedule)
{
    *schedule = (struct gc_schedule){.was_postponed_by_peer = schedule->was_postponed_by_peer};
}

void gc_schedule_update_lag(struct gc_schedule_lag *lag,
                            const struct gc_schedule_lag_inputs *inputs)
{
    if (lag->due_ns <= lag->completed_ns)
        lag->due_ns = inputs->scheduled_ns;
    if (inputs->interval_ns == 0 || lag->due_ns <= lag->completed_ns ||
        lag->due_ns > inputs->wall_ns)
        lag->due_ns = 0;
    const bool is_late = lag->due_ns != 0 && inputs->wall_ns - lag->due_ns >= inputs->interval_ns;
    lag->is_overdue = is_late && (lag->is_overdue || !inputs->may_catch_up);
}
