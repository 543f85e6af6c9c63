/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup - collects the results of the nodes' backups, and has root start the scheduled ones. */
#ifndef SUPERVISORD_CORE_BACKUP_H
#define SUPERVISORD_CORE_BACKUP_H

#include "supervisord/world/world.h"

void core_backup_poll(struct world *world, struct monotime now); /* Call once per second. */

#endif
