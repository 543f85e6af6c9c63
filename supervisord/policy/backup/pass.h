/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pass - spreads the reading of a whole backup over the scheduled runs of one period.
 *
 * Pure: no I/O, clock or global state. A blob's position is the first 32 bits of its digest. Each run
 * reads the next slice of the positions, whose length depends on the time since the previous run.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_PASS_H
#define SUPERVISORD_POLICY_BACKUP_PASS_H

#include <stdint.h>

#define BACKUP_PASS_LENGTH (UINT64_C(1) << 32)

/* To initialize it, zero it. Times are seconds since 1970. */
struct backup_pass {
    uint32_t position;
    int64_t advanced_s;
    int64_t completed_s; /* When the last pass ended; 0 if none has. */
};

struct backup_pass_slice {
    uint32_t start;
    uint64_t length; /* Up to BACKUP_PASS_LENGTH. The slice wraps around. */
};

/* Returns the slice for this run, and moves past it. With a period of 0, the slice has everything. */
struct backup_pass_slice backup_pass_advance(struct backup_pass *pass, int64_t period_s,
                                             int64_t interval_s, int64_t now_s);

bool backup_pass_is_in_slice(struct backup_pass_slice slice, uint32_t position);

#endif
