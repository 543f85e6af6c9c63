/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/loss.h"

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
