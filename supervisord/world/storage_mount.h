/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_mount - how each node has mounted the directory in which a registry stores its images.
 */
#ifndef SUPERVISORD_WORLD_STORAGE_MOUNT_H
#define SUPERVISORD_WORLD_STORAGE_MOUNT_H

#include "supervisord/world/world.h"

/* Returns the file probe of the registry's directory, or NULL. */
const struct probe_state *world_storage_mount_find_probe(const struct world *world,
                                                         const struct world_registry *registry);

/* Returns the last report of `node`, or the current one if `node` is NULL or this node. */
struct nfs_policy_report world_storage_mount_get_report(const struct world *world,
                                                        const struct world_registry *registry,
                                                        const struct world_node *node);

/* Whether a file probe is down because the file server does not respond. */
bool world_storage_mount_is_hung(const struct probe_state *probe);

#endif
