/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mount_gap - recognizes a missing mount among the unmet requirements, also of an older release. */
#ifndef SUPERVISORD_CLUSTER_MOUNT_GAP_H
#define SUPERVISORD_CLUSTER_MOUNT_GAP_H

#include <string.h>

#include "supervisord/settings/model/requirements.h"

#define MOUNT_GAP_REMEDY "mount its file system"

/* Whether the node lacks its images or their metadata. It can serve without the backup. */
static inline bool mount_gap_is_storage(const char *text, const char *remedy)
{
    return strcmp(remedy, MOUNT_GAP_REMEDY) == 0 &&
           !strstr(text, requirements_get_mount_purpose(REQUIREMENT_MOUNT_BACKUP));
}

static inline bool mount_gap_is_backup(const char *text, const char *remedy)
{
    return strcmp(remedy, MOUNT_GAP_REMEDY) == 0 && !mount_gap_is_storage(text, remedy);
}

#endif
