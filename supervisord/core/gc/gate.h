/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_gate - closes this node's registry for a collector, of any node, and opens it again.
 *
 *     OPEN -> HOLDING -> ENDING -> CLOSED -> OPENING -> OPEN
 *
 * HOLDING: new connections begin to wait. ENDING: the registry finishes its requests. OPENING:
 * connections wait until it serves. A read-only close holds none. Each close has a deadline, at which
 * the gate opens by itself, and there is one at a time. The gate only sets world.gc_close; steer and
 * holds make goals of that. The launcher starts no stopped registry without a goal, so the node stays
 * closed while reghad is dead, and the next reghad finds gc_note.
 */
#ifndef SUPERVISORD_CORE_GC_GATE_H
#define SUPERVISORD_CORE_GC_GATE_H

#include "supervisord/core/state/state.h"

/* `refusal` "": done. */
typedef void gc_gate_reply_handler(void *owner, uint64_t call, const char *refusal);

struct gc_gate_client {
    gc_gate_reply_handler *reply; /* called once, perhaps at once */
    void *owner;
    uint64_t call;
};

/* Before the first goal is sent. `folder` is for gc_note, and stays the caller's. NULL: no memory. */
struct gc_gate *gc_gate_new(struct core *core, const char *dir, struct monotime now);
void gc_gate_free(struct gc_gate *gate); /* NULL is fine */

void gc_gate_handle_order(struct gc_gate *gate, const struct gc_order *order,
                          struct gc_gate_client client, struct monotime now);

/* Go on as far as the world allows; the gate's own timer calls it. */
void gc_gate_step(struct gc_gate *gate, struct monotime now);

#endif
