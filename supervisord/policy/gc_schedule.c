/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/gc_schedule.h"

/* The delay doubles, because each attempt may scan the whole storage. The sum is about 15 minutes. */
#define FIRST_RETRY_DELAY_NS (30 * NS_PER_S)
#define RETRIES_MAX          5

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
    }
    schedule->is_pending |= inputs->is_postponed_by_peer && !schedule->was_postponed_by_peer;
    schedule->was_postponed_by_peer = inputs->is_postponed_by_peer;
    if (!schedule->is_pending)
        return GC_SCHEDULE_IDLE;
    if (now.ns < schedule->retry_at.ns)
        return GC_SCHEDULE_WAIT_FOR_RETRY;
    return inputs->is_active ? GC_SCHEDULE_START : GC_SCHEDULE_IDLE;
}

void gc_schedule_record_start(struct gc_schedule *schedule)
{
    schedule->is_pending = false;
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
