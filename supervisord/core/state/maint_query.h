/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * maint_ask - asks the MinIO of this node, once, whether it may leave its cluster.
 *
 * By a probe set of its own, which is there only while it is asked. MinIO's health check with
 * maintenance=true counts as if the node that answers were gone already, so no other one is asked.
 */
#ifndef SUPERVISORD_CORE_STATE_MAINT_QUERY_H
#define SUPERVISORD_CORE_STATE_MAINT_QUERY_H

#include "base/loop.h"
#include "supervisord/settings/settings.h"
#include "supervisord/world/world.h"

struct maint_query {
    struct loop *loop;
    struct probe_set *probes; /* NULL: nothing is asked */
    bool uses_node_address;   /* the settings name no MinIO here: this node's address is asked */
    struct loop_timer cleanup_timer; /* to take it down outside of its own callback */
    struct maint_result *result;
};

void maint_query_init(struct maint_query *query, struct loop *loop, struct maint_result *result);
void maint_query_fini(struct maint_query *query);

/* Ask now; `answer` is PENDING until it is there. One that is under way goes on. */
void maint_query_start(struct maint_query *query, const struct settings *settings,
                       struct monotime now);

#endif
