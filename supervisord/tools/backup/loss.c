/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/loss.h"

enum backup_loss backup_loss_evaluate(const struct backup_loss_counts *former,
                                      const struct backup_loss_counts *current)
{
    if (current->is_empty && !former->is_empty)
        return BACKUP_LOSS_EVERYTHING;
    if (2 * current->tag_count < former->tag_count)
        return BACKUP_LOSS_TAGS;
    return BACKUP_LOSS_NONE;
}
