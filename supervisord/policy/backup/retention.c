/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/retention.h"

#include <assert.h>

#include "base/macro.h"
#include "base/monotime.h"

#define DAY_S                   INT64_C(86400)
#define EPOCH_DAYS_AFTER_MONDAY 3
#define EPOCH_DAYS_AFTER_MARCH  671

/*
 * Counts from March 1968, so that a leap day ends its year. Four years then have 1461 days until
 * 2100, and the lengths of the months repeat after five months of 153 days.
 */
static int64_t get_month(int64_t time_s)
{
    const int64_t day = time_s / DAY_S + EPOCH_DAYS_AFTER_MARCH;
    const int64_t year = (4 * day + 3) / 1461;
    const int64_t day_of_year = day - 1461 * year / 4;

    return 12 * year + (5 * day_of_year + 2) / 153;
}

static int64_t get_period(enum backup_period kind, int64_t time_ns)
{
    const int64_t time_s = time_ns / NS_PER_S;

    if (kind == BACKUP_PERIOD_DAY)
        return time_s / DAY_S;
    if (kind == BACKUP_PERIOD_WEEK)
        return (time_s / DAY_S + EPOCH_DAYS_AFTER_MONDAY) / 7;
    return get_month(time_s);
}

/* The half day allows for a late backup. */
static bool is_gap(enum backup_period kind, int64_t distance_ns)
{
    static const int64_t longest_s[BACKUP_PERIOD_COUNT] = {DAY_S, 7 * DAY_S, 31 * DAY_S};

    return distance_ns / NS_PER_S > longest_s[kind] + DAY_S / 2;
}

static void keep_newest(uint32_t limit, struct backup_retention_snapshot *snapshots, size_t count)
{
    size_t complete_count = 0, incomplete_count = 0;

    for (size_t i = 0; i < count; i++) {
        snapshots[i].is_kept =
            complete_count < limit && (snapshots[i].is_complete || incomplete_count < limit);
        if (snapshots[i].is_complete)
            complete_count++;
        else
            incomplete_count++;
    }
}

/*
 * If the clock was set back, it is unknown which of the times are wrong. The periods that are out of
 * order or repeated then keep their snapshots without counting against the limit. A gap may be a
 * jump forward, which adds a period, so it raises the limit by one. A small jump leaves no gap but
 * begins the next period early, so there is always one spare period.
 */
static void keep_first_of_periods(enum backup_period kind, uint32_t limit, bool needs_complete,
                                  struct backup_retention_snapshot *snapshots, size_t count)
{
    struct backup_retention_snapshot *first = NULL;
    int64_t earliest_period = INT64_MAX;
    uint32_t period_count = 0;
    bool has_gap = false;

    for (size_t i = 0; i < count; i++) {
        if (needs_complete && !snapshots[i].is_complete)
            continue;
        const int64_t period = get_period(kind, snapshots[i].written_ns);
        has_gap |= first && is_gap(kind, first->written_ns - snapshots[i].written_ns);
        if (period < earliest_period) {
            if (period_count > (has_gap ? limit + 2 : limit + 1))
                break;
            period_count++;
            earliest_period = period;
        }
        if (first && (get_period(kind, first->written_ns) != period ||
                      first->written_ns <= snapshots[i].written_ns))
            first->is_kept = true;
        first = &snapshots[i];
    }
    if (first)
        first->is_kept = true;
}

void backup_retention_select(const struct backup_retention_rules *rules,
                             struct backup_retention_snapshot *snapshots, size_t count)
{
    assert(rules->newest_count > 0);
    keep_newest(rules->newest_count, snapshots, count);
    for (enum backup_period kind = 0; kind < BACKUP_PERIOD_COUNT; kind++) {
        if (rules->period_counts[kind] == 0)
            continue;
        keep_first_of_periods(kind, rules->period_counts[kind], true, snapshots, count);
        /* One image that stays damaged must not end the history of all others. */
        keep_first_of_periods(kind, rules->period_counts[kind], false, snapshots, count);
    }
}

void backup_retention_select_ahead(const struct backup_retention_rules *rules,
                                   struct backup_retention_snapshot *snapshots, size_t count)
{
    backup_retention_select(rules, snapshots, count);
    for (size_t i = 1; i < count; i++) {
        snapshots[i].is_kept |= i == 1 || snapshots[i].is_complete;
        if (snapshots[i].is_complete)
            break;
    }
}

int64_t backup_retention_get_reach_s(const struct backup_retention_rules *rules,
                                     int64_t interval_ns)
{
    static const int64_t lengths_s[BACKUP_PERIOD_COUNT] = {DAY_S, 7 * DAY_S, 30 * DAY_S};
    const int64_t interval_s = interval_ns / NS_PER_S;
    int64_t reach_s = (rules->newest_count - 1) * interval_s;

    for (enum backup_period kind = 0; kind < BACKUP_PERIOD_COUNT; kind++) {
        const int64_t step_s = MAX(lengths_s[kind], interval_s);

        reach_s = MAX(reach_s, rules->period_counts[kind] * step_s);
    }
    return reach_s;
}
