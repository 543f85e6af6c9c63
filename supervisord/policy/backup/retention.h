/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retention - selects the snapshots that a prune keeps.
 *
 * Pure: no I/O, clock or global state. The rules count only periods that have a snapshot, and do not
 * use the current time. A pause of the backups or a jump of the clock by years therefore deletes
 * no snapshot that a rule promises.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_RETENTION_H
#define SUPERVISORD_POLICY_BACKUP_RETENTION_H

#include <stddef.h>
#include <stdint.h>

/* Periods of the calendar in UTC. A week begins on Monday. */
enum backup_period {
    BACKUP_PERIOD_DAY,
    BACKUP_PERIOD_WEEK,
    BACKUP_PERIOD_MONTH,
    BACKUP_PERIOD_COUNT
};

struct backup_retention_rules {
    /* Keeps this many complete snapshots, and up to as many incomplete ones between them. Not 0. */
    uint32_t newest_count;
    /* Unless it is 0, keeps the first snapshot of the latest period, this many before it and a spare. */
    uint32_t period_counts[BACKUP_PERIOD_COUNT];
};

struct backup_retention_snapshot {
    int64_t written_ns; /* Since 1970, by a clock that may have been wrong. */
    bool is_complete;
    bool is_kept;
};

/* Sets `is_kept`. The snapshot that was written last is first, whatever its time. */
void backup_retention_select(const struct backup_retention_rules *rules,
                             struct backup_retention_snapshot *snapshots, size_t count);

/* The same, but the first snapshot is not written yet, so the newest and the newest complete one stay. */
void backup_retention_select_ahead(const struct backup_retention_rules *rules,
                                   struct backup_retention_snapshot *snapshots, size_t count);

/* Estimates the least age of the oldest snapshot, once a schedule has run for long enough. */
int64_t backup_retention_get_reach_s(const struct backup_retention_rules *rules,
                                     int64_t interval_ns);

#endif
