/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/broadcast - sends one garbage collector request (struct gc_request) to every node that may run
 * a registry, including this node, and collects the replies.
 *
 * The broadcast fails at the first refusal, and succeeds once all nodes have accepted. A missing
 * reply counts as a refusal.
 */
#ifndef SUPERVISORD_CORE_GC_BROADCAST_H
#define SUPERVISORD_CORE_GC_BROADCAST_H

#include "supervisord/core/gc/pause_fsm.h"

struct gc_broadcast;

/*
 * Callback with the combined result of all nodes. `error_text` names the node that refused and its
 * reason; it is empty if all nodes have executed the request.
 */
typedef void gc_broadcast_result_handler(void *owner, const char *error_text);

/* Handle for a gc request that was sent to all nodes; owned by the caller. */
struct gc_broadcast_handle {
    struct gc_broadcast *broadcast; /* NULL if no request is in progress. */
    /* Result callback. It may be called before gc_broadcast_start() returns. */
    gc_broadcast_result_handler *on_done;
    void *owner;
};

void gc_broadcast_start(struct gc_broadcast_handle *handle, struct core *core,
                        struct gc_pause_fsm *pause_fsm, const struct gc_request *request,
                        struct monotime now);

/* Stops waiting for the nodes' replies; on_done() will not be called. */
void gc_broadcast_stop_waiting(struct gc_broadcast_handle *handle);

#endif
