/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/gate - pauses this node's registry for a garbage collector on any node, and resumes it.
 *
 *     RUNNING -> HOLDING -> STOPPING -> PAUSED -> RESUMING -> RUNNING
 *
 * In HOLDING, new connections start to be held. In STOPPING, the registry finishes its requests. In
 * RESUMING, connections are held until the registry serves again. A read-only pause holds no
 * connections. There is one pause at a time, and it ends by itself at its deadline.
 *
 * The gate only sets world.gc_pause; reconcile and holds turn that into goals. The launcher never
 * starts a stopped registry without a goal, so the node stays paused while reghad is down, and the
 * next reghad finds the marker file (gc_marker).
 */
#ifndef SUPERVISORD_CORE_GC_GATE_H
#define SUPERVISORD_CORE_GC_GATE_H

#include "supervisord/core/state/state.h"

/* Reports the result of an order. `refusal` is empty on success. */
typedef void gc_gate_reply_handler(void *owner, uint64_t call, const char *refusal);

struct gc_gate_client {
    gc_gate_reply_handler *on_reply; /* Called exactly once, possibly immediately. */
    void *owner;
    uint64_t call_id;
};

/*
 * Call before the first goal is sent. `dir` holds the marker file and remains owned by the caller.
 * Returns NULL if out of memory.
 */
struct gc_gate *gc_gate_new(struct core *core, const char *dir, struct monotime now);
void gc_gate_free(struct gc_gate *gate); /* Accepts NULL. */

void gc_gate_handle_order(struct gc_gate *gate, const struct gc_request *order,
                          struct gc_gate_client client, struct monotime now);

/* Advances the state machine as far as possible. The gate's own timer calls this. */
void gc_gate_step(struct gc_gate *gate, struct monotime now);

#endif
