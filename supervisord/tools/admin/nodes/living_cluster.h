/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * living_cluster - keeps a node from founding a second cluster beside the one that lists it.
 *
 * A node that was restored from a backup looks like one whose cluster has never had a shared
 * configuration. Only the other nodes show the difference.
 */
#ifndef SUPERVISORD_ADMIN_NODES_LIVING_CLUSTER_H
#define SUPERVISORD_ADMIN_NODES_LIVING_CLUSTER_H

#include "supervisord/settings/settings.h"

/*
 * Call before a shared configuration is created for `settings`. Returns -EPERM if another node runs
 * regha, unless that node has reported to this node's reghad that it has no shared configuration.
 */
int admin_living_cluster_check(const struct settings *settings, struct err *err);

#endif
