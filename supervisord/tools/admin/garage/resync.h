/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resync - has storage servers copy the metadata and the blocks that they lack, and waits for that.
 *
 * Garage acknowledges a write with two copies. By itself it compares the metadata every ten minutes,
 * and looks for a block two RPC timeouts after it has learned of it. A server has its copies after
 * the three steps below, which the node commands and the monitor share.
 *
 * The functions block, and return 0 or a negative errno.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_RESYNC_H
#define SUPERVISORD_ADMIN_GARAGE_RESYNC_H

#include <stdio.h>

#include "supervisord/tools/admin/garage/api.h"
#include "supervisord/tools/admin/garage/workers.h"

struct admin_resync {
    const struct admin_api *api;
    const struct admin_layout_status *status;
    const char *receiver_id; /* The server that needs the metadata; NULL selects all. */
    FILE *out;               /* For the progress; may be NULL. */
    uint32_t rpc_timeout_ms; /* Of the servers that fetch blocks; 0 is Garage's default. */
    uint64_t *queue_length;  /* Receives the progress while blocks are fetched; may be NULL. */
};

/*
 * Involves all servers, because a server only sends metadata and never requests any. Returns -ENODATA
 * if a receiver may still lack rows. With an older Garage on either side, the sync's end suffices.
 */
int admin_resync_sync_metadata(const struct admin_resync *resync, struct err *err);

/* Combines the servers that have a role with those that are leaving and still run. */
struct admin_workers_sync admin_resync_get_sync_state(const struct admin_resync *resync);

/* Collects the input of admin_workers_choose_method() from this node's server. */
int admin_resync_describe_server(const struct admin_resync *resync,
                                 struct admin_workers_server *ret_server, struct err *err);

/* Does not wait for the scan. */
int admin_resync_launch_scan(const struct admin_resync *resync,
                             const struct admin_layout_role *role, struct err *err);

/* Waits only until all blocks are queued. admin_resync_fetch_blocks() then waits for their checks. */
int admin_resync_queue_scan(const struct admin_resync *resync, const struct admin_layout_role *role,
                            struct err *err);

/* A `role` of NULL selects all servers. */
int admin_resync_fetch_blocks(const struct admin_resync *resync,
                              const struct admin_layout_role *role,
                              enum admin_workers_method method, struct err *err);

/* Counts as in block_errors.h. A count above `known_count` is confirmed with another attempt. */
int admin_resync_count_missing(const struct admin_resync *resync,
                               const struct admin_layout_role *role, uint32_t known_count,
                               uint32_t *ret_count, struct err *err);

/* Runs the steps for all servers. Returns -ENODATA if one lacks rows, or a block of an image. */
int admin_resync_run(const struct admin_api *api, const struct admin_layout_status *status,
                     FILE *out, struct err *err);

#endif
