/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * space - decides whether snapshots fit into the backup's file system.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_SPACE_H
#define SUPERVISORD_POLICY_BACKUP_SPACE_H

#include <stdbool.h>
#include <stdint.h>

struct backup_space {
    uint64_t free_bytes;
    uint64_t total_bytes; /* 0 if unknown, as for a bucket. Everything then seems to fit. */
};

/* Returns how much must be freed before `size_bytes` fit. */
uint64_t backup_space_get_shortfall(struct backup_space space, uint64_t size_bytes);

#endif
