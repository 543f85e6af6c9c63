/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * loss - decides whether a storage has lost so much that a snapshot needs a confirmation.
 *
 * Pure: no I/O, clock or global state. Snapshots of an emptied or wrong storage would displace the good ones.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_LOSS_H
#define SUPERVISORD_POLICY_BACKUP_LOSS_H

#include <stdint.h>

struct backup_loss_counts {
    bool is_empty;
    uint64_t tag_count;
    uint64_t image_count; /* Tagged or not, without referrers and the children of indexes. */
};

/* What retention has done since the last snapshot. */
struct backup_loss_expiry {
    uint64_t tag_count, image_count; /* It has removed these of the snapshot. */
    uint64_t newer_tag_count;        /* It has kept these, which the snapshot lacks. */
};

/* Returns what the storage should still have. That is never more than `former`. */
struct backup_loss_counts backup_loss_deduct_expiry(const struct backup_loss_counts *former,
                                                    const struct backup_loss_expiry *expiry);

enum backup_loss { BACKUP_LOSS_NONE, BACKUP_LOSS_EVERYTHING, BACKUP_LOSS_TAGS, BACKUP_LOSS_IMAGES };

/* `former` describes the last snapshot, and is all zero if there is none. */
enum backup_loss backup_loss_evaluate(const struct backup_loss_counts *former,
                                      const struct backup_loss_counts *current,
                                      bool expires_untagged);

#endif
