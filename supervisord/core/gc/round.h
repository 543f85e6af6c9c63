/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_round - passes one order to every node that may run a registry, this one too.
 *
 * The result is the first refusal, at once, or the consent of all. Silence is a refusal.
 */
#ifndef SUPERVISORD_CORE_GC_ROUND_H
#define SUPERVISORD_CORE_GC_ROUND_H

#include "supervisord/core/gc/gate.h"

struct gc_round;

/* `refusal` names the node; "": all have done it. */
typedef void gc_round_done(void *owner, const char *refusal);

/* The caller's. */
struct gc_round_client {
    struct gc_round *round; /* NULL: no result is awaited */
    gc_round_done *done;    /* perhaps from within gc_round_start() */
    void *owner;
};

void gc_round_start(struct gc_round_client *client, struct core *core, struct gc_gate *gate,
                    const struct gc_order *order, struct monotime now);

/* done() is not called any more. */
void gc_round_abandon(struct gc_round_client *client);

#endif
