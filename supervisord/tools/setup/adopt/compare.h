/* SPDX-License-Identifier: GPL-2.0-or-later */
/* compare - checks that a copy has the tags and the images of its original. */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPARE_H
#define SUPERVISORD_SETUP_ADOPT_COMPARE_H

#include "base/err.h"
#include "supervisord/tools/backup/inventory.h"

struct setup_adopt_comparison {
    const void *owner;
    bool (*may_be_missing)(const void *owner, const char *image);
    uint64_t tag_count, digest_count; /* Of the names that are equal. */
};

/*
 * In both inventories, the intact images must be complete. Returns 0, or -EIO with the first
 * difference. The copy may have further untagged images.
 */
int setup_adopt_compare_run(const struct backup_inventory *original,
                            const struct backup_inventory *copy,
                            struct setup_adopt_comparison *comparison, struct err *err);

#endif
