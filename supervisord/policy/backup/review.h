/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * review - decides whether a backup may skip the survey, which downloads every snapshot's list.
 *
 * Pure: no I/O, clock or global state. A run without a survey deletes nothing. The record stays on
 * the node, so write access to the backup is not enough to postpone a survey.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_REVIEW_H
#define SUPERVISORD_POLICY_BACKUP_REVIEW_H

#include <stdint.h>

/* All zero unless this node's last run has found the backup intact. */
struct backup_review {
    int64_t surveyed_wall_ns;
    uint64_t fingerprint; /* Of the lists that the run has left. */
};

bool backup_review_is_current(const struct backup_review *review, uint64_t fingerprint,
                              int64_t now_wall_ns);

/* The read-back needs a survey. Returns for how long after one slice the runs may omit the next. */
int64_t backup_review_get_read_pause_ns(int64_t check_period_ns, int64_t interval_ns);

#endif
