/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/loss.h"

#include "base/macro.h"

/* The newer tags stand in for the expired ones, or a wipe after a full turnover would go unnoticed. */
struct backup_loss_counts backup_loss_deduct_expiry(const struct backup_loss_counts *former,
                                                    const struct backup_loss_expiry *expiry)
{
    const uint64_t replaced_count = MIN(expiry->tag_count, expiry->newer_tag_count);
    struct backup_loss_counts expected = *former;

    expected.tag_count -= expiry->tag_count - replaced_count;
    expected.image_count -= expiry->image_count;
    if (expiry->tag_count > 0)
        expected.is_empty = expected.tag_count == 0 && expected.image_count == 0;
    return expected;
}

enum backup_loss backup_loss_evaluate(const struct backup_loss_counts *former,
                                      const struct backup_loss_counts *current,
                                      bool expires_untagged)
{
    if (current->is_empty && !former->is_empty)
        return BACKUP_LOSS_EVERYTHING;
    if (2 * current->tag_count < former->tag_count)
        return BACKUP_LOSS_TAGS;
    /* If tags move often, one regular garbage collection can remove most images. */
    if (!expires_untagged && 2 * current->image_count < former->image_count)
        return BACKUP_LOSS_IMAGES;
    return BACKUP_LOSS_NONE;
}
