/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/maint_query - queries the local MinIO once whether this node may go down for maintenance.
 *
 * It uses a temporary probe set of its own. MinIO's health check with maintenance=true assumes that
 * the answering node is already gone, so only the local server can be queried.
 */
#ifndef SUPERVISORD_CORE_STATE_MAINT_QUERY_H
#define SUPERVISORD_CORE_STATE_MAINT_QUERY_H

#include "base/loop.h"
#include "supervisord/settings/settings.h"
#include "supervisord/world/world.h"

struct maint_query {
    struct loop *loop;
    struct probe_set *probes; /* NULL unless a query is in progress. */
    /* The settings name no local MinIO, so this node's address is queried instead. */
    bool uses_node_address;
    struct loop_timer cleanup_timer; /* Frees the probe set outside of its own callback. */
    struct maint_result *result;
};

void maint_query_init(struct maint_query *query, struct loop *loop, struct maint_result *result);
void maint_query_fini(struct maint_query *query);

/* Starts a query unless one is in progress. `result` stays pending until the reply arrives. */
void maint_query_start(struct maint_query *query, const struct settings *settings,
                       struct monotime now);

#endif
