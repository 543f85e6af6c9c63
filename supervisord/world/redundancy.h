/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * redundancy - whether the cluster and its storage can lose any one node.
 *
 * This is the condition of `reghactl wait DELAY redundant`. Nodes of an older release report
 * neither their health nor their storage, so only their other status is checked.
 */
#ifndef SUPERVISORD_WORLD_REDUNDANCY_H
#define SUPERVISORD_WORLD_REDUNDANCY_H

#include "base/err.h"
#include "supervisord/world/world.h"

/* Returns 0 if any node may be lost, or else -EBUSY with the first reason in `err`. */
int world_redundancy_check(const struct world *world, struct monotime now, struct err *err);

/*
 * Returns 0 if the cluster is as redundant as its size and the operator's modes allow. Otherwise it
 * returns -EAGAIN while the created Garage heals, or -EBUSY. Other storage need not spare a server.
 */
int world_redundancy_check_recovered(const struct world *world, struct monotime now,
                                     struct err *err);

/*
 * A server can also miss a write without a visible fault. Returns -EBUSY until each managed server
 * has finished a catch-up that began after `since`.
 */
int world_redundancy_check_catch_ups(const struct world *world, struct monotime since,
                                     struct err *err);

enum world_replica_need {
    WORLD_REPLICA_NEEDS_DISK,
    WORLD_REPLICA_NEEDS_METADATA, /* Each need includes the previous ones. */
    WORLD_REPLICA_NEEDS_BLOCKS,
};

/* Both return 0, or -EAGAIN and the reason if a Garage server is known to lack what is needed. */
int world_redundancy_check_replicas(const struct world *world, enum world_replica_need need,
                                    struct err *err);
int world_redundancy_check_peer_replicas(const struct world *world, enum world_replica_need need,
                                         struct err *err);

/* Returns -EAGAIN if another Garage server may still need the copies of this node's server. */
int world_redundancy_check_maintenance(const struct world *world, struct err *err);

#endif
