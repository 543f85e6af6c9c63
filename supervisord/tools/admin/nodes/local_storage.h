/* SPDX-License-Identifier: GPL-2.0-or-later */
/* local_storage - recognizes images that no other node can reach. */
#ifndef SUPERVISORD_ADMIN_NODES_LOCAL_STORAGE_H
#define SUPERVISORD_ADMIN_NODES_LOCAL_STORAGE_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/* Whether the directory is on this machine's own disk. An unknown file system may be shared. */
bool admin_local_storage_is_on_own_disk(const char *directory);

/* Refuses a second node that could not join, because the cluster would then have no majority. */
int admin_local_storage_check_growth(const struct settings *settings, struct err *err);

#endif
