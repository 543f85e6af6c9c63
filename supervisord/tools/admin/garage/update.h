/* SPDX-License-Identifier: GPL-2.0-or-later */
/* update - executes the steps of layout.h on regha's own Garage. */
#ifndef SUPERVISORD_ADMIN_GARAGE_UPDATE_H
#define SUPERVISORD_ADMIN_GARAGE_UPDATE_H

#include "supervisord/tools/admin/call.h"

struct admin_garage_removal {
    const char *const *nodes;
    size_t node_count;
    /* Runs before the nodes lose their roles, because a server without one fails S3 requests. */
    int (*drain_nodes)(void *owner, struct err *err);
    void *owner;
    bool
        is_claimed; /* Set once the servers have lost their roles, or any later command takes them. */
};

enum admin_garage_update_result {
    ADMIN_GARAGE_UPDATE_DONE,      /* Each image has all its copies, or regha manages no storage. */
    ADMIN_GARAGE_UPDATE_POSTPONED, /* The storage waits for another node. `err` has the reason. */
};

/*
 * Takes the roles from the servers of `removal`, or if that is NULL gives this node's server a
 * role. Also finishes a change that this node has begun. No change may be open.
 *
 * Returns an enum admin_garage_update_result, or a negative errno.
 */
int admin_garage_update_run(struct admin_call *call, struct admin_garage_removal *removal,
                            struct err *err);

#endif
