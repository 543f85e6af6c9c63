/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/merge.h"

#include <string.h>

enum backup_merge_action backup_merge_decide(const char *common, const char *own, const char *other)
{
    if (strcmp(own, other) == 0 || (common && strcmp(common, other) == 0))
        return BACKUP_MERGE_KEEP;
    return common && strcmp(common, own) == 0 ? BACKUP_MERGE_MOVE : BACKUP_MERGE_CONFLICT;
}
