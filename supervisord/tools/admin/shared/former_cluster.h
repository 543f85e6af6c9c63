/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * former_cluster - sets reghad's state aside when a node joins a different cluster, because the
 * former cluster's votes and bundles may have higher numbers than those of the new one.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_FORMER_CLUSTER_H
#define SUPERVISORD_ADMIN_SHARED_FORMER_CLUSTER_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * `files` and `settings` are those of the cluster to join. Returns 1 if this node has the state of
 * a different cluster, 0 if not, or a negative errno: -EBUSY if reghad runs with such a state.
 */
int admin_former_cluster_detect(const struct admin_snapshot *files, const struct settings *settings,
                                struct err *err);

/* Whether this node's files are known to be those of a different cluster. */
bool admin_former_cluster_differs(const struct admin_snapshot *files,
                                  const struct settings *settings);

int admin_former_cluster_set_aside(struct err *err);

#endif
