/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spare_nodes - whether a store that cannot report this itself can spare this node.
 *
 * The number of other storage nodes that are down or in maintenance is compared with
 * store.spare_nodes.
 */
#ifndef SUPERVISORD_WORLD_SPARE_NODES_H
#define SUPERVISORD_WORLD_SPARE_NODES_H

#include "supervisord/world/world.h"

/*
 * The result is ALLOWED, WOULD_LOSE_QUORUM, or NO_SERVER_CONFIGURED if the nodes run no such store.
 * A store with MinIO's API, or of kind "auto", is checked only if there is no MinIO probe. Its
 * tolerance is then unknown, so maintenance is refused only if another node is unavailable.
 */
struct storage_maintenance_check world_spare_nodes_check(const struct world *world,
                                                         bool has_minio_probe);

/* Whether the storage server of another node has just come back. NULL selects any node. */
bool world_spare_nodes_is_warming_up(const struct world *world, const struct world_node *node);

#endif
