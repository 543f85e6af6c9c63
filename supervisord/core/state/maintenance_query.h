/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/maintenance_query - finds out once whether the storage can spare this node.
 *
 * MinIO's health check with maintenance=true reports whether the cluster would work without the
 * server that answers, so only the local server can be queried. For other stores regha counts the
 * unavailable nodes (world/spare_nodes.h), and Garage must also report that all nodes are online.
 * A MinIO server that is already outside the quorum is not queried, because its reply would be
 * wrong or missing. The queries use a temporary probe set.
 */
#ifndef SUPERVISORD_CORE_STATE_MAINTENANCE_QUERY_H
#define SUPERVISORD_CORE_STATE_MAINTENANCE_QUERY_H

#include "base/loop.h"
#include "supervisord/settings/settings.h"
#include "supervisord/world/world.h"

struct maintenance_query {
    struct loop *loop;
    struct probe_set *probes; /* NULL unless a query is in progress. */
    size_t pending_reply_count;
    /* No probe targets a local MinIO, so the query goes to this node's own address. */
    bool uses_node_address;
    /* Frees `probes` later, because a probe set cannot be freed in its own callback. */
    struct loop_timer cleanup_timer;
    struct storage_maintenance_check *result;
};

void maintenance_query_init(struct maintenance_query *query, struct loop *loop,
                            struct storage_maintenance_check *result);
void maintenance_query_fini(struct maintenance_query *query);

/*
 * Starts the query unless one is in progress. `query->result` stays pending until
 * the reply arrives.
 */
void maintenance_query_start(struct maintenance_query *query, const struct world *world,
                             struct monotime now);

#endif
