/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * space - decides whether snapshots fit into the backup's file system.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_SPACE_H
#define SUPERVISORD_POLICY_BACKUP_SPACE_H

#include <stdint.h>

struct backup_space {
    uint64_t free_bytes;
    uint64_t total_bytes; /* 0 if unknown, as for a bucket. Everything then seems to fit. */
};

/* Returns how much must be freed before `size_bytes` fit. */
uint64_t backup_space_get_shortfall(struct backup_space space, uint64_t size_bytes);

/* To initialize it, zero it. */
struct backup_space_demand {
    unsigned snapshot_count;
    uint64_t largest_bytes; /* The most that a recent snapshot has added. */
    uint64_t usual_bytes; /* The second most, because a first backup or an import does not recur. */
    uint64_t freed_bytes; /* By the last prune. */
    uint64_t displaced_bytes; /* What can be freed in advance of the next snapshot. */
};

/* Call for each snapshot, beginning with the newest. */
void backup_space_count_snapshot(struct backup_space_demand *demand, int64_t age_ns,
                                 uint64_t added_bytes);

/* Whether the next snapshots may not fit. A backup that frees as much as it adds may be nearly full. */
bool backup_space_is_low(struct backup_space space, const struct backup_space_demand *demand);

#endif
