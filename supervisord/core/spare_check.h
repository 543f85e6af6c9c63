/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spare_check - queries the storage whether it can spare this node, while any node waits for that.
 *
 * A storage server answers only for itself, so `reghactl wait DELAY redundant` needs a result from
 * every node. The waiting node sets a flag in its heartbeats. Each node that sees the flag queries
 * its own server once per second and returns the result in its heartbeats. The result is discarded
 * when no node requests it, so that a later wait cannot succeed on an old one.
 */
#ifndef SUPERVISORD_CORE_SPARE_CHECK_H
#define SUPERVISORD_CORE_SPARE_CHECK_H

#include "supervisord/core/state/maintenance_query.h"

struct spare_check {
    struct monotime requested_until; /* A command on this node needs the results until then. */
    struct maintenance_query query;
    struct storage_maintenance_check reply;
    enum peer_status_spare result; /* Of the last completed query. */
    unsigned success_count;        /* Consecutive queries that allowed this node to leave. */
};

void spare_check_init(struct spare_check *check, struct loop *loop);
void spare_check_fini(struct spare_check *check);

/* Requests results from all nodes for the next two seconds. */
void spare_check_request(struct spare_check *check, struct monotime now);

/* Advances the check and stores its request and result in `health`. Call this once per second. */
void spare_check_run(struct spare_check *check, const struct world *world, struct monotime now,
                     struct peer_status_health *health);

#endif
