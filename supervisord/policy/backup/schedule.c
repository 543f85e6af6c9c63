/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/schedule.h"

#include "base/duration.h"
#include "base/macro.h"

#define FIRST_RETRY_DELAY_NS (30 * NS_PER_S)
#define CLOCK_SKEW_MAX_NS    (15 * NS_PER_MINUTE)

bool backup_schedule_should_stand_in(const enum backup_schedule_peer *nodes, size_t count,
                                     size_t self_index)
{
    bool has_failed_peer = false;

    for (size_t i = 0; i < count; i++) {
        if (i < self_index && nodes[i] == BACKUP_SCHEDULE_PEER_ABLE)
            return false;
        has_failed_peer |= nodes[i] == BACKUP_SCHEDULE_PEER_FAILED;
    }
    return has_failed_peer;
}

int64_t backup_schedule_get_last_time(int64_t interval_ns, int64_t offset_ns, int64_t wall_ns)
{
    return wall_ns - (wall_ns - offset_ns) % interval_ns;
}

bool backup_schedule_is_in_future(int64_t time_ns, int64_t wall_ns)
{
    return time_ns > wall_ns + CLOCK_SKEW_MAX_NS;
}

void backup_schedule_record_success(struct backup_schedule *schedule, int64_t success_wall_ns,
                                    int64_t wall_ns)
{
    if (schedule->success_wall_ns > wall_ns)
        schedule->success_wall_ns = 0;
    if (success_wall_ns > schedule->success_wall_ns && success_wall_ns <= wall_ns)
        *schedule = (struct backup_schedule){.success_wall_ns = success_wall_ns};
}

bool backup_schedule_evaluate(struct backup_schedule *schedule,
                              const struct backup_schedule_inputs *inputs, struct monotime now)
{
    const int64_t success_ns = schedule->success_wall_ns, interval_ns = inputs->interval_ns;

    if (interval_ns == 0 || success_ns >= backup_schedule_get_last_time(
                                              interval_ns, inputs->offset_ns, inputs->wall_ns)) {
        *schedule = (struct backup_schedule){.success_wall_ns = success_ns};
        return false;
    }
    if (schedule->due_since.ns == 0)
        schedule->due_since = now;
    schedule->is_overdue = success_ns != 0 ? inputs->wall_ns - success_ns > 2 * interval_ns
                                           : monotime_since(schedule->due_since, now) > interval_ns;
    if (!inputs->is_responsible || now.ns < schedule->next_start_at.ns)
        return false;
    schedule->retry_delay_ns =
        duration_next_backoff_ns(schedule->retry_delay_ns, FIRST_RETRY_DELAY_NS, NS_PER_HOUR);
    schedule->next_start_at = monotime_add(now, MIN(schedule->retry_delay_ns, interval_ns));
    return true;
}
