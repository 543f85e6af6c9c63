/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * schedule - decides when a node starts a scheduled backup, and when a backup is overdue.
 *
 * Pure: no I/O, clock or global state. A backup is due until one that began after the last scheduled
 * time has succeeded. A run that an outage or a failover has prevented is therefore made up.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_SCHEDULE_H
#define SUPERVISORD_POLICY_BACKUP_SCHEDULE_H

#include <stddef.h>

#include "base/monotime.h"

/* To initialize it, zero it. */
struct backup_schedule {
    int64_t success_wall_ns; /* Start of the cluster's last successful backup; 0 if unknown. */
    bool is_overdue;
    struct monotime due_since; /* 0 while no backup is due. */
    struct monotime next_start_at;
    int64_t retry_delay_ns;
};

struct backup_schedule_inputs {
    int64_t interval_ns, offset_ns; /* An interval of 0 turns the schedule off. */
    int64_t wall_ns;
    bool is_responsible; /* This node is Active, or stands in. */
};

enum backup_schedule_peer {
    BACKUP_SCHEDULE_PEER_ABSENT, /* Also a witness, and this node itself. */
    BACKUP_SCHEDULE_PEER_ABLE,
    BACKUP_SCHEDULE_PEER_FAILED,
};

/* After a peer has failed, the other nodes try one after another, in the order of the node list. */
bool backup_schedule_should_stand_in(const enum backup_schedule_peer *nodes, size_t count,
                                     size_t self_index);

/* Returns the last scheduled time up to `wall_ns`. `interval_ns` must not be 0. */
int64_t backup_schedule_get_last_time(int64_t interval_ns, int64_t offset_ns, int64_t wall_ns);

/* Whether a time is further ahead than the clocks of two sites normally differ. */
bool backup_schedule_is_in_future(int64_t time_ns, int64_t wall_ns);

/* Takes note of any node's success. A time in the future would suspend the schedule, and is ignored. */
void backup_schedule_record_success(struct backup_schedule *schedule, int64_t success_wall_ns,
                                    int64_t wall_ns);

/* Returns true if this node should start a backup now, unless one is running. */
bool backup_schedule_evaluate(struct backup_schedule *schedule,
                              const struct backup_schedule_inputs *inputs, struct monotime now);

#endif
